/* SPDX-License-Identifier: MIT
 *
 * Compiled with the headers of 0.5.0, in which a program could repeat hearsay_uv_hold_messages from a timer. Its reader is stuck, so the
 * sender must get a failure after 30 s. Otherwise this program never ends.
 */
#include <hearsay/hearsay_uv.h>

#include <stdio.h>
#include <stdlib.h>

_Static_assert(HEARSAY_VERSION_NUMBER == 500, "the headers of 0.5.0 must come first");

#define JOBS 32 /* more than a held reader lets in */

static struct hearsay_uv *reader, *sender;
static uint64_t sent_at_ms;

static void require(bool holds, const char *what)
{
    if (!holds) {
        fprintf(stderr, "not true: %s\n", what);
        exit(1);
    }
}

static void on_event(struct hearsay_uv *uv, const struct hearsay_event *event, void *user)
{
    static const char job[1 << 16];
    (void)user;
    if (uv == sender && event->type == HEARSAY_MEMBER_JOIN && !event->member.is_self) {
        sent_at_ms = uv_now(uv_default_loop());
        for (unsigned i = 0; i < JOBS; i++) {
            require(hearsay_uv_send_reliable(sender, "reader", job, sizeof job, &(uint32_t){0}) == HEARSAY_OK, "the job is accepted");
        }
    }

    if (event->type == HEARSAY_MESSAGE_DONE && !event->is_ok) {
        require(uv_now(uv_default_loop()) - sent_at_ms > 20000, "the sender waits before it gives up");
        exit(0);
    }
}

static void hold(uv_timer_t *timer)
{
    (void)timer;
    hearsay_uv_hold_messages(reader, true);
}

static struct hearsay_uv *start(const char *name)
{
    char error[200] = "";
    struct hearsay_uv_options options;
    hearsay_uv_options(&options);
    options.node.name = name;
    options.bind = "127.0.0.1:0";
    options.on_event = on_event;

    struct hearsay_uv *uv = hearsay_uv_start(uv_default_loop(), &options, error, sizeof error);
    require(uv != NULL, error);
    return uv;
}

int main(void)
{
    uv_timer_t timer;
    reader = start("reader");
    sender = start("sender");
    uv_timer_init(uv_default_loop(), &timer);
    uv_timer_start(&timer, hold, 0, 200);

    struct hearsay_member self;
    char seed[HEARSAY_ADDRESS_TEXT_MAX];
    require(hearsay_find_member(hearsay_uv_node(reader), "reader", &self), "the reader knows itself");
    hearsay_address_text(&self.address, seed, sizeof seed);
    hearsay_uv_join(sender, (const char *[]){seed}, 1, false, NULL, NULL);

    uv_run(uv_default_loop(), UV_RUN_DEFAULT);
    return 1;
}
