/* SPDX-License-Identifier: MIT
 *
 * Properties of the frames on a line to a hub.
 */
#include "../input/property.h"

#include "core/base/bytes.h"
#include "core/wire/hub_message.h"

static uint8_t content[HUB_BODY_MAX + 1];
static struct buffer out = {.memory = &memory_system};

static struct hearsay_address any_address(struct rng *rng)
{
    struct hearsay_address address = {.size = rng_below(rng, 2) == 0 ? 4 : 16};
    for (unsigned i = 0; i < address.size; i++) {
        address.bytes[i] = (uint8_t)rng_next(rng);
    }
    address.port = (uint16_t)rng_next(rng);
    return address;
}

/* Sets only the fields that its kind has. */
static struct hub_message write_any(struct rng *rng, size_t size)
{
    struct hub_message m = {.kind = (enum hub_kind)rng_below(rng, HUB_KINDS), .body = bytes_of(content, size)};
    bytes_put_u64(content, rng_next(rng));
    if (hub_message_is_cell(&m)) {
        m.to = any_address(rng);
    }
    if (m.kind == HUB_HELLO || m.kind == HUB_BEHIND || hub_message_is_cell(&m)) {
        m.from = any_address(rng);
    }
    if ((m.kind >= HUB_WELCOME && m.kind <= HUB_ATTACH_HUB) || m.kind >= HUB_OPEN) {
        m.token = (uint32_t)rng_next(rng);
    }
    if (m.kind == HUB_BYTES) {
        m.offset = rng_next(rng);
        m.taken = rng_next(rng);
    }

    HOLDS(hub_message_write(&m, &out), "kind %d is not written", m.kind);
    return m;
}

static void what_is_written_is_read(struct rng *rng)
{
    struct hub_message m = write_any(rng, HUB_BODY_MAX >> rng_below(rng, 17)), read;
    HOLDS(hub_message_read(buffer_bytes(&out), &read) && read.kind == m.kind, "kind %d is not read", m.kind);
    HOLDS(address_equal(&read.to, &m.to) && address_equal(&read.from, &m.from), "kind %d changes an address", m.kind);
    HOLDS(read.token == m.token && read.offset == m.offset && read.taken == m.taken, "kind %d changes a number", m.kind);
    HOLDS(bytes_equal(read.body, m.body), "kind %d changes its body", m.kind);
}

static void damaged_frames_are_refused(struct rng *rng)
{
    struct hub_message m = write_any(rng, 0), read;
    for (size_t size = 0; size < out.size; size++) {
        HOLDS(!hub_message_read(bytes_of(out.data, size), &read), "%zu bytes of kind %d are read", size, m.kind);
    }

    size_t at = (size_t)rng_below(rng, m.from.size > 0 ? 3 : 2); /* the type, the kind, or the size of an address */
    out.data[at] |= 0x80;
    HOLDS(!hub_message_read(buffer_bytes(&out), &read), "kind %d is read with a wrong byte %zu", m.kind, at);

    m = write_any(rng, HUB_BODY_MAX + 1);
    HOLDS(!hub_message_read(buffer_bytes(&out), &read), "kind %d is read with too large a body", m.kind);
}

int main(int argc, char **argv)
{
    static const struct property properties[] = {{"what is written is read", what_is_written_is_read},
                                                 {"damaged frames are refused", damaged_frames_are_refused}};
    int status = property_main(argc, argv, properties, sizeof properties / sizeof properties[0]);
    buffer_deinit(&out);
    return status;
}
