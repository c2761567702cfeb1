/* SPDX-License-Identifier: MIT
 *
 * The driver's symbols that programs built against 0.1.0 call: see src/core/abi/released.c.
 */
#include "core/abi/released.h"

#include <hearsay/bindings.h>

struct released_uv_options {
    struct released_options node;
    const char *bind, *advertise, *interface, *tape;
    uint32_t retry_join_ms;
    void *user;
    void (*on_event)(struct hearsay_uv *uv, const struct hearsay_event *event, void *user);
    void (*on_persist)(struct hearsay_uv *uv, const struct hearsay_persist *persist, void *user);
};

static const struct hearsay_layout *released_uv_options_layout(void)
{
    static const struct hearsay_layout layout = HEARSAY_UV_OPTIONS_LAYOUT(struct released_uv_options, RELEASED_NUMBERS);
    return &layout;
}

#ifdef __GNUC__ /* elsewhere there are no such programs */
#define TEXT(x) #x
#define PREFIX(x) TEXT(x)
#define SYMBOL(name) __asm__(PREFIX(__USER_LABEL_PREFIX__) #name)

/* By its exported name: in the static library, driver and core see no other names of each other. */
void released_options_lan(struct hearsay_options *options) SYMBOL(hearsay_options_lan);

HEARSAY_API void released_uv_options(struct hearsay_uv_options *options) SYMBOL(hearsay_uv_options);
void released_uv_options(struct hearsay_uv_options *options)
{
    released_options_lan(&options->node); /* notes that this is a program of the first release */
    hearsay_uv_options_as(options, released_uv_options_layout());
}

HEARSAY_API struct hearsay_uv *released_uv_start(uv_loop_t *loop, const struct hearsay_uv_options *options, char *error, size_t size)
    SYMBOL(hearsay_uv_start);
struct hearsay_uv *released_uv_start(uv_loop_t *loop, const struct hearsay_uv_options *options, char *error, size_t size)
{
    return hearsay_uv_start_as(loop, options, error, size, released_uv_options_layout(), released_event_layout());
}

HEARSAY_API int released_uv_run(const struct hearsay_uv_options *options, const char *const *peers) SYMBOL(hearsay_uv_run);
int released_uv_run(const struct hearsay_uv_options *options, const char *const *peers)
{
    return hearsay_uv_run_as(options, peers, released_uv_options_layout(), released_event_layout());
}

HEARSAY_API hearsay_err released_uv_query(struct hearsay_uv *uv, const struct hearsay_question *question, uint32_t *ticket)
    SYMBOL(hearsay_uv_query);
hearsay_err released_uv_query(struct hearsay_uv *uv, const struct hearsay_question *question, uint32_t *ticket)
{
    return hearsay_uv_query_as(uv, question, ticket, RELEASED_SIZE(struct hearsay_question, timeout_us));
}

HEARSAY_API void released_uv_counters(const struct hearsay_uv *uv, struct hearsay_uv_counters *counters) SYMBOL(hearsay_uv_counters);
void released_uv_counters(const struct hearsay_uv *uv, struct hearsay_uv_counters *counters)
{
    hearsay_uv_counters_as(uv, counters, RELEASED_SIZE(struct hearsay_uv_counters, streams_unaccepted));
}

HEARSAY_API bool released_tape_replay(const char *path, const struct hearsay_options *options,
                                      void (*on_output)(uint64_t now, const struct hearsay_output *output, void *user), void *user,
                                      struct hearsay_tape_result *result, char *error, size_t size) SYMBOL(hearsay_tape_replay);
bool released_tape_replay(const char *path, const struct hearsay_options *options,
                          void (*on_output)(uint64_t now, const struct hearsay_output *output, void *user), void *user,
                          struct hearsay_tape_result *result, char *error, size_t size)
{
    return hearsay_tape_replay_as(path, options, on_output, user, result, error, size, released_options_layout(), released_output_layout(),
                                  RELEASED_SIZE(struct hearsay_tape_result, cut_at_byte));
}

/* The second release had this call, without a layout. */
HEARSAY_API struct hearsay_uv *released_settings_start(uv_loop_t *loop, const struct hearsay_settings *settings,
                                                       void (*on_event)(struct hearsay_uv *uv, const struct hearsay_event *event,
                                                                        void *user),
                                                       void *user, char *error, size_t size) SYMBOL(hearsay_settings_start);
struct hearsay_uv *released_settings_start(uv_loop_t *loop, const struct hearsay_settings *settings,
                                           void (*on_event)(struct hearsay_uv *uv, const struct hearsay_event *event, void *user),
                                           void *user, char *error, size_t size)
{
    static const struct hearsay_layout layout = HEARSAY_EVENT_LAYOUT(struct released_event, RELEASED_2_EVENT_TYPES, RELEASED_2_REASONS);
    return hearsay_settings_start_as(loop, settings, on_event, user, error, size, &layout);
}

#endif
