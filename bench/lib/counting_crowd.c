/* SPDX-License-Identifier: MIT
 *
 * For store/totals.py: counting-crowd HOST MEMBERS VALKEY_PORT. Runs so many members on one loop, each with a share of a counter and of a
 * gauge. Prints a line of JSON with the microseconds of each call and of Valkey's, and then keeps the members running.
 */
#include <hearsay/totals_uv.h>

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

constexpr unsigned FIRST_PORT = 8000;
constexpr unsigned ROUNDS = 31;
constexpr unsigned OLD_SHARES = 10000;
constexpr unsigned BUSY_SHARES = 100; /* so many of them change each second */

static struct hearsay_uv *first;
static struct hearsay_uv *old; /* it joins nobody, so the crowd need not hold its entries */
static int valkey;

static void insist(bool is_so, const char *what)
{
    if (!is_so) {
        fprintf(stderr, "counting-crowd: %s\n", what);
        exit(1);
    }
}

static struct hearsay_uv *start_node(const char *host, unsigned number)
{
    char name[32], bind[64], error[256];
    snprintf(name, sizeof name, "web-%u", number);
    snprintf(bind, sizeof bind, "%s:%u", host, FIRST_PORT + number);

    struct hearsay_uv_options options;
    hearsay_uv_options(&options);
    options.node.name = name;
    options.node.store = 1;
    options.bind = bind;
    options.retry_join_ms = 1000;
    struct hearsay_uv *uv = hearsay_uv_start(uv_default_loop(), &options, error, sizeof error);
    insist(uv != nullptr, error);
    return uv;
}

static void start_member(const char *host, unsigned number)
{
    char seed[64];
    snprintf(seed, sizeof seed, "%s:%u", host, FIRST_PORT);

    struct hearsay_uv *uv = start_node(host, number);
    if (number == 0) {
        first = uv;
    } else {
        hearsay_uv_join(uv, (const char *[]){seed}, 1, false, nullptr, nullptr);
    }
    insist(hearsay_uv_add(uv, "requests", 123456, 0) == HEARSAY_OK && hearsay_uv_set_gauge(uv, "load", 1234) == HEARSAY_OK, "no share");
    uv_run(uv_default_loop(), UV_RUN_NOWAIT);
}

static uint32_t shares_of(typeof(hearsay_uv_read_gauge) *read, const char *name)
{
    struct hearsay_total total;
    insist(read(first, name, &total) == HEARSAY_OK, "a read has failed");
    return total.shares;
}

static void ask_valkey(const char *request)
{
    char answer[64];
    insist(write(valkey, request, strlen(request)) > 0 && read(valkey, answer, sizeof answer) > 0, "Valkey does not answer");
}

/* ---- what is timed ---- */

static void add(void)
{
    insist(hearsay_uv_add(first, "requests", 1, 0) == HEARSAY_OK, "an add has failed");
}

static void read_counter(void)
{
    (void)shares_of(hearsay_uv_read_counter, "requests");
}

static void read_gauge(void)
{
    (void)shares_of(hearsay_uv_read_gauge, "load");
}

static void change_store(void)
{
    insist(hearsay_uv_put(first, hearsay_string("_counter/requests/other"), hearsay_string("1"), 0, 1, nullptr) == HEARSAY_OK, "no put");
    insist(hearsay_uv_put(first, hearsay_string("_gauge/load/web-1"), hearsay_string("1234"), 0, 1, nullptr) == HEARSAY_OK, "no put");
    hearsay_uv_flush(first);
}

static void incr(void)
{
    ask_valkey("*2\r\n$4\r\nINCR\r\n$8\r\nrequests\r\n");
}

static void get(void)
{
    ask_valkey("*2\r\n$3\r\nGET\r\n$8\r\nrequests\r\n");
}

/* The best round counts, since other work on the machine only ever adds time. prepare may be nullptr. */
static double time_us(void (*prepare)(void), void (*call)(void), unsigned count)
{
    double best = INFINITY;
    for (unsigned round = 0; round < ROUNDS; round++) {
        if (prepare != nullptr) {
            prepare();
        }

        uint64_t began = uv_hrtime();
        for (unsigned i = 0; i < count; i++) {
            call();
        }
        best = fmin(best, (double)(uv_hrtime() - began) / 1000 / count);
    }
    return best;
}

/* ---- a counter that many processes have added to ---- */

static void put_old_share(unsigned number, unsigned value)
{
    char key[64], text[16];
    snprintf(key, sizeof key, "_counter/old/%016x", number);
    snprintf(text, sizeof text, "%u", value);
    insist(hearsay_uv_put(old, hearsay_string(key), hearsay_string(text), 0, 1, nullptr) == HEARSAY_OK, "no put");
    hearsay_uv_flush(old);
}

static int compare_times(const void *a, const void *b)
{
    const double *x = a, *y = b;
    return (*x > *y) - (*x < *y);
}

/* Each read is the first after a change, as for a program that reads no more often than shares change. The result is the median. */
static double time_old_counter_us(const char *host, unsigned members)
{
    old = start_node(host, members);
    for (unsigned number = 0; number < OLD_SHARES; number++) {
        put_old_share(number, 1000 + number);
    }

    constexpr unsigned CHANGES = 3 * BUSY_SHARES;
    double us[CHANGES];
    for (unsigned change = 0; change < CHANGES; change++) {
        uv_sleep(1000 / BUSY_SHARES);
        uv_run(uv_default_loop(), UV_RUN_NOWAIT);
        put_old_share(change % BUSY_SHARES, change);

        struct hearsay_total total;
        uint64_t began = uv_hrtime();
        hearsay_err err = hearsay_uv_read_counter(old, "old", &total);
        us[change] = (double)(uv_hrtime() - began) / 1000;
        insist(err == HEARSAY_OK && total.shares == OLD_SHARES, "old shares are missing");
    }

    qsort(us, CHANGES, sizeof us[0], compare_times);
    return us[CHANGES / 2];
}

int main(int argc, char **argv)
{
    insist(argc == 4, "usage: counting-crowd HOST MEMBERS VALKEY_PORT");
    unsigned members = (unsigned)strtoul(argv[2], nullptr, 10);
    double old_us = time_old_counter_us(argv[1], members);

    for (unsigned number = 0; number < members; number++) {
        start_member(argv[1], number);
    }
    while (shares_of(hearsay_uv_read_counter, "requests") < members || shares_of(hearsay_uv_read_gauge, "load") < members) {
        uv_run(uv_default_loop(), UV_RUN_ONCE);
    }

    struct sockaddr_in address;
    valkey = socket(AF_INET, SOCK_STREAM, 0);
    insist(uv_ip4_addr(argv[1], (int)strtol(argv[3], nullptr, 10), &address) == 0 &&
               connect(valkey, (struct sockaddr *)&address, sizeof address) == 0,
           "Valkey refuses the connection");

    printf("{\"add\": %g, \"counter\": %g, \"gauge\": %g, ", time_us(nullptr, add, 10000), time_us(nullptr, read_counter, 100),
           time_us(nullptr, read_gauge, 100));
    printf("\"changed counter\": %g, \"changed gauge\": %g, ", time_us(change_store, read_counter, 1),
           time_us(change_store, read_gauge, 1));
    printf("\"old counter\": %g, ", old_us);
    printf("\"INCR\": %g, \"GET\": %g}\n", time_us(nullptr, incr, 100), time_us(nullptr, get, 100));
    fflush(stdout);
    return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
