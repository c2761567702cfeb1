/* SPDX-License-Identifier: MIT
 *
 * Stories of keys and labels: who has the wrong one sees nobody, and is counted.
 */
#include "lib/story.h"

#include <stdlib.h>
#include <string.h>

static void key(struct hearsay_key *key, uint8_t size, uint8_t byte)
{
    key->size = size;
    memset(key->bytes, byte, sizeof key->bytes);
}

static void all_have_one_key(struct story *c, struct hearsay_options *options, unsigned number)
{
    (void)number;
    options->cipher = cipher_toy(&story_world(c)->nonces);
    options->key_count = 1;
    key(&options->keys[0], 32, 7);
}

static void n4_has_another_key(struct story *c, struct hearsay_options *options, unsigned number)
{
    all_have_one_key(c, options, number);
    key(&options->keys[0], 32, number == 4 ? 8 : 7);
}

static void n4_has_no_key(struct story *c, struct hearsay_options *options, unsigned number)
{
    all_have_one_key(c, options, number);
    options->key_count = number == 4 ? 0 : 1;
}

static void hears_nothing(struct hearsay_bytes bytes, const char *word)
{
    size_t size = strlen(word);
    for (size_t i = 0; i + size <= bytes.size; i++) {
        if (memcmp(bytes.data + i, word, size) == 0) {
            abort();
        }
    }
}

static void listen(void *context, struct host *from, struct host *to, struct hearsay_bytes bytes)
{
    (void)context;
    (void)from;
    (void)to;
    hears_nothing(bytes, "secret");
}

STORY(an_encrypted_cluster_works_and_tells_nothing_to_listeners)
{
    story_world(c)->options.on_packet = listen;
    start_with(c, 8, all_have_one_key);
    send_event(c, n1, "secret", "secret");
    expect_heard_within(c, seconds(1), everyone, "secret");
    crash(c, n3);
    expect_sees_within(c, seconds(40), except(n3), n3, DEAD);
    expect(c, stats_of(c, n1).is_encrypted, "n1 says that it encrypts");
}

STORY(the_wrong_key_sees_nobody_and_is_counted)
{
    start_apart_with(c, 4, n4_has_another_key);
    join(c, from_to(2, 4), n1);
    expect_join_fails_within(c, seconds(30), n4);
    expect_agree_within(c, seconds(5), from_to(1, 3));
    expect_agree_within(c, 0, n4);
    expect(c, counters_of(c, n1)->drop_cipher > 0, "n1 counts what no key opens");
}

static void send_garbage(struct story *c, struct hearsay_address from, const char *bytes, size_t size)
{
    hearsay_receive_packet(host_of(c, n1)->node, host_now(host_of(c, n1)), &from, bytes, size);
    host_drain(host_of(c, n1));
}

static unsigned blames; /* of a key or a label, by any node */

static void count_blames(void *, struct host *, const struct hearsay_event *event)
{
    blames += event->type == HEARSAY_REFUSED && (strstr(event->text, "key") != nullptr || strstr(event->text, "label") != nullptr);
}

STORY(a_stray_datagram_is_not_blamed_on_a_key_unless_it_has_a_label_or_a_known_sender)
{
    static const char labelled[40] = "\xf4\x04prod\x01";
    start_with(c, 3, all_have_one_key);
    story_world(c)->options.on_event = count_blames;
    blames = 0;

    char stray[40] = "\x00\x81";
    for (unsigned first = 0; first < 256; first++, advance(c, seconds(5))) {
        stray[0] = (char)first;
        struct hearsay_address outside = {.bytes = {192, 0, 2, (uint8_t)first}, .size = 4, .port = 7946};
        struct hearsay_address beside_n3 = world_address(host_of(c, n3)->place);
        beside_n3.port = 53;
        send_garbage(c, outside, stray, sizeof stray);
        send_garbage(c, beside_n3, stray, sizeof stray);
        expect(c, blames == 0, "a scanner's datagram that begins with %u is not blamed on settings", first);
    }

    advance(c, seconds(60));
    stray[0] = 1;
    send_garbage(c, world_address(host_of(c, n2)->place), stray, sizeof stray);
    expect(c, blames == 1, "the same from a member is");
    send_garbage(c, (struct hearsay_address){.bytes = {192, 0, 2, 1}, .size = 4, .port = 7946}, labelled, sizeof labelled);
    expect(c, blames == 2, "and so is a stranger's datagram with another label");
}

