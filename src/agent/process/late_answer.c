/* SPDX-License-Identifier: MIT
 *
 * See late_answer.h.
 */
#include "agent/process/late_answer.h"

#include "agent/handlers/handler.h"
#include "agent/handlers/script.h"
#include "common/address.h"
#include "core/base/virtual_address.h"
#include "core/wire/message.h"
#include "core/wire/packet.h"
#include "core/wire/return_path.h"
#include "core/wire/serf_message.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <unistd.h>

#define RETURN_PATH_FD 5

/* It waits until the script ends, for about 6 s at most. Descriptor 4 is the program, which stays writable while it is only open. At last
 * the shell discards further output, so that the script gets no SIGPIPE. */
static const char waiter[] = "exec 6<&0; { n=0; "
                             "while read -r s </dev/fd/3/stat && [ \"$s\" = \"${s#*) Z }\" ] && [ $((n += 1)) -le 62 ]; do sleep .1; done; "
                             "/dev/fd/4 agent " LATE_ANSWER_FLAG "; exec cat 4<&- 5<&-; } <&6 &";

/* ---- in the agent ---- */

void late_answer_begin(const struct agent *agent, const struct handlers *handlers)
{
    char output[SCRIPT_OUTPUT_BYTES];
    struct return_path path;
    const struct handler *r = handler_of_session(handlers, agent->asking_session);
    bool owes_answer = r != NULL && r->errand->is_query && script_read_output(r->running, output).size == 0;
    if (!owes_answer || !views_return_path(agent->node, r->errand->query, &path) || address_is_virtual(&path.asker)) {
        return;
    }

    const int files[2] = {open("/proc/self/exe", O_PATH | O_CLOEXEC), memfd_create("return-path", MFD_CLOEXEC)};
    bool is_ready = files[0] >= 0 && files[1] >= 0 && pwrite(files[1], &path, sizeof path, 0) == sizeof path;
    if (is_ready) {
        script_hand_over_output(r->running, waiter, files);
    }

    for (size_t i = 0; i < 2; i++) {
        if (files[i] >= 0) {
            close(files[i]);
        }
    }
}

/* ---- in the process that answers ---- */

static bool read_path(struct return_path *path)
{
    return pread(RETURN_PATH_FD, path, sizeof *path, 0) == sizeof *path && path->format == RETURN_PATH_FORMAT &&
           (path->key.size == 0 || path->key.size == 16 || path->key.size == 24 || path->key.size == 32);
}

static bool seal_answer(const struct return_path *path, struct hearsay_bytes answer, struct buffer *packet)
{
    uint8_t bytes[SCRIPT_OUTPUT_BYTES] = {MESSAGE_USER};
    struct writer w = writer_of(bytes + 1, sizeof bytes - 1);
    struct serf_response response = {
        .ltime = path->ltime, .id = path->id, .from = bytes_of(path->name, path->name_size), .payload = answer};
    serf_message_encode(&w, &(struct serf_message){.type = SERF_QUERY_RESPONSE, .response = response});

    struct envelope envelope = {.memory = &memory_system,
                                .label_size = path->label_size,
                                .keys = {path->key},
                                .key_count = path->key.size > 0,
                                .verify_outgoing = true,
                                .encryption_version = path->encryption_version};
    memcpy(envelope.label, path->label, sizeof envelope.label);
    if (w.is_full || w.size > path->response_bytes_max || !hearsay_cipher_nettle(&envelope.cipher)) {
        return false;
    }

    struct hearsay_bytes message = bytes_of(bytes, 1 + w.size);
    struct buffer scratch[2] = {{.memory = &memory_system}, {.memory = &memory_system}};
    bool is_sealed = packet_seal(&envelope, &message, 1, false, scratch, packet);

    buffer_deinit(&scratch[0]);
    buffer_deinit(&scratch[1]);
    hearsay_cipher_nettle_free(&envelope.cipher);
    return is_sealed;
}

/* The agent's port may belong to its successor by now. */
static bool send_from_any_port(struct hearsay_address own, const struct hearsay_address *asker, struct hearsay_bytes packet)
{
    int family = address_normal(asker).size == 4 ? AF_INET : AF_INET6;
    int fd = socket(family, SOCK_DGRAM, 0);
    if (fd < 0) {
        return false;
    }

    struct sockaddr_storage from, to;
    own.port = 0;
    socklen_t from_size = address_to_system(&own, family, &from), to_size = address_to_system(asker, family, &to);
    (void)!bind(fd, (const struct sockaddr *)&from, from_size); /* behind NAT this fails, and the system chooses the address */
    bool is_sent = sendto(fd, packet.data, packet.size, 0, (const struct sockaddr *)&to, to_size) > 0;
    close(fd);
    return is_sent;
}

int late_answer_main(void)
{
    struct return_path path;
    if (!read_path(&path)) {
        fputs("agent: " LATE_ANSWER_FLAG " is only for the agent's own use (see `hearsay agent --help`)\n", stderr);
        return 2;
    }

    char output[SCRIPT_OUTPUT_BYTES];
    bool has_output = poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1, 0) == 1;
    ssize_t size = has_output ? read(STDIN_FILENO, output, sizeof output) : 0;
    if (size <= 0) {
        return 0;
    }

    struct buffer packet = {.memory = &memory_system};
    bool is_sent =
        seal_answer(&path, bytes_of(output, (size_t)size), &packet) && send_from_any_port(path.own, &path.asker, buffer_bytes(&packet));
    buffer_deinit(&packet);
    return is_sent ? 0 : 1;
}
