/* SPDX-License-Identifier: MIT
 *
 * Seeds of formats that no vector holds: Serf's files (snapshot, keyring, configuration), strings of flags, tapes. See seeds.h.
 */
#include "seeds.h"

#include "core/base/bytes.h"
#include "driver/storage/pack.h"
#include "driver/tape/tape.h"
#include "core/wire/msgpack.h"
#include <hearsay/services.h>

#include <string.h>

static void texts(const char *target, int settings, const char *const *list)
{
    for (; *list != NULL; list++) {
        seed(target, settings, bytes_of_string(*list));
    }
}

static const char *const snapshots[] = {
    "alive: n1 127.0.0.1:7946\nclock: 7\nevent-clock: 3\nquery-clock: 1\nalive: n2 [::1]:7946\nnot-alive: n2\ncoordinate: {}\n# note\n",
    "alive: a name with spaces 10.0.0.1:1\nleave\nalive: n3 10.0.0.3:65535\n",
    "alive: n1 127.0.0.1:7946\nalive: n1 127.0.0.2:7946\nclock: 18446744073709551615\nclock: 18446744073709551616\nalive: cut off 1",
    "alive:  1.2.3.4:5\nalive: n 1.2.3.4\nnot-alive: \nclock: \n\nbogus\n",
    NULL,
};

static const char *const keyrings[] = {
    "[\"AAECAwQFBgcICQoLDA0ODw==\"]",
    "[\"AAECAwQFBgcICQoLDA0ODxAREhMUFRYX\", \"AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=\"]\n",
    "[]",
    "[\"short\", 7]",
    " AAECAwQFBgcICQoLDA0ODw==\n",
    NULL,
};

static const char *const configurations[] = {
    "{\"http_tokens\": [{\"token\": \"t\", \"allow\": [\"read:a/\", \"write:\", \"register\", \"event:e\"]}]}",
    "{\"node_name\": \"n1\", \"bind\": \"127.0.0.1:7946\", \"tags\": {\"role\": \"web\"}, \"retry_join\": [\"a\", \"b:1\"], "
    "\"retry_interval\": \"30s\"}",
    "{\"protocol\": 5, \"leave_on_terminate\": true, \"rpc_addr\": \"127.0.0.1:7373\", \"snapshot_path\": \"/x\", \"disable_compression\": "
    "true}",
    "{\"role\": \"db\", \"event_handlers\": [\"x.sh\"], \"numbers\": {\"probe_interval_ms\": 5}, \"reconnect_interval\": \"1m30s\"}",
    "{\"nodename\": \"typo\"}",
    "{\"tags\": {\"a\": 1}}",
    "{\"services\": [{\"name\": \"web\", \"port\": 80, \"address\": \"::1\", \"tags\": [\"a\"], \"meta\": {\"k\": \"v\"}, \"checks\": [{\"tcp\": "
    "\"a:1\", \"interval\": \"1s\", \"failure_threshold\": 3}, {\"http\": \"http://[::1]:80/x\", \"initial\": \"warning\"}, {\"script\": "
    "\"true\"}, {\"ttl\": \"1m\"}]}]}",
    "[1, 2",
    "{\"start_join\": [\"n1\"], \"numbers\": {\"eager\": false}, \"encrypt_key\": \"AAECAwQFBgcICQoLDA0ODw==\"}",
    NULL,
};

/* The size of the key, the key behind its prefix, the value. */
static void services(void)
{
    static const char *const tags[] = {"v1", "Blue"};
    static const struct hearsay_tag meta[] = {{"rack", "7"}, {"empty", ""}};
    static const char *const keys[] = {"n/web", "n/a/web", "other/web", "n/", "/web"};
    struct hearsay_service_definition d = {.name = "web", .address = {.bytes = {10, 0, 0, 1}, .size = 4, .port = 80}, .tags = tags, .tag_count = 2,
                                           .meta = meta, .meta_count = 2, .state = HEARSAY_SERVICE_WARNING, .output = bytes_of_string("slow")};
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        uint8_t room[1 + 64 + HEARSAY_SERVICE_VALUE_MAX];
        size_t size = strlen(keys[i]);
        memcpy(room, keys[i], size);
        size_t value = hearsay_service_value(&d, room + size);
        seed("services", (int)size, bytes_of(room, size + value));
        seed("services", 0, bytes_of(room + size, value)); /* a value alone */
    }
    uint8_t hidden[8 + HEARSAY_SERVICE_VALUE_MAX] = "n\0a/web"; /* a node's name ends at the NUL for those who do not look */
    seed("services", 7, bytes_of(hidden, 7 + hearsay_service_value(&d, hidden + 7)));
}