STORY(plaintext_is_refused_where_a_key_is_set)
{
    start_apart_with(c, 4, n4_has_no_key);
    join(c, from_to(2, 4), n1);
    expect_join_fails_within(c, seconds(30), n4);
    expect_agree_within(c, seconds(5), from_to(1, 3));
    expect_agree_within(c, 0, n4);
    expect(c, counters_of(c, n1)->drop_plaintext > 0, "n1 counts plaintext");
}

STORY(keys_are_changed_under_way)
{
    struct hearsay_key fresh;
    key(&fresh, 16, 99);
    start_with(c, 5, all_have_one_key);
    for (unsigned i = 1; i <= 5; i++) {
        expect(c, hearsay_key_install(host_of(c, n(i))->node, &fresh) == HEARSAY_OK, "n%u takes the key", i);
        advance(c, seconds(1));
    }
    for (unsigned i = 1; i <= 5; i++) {
        expect(c, hearsay_key_use(host_of(c, n(i))->node, &fresh) == HEARSAY_OK, "n%u uses the key", i);
        advance(c, seconds(1));
    }
    struct hearsay_key old;
    key(&old, 32, 7);
    for (unsigned i = 1; i <= 5; i++) {
        expect(c, hearsay_key_remove(host_of(c, n(i))->node, &old) == HEARSAY_OK, "n%u drops the old key", i);
        advance(c, seconds(1));
    }
    expect_never_sees_for(c, seconds(40), everyone, everyone, SUSPECT);
    expect(c, counters_of(c, n1)->drop_cipher == 0, "nothing was lost on the way");
}

/* Asks for all keyrings and waits for the outcome. */
static struct hearsay_event rotate(struct story *c, nodes who, enum hearsay_key_wish wish, const struct hearsay_key *key)
{
    ask_keys(c, who, wish, key);
    advance(c, seconds(7));
    struct hearsay_event end = last_end(c, who);
    expect(c, end.type == HEARSAY_QUERY_DONE, "it is over");
    return end;
}

STORY(keys_are_changed_by_query_and_all_say_so)
{
    struct hearsay_key old, fresh, unknown;
    key(&old, 32, 7);
    key(&fresh, 16, 99);
    key(&unknown, 16, 1);
    start_with(c, 12, all_have_one_key);
    struct hearsay_event end = rotate(c, n3, HEARSAY_KEYS_INSTALL, &fresh);
    expect(c, end.members == 12 && end.answers == 12 && end.errors == 0, "all install it: %u of %u, %u errors", end.answers, end.members, end.errors);
    end = rotate(c, n5, HEARSAY_KEYS_USE, &unknown);
    expect(c, end.answers == 12 && end.errors == 12, "nobody has that one: %u errors", end.errors);
    end = rotate(c, n5, HEARSAY_KEYS_USE, &fresh);
    expect(c, end.answers == 12 && end.errors == 0, "all use it: %u answers, %u errors", end.answers, end.errors);
    end = rotate(c, n1, HEARSAY_KEYS_REMOVE, &fresh);
    expect(c, end.errors == 12, "nobody removes the key in use: %u errors", end.errors);
    end = rotate(c, n1, HEARSAY_KEYS_REMOVE, &old);
    expect(c, end.answers == 12 && end.errors == 0, "all remove the old one");
    end = rotate(c, n1, HEARSAY_KEYS_LIST, NULL);
    expect(c, end.answers == 12, "all list");
    struct hearsay_key held;
    for (unsigned i = 1; i <= 12; i++) {
        bool is_fresh = hearsay_key_at(host_of(c, n(i))->node, 0, &held) && memcmp(held.bytes, fresh.bytes, 16) == 0;
        expect(c, is_fresh && !hearsay_key_at(host_of(c, n(i))->node, 1, &held), "n%u has the fresh key alone", i);
    }
    expect_told_within(c, seconds(0), everyone, HEARSAY_KEYRING_CHANGED, nobody);
    expect_never_sees_for(c, seconds(20), everyone, everyone, SUSPECT);
}

