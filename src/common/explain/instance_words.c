/* SPDX-License-Identifier: MIT
 *
 * See instance_words.h.
 */
#include "common/explain/instance_words.h"

#include "common/escape.h"

/* A check may print several lines, and any bytes. */
static void put_output(struct hearsay_bytes output, struct text *out)
{
    const char *gap = ": ";

    for (size_t i = 0; i < output.size; i++) {
        if (output.data[i] > ' ') {
            text_puts(out, gap);
            text_put(out, &output.data[i], 1);
            gap = "";
        } else if (gap[0] == '\0') {
            gap = " ";
        }
    }
}

void instance_words(const struct unhealthy_instance *instance, struct text *out)
{
    size_t begin = out->size;

    text_puts(out, "The service ");
    text_put(out, instance->name.data, instance->name.size);
    if (!bytes_equal(instance->id, instance->name)) {
        text_printf(out, " (%.*s)", (int)instance->id.size, (const char *)instance->id.data);
    }
    text_printf(out, " on %s is ", instance->node);

    if (strcmp(instance->node_status, "failed") == 0) { /* the state and the output are from before that */
        text_puts(out, "unhealthy, because that member has failed.");
    } else {
        text_puts(out, strcmp(instance->state, "maintenance") == 0 ? "in maintenance" : instance->state);

        size_t end = out->size;
        put_output(instance->output, out);
        text_puts(out, out->size == end ? "." : "");
    }

    text_tame(out->data + begin, "");
}
