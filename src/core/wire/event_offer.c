/* SPDX-License-Identifier: MIT
 *
 * Encodes and decodes offers of user events. An id is much shorter than its event, so repeating ids costs less than repeating events.
 */
#include "core/wire/event_offer.h"

#include "core/wire/message.h"

static const uint8_t offer_opening[] = {MESSAGE_SUSPECT, 0x81, 0xa6, 'E', 'v', 'e', 'n', 't', 's', 0xda};

void event_offer_encode(struct writer *w, const struct event_offer *offer)
{
    writer_put(w, offer_opening, sizeof offer_opening);
    writer_u16(w, (uint16_t)(2 + offer->sender.size + offer->ids.size));
    writer_u8(w, (uint8_t)offer->kind);
    writer_u8(w, (uint8_t)offer->sender.size);
    writer_put(w, offer->sender.data, offer->sender.size);
    writer_put(w, offer->ids.data, offer->ids.size);
}

bool event_offer_decode(struct hearsay_bytes message, struct event_offer *offer)
{
    if (message.size < EVENT_OFFER_HEAD_BYTES || !bytes_same(message.data, offer_opening, sizeof offer_opening)) {
        return false;
    }

    struct reader r = reader_of(bytes_of(message.data + sizeof offer_opening, message.size - sizeof offer_opening));
    size_t size = reader_u16(&r);
    bool is_whole = size == reader_left(&r);
    offer->kind = reader_u8(&r);
    offer->sender = reader_take(&r, reader_u8(&r));
    offer->ids = reader_take(&r, reader_left(&r));

    bool has_valid_ids = offer->ids.size % EVENT_ID_BYTES == 0 && offer->ids.size <= EVENT_OFFER_IDS_MAX;
    return is_whole && !r.is_bad && offer->kind <= EVENT_OFFER_REPLY && has_valid_ids;
}
