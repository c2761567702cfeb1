/* SPDX-License-Identifier: MIT
 *
 * The problems of clusters with hubs. Each waits longer than a change of the hub takes, so a lost hub is only a failed member.
 */
#include "core/problems/problem_list.h"
#include "core/turn/hub_view.h"

static const struct problem_rule rule_hub_disabled = {
    .kind = {"hub-disabled", HEARSAY_WARNING, false, "Correct that setting, or remove the tag hearsay_hub."}};
static const struct problem_rule rule_no_hub = {
    .kind = {"no-hub", HEARSAY_WARNING, false,
             "Give two or three servers the tag hearsay_hub=1, and all members the cluster's key. Check that this host can open TCP "
             "connections to the hubs' advertised addresses, and run `hearsay status` on a hub."},
    .after_us = 8 * PROBLEM_SECOND};
static const struct problem_rule rule_hubs_apart = {
    .kind = {"hubs-apart", HEARSAY_WARNING, false,
             "Open the gossip port between all hubs, in both directions. Check that the other hub runs hearsay with extensions on."},
    .after_us = 15 * PROBLEM_SECOND};
static const struct problem_rule rule_member_without_hub = {
    .kind = {"member-without-hub", HEARSAY_WARNING, false,
             "Run hearsay there, with extensions on. If it runs that already, look for no-hub there."},
    .after_us = 15 * PROBLEM_SECOND};

struct hub_census {
    const char *hub; /* another hub, a living one if possible; or NULL */
    struct hearsay_address hub_address;
    bool are_hubs_needed;
};

static bool counts_for_hubs(const struct hearsay_member *m)
{
    return !m->is_self && (m->status == HEARSAY_ALIVE || m->status == HEARSAY_SUSPECT);
}

static struct hub_census take_hub_census(const struct hearsay_node *node, const struct hearsay_member *self)
{
    struct hub_census census = {.are_hubs_needed = address_is_virtual(&self->address)};
    struct hearsay_member m;
    for (size_t position = 0; hearsay_next_member(node, &position, &m);) {
        if (m.is_self) {
            continue;
        }

        if (hub_view_is_hub(&m) && (census.hub == NULL || m.status == HEARSAY_ALIVE)) {
            census.hub = m.name;
            census.hub_address = m.address;
        }
        bool is_apart = address_is_virtual(&m.address) || !bytes_equal(hub_view_segment(&m), hub_view_segment(self));
        census.are_hubs_needed |= is_apart && (counts_for_hubs(&m) || m.status == HEARSAY_FAILED);
    }
    return census;
}

/* Says why the node's tag hearsay_hub has no effect, or returns NULL. */
static const char *find_hub_tag_fault(const struct hub_view *view, const struct hearsay_member *self)
{
    struct hearsay_bytes value;
    if (!hearsay_find_tag(self, "hearsay_hub", &value) || value.size == 0 || bytes_equal(value, bytes_of_string("0"))) {
        return NULL;
    }

    if (!hub_view_is_hub(self)) {
        return address_is_virtual(&self->address) ? "a hub must advertise an address" : "the tag's value must be 1";
    }
    if (!view->has_key) {
        return "a hub needs the cluster's key (--encrypt)";
    }
    return view->can_serve ? NULL : "a hub needs the options verify_incoming, verify_outgoing, extensions and announce_abilities";
}

static void report_missing_line(struct hearsay_problems *list, const struct hub_view *view, const struct hub_census *census)
{
    if (census->hub == NULL) {
        REPORT_PROBLEM(list, &rule_no_hub, "", "This node needs a hub, but knows no member with the tag hearsay_hub=1.");
    } else if (!view->has_key || !view->is_on) {
        REPORT_PROBLEM(list, &rule_no_hub, "", "This node needs a hub, but cannot use one without ",
                       view->has_key ? "extensions." : "a key.");
    } else {
        REPORT_PROBLEM(list, &rule_no_hub, "", "This node has no connection to any hub, such as ", census->hub, " at ",
                       ADDRESS_PIECE(&census->hub_address), ".");
    }
}

/* Returns true if this hub has a line to each other one. */
static bool check_other_hubs(struct hearsay_problems *list, const struct hearsay_node *node)
{
    struct hearsay_member m;
    bool has_all = true;
    for (size_t position = 0; hearsay_next_member(node, &position, &m);) {
        if (counts_for_hubs(&m) && hub_view_is_hub(&m) && !views_hub_reaches(node, &m)) {
            REPORT_PROBLEM(list, &rule_hubs_apart, m.name, "The hub ", list->own_name, " has no connection to the hub ", m.name,
                           ", so their members miss each other.");
            has_all = false;
        }
    }
    return has_all;
}

/* Every hearsay member dials a hub, so the others show by their missing route. */
static void report_members_without_hub(struct hearsay_problems *list, const struct hearsay_node *node)
{
    struct hearsay_member m;
    unsigned reported = 0;
    for (size_t position = 0; reported <= HEARSAY_PROBLEMS_OF_A_KIND && hearsay_next_member(node, &position, &m);) {
        if (counts_for_hubs(&m) && !address_is_virtual(&m.address) && !views_hub_reaches(node, &m)) {
            REPORT_PROBLEM(list, &rule_member_without_hub, m.name, "Member ", m.name,
                           " is connected to no hub, so it misses the members behind hubs. It may run Serf.");
            reported++;
        }
    }
}

void hub_rules_check(struct hearsay_problems *list, const struct hearsay_node *node)
{
    struct hub_view view = views_hubs(node);
    struct hearsay_member self;
    if (!hearsay_next_member(node, &(size_t){0}, &self)) {
        return;
    }

    const char *fault = find_hub_tag_fault(&view, &self);
    if (fault != NULL) {
        REPORT_PROBLEM(list, &rule_hub_disabled, "", "This node has the tag hearsay_hub, but carries no traffic: ", fault, ".");
    } else if (view.is_hub) {
        if (check_other_hubs(list, node) && take_hub_census(node, &self).are_hubs_needed) {
            report_members_without_hub(list, node);
        }
    } else if (!view.has_line && (view.is_on || hub_view_segment(&self).size > 0)) {
        struct hub_census census = take_hub_census(node, &self);
        if (census.are_hubs_needed) {
            report_missing_line(list, &view, &census);
        }
    }
}