/* Like a command, it goes on as soon as all have answered. Gossip repeats the query for longer. */
static void change_keys(struct story *c, enum hearsay_key_wish wish, uint8_t byte)
{
    struct hearsay_key which;
    key(&which, 32, byte);
    unsigned ended = times_told(c, n1, HEARSAY_QUERY_DONE, nobody);
    ask_keys(c, n1, wish, &which);
    while (times_told(c, n1, HEARSAY_QUERY_DONE, nobody) == ended) {
        advance(c, ms(1));
    }
    struct hearsay_event end = last_end(c, n1);
    expect(c, end.answers == end.members && end.errors == 0, "all agree: %u of %u, %u errors", end.answers, end.members, end.errors);
}

/* From key 7 to key 8 and back. */
static void rotate_twice(struct story *c)
{
    for (uint8_t old = 7; old <= 8; old++) {
        change_keys(c, HEARSAY_KEYS_INSTALL, 15 - old);
        change_keys(c, HEARSAY_KEYS_USE, 15 - old);
        change_keys(c, HEARSAY_KEYS_REMOVE, old);
    }
}

static void expect_only_key_7(struct story *c, nodes who)
{
    struct hearsay_key held;
    expect(c, hearsay_key_at(host_of(c, who)->node, 0, &held) && held.bytes[0] == 7, "it uses the cluster's key");
    expect(c, !hearsay_key_at(host_of(c, who)->node, 1, &held), "it has no removed key");
    expect(c, times_told(c, who, HEARSAY_KEYRING_CHANGED, nobody) <= 1, "it carries out the last change at most");
}

STORY(a_newcomer_does_not_repeat_earlier_changes_of_keys)
{
    start_with(c, 2, all_have_one_key);
    rotate_twice(c);
    start_apart_with(c, 1, all_have_one_key);
    join(c, n3, n1);
    advance(c, seconds(10));
    expect_only_key_7(c, n3);
    rotate_twice(c);
}

static void one_key_and_no_repair(struct story *c, struct hearsay_options *options, unsigned number)
{
    all_have_one_key(c, options, number);
    options->announce_abilities = 0;
}

/* Serf's queries have no stamp that tells their age. */
STORY(a_newcomer_does_not_repeat_changes_of_keys_that_have_no_stamp)
{
    start_with(c, 2, one_key_and_no_repair);
    rotate_twice(c);
    start_apart_with(c, 1, one_key_and_no_repair);
    join(c, n3, n1);
    advance(c, seconds(10));
    expect_only_key_7(c, n3);
    expect_never_told(c, n3, HEARSAY_KEYRING_CHANGED, nobody);
}

STORY(a_restarted_node_does_not_repeat_changes_of_keys_before_it_joins)
{
    start_with(c, 2, all_have_one_key);
    rotate_twice(c);
    crash(c, n2);
    restart(c, n2);
    advance(c, seconds(3));
    join(c, n2, n1);
    advance(c, seconds(10));
    expect_only_key_7(c, n2);
    rotate_twice(c);
}

