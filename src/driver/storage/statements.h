/* SPDX-License-Identifier: MIT
 *
 * The SQL statements that storage.c prepares.
 */
#ifndef HEARSAY_DRIVER_STATEMENTS_H
#define HEARSAY_DRIVER_STATEMENTS_H

enum {
    STATEMENT_READ,
    STATEMENT_WRITE,
    STATEMENT_DELETE,
    STATEMENT_DEAD,
    STATEMENT_MEETING,
    STATEMENT_FORGET,
    STATEMENT_STATE,
    STATEMENT_BEGIN,
    STATEMENT_COMMIT,
    STATEMENTS
};

static const char *const statement_texts[STATEMENTS] = {
    [STATEMENT_READ] = "SELECT entries FROM packs WHERE id = ?1",
    [STATEMENT_WRITE] = "INSERT OR REPLACE INTO packs (id, dies, entries) VALUES (?1, ?2, ?3)",
    [STATEMENT_DELETE] = "DELETE FROM packs WHERE id = ?1",
    [STATEMENT_DEAD] = "SELECT id FROM packs WHERE dies > 0 AND dies <= ?1 LIMIT 1",
    [STATEMENT_MEETING] = "INSERT OR REPLACE INTO meetings (member, epoch, seen, sum) VALUES (?1, ?2, ?3, ?4)",
    [STATEMENT_FORGET] = "DELETE FROM meetings WHERE member = ?1",
    [STATEMENT_STATE] = "INSERT OR REPLACE INTO state (one, mark, purge, entries, total, sum) VALUES (?6, ?1, ?2, ?3, ?4, ?5)",
    [STATEMENT_BEGIN] = "BEGIN IMMEDIATE",
    [STATEMENT_COMMIT] = "COMMIT",
};

#endif
