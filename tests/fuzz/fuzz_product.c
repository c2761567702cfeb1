/* SPDX-License-Identifier: MIT
 *
 * What a product adds to a state sync: any bytes are recognised or not, give rings within the limits, and findings that are safe to show.
 */
#include "fuzz.h"

#include "cli/doctor/product.h"
#include "cli/doctor/rings.h"
#include "cli/doctor/serf_names.h"
#include "core/wire/message.h"

#define NOW_S 1700000100

static void check_name(void *, const char *name, enum hearsay_status status)
{
    FUZZ_CHECK(bytes_are_name(bytes_of_string(name)) && (status == HEARSAY_FAILED || status == HEARSAY_LEFT));
}

static void check_rings(const struct hearsay_inspection *view)
{
    struct rings rings = {.count = 0};
    struct findings findings = {.count = 0};
    rings_add(&rings, view, "10.0.0.1:7946", NOW_S);
    size_t count = rings.count;
    rings_add(&rings, view, "10.0.0.2:7946", NOW_S);
    FUZZ_CHECK(rings.count == count && count <= RINGS_INSTANCES_MAX);

    diagnosis_of_rings(&rings, 0, &findings);
    for (size_t i = 0; i < findings.count; i++) {
        FUZZ_CHECK(text_is_utf8(bytes_of_string(findings.at[i].sentence)) && strpbrk(findings.at[i].sentence, "\033\n") == NULL);
    }
    findings_free(&findings);
    rings_free(&rings);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t head[256];
    struct writer w = writer_of(head, sizeof head);
    struct message_alive member = {.node = bytes_of_string("ingester-1"), .address = {.bytes = {10, 0, 0, 1}, .port = 7946, .size = 4}};
    message_encode_push_pull_header(&w, &(struct message_push_pull_header){.nodes = 1, .user_state_size = (uint32_t)size});
    message_encode_push_pull_entry(&w, &member, MESSAGE_STATE_ALIVE);

    struct hearsay_inspection *view = hearsay_inspect_create(&(struct hearsay_inspect_options){.label = NULL});
    (void)hearsay_inspect_feed(view, w.data, w.size);
    if (hearsay_inspect_feed(view, data, size) == HEARSAY_INSPECT_DONE) {
        struct product product;
        char text[PRODUCT_TEXT];
        product_read(&product, view);
        product_describe(&product, text, sizeof text);
        serf_names_each(view, check_name, NULL);
        check_rings(view);
    }
    hearsay_inspect_destroy(view);
    return 0;
}
