/* SPDX-License-Identifier: MIT
 *
 * hearsay_uv.h for other languages: options that are set by name, and events whose fields are read by name, so that no binding has to know
 * how a struct is laid out. Numbers of enums never change; new ones are appended. bindings/python is made with it.
 */
#ifndef HEARSAY_BINDINGS_H
#define HEARSAY_BINDINGS_H

#include <hearsay/hearsay_uv.h>

#ifdef __cplusplus
extern "C" {
#endif

struct hearsay_settings;

/* The LAN profile, without a name. NULL when memory is out. */
HEARSAY_API struct hearsay_settings *hearsay_settings_create(void);
HEARSAY_API void hearsay_settings_destroy(struct hearsay_settings *settings);
/* Sets one option: profile (lan, wan, local; before all others), name, bind, advertise, interface, label, tape, data_dir, items_dir,
 * retry_join_ms, personality (serf, memberlist), or a number of options.h. Answers NULL, or a line that says what is wrong. */
HEARSAY_MUST_CHECK HEARSAY_API const char *hearsay_settings_set(struct hearsay_settings *settings, const char *name, const char *value);
HEARSAY_MUST_CHECK HEARSAY_API const char *hearsay_settings_add_tag(struct hearsay_settings *settings, const char *key, const char *value);
/* 16, 24 or 32 bytes. The first key encrypts, all decrypt. */
HEARSAY_MUST_CHECK HEARSAY_API const char *hearsay_settings_add_key(struct hearsay_settings *settings, const void *key, size_t size);

/* hearsay_uv_start with settings, which may be destroyed afterwards. A binding cannot call inline functions: it calls
 * hearsay_settings_start_as with NULL as one more argument, and receives all events that the library knows. */
HEARSAY_INLINE struct hearsay_uv *hearsay_settings_start(uv_loop_t *loop, const struct hearsay_settings *settings,
                                                         void (*on_event)(struct hearsay_uv *uv, const struct hearsay_event *event,
                                                                          void *user),
                                                         void *user, char *error, size_t size);

/* A field of an event that on_event of hearsay_settings_start got: "type", "ltime", "member.status", "cause.reason" and so on, as in
 * types.h; bool is 0 or 1. False when there is no number of this name. */
HEARSAY_API bool hearsay_event_number(const struct hearsay_event *event, const char *field, uint64_t *value);
/* The same for texts and bytes: "name", "payload", "member.name" and so on, and for addresses as text: "member.address". *size is without
 * the NUL behind texts. NULL when there is none, or it is not set. Borrowed like the event; an address until the next
 * one is read. */
HEARSAY_API const void *hearsay_event_bytes(const struct hearsay_event *event, const char *field, size_t *size);

#ifdef __cplusplus
}
#endif

#define HEARSAY_COMPAT_BINDINGS
#include <hearsay/compat.h>
#endif