static const char *const strings[] = {
    "role=web",
    "a=b\nrole=\n=x\nnovalue",
    "1h30m2.5s250ms",
    "AAECAwQFBgcICQoLDA0ODw==",
    "^n[0-9]+$|web-(a|b){1,3}",
    "\x1b[31m\x01\xff\xc3\xa9\xed\xa0\x80",
    "probe_interval_ms=200",
    NULL,
};

/* An expression, a NUL, a text. */
static void expressions(void)
{
    static const char *const pairs[][2] = {{"^(web|db)-[0-9]{1,3}$", "web-12"}, {"(?i)[[:alpha:]]+?x", "ABCX"}, {"a**", "a"},
                                           {"\\bq\\B|(?P<n>\\x{e9})", "\xc3\xa9"},
                                           {"[^]a-z\\d]{2,}", "QQ"}, {"((a*)*)*b", "aaaaaaaa"}, {"\\Q(\\E", "("}, {"(?s-i:.)", "\n"}};
    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        char bytes[128];
        size_t first = strlen(pairs[i][0]) + 1, second = strlen(pairs[i][1]);
        memcpy(bytes, pairs[i][0], first);
        memcpy(bytes + first, pairs[i][1], second);
        seed("expression", -1, bytes_of(bytes, first + second));
    }
}

/* What internal queries carry (wire/serf_inner.h). */
static void inner(void)
{
    static const uint8_t request[] = {7, 0x81, 0xa3, 'K', 'e', 'y', 0xb0, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15};
    static const uint8_t listing[] = {8,   0x84, 0xa4, 'K',  'e', 'y', 's', 0x91, 0xa4, 'A',  'A', '=', '=', 0xa7, 'M',  'e', 's',
                                      's', 'a', 'g', 'e', 0xa0, 0xaa, 'P', 'r',  'i',  'm', 'a', 'r', 'y',  'K',  'e',  'y', 0xa0,
                                      0xa6, 'R', 'e',  's',  'u', 'l', 't', 0xc3};
    static const uint8_t unknown[] = {6, 0xc0}, place[] = {6, 0x82, 0xa4, 'A', 'd', 'd', 'r', 0xa4, 127, 0, 0, 1, 0xa4, 'P', 'o', 'r', 't', 7};
    for (int first = 0; first < 4; first++) {
        seed("serf_inner", first, bytes_of(request, sizeof request));
    }
    seed("serf_inner", 200, bytes_of(listing, sizeof listing));
    seed("serf_inner", 0, bytes_of(unknown, sizeof unknown));
    seed("serf_inner", 0, bytes_of(place, sizeof place));
}

/* One node's life with a bit of everything; the outputs on it are nobody's, so replay says that it diverged where outputs are noted. */
static void tape(bool has_outputs)
{
    struct hearsay_options options;
    struct hearsay_tag tag = {"role", "web"};
    struct hearsay_address place = {.bytes = {10, 0, 0, 2}, .size = 4, .port = 7946};
    static const uint8_t ping[] = {0, 0x82, 0xa4, 'N', 'o', 'd', 'e', 0xa2, 'n', '1', 0xa5, 'S', 'e', 'q', 'N', 'o', 1};
    static const struct hearsay_key key = {.size = 16, .bytes = "sixteen bytes ok"};
    const struct hearsay_target target = {.address = place};
    const struct input inputs[] = {
        {.kind = INPUT_PACKET, .address = place, .bytes = {ping, sizeof ping}},
        {.kind = INPUT_ACCEPTED, .address = place},
        {.kind = INPUT_STREAM, .stream = 1, .bytes = {ping, sizeof ping}},
        {.kind = INPUT_CLOSED, .stream = 1, .how = HEARSAY_CLOSE_END},
        {.kind = INPUT_JOIN, .flag = true, .targets = &target, .target_count = 1},
        {.kind = INPUT_QUERY, .question = {.name = "ask", .tags = &tag, .tag_count = 1, .nodes = &tag.key, .node_count = 1}},
        {.kind = INPUT_KEYS, .keys = {HEARSAY_KEYS_INSTALL, 2, &key}},
        {.kind = INPUT_KEPT, .number = 1, .text = "the disk is full"},
        {.kind = INPUT_EVENT, .text = "deploy", .bytes = bytes_of_string("42"), .flag = true},
        {.kind = INPUT_TAGS, .tags = &tag, .tag_count = 1},
        {.kind = INPUT_REMEMBER, .text = "n9", .address = place},
        {.kind = INPUT_FORCE_LEAVE, .text = "n9"},
        {.kind = INPUT_CLOCK, .number = 1700000000000},
        {.kind = INPUT_LOAD, .entry = {.key = bytes_of_string("old"), .value = bytes_of_string("gold"), .version = {1700000000000u << 16, 7}}},
        {.kind = INPUT_PUT, .entry = {.key = bytes_of_string("key"), .value = bytes_of_string("value")}, .number = 1000, .copies = 1},
        {.kind = INPUT_PERSISTED, .number = 1, .flag = true},
        {.kind = INPUT_DELETE, .entry.key = bytes_of_string("old"), .copies = 2},
        {.kind = INPUT_REPAIR},
        {.kind = INPUT_TUNE, .tune = {HEARSAY_PUSH, 1, 100}},
        {.kind = INPUT_TICK},
        {.kind = INPUT_LEAVE},
        {.kind = INPUT_TICK},
    };
    const char *path = seed_path("tape");
    struct tape *t = tape_open(path);
    if (t == NULL) {
        seed_stop(path, "cannot be written");
        return;
    }
    hearsay_options_local(&options);
    options.name = "n1";
    options.advertise = place;
    options.tags = &tag;
    options.tag_count = 1;
    options.seed = 7;
    options.store = 1;
    tape_options(t, 1000000, &options);
    if (has_outputs) {
        tape_output(t, NULL);
    }
    for (size_t i = 0; i < sizeof inputs / sizeof inputs[0]; i++) {
        tape_input(t, 1000100 + i * 100000, &inputs[i]);
    }
    tape_close(t);
}

