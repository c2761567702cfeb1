/* SPDX-License-Identifier: MIT
 *
 * What an operator notices when an agent of Serf is replaced by ours: a query to fifty agents and back, the rotation of their key, the list of a
 * thousand members, how soon a started agent answers, and how large it is. Ours beside Serf's, in the same run.
 */
#include "bench/lib/agents.h"
#include "bench/lib/clock.h"
#include "bench/lib/median.h"
#include "bench/lib/report.h"
#include "core/wire/message.h"

#include <arpa/inet.h>
#include <math.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define ROUNDS 15
#define STARTS 61
#define MEMBERS 1000
#define OLD_KEY "cg8StVXbQJ0gPvMd9o7yrg=="
#define NEW_KEY "HtkMFm5yzXnIqFdAe1Q1Hg=="

struct figures {
    double query_ms, rotation_ms, members_ms, ready_ms, soonest_ms, size_mib;
    unsigned unheard;
};

/* ---- a query and the key ---- */

struct acks {
    unsigned count, wanted;
};

static void count_ack(void *context, const char *event, const char *name)
{
    struct acks *acks = context;
    acks->count += strcmp(event, "ack") == 0 && name[0] != 0;
}

/* From the asking to the last ack. */
static double ask(struct rpc *r, const char *name, unsigned agents, unsigned *unheard)
{
    struct acks acks = {0, agents};
    uint64_t began = clock_us(), deadline = clock_seconds(6);
    if (!rpc_query(r, name, 5)) {
        *unheard += agents;
        return 6000;
    }
    while (acks.count < agents && clock_us() < deadline && rpc_read(r, count_ack, &acks)) {
        usleep(200);
    }
    *unheard += agents - (acks.count < agents ? acks.count : agents);
    return (double)(clock_us() - began) / 1e3;
}

static double rotate(struct rpc *r)
{
    uint64_t began = clock_us();
    bool is_done = rpc_key(r, "install-key", NEW_KEY) && rpc_key(r, "use-key", NEW_KEY) && rpc_key(r, "remove-key", OLD_KEY);
    if (!is_done) {
        fprintf(stderr, "bench: the rotation failed\n");
        return 60000;
    }
    return (double)(clock_us() - began) / 1e3;
}

static void measure_cluster(enum agents_kind kind, unsigned count, unsigned rounds, struct figures *f)
{
    struct agents a = {.kind = kind, .count = count, .key = OLD_KEY};
    double took[ROUNDS];
    report_progress(agents_kind_text(kind));
    agents_gather(&a);
    for (unsigned i = 0; i < rounds; i++) {
        struct rpc r;
        char name[16];
        snprintf(name, sizeof name, "q%u", i);
        rpc_open(&r, a.at[i * 7 % count].address, 7373, clock_seconds(5));
        took[i] = ask(&r, name, count, &f->unheard);
        rpc_close(&r);
    }
    f->query_ms = median(took, rounds);
    f->rotation_ms = rotate(&a.at[0].rpc);
    agents_stop(&a);
}

/* ---- a thousand members, who are told to one agent and exist nowhere ---- */

static bool tell_members(const char *address)
{
    static uint8_t room[MEMBERS * 160], versions[6] = {1, 5, 2, 2, 5, 5}, meta[2] = {0xff, 0x80};
    struct writer w = writer_of(room, sizeof room);
    struct message_push_pull_header header = {.is_join = true, .nodes = MEMBERS};
    message_encode_push_pull_header(&w, &header);
    for (unsigned i = 0; i < MEMBERS; i++) {
        char name[16];
        snprintf(name, sizeof name, "m%u", i);
        struct message_alive m = {.incarnation = 1, .node = bytes_of_string(name), .meta = bytes_of(meta, sizeof meta),
                                  .versions = bytes_of(versions, sizeof versions),
                                  .address = {.bytes = {127, 250, (uint8_t)(i / 250), (uint8_t)(i % 250 + 1)}, .port = 7946, .size = 4}};
        message_encode_push_pull_entry(&w, &m, MESSAGE_STATE_ALIVE);
    }
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(7946)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    uint8_t answer[4096];
    inet_pton(AF_INET, address, &to.sin_addr);
    bool is_told = !w.is_full && connect(fd, (struct sockaddr *)&to, sizeof to) == 0 && send(fd, w.data, w.size, 0) == (ssize_t)w.size
                   && recv(fd, answer, sizeof answer, 0) > 0;
    while (is_told && recv(fd, answer, sizeof answer, 0) > 0) {
    }
    close(fd);
    return is_told;
}

