/* SPDX-License-Identifier: MIT
 *
 * SQLite, found at run time: an agent that keeps nothing on disk neither maps the library nor pays for its relocations (about half of what
 * an idle agent needs). Its functions are called through a table, as sql->step(statement) instead of sqlite3_step(statement).
 */
#ifndef HEARSAY_DRIVER_SQLITE_H
#define HEARSAY_DRIVER_SQLITE_H

#include <stddef.h>

/* SQLite's interface never changes. The part that we use stands here, so that the library builds without SQLite's header. */
#ifndef SQLITE_OK
typedef struct sqlite3 sqlite3;
typedef struct sqlite3_stmt sqlite3_stmt;
#define SQLITE_STATIC NULL
#define SQLITE_BUSY 5
#define SQLITE_CANTOPEN 14
#define SQLITE_CONSTRAINT 19
#define SQLITE_CORRUPT 11
#define SQLITE_DONE 101
#define SQLITE_ERROR 1
#define SQLITE_FULL 13
#define SQLITE_IOERR 10
#define SQLITE_IOERR_SHORT_READ (SQLITE_IOERR | (2<<8))
#define SQLITE_MISMATCH 20
#define SQLITE_NOMEM 7
#define SQLITE_NOTADB 26
#define SQLITE_OK 0
#define SQLITE_OPEN_CREATE 0x00000004
#define SQLITE_OPEN_NOMUTEX 0x00008000
#define SQLITE_OPEN_READWRITE 0x00000002
#define SQLITE_OPEN_URI 0x00000040
#define SQLITE_READONLY 8
#define SQLITE_ROW 100
#define SQLITE_SCHEMA 17
#endif

/* clang-format off */
#define SQLITE_FUNCTIONS(X) \
    X(int, open_v2, const char *, sqlite3 **, int, const char *) \
    X(int, close, sqlite3 *) \
    X(int, exec, sqlite3 *, const char *, int (*)(void *, int, char **, char **), void *, char **) \
    X(int, prepare_v2, sqlite3 *, const char *, int, sqlite3_stmt **, const char **) \
    X(int, step, sqlite3_stmt *) \
    X(int, reset, sqlite3_stmt *) \
    X(int, finalize, sqlite3_stmt *) \
    X(int, bind_blob, sqlite3_stmt *, int, const void *, int, void (*)(void *)) \
    X(int, bind_int64, sqlite3_stmt *, int, long long) \
    X(int, bind_null, sqlite3_stmt *, int) \
    X(const void *, column_blob, sqlite3_stmt *, int) \
    X(int, column_bytes, sqlite3_stmt *, int) \
    X(long long, column_int64, sqlite3_stmt *, int) \
    X(const char *, errmsg, sqlite3 *) \
    X(int, errcode, sqlite3 *) \
    X(int, system_errno, sqlite3 *) \
    X(int, extended_result_codes, sqlite3 *, int) \
    X(int, db_readonly, sqlite3 *, const char *)
/* clang-format on */

struct sqlite {
#define SQLITE_FIELD(result, name, ...) result (*name)(__VA_ARGS__);
    SQLITE_FUNCTIONS(SQLITE_FIELD)
#undef SQLITE_FIELD
};

/* The table, loaded at the first call; NULL with a line in error when there is no SQLite on this machine. */
const struct sqlite *sqlite_load(char *error, size_t size);

#endif