struct field {
    const char *key, *text;
    uint64_t number; /* when text is NULL */
};

static void put_request(struct writer *w, const char *command, uint64_t seq, const struct field *fields, uint32_t count)
{
    msgpack_put_map(w, 2);
    msgpack_put_text(w, "Command");
    msgpack_put_text(w, command);
    msgpack_put_text(w, "Seq");
    msgpack_put_uint(w, seq);
    msgpack_put_map(w, count);
    for (uint32_t i = 0; i < count; i++) {
        msgpack_put_text(w, fields[i].key);
        if (fields[i].text != NULL) {
            msgpack_put_bin(w, bytes_of_string(fields[i].text));
        } else {
            msgpack_put_uint(w, fields[i].number);
        }
    }
}

/* A client of the shared store. */
static void kv_session(void)
{
    uint8_t room[2048];
    struct writer w = writer_of(room, sizeof room);
    put_request(&w, "kv-watch", 1, (struct field[]){{"Prefix", "k", 0}, {"After", NULL, 0}}, 2);
    put_request(&w, "kv-put", 2, (struct field[]){{"Key", "key", 0}, {"Value", "value", 0}, {"TTL", NULL, 5000}}, 3);
    put_request(&w, "kv-put", 3, (struct field[]){{"Key", "k2", 0}, {"Value", "", 0}, {"Copies", NULL, 2}, {"Timeout", NULL, 1}}, 4);
    put_request(&w, "kv-get", 4, (struct field[]){{"Key", "key", 0}}, 1);
    put_request(&w, "kv-delete", 5, (struct field[]){{"Key", "key", 0}}, 1);
    put_request(&w, "kv-list", 6, (struct field[]){{"Prefix", "k", 0}, {"After", "k1", 0}, {"Values", NULL, 1}}, 3);
    put_request(&w, "kv-tune", 7, (struct field[]){{"Mode", NULL, 1}, {"Fanout", NULL, 2}, {"Interval", NULL, 50}}, 3);
    put_request(&w, "kv-repair", 8, (struct field[]){{"Member", "n2", 0}}, 1);
    put_request(&w, "service-list", 10, (struct field[]){{"Name", "web", 0}, {"Tag", "v1", 0}, {"Healthy", NULL, 1}}, 3);
    put_request(&w, "service-watch", 11, (struct field[]){{"Name", "", 0}}, 1);
    put_request(&w, "service-register", 12, (struct field[]){{"Definition", "{\"name\":\"web\"}", 0}}, 1);
    put_request(&w, "service-report", 13, (struct field[]){{"ID", "web", 0}, {"State", NULL, 1}, {"Output", "x", 0}}, 3);
    put_request(&w, "service-maint", 14, (struct field[]){{"ID", "web", 0}, {"Reason", "x", 0}, {"Off", NULL, 0}}, 3);
    put_request(&w, "service-deregister", 15, (struct field[]){{"ID", "web", 0}}, 1);
    put_request(&w, "stop", 9, (struct field[]){{"Stop", NULL, 1}}, 1);
    seed("session", 1, writer_bytes(&w));
    seed("session", 1 + 8 + 32, writer_bytes(&w)); /* in small pieces */
}