static void measure_members(enum agents_kind kind, unsigned rounds, struct figures *f)
{
    struct agents a = {.kind = kind, .count = 1};
    double took[ROUNDS];
    agents_start(&a, 0);
    if (!agents_connect(&a, 10) || !tell_members(a.at[0].address)) {
        fprintf(stderr, "bench: %s does not take members\n", agents_kind_text(kind));
        exit(1);
    }
    for (unsigned i = 0; i < rounds; i++) {
        uint64_t began = clock_us();
        unsigned listed = rpc_members(&a.at[0].rpc);
        took[i] = (double)(clock_us() - began) / 1e3;
        if (listed != MEMBERS + 1) {
            fprintf(stderr, "bench: %s lists %u members\n", agents_kind_text(kind), listed);
            exit(1);
        }
    }
    f->members_ms = median(took, rounds);
    agents_stop(&a);
}

/* ---- start and size ---- */

/* Whoever else wants the processors waits, for either kind of agent, if we may ask for that: then a busy machine measures what an idle one does. */
static void go_first(bool is_first)
{
    struct sched_param how = {.sched_priority = is_first};
    if (sched_setscheduler(0, is_first ? SCHED_FIFO : SCHED_OTHER, &how) != 0) {
        report_progress("no right to go first: figures of the start are those of the machine as it is");
    }
}

/* From before there is a process to its first answer over RPC. */
static double start_once(enum agents_kind kind)
{
    struct agents a = {.kind = kind, .count = 1, .does_not_wait = true};
    uint64_t began = clock_us();
    agents_start(&a, 0);
    prctl(PR_SET_TIMERSLACK, 1000UL); /* ns: to look again and again, not to sleep */
    if (rpc_open_eagerly(&a.at[0].rpc, a.at[0].address, 7373, clock_seconds(10)) != 1) {
        fprintf(stderr, "bench: %s does not start\n", agents_kind_text(kind));
        exit(1);
    }
    uint64_t answered = clock_us();
    agents_stop(&a);
    prctl(PR_SET_TIMERSLACK, 0UL); /* or the next agent would inherit it */
    return (double)(answered - began) / 1e3;
}

/* In turns, so that whatever else the machine does hits either kind. The first of two is not counted: whom it follows is the other kind, which leaves
 * other caches behind than its own does. */
static void measure_starts(struct figures *f)
{
    double took[AGENTS_KINDS][STARTS];
    report_progress("starts");
    go_first(true);
    for (unsigned i = 0; i < STARTS; i++) {
        for (int kind = 0; kind < AGENTS_KINDS; kind++) {
            start_once(kind);
            took[kind][i] = start_once(kind);
        }
    }
    go_first(false);
    for (int kind = 0; kind < AGENTS_KINDS; kind++) {
        f[kind].ready_ms = median(took[kind], STARTS);
        f[kind].soonest_ms = took[kind][0];
    }
}

/* What any process costs here: the shortest one there is, to its end. */
static double empty_process_ms(void)
{
    double took[STARTS];
    for (unsigned i = 0; i < STARTS; i++) {
        uint64_t began = clock_us();
        pid_t pid = vfork();
        if (pid == 0) {
            execl("/bin/true", "true", (char *)NULL);
            _exit(127);
        }
        waitpid(pid, NULL, 0);
        took[i] = (double)(clock_us() - began) / 1e3;
    }
    return median(took, STARTS);
}

