/* SPDX-License-Identifier: MIT
 *
 * Keeps a table of an SQLite database equal on three nodes. Each line of the input is a write: "KEY VALUE" sets a row, and "KEY" deletes
 * it. The newest write wins. The database is NAME.db. doc/repair.md explains the calls, and table.py is the same in Python.
 * Both need SQLite 3.35.
 *
 *     table NAME ADDRESS[:PORT] [PEER…]
 */
#include <hearsay/sets_uv.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A row without a value is a tombstone. A row travels as its line. The triggers collect what hearsay has to hear after a commit. */
static const char schema[] =
    "PRAGMA journal_mode = WAL; PRAGMA temp_store = MEMORY; PRAGMA cache_size = -65536; PRAGMA wal_autocheckpoint = 20000;"
    "CREATE TABLE IF NOT EXISTS items (position INTEGER, key TEXT, moment INTEGER, value TEXT,"
    "  line TEXT AS (moment || ' ' || key || coalesce(' ' || value, '')), PRIMARY KEY (position, key)) WITHOUT ROWID;"
    "CREATE INDEX IF NOT EXISTS tombstones ON items (moment) WHERE value IS NULL;"
    "CREATE TEMP TABLE log (position, old, new, moment);"
    "CREATE TEMP TRIGGER i AFTER INSERT ON items BEGIN INSERT INTO log VALUES (new.position, NULL, new.line, new.moment); END;"
    "CREATE TEMP TRIGGER u AFTER UPDATE ON items BEGIN INSERT INTO log VALUES (new.position, old.line, new.line, new.moment); END;"
    "CREATE TEMP TRIGGER d AFTER DELETE ON items BEGIN INSERT INTO log VALUES (old.position, old.line, NULL, 0); END;";

enum { LIST, READ, MERGE, WRITE, FORGET, CHANGES, STATEMENTS };
static const char *const sql[STATEMENTS] = {
    [LIST] = "SELECT position, hash(line), NULL FROM items WHERE position BETWEEN ?1 AND ?2 ORDER BY position LIMIT ?3",
    [READ] = "SELECT position, 0, line FROM items WHERE position = ?1",
    [MERGE] = ("INSERT INTO items SELECT hash(?3), ?3, ?1, ?4 WHERE ?4 NOTNULL OR ?1 > ?2 OR hash(?3) IN (SELECT position FROM items)"
               " ON CONFLICT DO UPDATE SET moment = ?1, value = ?4 WHERE (?1, excluded.line) > (moment, line)"),
    [WRITE] = "INSERT INTO items VALUES (hash(?3), ?3, ?1, ?4) ON CONFLICT DO UPDATE SET moment = max(?1, moment + 1), value = ?4",
    [FORGET] = "DELETE FROM items WHERE value IS NULL AND moment <= ?1",
    [CHANGES] = "DELETE FROM log RETURNING position, hash(old), hash(new), moment",
};

static sqlite3 *db;
static sqlite3_stmt *statements[STATEMENTS];
static uv_mutex_t db_lock;
static uv_sem_t has_request;
static struct hearsay_uv_set *set;
static const struct hearsay_set_request *request;
static uint64_t settled;

static void must(bool holds, const char *why)
{
    if (!holds) {
        fprintf(stderr, "table: %s\n", why != NULL ? why : sqlite3_errmsg(db));
        _exit(1);
    }
}

/* 63 bits, because SQLite's integers have a sign. Choose your own secret if strangers can choose keys or values. */
static void hash(sqlite3_context *context, int count, sqlite3_value **values)
{
    static const uint8_t secret[16] = {0};
    struct hearsay_bytes text = {sqlite3_value_text(values[0]), (size_t)sqlite3_value_bytes(values[0])};
    uint64_t result = 0;
    must(text.data == NULL || hearsay_hash(secret, &text, (size_t)count, &result) == HEARSAY_OK, "cannot hash");
    sqlite3_result_int64(context, (int64_t)(result >> 1));
}

/* Runs a statement, and gives its results to hearsay. */
static void run(int which, const uint64_t *numbers, int count)
{
    sqlite3_stmt *s = statements[which];
    for (int i = 0; i < count; i++) {
        sqlite3_bind_int64(s, i + 1, (int64_t)numbers[i]);
    }
    while (sqlite3_step(s) == SQLITE_ROW) {
        struct hearsay_row row = {sqlite3_column_int64(s, 0), sqlite3_column_int64(s, 1), {NULL, 0}};
        hearsay_err err;
        if (which == CHANGES) {
            err = hearsay_uv_set_change(set, row.position, row.fingerprint, sqlite3_column_int64(s, 2), sqlite3_column_int64(s, 3));
        } else {
            row.content = (struct hearsay_bytes){sqlite3_column_text(s, 2), (size_t)sqlite3_column_bytes(s, 2)};
            err = hearsay_uv_set_add(set, &row);
        }
        must(err == HEARSAY_OK || err == HEARSAY_ERR_UNKNOWN_SET /* the node stops */, hearsay_err_text(err));
    }
    must(sqlite3_reset(s) == SQLITE_OK, NULL);
}