/* Writes of few keys, by a small generator. */
static void store(unsigned seed_number, unsigned size)
{
    uint8_t bytes[1024];
    uint64_t x = seed_number * 0x9e3779b97f4a7c15u + 1;
    for (unsigned i = 0; i < size; i++) {
        x = x * 6364136223846793005u + 1442695040888963407u;
        bytes[i] = (uint8_t)(x >> 56);
    }
    seed("store", -1, bytes_of(bytes, size));
}

/* Answers of members about an event, a chain, a circle and one that has heard nothing, each behind its length. */
static void hearings(void)
{
    static const char *const from[] = {"", "n1", "n2", "n3", "n6", "n5", "nobody"};
    uint8_t room[1024];
    struct writer w = writer_of(room, sizeof room);
    for (uint32_t i = 0; i < sizeof from / sizeof from[0]; i++) {
        writer_u8(&w, (uint8_t)(9 + strlen(from[i])));
        msgpack_put_array(&w, 4);
        msgpack_put_uint(&w, 1);
        msgpack_put_uint(&w, 900000 - 70000 * i);
        msgpack_put_uint(&w, i == 0 ? 0 : 1 + i % 2);
        msgpack_put_raw(&w, bytes_of_string(from[i]));
    }
    writer_u8(&w, 2);
    msgpack_put_array(&w, 1);
    msgpack_put_uint(&w, 1);
    seed("hearing", -1, writer_bytes(&w));
    w = writer_of(room, sizeof room);
    writer_u8(&w, 6);
    msgpack_put_array(&w, 6);
    for (unsigned i = 0; i < 6; i++) {
        msgpack_put_uint(&w, 1 + i * 3);
    }
    seed("hearing", -1, writer_bytes(&w));
    seed("batch", -1, bytes_of_string("\x85\xa3Run\x07\xa6Stamps\xa8stampone\xa4Left\x64\xa4Name\xa2up\xa7Payload\xa2v2"));
    seed("batch", -1, bytes_of_string("\x84\xa3Run\x07\xa5Stamp\x09\xa6Memory\x64\xa5Limit\x10"));
    seed("batch", -1, bytes_of("\x83\xa3Run\x07\xa4Name\xa2up\xa5Hosts\xa3n1", 24));
    seed("batch", -1, bytes_of_string("\x85\xa3Run\x07\245Ended\xc3\247Failure\xa2no\244Code\x03\xa6Output\xa3why"));
    seed("documents", -1, bytes_of("\x94\x01\xa3log\x07\x00\x94\x01\xa3log\x07\x01", 16));
    seed("documents", -1, bytes_of_string("\x93\x01\x02\xa4page"));
    seed("documents", -1, bytes_of_string("\x92\x01\x82\x01\xadmember-failed\x03\xacprocess-gone"));
    seed("documents", -1,
         bytes_of_string("{\"time_ms\":9,\"problems\":[{\"id\":\"a\",\"severity\":\"critical\",\"blocks_readiness\":true,"
                         "\"about\":\"\",\"since_ms\":5,\"text\":\"t\",\"remedy\":\"r\"}],"
                         "\"facts\":{\"seen\":[[\"failed\",\"n2\",9,5,1,1,\"\"],[\"pings\",\"n3\",9,5,12,32,\"\"]],\"writes\":1}}"));
    seed("documents", -1,
         bytes_of_string("{\"problems\":[],\"facts\":{\"seen\":[[\"started\",\"n1\",30000,30000,1,1,\"\"],"
                         "[\"stalled\",\"n1\",9000,5,4,4000,\"\"]]},\"passive_hosts\":[\"10.0.0.2:7946\"],"
                         "\"refused_leavers\":[{\"name\":\"n9\",\"address\":\"10.0.0.9:7946\",\"age_ms\":5}],"
                         "\"address_book\":{\"age_ms\":50000,\"missing_count\":1,\"missing\":[[\"n9\",\"10.0.0.9:7946\",50000]]}}"));
}

