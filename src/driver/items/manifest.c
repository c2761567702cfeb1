/* SPDX-License-Identifier: MIT
 *
 * See manifest.h.
 */
#include "driver/items/manifest.h"

#include "common/nettle_digest.h"

#include <nettle/base16.h>
#include <nettle/sha2.h>

#define FIXED_BYTES 19

bool hearsay_item_name_is_valid(const char *name)
{
    struct hearsay_bytes b = bytes_of_string(name);
    for (size_t i = 0; i < b.size; i++) {
        if (b.data[i] == '/' || b.data[i] < ' ' || b.data[i] == 0x7f) {
            return false;
        }
    }
    return b.size > 0 && b.size <= 255 && name[0] != '.';
}

bool manifest_has(const struct manifest *m, enum manifest_mark mark)
{
    return strchr(m->marks, (int)mark) != NULL;
}

void manifest_set(struct manifest *m, enum manifest_mark mark)
{
    if (manifest_has(m, mark) || strlen(m->marks) == sizeof m->marks - 1) {
        return;
    }
    m->marks[0] = '\t';
    m->marks[strlen(m->marks)] = (char)mark;
    m->from[sizeof m->from - sizeof m->marks] = '\0';
}

bool manifest_is_extended(const struct manifest *m)
{
    return m->tags[0] != '\0' || manifest_has(m, MANIFEST_WITHDRAWS);
}

void manifest_hash(struct hearsay_bytes bytes, uint8_t hash[MANIFEST_HASH_BYTES])
{
    struct sha256_ctx context;
    sha256_init(&context);
    sha256_update(&context, bytes.size, bytes.data);
    WHOLE_DIGEST(sha256, &context, SHA256_DIGEST_SIZE, hash);
}

uint32_t manifest_pieces(const struct manifest *m)
{
    return (uint32_t)((m->size + HEARSAY_PIECE_BYTES - 1) / HEARSAY_PIECE_BYTES);
}

size_t manifest_piece_size(const struct manifest *m, uint32_t piece)
{
    if (piece == HEARSAY_PIECE_MANIFEST) {
        return manifest_size(m);
    }
    return piece + 1 < manifest_pieces(m) ? HEARSAY_PIECE_BYTES : (size_t)(m->size - (uint64_t)piece * HEARSAY_PIECE_BYTES);
}

size_t manifest_hash_at(const struct manifest *m, uint32_t piece)
{
    size_t tags = manifest_is_extended(m) ? 1 + strlen(m->tags) : 0;
    return FIXED_BYTES + strlen(m->name) + strlen(m->from) + strlen(m->marks) + tags + (size_t)piece * MANIFEST_HASH_BYTES;
}

size_t manifest_size(const struct manifest *m)
{
    return manifest_hash_at(m, manifest_pieces(m));
}

static void set_manifest_id(struct manifest *m, struct hearsay_bytes bytes)
{
    uint8_t hash[MANIFEST_HASH_BYTES];
    manifest_hash(bytes, hash);
    base16_encode_update(m->id, sizeof hash, hash);
    m->id[HEARSAY_ITEM_ID_DIGITS] = '\0';
}

static void put_short_text(struct writer *w, const char *text, const char *ending)
{
    writer_u8(w, (uint8_t)(strlen(text) + strlen(ending)));
    writer_put(w, text, strlen(text));
    writer_put(w, ending, strlen(ending));
}

static void manifest_put_head(struct writer *w, const struct manifest *m)
{
    writer_u8(w, manifest_is_extended(m) ? 2 : 1);
    writer_u64(w, m->size);
    writer_u64(w, m->sent_ms);
    put_short_text(w, m->name, "");
    put_short_text(w, m->from, m->marks);
    if (manifest_is_extended(m)) {
        put_short_text(w, m->tags, "");
    }
}

void manifest_finish(struct manifest *m, uint8_t *bytes)
{
    struct writer w = writer_of(bytes, manifest_hash_at(m, 0));
    manifest_put_head(&w, m);
    set_manifest_id(m, bytes_of(bytes, manifest_size(m)));
}

static void take_short_text(struct reader *r, char text[256])
{
    struct hearsay_bytes b = reader_take(r, reader_u8(r));
    bytes_copy(text, b.data, b.size);
    text[b.size] = '\0';
    r->is_bad = r->is_bad || strlen(text) != b.size;
}

static void take_marks(struct manifest *m)
{
    char *tab = strrchr(m->from, '\t');
    if (tab != NULL && strlen(tab) < sizeof m->marks) {
        memcpy(m->marks, tab, strlen(tab));
        *tab = '\0';
    }
}

static bool manifest_take_head(struct reader *r, struct manifest *m)
{
    uint8_t version = reader_u8(r);
    *m = (struct manifest){.size = reader_u64(r)};
    m->sent_ms = reader_u64(r);
    take_short_text(r, m->name);
    take_short_text(r, m->from);
    take_marks(m);
    if (version == 2) {
        take_short_text(r, m->tags);
    }

    uint64_t most = manifest_has(m, MANIFEST_WITHDRAWS) ? 0 : HEARSAY_ITEM_MAX;
    return !r->is_bad && version == (manifest_is_extended(m) ? 2 : 1) && m->size <= most && m->sent_ms <= INT64_MAX &&
           hearsay_item_name_is_valid(m->name);
}

bool manifest_decode(struct hearsay_bytes bytes, struct manifest *m)
{
    struct reader r = reader_of(bytes);
    bool is_sound = manifest_take_head(&r, m);
    set_manifest_id(m, bytes);
    return is_sound && bytes.size == manifest_size(m);
}

void manifest_put_notice(struct writer *w, const struct manifest *m)
{
    writer_put(w, m->id, HEARSAY_ITEM_ID_DIGITS);
    manifest_put_head(w, m);
}

bool manifest_take_notice(struct reader *r, struct manifest *m)
{
    struct hearsay_bytes id = reader_take(r, HEARSAY_ITEM_ID_DIGITS);
    bool is_sound = manifest_take_head(r, m);
    bytes_copy(m->id, id.data, id.size);
    return is_sound && strspn(m->id, "0123456789abcdef") == HEARSAY_ITEM_ID_DIGITS;
}

bool manifest_is_newer(const struct manifest *a, const struct manifest *b)
{
    return a->sent_ms != b->sent_ms ? a->sent_ms > b->sent_ms : strcmp(a->id, b->id) > 0;
}
