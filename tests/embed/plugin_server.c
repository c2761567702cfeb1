/* SPDX-License-Identifier: MIT
 *
 * A server that loads plugin.c, forks, and unloads the plugin while a lookup of a name hangs. It prints the version of hearsay that the
 * plugin runs. Arguments: the plugins, of which it loads all and runs the last. Link it with -rdynamic, since it replaces getaddrinfo.
 */
#include <dlfcn.h>
#include <netdb.h>
#include <netinet/in.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

static sem_t is_asked, may_answer, has_ended;
static pthread_key_t lookup_thread;

static void expect(bool is_so, const char *what)
{
    if (!is_so) {
        fprintf(stderr, "not true: %s\n", what);
        exit(1);
    }
}

static void on_thread_end(void *semaphore)
{
    sem_post(semaphore);
}

int getaddrinfo(const char *, const char *, const struct addrinfo *, struct addrinfo **)
{
    pthread_setspecific(lookup_thread, &has_ended);
    sem_post(&is_asked);
    sem_wait(&may_answer);
    return EAI_AGAIN;
}

/* The child lives as long as the server, and has run the handlers of pthread_atfork when this returns. */
static void fork_worker(void)
{
    int ends[2];
    char byte = 0;
    expect(socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0, "there is a pair of sockets");

    if (fork() == 0) {
        close(ends[0]);
        _exit(write(ends[1], &byte, 1) != 1 || read(ends[1], &byte, 1) != 0);
    }
    close(ends[1]);
    expect(read(ends[0], &byte, 1) == 1, "the child runs");
}

static bool is_port_free(int port)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    return bind(socket(AF_INET, SOCK_DGRAM, 0), (struct sockaddr *)&address, sizeof address) == 0;
}

int main(int argc, char **argv)
{
    sem_init(&is_asked, 0, 0);
    sem_init(&may_answer, 0, 0);
    sem_init(&has_ended, 0, 0);
    pthread_key_create(&lookup_thread, on_thread_end);

    void *plugin = NULL;
    for (int i = 1; i < argc; i++) {
        plugin = dlopen(argv[i], RTLD_NOW | RTLD_GLOBAL);
        expect(plugin != NULL, dlerror());
    }
    puts(((const char *(*)(void))dlsym(plugin, "plugin_version"))());

    int port = ((int (*)(void))dlsym(plugin, "plugin_start"))();
    expect(port != 0, "the node starts");
    sem_wait(&is_asked);
    fork_worker();

    expect(((int (*)(void))dlsym(plugin, "plugin_stop"))() == 0, "the node stops");
    expect(is_port_free(port), "the child has given up the port");
    dlclose(plugin);

    sem_post(&may_answer);
    sem_wait(&has_ended);
    fork_worker();
    return 0;
}