static double file_mib(const char *path)
{
    struct stat facts;
    return stat(path, &facts) == 0 ? (double)facts.st_size / 1048576 : 0;
}

/* Stripped, with the libraries it needs beyond the C library's own. */
static double size_of(enum agents_kind kind)
{
    char command[1200], line[600], copy[] = "/tmp/hearsay-size-XXXXXX";
    int fd = mkstemp(copy);
    snprintf(command, sizeof command, "strip -o %s '%s' 2>/dev/null || cp '%s' %s", copy, agents_program(kind), agents_program(kind), copy);
    double sum = fd >= 0 && system(command) == 0 ? file_mib(copy) : 0;
    if (fd >= 0) {
        close(fd);
        unlink(copy);
    }
    snprintf(command, sizeof command, "ldd '%s' | awk '$2 == \"=>\" { print $3 }'", agents_program(kind));
    FILE *list = popen(command, "r");
    while (list != NULL && fgets(line, sizeof line, list) != NULL) {
        line[strcspn(line, "\n")] = 0;
        const char *name = strrchr(line, '/') == NULL ? line : strrchr(line, '/') + 1;
        bool is_libc = strncmp(name, "libc.", 5) == 0 || strncmp(name, "libm.", 5) == 0 || strncmp(name, "libpthread", 10) == 0
                       || strncmp(name, "libdl.", 6) == 0 || strncmp(name, "libresolv", 9) == 0;
        sum += is_libc ? 0 : file_mib(line);
    }
    if (list != NULL) {
        pclose(list);
    }
    return sum;
}

int main(int argc, char **argv)
{
    struct report_flags flags = report_begin("dropin", argc, argv);
    struct figures f[AGENTS_KINDS] = {0};
    unsigned count = flags.is_quick ? 10 : 50, rounds = flags.is_quick ? 5 : ROUNDS;
    char what[64];
    if (!agents_available()) {
        return 1;
    }
    measure_starts(f);
    for (int kind = 0; kind < AGENTS_KINDS; kind++) {
        measure_members(kind, rounds, &f[kind]);
        measure_cluster(kind, count, rounds, &f[kind]);
        f[kind].size_mib = size_of(kind);
    }
    const struct figures *ours = &f[AGENTS_HEARSAY], *theirs = &f[AGENTS_SERF];
    snprintf(what, sizeof what, "a query acknowledged by %u agents", count);
    report_ratio(what, "ms", ours->query_ms, "serf", theirs->query_ms, 1.0 / 3);
    report_limit("acks missing in all queries", "", ours->unheard, theirs->unheard);
    snprintf(what, sizeof what, "rotation of the key of %u agents", count);
    report_ratio(what, "ms", ours->rotation_ms, "serf", theirs->rotation_ms, 1);
    report_ratio("list of 1,000 members over RPC", "ms", ours->members_ms, "serf", theirs->members_ms, 1);
    go_first(true);
    double floor = empty_process_ms();
    go_first(false);
    /* Half of ours is what any process costs that is linked with the C library, so that stands beside. (A third of it is the library asking the
     * processor what it can, some 45 cpuid, where a hypervisor answers them.) */
    report_value("an empty process (/bin/true), median", "ms", floor);
    report_ratio("from start to first answer, median", "ms", ours->ready_ms, "serf", theirs->ready_ms, 0.37);
    report_ratio("the same, at least", "ms", ours->soonest_ms, "serf", theirs->soonest_ms, NAN);
    report_ratio("the same, beyond an empty process", "ms", ours->ready_ms - floor, "serf", theirs->ready_ms - floor, 0.26);
    report_ratio("stripped agent with its libraries", "MiB", ours->size_mib, "serf", theirs->size_mib, 0.5);
    return report_end();
}
