/* SPDX-License-Identifier: MIT
 *
 * Names of DNS: labels added and compared. See message.h.
 */
#include "agent/dns/message.h"

void dns_name_clear(struct dns_name *name)
{
    name->size = 1;
    name->bytes[0] = 0;
}

bool dns_name_add(struct dns_name *name, struct hearsay_bytes label)
{
    if (label.size == 0 || label.size > DNS_LABEL_MAX || name->size + 1 + label.size > DNS_NAME_MAX) {
        return false;
    }
    name->bytes[name->size - 1] = (uint8_t)label.size;
    memcpy(name->bytes + name->size, label.data, label.size);
    name->size = (uint8_t)(name->size + label.size + 1);
    name->bytes[name->size - 1] = 0;
    return true;
}

bool dns_name_add_all(struct dns_name *name, const struct dns_name *more)
{
    if (name->size - 1 + more->size > (int)DNS_NAME_MAX) {
        return false;
    }
    memcpy(name->bytes + name->size - 1, more->bytes, more->size);
    name->size = (uint8_t)(name->size - 1 + more->size);
    return true;
}

bool dns_name_parse(struct dns_name *name, const char *text)
{
    dns_name_clear(name);
    if (strcmp(text, ".") == 0) {
        return true;
    }
    do {
        size_t length = strcspn(text, ".");
        if (!dns_name_add(name, bytes_of(text, length))) {
            return false;
        }
        text += length + (text[length] == '.');
    } while (*text != '\0');
    return true;
}

bool dns_name_next(const struct dns_name *name, size_t *position, struct hearsay_bytes *label)
{
    size_t length = name->bytes[*position];
    *label = bytes_of(name->bytes + *position + 1, length);
    *position += length == 0 ? 0 : length + 1;
    return length > 0;
}

bool dns_label_equal(struct hearsay_bytes a, struct hearsay_bytes b)
{
    bool is_same = a.size == b.size;
    for (size_t i = 0; is_same && i < a.size; i++) {
        is_same = ascii_lower(a.data[i]) == ascii_lower(b.data[i]);
    }
    return is_same;
}

bool dns_name_equal(const struct dns_name *a, const struct dns_name *b)
{
    return dns_label_equal(bytes_of(a->bytes, a->size), bytes_of(b->bytes, b->size)); /* lengths are below 'A' */
}

bool dns_name_is_below(const struct dns_name *name, const struct dns_name *zone, size_t *rest)
{
    size_t position = 0;
    struct hearsay_bytes label;
    while (name->size - position > zone->size && dns_name_next(name, &position, &label)) {
    }
    *rest = position;
    return dns_label_equal(bytes_of(name->bytes + position, name->size - position), bytes_of(zone->bytes, zone->size));
}
