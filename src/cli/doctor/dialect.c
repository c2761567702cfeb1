/* SPDX-License-Identifier: MIT
 *
 * See dialect.h.
 */
#include "cli/doctor/dialect.h"

#include "core/base/bytes.h"

#define OF(product) (1U << PRODUCT_##product)
#define SERFS (OF(SERF) | OF(CONSUL) | OF(NOMAD))
#define PLAIN (OF(MEMBERLIST) | OF(ALERTMANAGER) | OF(DSKIT))
#define ALL (SERFS | PLAIN)

/* Members with and without the label would refuse each other during a plain rollout. */
#define DSKIT_LABEL                                                                                                                        \
    "its own label (first roll out memberlist.cluster_label_verification_disabled, then memberlist.cluster_label, and then switch "        \
    "verification on again)"

#define GIVE_TLS(setting) "give it TLS (" setting "), unless nobody else can reach this network. But doctor cannot look through TLS."

enum reach { WORDS, SENTENCE };

/* The first row that fits counts. */
static const struct phrase {
    const char *ours;
    unsigned products;
    enum reach reach;
    const char *theirs;
} phrases[] = {
    {"`hearsay force-leave", OF(SERF), WORDS, "`serf force-leave"},
    {"`hearsay force-leave", OF(CONSUL), WORDS, "`consul force-leave"},
    {"`hearsay force-leave", OF(NOMAD), WORDS, "`nomad server force-leave"},
    {"`hearsay force-leave", PLAIN, SENTENCE, "If it is gone for good, the others forget it by themselves."},

    {"`hearsay members", OF(SERF), WORDS, "`serf members"},
    {"`hearsay members", OF(CONSUL), WORDS, "`consul members"},
    {"`hearsay members", OF(NOMAD), WORDS, "`nomad server members"},
    {"`hearsay status`", OF(SERF), WORDS, "`serf members`"},
    {"`hearsay status`", OF(CONSUL), WORDS, "`consul members`"},
    {"`hearsay status`", OF(NOMAD), WORDS, "`nomad server members`"},
    {"`hearsay status`", OF(ALERTMANAGER), WORDS, "`amtool cluster show`"},
    {"`hearsay status`", PLAIN, WORDS, "`hearsay doctor` with its address"},

    {"`hearsay join", OF(SERF), WORDS, "`serf join"},
    {"`hearsay join", OF(CONSUL), WORDS, "`consul join"},
    {"`hearsay join", OF(NOMAD), WORDS, "`nomad server join"},
    {"`hearsay join", OF(DSKIT), SENTENCE,
     "Then restart one member, which joins both sides. Members join only when they start, unless memberlist.rejoin_interval is set."},
    {"--retry-join", OF(SERF) | OF(CONSUL), WORDS, "-retry-join"},
    {"--retry-join", OF(NOMAD), WORDS, "server_join"},
    {"--retry-join", OF(ALERTMANAGER), WORDS, "--cluster.peer"},
    {"--retry-join", OF(DSKIT), WORDS, "memberlist.join_members"},
    {"--retry-join", OF(MEMBERLIST), WORDS, "the address to join"},

    {"--advertise", OF(SERF) | OF(CONSUL), WORDS, "-advertise"},
    {"--advertise", OF(NOMAD), WORDS, "advertise.serf"},
    {"--advertise", OF(ALERTMANAGER), WORDS, "--cluster.advertise-address"},
    {"--advertise", OF(DSKIT), WORDS, "memberlist.advertise_addr"},
    {"--advertise", OF(MEMBERLIST), WORDS, "AdvertiseAddr"},

    {"`hearsay keys list`", OF(SERF), WORDS, "`serf keys -list`"},
    {"`hearsay keys list`", OF(CONSUL), WORDS, "`consul keyring -list`"},
    {"`hearsay keys list`", OF(NOMAD), WORDS, "`nomad operator gossip keyring list`"},
    {"`hearsay keygen`", OF(SERF), WORDS, "`serf keygen`"},
    {"`hearsay keygen`", OF(CONSUL), WORDS, "`consul keygen`"},
    {"`hearsay keygen`", OF(NOMAD), WORDS, "`nomad operator gossip keyring generate`"},
    {"set a key (`hearsay keygen`)", OF(ALERTMANAGER), SENTENCE, GIVE_TLS("--cluster.tls-config")},
    {"set a key (`hearsay keygen`)", OF(DSKIT), SENTENCE, GIVE_TLS("memberlist.tls_enabled")},
    {"set a key (`hearsay keygen`)", OF(MEMBERLIST), WORDS, "set a key (SecretKey)"},

    {"its own label", SERFS, WORDS, "its own gossip key"},
    {"its own label", OF(ALERTMANAGER), WORDS, "its own label (--cluster.label)"},
    {"its own label, and restart its members", OF(DSKIT), WORDS, DSKIT_LABEL},
    {"its own label", OF(DSKIT), WORDS, DSKIT_LABEL},

    {"TCP and UDP", OF(DSKIT), WORDS, "TCP"},

    {"the agent", PLAIN, WORDS, "the process"},
    {"agents", PLAIN, WORDS, "members"},

    /* These three need no agent. The others do. */
    {"`hearsay doctor", ALL, WORDS, "`hearsay doctor"},
    {"`hearsay inspect", ALL, WORDS, "`hearsay inspect"},
    {"`hearsay decode", ALL, WORDS, "`hearsay decode"},
    {"`hearsay ", ALL, SENTENCE, ""},
};

static const struct phrase *phrase_at(const char *text, enum product_kind product)
{
    for (const struct phrase *p = phrases; p < phrases + sizeof phrases / sizeof phrases[0]; p++) {
        if ((p->products >> product & 1U) != 0 && strncmp(text, p->ours, strlen(p->ours)) == 0) {
            return p;
        }
    }
    return NULL;
}

/* Translates one sentence, and returns the next. Between backticks stand members' names, which stay as they are. */
static const char *translate_sentence(enum product_kind product, const char *at, struct text *out)
{
    const char *instead = NULL;
    bool is_quoted = false;
    while (*at != '\0' && (is_quoted || strncmp(at, ". ", 2) != 0)) {
        const struct phrase *p = is_quoted ? NULL : phrase_at(at, product);
        size_t length = p == NULL ? 1 : strlen(p->ours);
        if (p == NULL) {
            text_put(out, at, 1);
        } else if (p->reach == WORDS) {
            text_puts(out, p->theirs);
        } else {
            instead = p->theirs;
        }

        for (; length > 0; length--, at++) {
            is_quoted ^= *at == '`';
        }
    }

    if (*at != '\0') {
        text_puts(out, ".");
        at += 2;
    }
    if (instead != NULL) {
        text_set(out, bytes_of_string(instead));
    }
    return at;
}

char *dialect_translate(enum product_kind product, const char *remedy)
{
    struct text out = {0}, sentence = {0};
    text_puts(&out, "");
    while (*remedy != '\0') {
        text_clear(&sentence);
        remedy = translate_sentence(product, remedy, &sentence);
        if (sentence.size > 0) {
            text_printf(&out, "%s%s", out.size > 0 ? " " : "", sentence.data);
        }
    }
    text_deinit(&sentence);
    return out.data;
}