static void begin(void)
{
    uv_mutex_lock(&db_lock);
    must(sqlite3_exec(db, "BEGIN", NULL, NULL, NULL) == SQLITE_OK, NULL);
}

static void commit(void)
{
    must(sqlite3_exec(db, "COMMIT", NULL, NULL, NULL) == SQLITE_OK, NULL);
    run(CHANGES, NULL, 0);
    uv_mutex_unlock(&db_lock);
}

/* Writes or merges "KEY VALUE" or "KEY". */
static void put(int which, uint64_t moment, const char *text)
{
    size_t key = strcspn(text, " ");
    sqlite3_bind_text(statements[which], 3, text, (int)key, SQLITE_STATIC);
    sqlite3_bind_text(statements[which], 4, text[key] == ' ' ? text + key + 1 : NULL, -1, SQLITE_STATIC);
    run(which, (uint64_t[]){moment, settled}, 2);
}

static void merge(struct hearsay_bytes content)
{
    char *rest, *line = strndup((const char *)content.data, content.size);
    must(line != NULL, "out of memory");
    uint64_t moment = strtoull(line, &rest, 10);
    put(MERGE, moment, rest + (*rest == ' '));
    free(line);
}

/* A thread answers hearsay's requests, so gossip never waits for the disk. */
static void answer_requests(void *unused)
{
    for ((void)unused;; hearsay_uv_set_done(set, true)) {
        uv_sem_wait(&has_request);
        begin();
        if (request->type == HEARSAY_SET_LIST) {
            run(LIST, (uint64_t[]){request->range.first, request->range.last, request->count}, 3);
        } else if (request->type == HEARSAY_SET_SETTLED) {
            settled = request->moment;
            run(FORGET, &settled, 1);
        }
        for (size_t i = 0; request->type == HEARSAY_SET_READ && i < request->count; i++) {
            run(READ, &request->positions[i], 1);
        }
        for (size_t i = 0; request->type == HEARSAY_SET_MERGE && i < request->count; i++) {
            merge(request->rows[i].content);
        }
        commit();
    }
}

/* Another thread reads the input. Lines that arrive together share a transaction. */
static void read_input(void *unused)
{
    static char input[1000000];
    (void)unused;
    for (ssize_t size = 0, more; (more = read(STDIN_FILENO, input + size, sizeof input - size)) > 0;) {
        char *line = input, *end;
        begin();
        for (size += more; (end = memchr(line, '\n', size)) != NULL; size -= end + 1 - line, line = end + 1) {
            *end = '\0';
            put(WRITE, hearsay_uv_set_moment(set), line);
        }
        commit();
        must(size < (ssize_t)sizeof input, "a line has 1 MB or more; shorten it");
        memmove(input, line, size);
    }
}

static void on_request(struct hearsay_uv_set *asking, const struct hearsay_set_request *next, void *user)
{
    (void)asking, (void)user;
    request = next;
    uv_sem_post(&has_request);
}

static void on_closed(struct hearsay_bytes saved, void *user)
{
    (void)saved, (void)user;
    uv_mutex_lock(&db_lock); /* for good: no thread may use the set any more */
}

static void on_event(struct hearsay_uv *uv, const struct hearsay_event *event, void *user)
{
    if (set == NULL && event->member.is_self) { /* the first event */
        struct hearsay_set_options options = {.name = "items", .range = {0, INT64_MAX}, .replicas = 3};
        struct hearsay_uv_set_callbacks callbacks = {on_request, on_request, on_request, on_request, on_closed, user};
        hearsay_err err = hearsay_uv_set_open(uv, &options, &callbacks, &set);
        uv_thread_t thread;
        must(err == HEARSAY_OK, hearsay_err_text(err));
        must(uv_thread_create(&thread, answer_requests, NULL) == 0 && uv_thread_create(&thread, read_input, NULL) == 0, "out of threads");
    }
}

int main(int argc, char **argv)
{
    struct hearsay_uv_options options;
    char path[300];
    must(argc >= 3, "usage: table NAME ADDRESS[:PORT] [PEER...]");
    must(uv_mutex_init(&db_lock) == 0 && uv_sem_init(&has_request, 0) == 0, "out of memory");
    must(sqlite3_open(sqlite3_snprintf(sizeof path, path, "%s.db", argv[1]), &db) == SQLITE_OK, NULL);
    sqlite3_create_function(db, "hash", 1, SQLITE_UTF8 | SQLITE_DETERMINISTIC, NULL, hash, NULL, NULL);
    must(sqlite3_busy_timeout(db, 60000) == SQLITE_OK && sqlite3_exec(db, schema, NULL, NULL, NULL) == SQLITE_OK, NULL);
    for (int i = 0; i < STATEMENTS; i++) {
        must(sqlite3_prepare_v2(db, sql[i], -1, &statements[i], NULL) == SQLITE_OK, NULL);
    }
    hearsay_uv_options(&options);
    options.node.name = argv[1];
    options.bind = argv[2];
    options.retry_join_ms = 1000;
    options.on_event = on_event;
    return hearsay_uv_run(&options, (const char *const *)argv + 3);
}
