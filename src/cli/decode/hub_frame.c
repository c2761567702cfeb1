/* SPDX-License-Identifier: MIT
 *
 * See hub_frame.h.
 */
#include "cli/decode/hub_frame.h"

#include "cli/decode/sealed_frames.h"
#include "core/wire/envelope.h"
#include "core/wire/hub_message.h"

static const char *const kind_names[HUB_KINDS] = {
    [HUB_HELLO] = "hub-hello",    [HUB_WELCOME] = "hub-welcome", [HUB_ATTACH] = "hub-attach",     [HUB_ATTACH_HUB] = "hub-attach-hub",
    [HUB_BEAT] = "hub-heartbeat", [HUB_BEHIND] = "hub-route",    [HUB_DATAGRAM] = "hub-datagram", [HUB_OPEN] = "hub-open",
    [HUB_BYTES] = "hub-bytes",    [HUB_END] = "hub-end",         [HUB_INVITE] = "hub-invite",
};

static void add_if(struct hearsay_dissection *d, bool is_there, struct hearsay_field field)
{
    if (is_there) {
        d->fields[d->count++] = field;
    }
}

static void name_fields(struct hearsay_dissection *d, const struct hub_message *m)
{
    d->type = kind_names[m->kind];
    add_if(d, m->from.size > 0, (struct hearsay_field){"from", HEARSAY_FIELD_ADDRESS, .address = m->from});
    add_if(d, m->to.size > 0, (struct hearsay_field){"to", HEARSAY_FIELD_ADDRESS, .address = m->to});
    add_if(d, m->token != 0, (struct hearsay_field){"token", HEARSAY_FIELD_NUMBER, .number = m->token});
    add_if(d, m->kind == HUB_HELLO, (struct hearsay_field){"hub", HEARSAY_FIELD_TEXT, .bytes = m->body});
    add_if(d, m->kind == HUB_BYTES, (struct hearsay_field){"offset", HEARSAY_FIELD_NUMBER, .number = m->offset});
    add_if(d, m->kind == HUB_BYTES, (struct hearsay_field){"taken", HEARSAY_FIELD_NUMBER, .number = m->taken});
    add_if(d, m->kind == HUB_BYTES, (struct hearsay_field){"bytes", HEARSAY_FIELD_NUMBER, .number = m->body.size});
}

bool hub_frame_open(struct hub_frame *frame, const struct hearsay_inspect_options *keys, struct hearsay_bytes label,
                    struct hearsay_bytes sealed)
{
    struct envelope envelope = {.memory = &memory_system, .cipher = keys->cipher, .key_count = keys->key_count};
    struct hearsay_bytes block = bytes_of(sealed.data + SEALED_FRAME_HEAD, sealed.size - SEALED_FRAME_HEAD);
    *frame = (struct hub_frame){.plain.memory = &memory_system};

    memcpy(envelope.keys, keys->keys, sizeof envelope.keys);
    enum envelope_fault fault = envelope_open_from(&envelope, label, bytes_of(sealed.data, SEALED_FRAME_HEAD), block, &frame->plain);
    memory_wipe(envelope.keys, sizeof envelope.keys);

    struct hub_message m;
    if (fault != ENVELOPE_OK || !hub_message_read(buffer_bytes(&frame->plain), &m)) {
        return false;
    }

    name_fields(&frame->message, &m);
    if (m.kind == HUB_DATAGRAM) {
        frame->datagram = m.body;
    }
    return true;
}
