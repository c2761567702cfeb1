/* SPDX-License-Identifier: MIT
 *
 * A stopped node's answer to one query; see seek_keep_node in seek.h. By then the node's port may belong to its successor.
 */
#include "common/address.h"
#include "driver/driver.h"
#include "driver/seek.h"

#include <stdlib.h>
#include <unistd.h>

bool seek_keep_node(struct hearsay_uv *uv)
{
    uv->keeps_node = uv->door.tape == NULL;
    return uv->keeps_node;
}

static void send_from_any_port(struct hearsay_address own, const struct hearsay_output *packet)
{
    int family = packet->address.size == 4 ? AF_INET : AF_INET6;
    int fd = socket(family, SOCK_DGRAM, 0);
    if (fd < 0) {
        return;
    }

    struct sockaddr_storage from, to;
    own.port = 0;
    socklen_t from_size = address_to_system(&own, family, &from), to_size = address_to_system(&packet->address, family, &to);
    if (from_size == 0 || bind(fd, (const struct sockaddr *)&from, from_size) == 0) {
        (void)sendto(fd, packet->bytes.data, packet->bytes.size, 0, (const struct sockaddr *)&to, to_size);
    }
    close(fd);
}

hearsay_err seek_respond_last(struct hearsay_uv *uv, uint64_t now, uint64_t query, struct hearsay_bytes answer)
{
    hearsay_err err = answer.size == 0 ? HEARSAY_OK : hearsay_respond(uv->door.node, now, query, answer.data, answer.size);
    for (struct hearsay_output output; hearsay_next_output(uv->door.node, &output);) {
        if (output.type == HEARSAY_SEND_PACKET) {
            send_from_any_port(uv->bound, &output);
        }
    }

    hearsay_destroy(uv->door.node);
    hearsay_cipher_nettle_free(&uv->cipher);
    free(uv);
    return err;
}
