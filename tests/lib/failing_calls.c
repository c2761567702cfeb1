/* SPDX-License-Identifier: MIT
 *
 * A preloaded library that notes the socket, process and thread calls of a program, or fails one of them. failing_calls.py explains it and
 * sets its variables.
 */
#define _GNU_SOURCE
#undef _FORTIFY_SOURCE
#include "real_call.h"

#include <errno.h>
#include <execinfo.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <limits.h>
#include <link.h>
#include <netdb.h>
#include <pthread.h>
#include <spawn.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#define CALLERS 3
#define FRAMES 16
#define SITE_BYTES 128

/* The calls that a lasting shortage fails together. */
enum need { NOTHING, DESCRIPTOR, TASK, SEND_BUFFER, RECEIVE_BUFFER };

static struct {
    char kind[32], callers[SITE_BYTES];
    long number, lasts_ms;
    int error;
} fault;

static uintptr_t program_begin, program_end;
static char held[PATH_MAX];
static int journal = -1;
static _Atomic long matches, until_ms;
static _Atomic enum need lacking;

/* The first object is the program. */
static int find_program(struct dl_phdr_info *object, size_t size, void *context)
{
    (void)size, (void)context;
    program_begin = object->dlpi_addr;
    for (int i = 0; i < object->dlpi_phnum; i++) {
        if (object->dlpi_phdr[i].p_type == PT_LOAD) {
            program_end = program_begin + object->dlpi_phdr[i].p_vaddr + object->dlpi_phdr[i].p_memsz;
        }
    }
    return 1;
}

__attribute__((constructor)) static void read_plan(void)
{
    const char *root = getenv("FAILING_CALLS"), *plan = getenv("FAILING_CALLS_FAULT");
    unsetenv("LD_PRELOAD"); /* scripts are spared */
    if (root == NULL || plan == NULL) {
        return;
    }

    void *frame;
    backtrace(&frame, 1); /* it loads a library the first time, which needs a descriptor */
    dl_iterate_phdr(find_program, NULL);
    sscanf(plan, "%31s %127s %ld %d %ld", fault.kind, fault.callers, &fault.number, &fault.error, &fault.lasts_ms);

    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s.calls", root);
    snprintf(held, sizeof held, "%s.held", root);
    journal = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
}

/* ---- which calls fail ---- */

static long now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void name_callers(char callers[SITE_BYTES])
{
    void *frames[FRAMES];
    int count = backtrace(frames, FRAMES), size = 0;

    snprintf(callers, SITE_BYTES, "0");
    for (int i = 0, found = 0; i < count && found < CALLERS; i++) {
        uintptr_t address = (uintptr_t)frames[i] - 1; /* within the call, and not behind it */
        if (address >= program_begin && address < program_end) {
            size += snprintf(callers + size, SITE_BYTES - size, found++ == 0 ? "%zx" : ",%zx", (size_t)(address - program_begin));
        }
    }
}

static void note(const char *kind, const char *callers, const char *result)
{
    char line[200];
    (void)!REAL(write)(journal, line, snprintf(line, sizeof line, "%s %s %s\n", kind, callers, result));
}

/* A real limit also reaches files, and the calls inside the C library. The test raises it again. */
static void use_up_descriptors(void)
{
    struct rlimit limit;
    int lowest = fcntl(journal, F_DUPFD_CLOEXEC, 0);
    close(lowest);

    getrlimit(RLIMIT_NOFILE, &limit);
    limit.rlim_cur = lowest;
    prlimit(0, RLIMIT_NOFILE, &limit, NULL);
}

static void begin_fault(enum need need)
{
    bool is_shortage = need == TASK || fault.error == ENOBUFS || fault.error == ENOMEM || fault.error == ENFILE;
    lacking = is_shortage ? need : NOTHING;
    until_ms = now_ms() + fault.lasts_ms;

    if (fault.error == EMFILE && fault.lasts_ms > 0) {
        use_up_descriptors();
    }
}

static bool is_chosen(const char *kind, char callers[SITE_BYTES])
{
    if (strcmp(kind, fault.kind) != 0 || access(held, F_OK) == 0) {
        return false;
    }
    name_callers(callers);
    return strcmp(callers, fault.callers) == 0 && ++matches == fault.number;
}

static bool shares_fault(const char *kind, enum need need)
{
    return now_ms() < until_ms && fault.error != EMFILE && (strcmp(kind, fault.kind) == 0 || (need != NOTHING && need == lacking));
}

/* Sets errno only if the call fails. */
static bool fails(const char *kind, enum need need)
{
    char callers[SITE_BYTES] = "-";
    int before = errno;
    bool is_failing = false;
    if (journal < 0) {
        return false;
    }

    if (fault.number == 0) {
        name_callers(callers);
        note(kind, callers, "works");
    } else if (matches >= fault.number) {
        is_failing = shares_fault(kind, need);
    } else if (is_chosen(kind, callers)) {
        begin_fault(need);
        is_failing = true;
    }

    if (is_failing) {
        note(kind, callers, "fails");
    }
    errno = is_failing ? fault.error : before;
    return is_failing;
}

/* ---- the calls ---- */

static bool is_socket(int fd)
{
    struct stat about;
    return fd > STDERR_FILENO && fstat(fd, &about) == 0 && S_ISSOCK(about.st_mode);
}

