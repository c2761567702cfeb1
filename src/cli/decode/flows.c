/* SPDX-License-Identifier: MIT
 *
 * See flows.h.
 */
#include "cli/decode/flows.h"

#include "common/nettle_digest.h"
#include "core/base/bytes.h"

#include <nettle/md5.h>

#define PACKET_TYPE 1
#define HEAD_BYTES 2 /* the type, and the length of the address */

/* dskit writes the type and the address at once. Few other protocols begin with these bytes. */
static bool begins_packet(struct hearsay_bytes data)
{
    if (data.size < HEAD_BYTES || data.data[0] != PACKET_TYPE || data.size - HEAD_BYTES < data.data[1]) {
        return false;
    }
    char address[UINT8_MAX + 1] = "";
    memcpy(address, data.data + HEAD_BYTES, data.data[1]);
    return strspn(address, "0123456789abcdef.:[]") == data.data[1] && strchr(address, ':') != NULL;
}

/* False if the packet is not whole yet. */
static bool show(struct flows *flows, struct flow *flow)
{
    struct hearsay_bytes all = text_bytes(&flow->bytes);
    size_t head = all.size < HEAD_BYTES ? HEAD_BYTES : HEAD_BYTES + all.data[1];
    if (all.size < head + MD5_DIGEST_SIZE) {
        return false;
    }

    struct md5_ctx md5;
    uint8_t digest[MD5_DIGEST_SIZE];
    flow->packet.payload = bytes_of(all.data + head, all.size - head - MD5_DIGEST_SIZE);
    md5_init(&md5);
    md5_update(&md5, flow->packet.payload.size, flow->packet.payload.data);
    WHOLE_DIGEST(md5, &md5, sizeof digest, digest);
    if (memcmp(digest, all.data + all.size - sizeof digest, sizeof digest) != 0) {
        return false;
    }

    flows->sink->show(flows->sink->context, &flow->packet);
    return true;
}

static void forget(struct flows *flows, struct flow *flow)
{
    text_deinit(&flow->bytes);
    flows->count--;
    memmove(flow, flow + 1, (size_t)(flows->at + flows->count - flow) * sizeof *flow);
}

static void end(struct flows *flows, struct flow *flow)
{
    if (!show(flows, flow)) {
        flows->sink->skipped.cut++;
    }
    forget(flows, flow);
}

static struct flow *find(struct flows *flows, const struct frame_datagram *ends)
{
    for (struct flow *flow = flows->at; flow < flows->at + flows->count; flow++) {
        if (address_same_place(&flow->packet.from, &ends->from) && address_same_place(&flow->packet.to, &ends->to)) {
            return flow;
        }
    }
    return NULL;
}

static struct flow *begin(struct flows *flows, const struct frame_segment *segment)
{
    if (flows->count == FLOWS_MAX) {
        end(flows, &flows->at[0]);
    }
    struct flow *flow = &flows->at[flows->count++];
    *flow = (struct flow){.packet = segment->data, .sequence = segment->sequence};
    flow->packet.is_dskit = true;
    return flow;
}

/* Bytes beyond the limit are dropped, so the packet never gets whole. */
static void put(struct flow *flow, const struct frame_segment *segment)
{
    struct hearsay_bytes data = segment->data.payload;
    uint32_t offset = segment->sequence - flow->sequence;
    if (data.size == 0 || offset > FLOWS_BYTES_MAX || data.size > FLOWS_BYTES_MAX - offset) {
        return;
    }

    if (offset + data.size > flow->bytes.size) {
        size_t more = offset + data.size - flow->bytes.size;
        memset(text_extend(&flow->bytes, more), 0, more);
    }
    memcpy(flow->bytes.data + offset, data.data, data.size);
}

void flows_take(struct flows *flows, const struct frame_segment *segment)
{
    struct flow *flow = find(flows, &segment->data);
    if (flow != NULL && segment->is_first && segment->sequence + 1 != flow->sequence) { /* a new connection has the same ports */
        end(flows, flow);
        flow = NULL;
    }
    if (flow == NULL && begins_packet(segment->data.payload)) {
        flow = begin(flows, segment);
    }
    if (flow == NULL) {
        flows->sink->skipped.tcp++;
        return;
    }

    put(flow, segment);
    flow->is_closed |= segment->is_last;
    if (flow->is_closed && show(flows, flow)) {
        forget(flows, flow);
    }
}

void flows_finish(struct flows *flows)
{
    while (flows->count > 0) {
        end(flows, &flows->at[0]);
    }
}