STORY(who_cannot_hear_is_missing_in_the_count)
{
    struct hearsay_key fresh;
    key(&fresh, 16, 99);
    start_with(c, 6, all_have_one_key);
    freeze(c, n4);
    ask_keys(c, n1, HEARSAY_KEYS_INSTALL, &fresh);
    advance(c, seconds(4));
    struct hearsay_event end = last_end(c, n1);
    expect(c, end.members == 6 && end.answers == 5, "5 of 6 answer: %u of %u", end.answers, end.members);
    expect_never_told(c, n1, HEARSAY_KEY_RESULT, n4);
}

STORY(without_a_key_nobody_takes_one)
{
    struct hearsay_key fresh;
    key(&fresh, 16, 99);
    start(c, 4);
    struct hearsay_event end = rotate(c, n1, HEARSAY_KEYS_INSTALL, &fresh);
    expect(c, end.answers == 4 && end.errors == 4, "all refuse: who sends keys in the clear gives them away");
    expect(c, !stats_of(c, n2).is_encrypted, "nobody has a key");
}

static void keys_wear_out_early(struct story *c, struct hearsay_options *options, unsigned number)
{
    all_have_one_key(c, options, number);
    options->key_messages_max = 2000;
}

STORY(a_worn_key_is_told_and_a_fresh_one_is_not)
{
    struct hearsay_key fresh;
    key(&fresh, 16, 99);
    start_with(c, 5, keys_wear_out_early);
    expect_never_told(c, everyone, HEARSAY_KEY_WORN, nobody);
    expect_told_within(c, seconds(600), everyone, HEARSAY_KEY_WORN, nobody);
    unsigned told = times_told(c, n1, HEARSAY_KEY_WORN, nobody);
    expect(c, told == 1, "once (%u)", told);
    expect(c, stats_of(c, n1).sealed >= 400, "n1 has sealed its share (%llu)", (unsigned long long)stats_of(c, n1).sealed);
    rotate(c, n1, HEARSAY_KEYS_INSTALL, &fresh);
    rotate(c, n1, HEARSAY_KEYS_USE, &fresh);
    expect(c, stats_of(c, n1).sealed < 100, "the count starts anew (%llu)", (unsigned long long)stats_of(c, n1).sealed);
    told = times_told(c, n1, HEARSAY_KEY_WORN, nobody);
    advance(c, seconds(30));
    expect(c, times_told(c, n1, HEARSAY_KEY_WORN, nobody) == told, "and nothing more is said");
}

static void keys_have_sealed_before(struct story *c, struct hearsay_options *options, unsigned number)
{
    keys_wear_out_early(c, options, number);
    options->key_sealed = 400;
}

STORY(what_a_key_sealed_in_a_former_life_counts)
{
    start_with(c, 5, keys_have_sealed_before);
    expect_told_within(c, seconds(5), everyone, HEARSAY_KEY_WORN, nobody);
}

static void n4_has_another_label(struct story *c, struct hearsay_options *options, unsigned number)
{
    (void)c;
    options->label = number == 4 ? "blue" : "green";
}

STORY(another_label_sees_nobody_and_is_counted)
{
    start_apart_with(c, 4, n4_has_another_label);
    join(c, from_to(2, 4), n1);
    expect_join_fails_within(c, seconds(60), n4);
    expect_agree_within(c, seconds(5), from_to(1, 3));
    expect_agree_within(c, 0, n4);
    expect(c, counters_of(c, n1)->drop_label > 0, "n1 counts the foreign label");
}

static void label_and_key(struct story *c, struct hearsay_options *options, unsigned number)
{
    all_have_one_key(c, options, number);
    options->label = "green";
    options->encryption_version = number % 2;
}

STORY(labels_and_both_envelopes_of_encryption_go_together)
{
    start_with(c, 6, label_and_key);
    send_event(c, n1, "hello", "");
    expect_heard_within(c, seconds(1), everyone, "hello");
    expect_never_sees_for(c, seconds(40), everyone, everyone, SUSPECT);
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