/* One packet of UDP on Ethernet, as pcap and as pcapng; and dumps of it. */
static void captures(void)
{
    static const uint8_t frame[] = "\1\2\3\4\5\6\1\2\3\4\5\7\10\0E\0\0\42\0\0\0\0@\21\0\0\177\0\0\1\177\0\0\2\37\12\37\12\0\16\0\0\2\201\1\2\3";
    static const uint8_t pcap[] = "\324\303\262\241\2\0\4\0\0\0\0\0\0\0\0\0\0\0\4\0\1\0\0\0\1\0\0\0\2\0\0\0\60\0\0\0\60\0\0\0";
    static const uint8_t pcapng[] = "\n\r\r\n\34\0\0\0\115\74\53\32\1\0\0\0\377\377\377\377\377\377\377\377\34\0\0\0"
                                    "\1\0\0\0\24\0\0\0\1\0\0\0\0\0\4\0\24\0\0\0"
                                    "\6\0\0\0\120\0\0\0\0\0\0\0\0\0\0\0\7\0\0\0\60\0\0\0\60\0\0\0";
    uint8_t room[200];
    size_t size = sizeof pcap - 1;
    memcpy(room, pcap, size);
    memcpy(room + size, frame, 48);
    seed("capture", -1, (struct hearsay_bytes){room, size + 48});
    size = sizeof pcapng - 1;
    memcpy(room, pcapng, size);
    memcpy(room + size, frame, 48);
    memcpy(room + size + 48, "\120\0\0\0", 4);
    seed("capture", -1, (struct hearsay_bytes){room, size + 52});
    texts("capture", -1, (const char *const[]){"0000   02 81 01 02 03 04 05 06 07 08 09 0a 0b 0c 0d 0e  ................\n0010   01  .\n",
                                               "0000000 8102 0201\n0000004\n", "\t0x0000:  4500 0022  E..\"\n", "# mine\n02:81 01\n", NULL});
}

static void packs(void)
{
    struct text pack = {0};
    (void)pack_put(&pack, &(struct hearsay_entry){.key = bytes_of_string("colour"), .value = bytes_of_string("blue")}, false);
    (void)pack_put(&pack, &(struct hearsay_entry){.key = bytes_of_string("gone"), .is_tombstone = true}, true);
    seed("pack", -1, text_bytes(&pack));
    text_deinit(&pack);
}

void seeds_own(void)
{
    packs();
    captures();
    hearings();
    kv_session();
    for (unsigned i = 0; i < 16; i++) {
        store(i, i * 64);
    }
    texts("snapshot", 0, snapshots);
    texts("snapshot", 1, snapshots);
    texts("names", -1, snapshots);
    static const char *const notes[] = {"stopped\na b 1 killed\na b 1 was c\ndone c b 1\n", "a b 1 missed\na b 1 was ", NULL};
    texts("notes", -1, notes);
    texts("keyring", -1, keyrings);
    texts("config", -1, configurations);
    texts("document", -1, configurations);
    texts("document", -1, keyrings);
    texts("entry_line", -1,
          (const char *const[]){"{\"key\":\"a\",\"value\":\"aGVsbG8=\",\"ttl_s\":59.997,\"expires_ms\":1800000059997}",
                                "{\"key\": \"k\xc3\xa4se\", \"flags\": 0, \"value\": \"eA==\"}", "{\"key_base64\":\"/w==\",\"value\":\"\"}",
                                "{\"backup\":1}", "[\n\t{\n\t\t\"key\": \"}\",\n\t\t\"value\": \"\"\n\t},\n\t{}\n]\n", NULL});
    texts("address", -1, (const char *const[]){"10.0.0.1:7946", "[::1]:1", "fe80::1", "web-7:80", ":80", "127.053.1.1", "10.0.0.0/8", NULL});
    texts("span", -1, (const char *const[]){"1h30m", " 250ms ", "1.5 s", "30", "7d", "0", "10us", NULL});
    texts("share", -1, (const char *const[]){"7", " -3\r\n", "+9223372036854775807", "1.5", NULL});
    texts("check_script", -1, (const char *const[]){"cd /etc && ./check\n./check: line 2: fork: retry\n", " one\rtwo\n\n", "\n", NULL});
    expressions();
    texts("definition", -1,
          (const char *const[]){"{\"Name\":\"a_B\",\"Address\":\"db.test\",\"Check\":"
                                "{\"HTTP\":\"https://u:p@[::1]:8/x\",\"Header\":{\"A\":[\"b\"]}}}",
                                "{\"name\":\"a\",\"weights\":{\"passing\":1},\"checks\":[{\"id\":\"c\",\"args\":[\"x'\"],\"notes\":\"n\"}]}",
                                "\x82\xa4host\xa1h\xa6" "checks\x91\x95\xa1i\xa1n\xa0\xa3ttl\x02", "10.0.0.0/8", "fd00::/7", NULL});
    services();
    inner();
    for (int field = 0; field < 64; field += 7) {
        texts("tags", field, strings);
    }
    tape(false);
    tape(true);
}
