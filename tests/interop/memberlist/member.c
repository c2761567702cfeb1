/* SPDX-License-Identifier: MIT
 *
 * A member on our library, with memberlist's protocol: member NAME ADDRESS KEY [PEER…], where an empty KEY means no encryption.
 * The line `best-effort MEMBER FILE` or `reliable MEMBER FILE` on standard input sends that file. The Nth message that arrives goes into
 * the file NAME.N. It prints `listening`, `joined MEMBER` and `received N`, as member.go does, and how each reliable message ended.
 * `broadcast all FILE` gossips the file. A member with "imitation" in its name switches hearsay's extensions off.
 */
#include <hearsay/hearsay_uv.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *own_name;

static void require(bool holds, const char *problem)
{
    if (!holds) {
        printf("%s\n", problem);
        exit(1);
    }
}

static void keep(struct hearsay_bytes message)
{
    static unsigned received;
    char path[256];
    snprintf(path, sizeof path, "%s.%u", own_name, ++received);
    FILE *file = fopen(path, "wb");
    require(file != NULL && fwrite(message.data, 1, message.size, file) == message.size && fclose(file) == 0, "cannot write a message");
    printf("received %u\n", received);
}

static void on_event(struct hearsay_uv *uv, const struct hearsay_event *event, void *user)
{
    (void)uv, (void)user;
    if (event->type == HEARSAY_MEMBER_JOIN) {
        printf("joined %s\n", event->member.name);
    } else if (event->type == HEARSAY_MESSAGE) {
        keep(event->payload);
    } else if (event->type == HEARSAY_MESSAGE_DONE) {
        printf("done %s is_ok=%d contacted=%d\n", event->member.name, event->is_ok, event->contacted != 0);
    }
}

static void on_command(uv_poll_t *input, int status, int events)
{
    static char message[HEARSAY_MESSAGE_MAX];
    struct hearsay_uv *uv = input->data;
    char line[256], kind[64], member[64], path[64];
    (void)status, (void)events;
    require(fgets(line, sizeof line, stdin) != NULL && sscanf(line, "%63s %63s %63s", kind, member, path) == 3, "cannot read a command");
    FILE *file = fopen(path, "rb");
    require(file != NULL, "cannot read a message");
    size_t size = fread(message, 1, sizeof message, file);
    fclose(file);
    hearsay_err err = strcmp(kind, "reliable") == 0    ? hearsay_uv_send_reliable(uv, member, message, size, NULL)
                      : strcmp(kind, "broadcast") == 0 ? hearsay_uv_broadcast(uv, message, size)
                                                       : hearsay_uv_send_best_effort(uv, member, message, size);
    require(err == HEARSAY_OK, hearsay_last_error(hearsay_uv_node(uv), err));
}

int main(int argc, char **argv)
{
    struct hearsay_uv_options options;
    char error[256];
    uv_poll_t input;
    setvbuf(stdin, NULL, _IONBF, 0); /* the loop must see what is left to read */
    setvbuf(stdout, NULL, _IOLBF, 0);
    require(argc >= 4 && strlen(argv[3]) <= sizeof options.node.keys[0].bytes, "usage: member NAME ADDRESS KEY [PEER...]");
    hearsay_uv_options(&options);
    hearsay_options_protocol(&options.node, HEARSAY_MEMBERLIST);
    if (strstr(argv[1], "imitation") != NULL) {
        hearsay_options_memberlist(&options.node);
    }
    options.node.name = own_name = argv[1];
    options.bind = argv[2];
    options.node.keys[0].size = (uint8_t)strlen(argv[3]);
    memcpy(options.node.keys[0].bytes, argv[3], options.node.keys[0].size);
    options.node.key_count = options.node.keys[0].size > 0;
    options.on_event = on_event;
    input.data = hearsay_uv_start(uv_default_loop(), &options, error, sizeof error);
    require(input.data != NULL, error);
    printf("listening\n");
    if (argc > 4) {
        hearsay_uv_join(input.data, (const char *const *)argv + 4, (size_t)argc - 4, false, NULL, NULL);
    }
    uv_poll_init(uv_default_loop(), &input, 0);
    uv_poll_start(&input, UV_READABLE, on_command);
    return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
