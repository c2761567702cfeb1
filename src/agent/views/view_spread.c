/* SPDX-License-Identifier: MIT
 *
 * See view.h: how an event spread.
 */
#include "agent/views/view.h"

/* Below 0 it is unknown. */
static struct field span_field(enum face face, const char *in_us, const char *in_ms, int64_t us)
{
    return NAMED(field_int(in_us, us), us < 0 ? field_nil(in_ms) : field_double(in_ms, (double)us / 1000));
}

static void put_node(struct text *out, enum face face, const struct spread_node *n)
{
    fields_put(
        out, FIELDS(field_str(NAMED("Name", "name"), n->name), span_field(face, "AfterUs", "after_ms", n->after_us),
                    n->hops == SPREAD_NO_HOPS ? NAMED(field_int("Hops", -1), field_nil("hops")) : field_int(NAMED("Hops", "hops"), n->hops),
                    field_str(NAMED("How", "how"), spreads_how(n->how)),
                    field_str_or_nil(NAMED("From", "from"), n->from != NULL ? n->from : NAMED("", NULL))));
}

void view_spread(const struct spreading *s, enum face face, struct text *out)
{
    const struct spread *spread = &s->spread;
    struct text nodes = {0};
    for (size_t i = 0; i < spread->count; i++) {
        put_node(&nodes, face, &spread->nodes[i]);
    }
    fields_put(out, FIELDS(field_text(NAMED("Name", "name"), s->event.name), field_uint(NAMED("LTime", "ltime"), s->event.ltime),
                           field_uint(NAMED("AtMs", "began_ms"), s->began_ms), FOR_RPC(field_bool("IsOrigin", spread->has_origin)),
                           FOR_HTTP(field_str_or_nil("origin", spread->has_origin ? spread->nodes[0].name : NULL)),
                           field_uint(NAMED("Members", "members"), s->members), field_uint(NAMED("Answered", "answered"), spread->answered),
                           field_uint(NAMED("Heard", "heard"), spread->count), field_uint(NAMED("Hops", "hops"), spread->hops),
                           span_field(face, "HalfUs", "half_ms", spread->half_us), span_field(face, "MostUs", "most_ms", spread->most_us),
                           span_field(face, "AllUs", "all_ms", spread->all_us), span_field(face, "MovedUs", "moved_ms", spread->moved_us),
                           field_array(NAMED("Nodes", "nodes"), spread->count, text_bytes(&nodes))));
    text_deinit(&nodes);
}