/* clang-format off */
#define CALL(type, name, is_failing, parameters, arguments) type name parameters { return (is_failing) ? -1 : REAL(name) arguments; }

CALL(int, socket, fails("socket", DESCRIPTOR), (int a, int b, int c), (a, b, c))
CALL(int, socketpair, fails("socketpair", DESCRIPTOR), (int a, int b, int c, int d[2]), (a, b, c, d))
CALL(int, pipe2, fails("pipe", DESCRIPTOR), (int a[2], int b), (a, b))
CALL(int, memfd_create, fails("memfd", DESCRIPTOR), (const char *a, unsigned b), (a, b))
CALL(int, eventfd, fails("eventfd", DESCRIPTOR), (unsigned a, int b), (a, b))
CALL(int, epoll_create1, fails("epoll_create", DESCRIPTOR), (int a), (a))
CALL(int, accept4, fails("accept", DESCRIPTOR), (int a, __SOCKADDR_ARG b, socklen_t *c, int d), (a, b, c, d))
CALL(int, getifaddrs, fails("getifaddrs", DESCRIPTOR), (struct ifaddrs **a), (a))

CALL(int, bind, fails("bind", NOTHING), (int a, __CONST_SOCKADDR_ARG b, socklen_t c), (a, b, c))
CALL(int, listen, fails("listen", NOTHING), (int a, int b), (a, b))
CALL(int, connect, fails("connect", NOTHING), (int a, __CONST_SOCKADDR_ARG b, socklen_t c), (a, b, c))
CALL(int, setsockopt, fails("setsockopt", NOTHING), (int a, int b, int c, const void *d, socklen_t e), (a, b, c, d, e))
CALL(int, getsockname, fails("getsockname", NOTHING), (int a, __SOCKADDR_ARG b, socklen_t *c), (a, b, c))
CALL(int, getpeername, fails("getpeername", NOTHING), (int a, __SOCKADDR_ARG b, socklen_t *c), (a, b, c))

CALL(ssize_t, send, fails("send", SEND_BUFFER), (int a, const void *b, size_t c, int d), (a, b, c, d))
CALL(ssize_t, sendto, fails("sendto", SEND_BUFFER), (int a, const void *b, size_t c, int d, __CONST_SOCKADDR_ARG e, socklen_t f), (a, b, c, d, e, f))
CALL(ssize_t, sendmsg, fails("sendmsg", SEND_BUFFER), (int a, const struct msghdr *b, int c), (a, b, c))
CALL(ssize_t, write, is_socket(a) && fails("write", SEND_BUFFER), (int a, const void *b, size_t c), (a, b, c))
CALL(ssize_t, writev, is_socket(a) && fails("write", SEND_BUFFER), (int a, const struct iovec *b, int c), (a, b, c))

CALL(ssize_t, recv, fails("recv", RECEIVE_BUFFER), (int a, void *b, size_t c, int d), (a, b, c, d))
CALL(ssize_t, recvfrom, fails("recv", RECEIVE_BUFFER), (int a, void *b, size_t c, int d, __SOCKADDR_ARG e, socklen_t *f), (a, b, c, d, e, f))
CALL(ssize_t, recvmsg, fails("recvmsg", RECEIVE_BUFFER), (int a, struct msghdr *b, int c), (a, b, c))
CALL(ssize_t, read, is_socket(a) && fails("read", RECEIVE_BUFFER), (int a, void *b, size_t c), (a, b, c))
/* clang-format on */

int getaddrinfo(const char *host, const char *port, const struct addrinfo *hints, struct addrinfo **list)
{
    if (fails("getaddrinfo", DESCRIPTOR)) {
        return fault.error == ENOMEM ? EAI_MEMORY : fault.error == EAGAIN ? EAI_AGAIN : EAI_SYSTEM;
    }
    return REAL(getaddrinfo)(host, port, hints, list);
}

int posix_spawn(pid_t *pid, const char *path, const posix_spawn_file_actions_t *actions, const posix_spawnattr_t *attributes,
                char *const arguments[], char *const variables[])
{
    return fails("spawn", TASK) ? fault.error : REAL(posix_spawn)(pid, path, actions, attributes, arguments, variables);
}

int pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *), void *argument)
{
    return fails("thread", TASK) ? fault.error : REAL(pthread_create)(thread, attributes, run, argument);
}

/* Otherwise the agent would end the shortage by raising its limit. */
int setrlimit64(__rlimit_resource_t resource, const struct rlimit64 *limit)
{
    if (resource == RLIMIT_NOFILE && fault.error == EMFILE && now_ms() < until_ms) {
        errno = EPERM;
        return -1;
    }
    return REAL(setrlimit64)(resource, limit);
}

/* The agent has an epoll_ctl of its own, which calls this. */
long syscall(long number, ...)
{
    long a[6];
    va_list list;
    va_start(list, number);
    for (int i = 0; i < 6; i++) {
        a[i] = va_arg(list, long);
    }
    va_end(list);

    bool is_failing = number == SYS_epoll_ctl && (int)a[1] == EPOLL_CTL_ADD && fails("epoll_add", NOTHING);
    return is_failing ? -1 : REAL(syscall)(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}
