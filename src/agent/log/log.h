/* SPDX-License-Identifier: MIT
 *
 * The agent's log: lines as Serf's agent writes them, and a ring of the last 512 for those who monitor over RPC. One log per
 * process, because everything in the agent may have something to say.
 */
#ifndef HEARSAY_AGENT_LOG_H
#define HEARSAY_AGENT_LOG_H

#include "agent/log/sink.h"

enum log_level { LOG_TRACE, LOG_DEBUG, LOG_INFO, LOG_WARN, LOG_ERR, LOG_LEVELS };

#define LOG_RING 512

/* Somebody who reads the ring. The log tells nobody: whoever reads looks for news when nothing else is going on. */
struct log_reader {
    enum log_level least; /* lines below are not read */
    uint64_t next;        /* number of the first line that was not looked at; 0 at first: all that is kept */
    bool hides_scripts;   /* see log_script */
};

/* Lines go to fd; indented as Serf does after its banner. If that is systemd's journal, each line says its priority. */
void log_start(int fd);
/* From now on no disk or terminal makes the caller wait. log_stop writes what is left. */
void log_detach(void);
void log_stop(void);
/* Case does not matter. False if there is no such level. */
bool log_parse_level(const char *name, enum log_level *level);
void log_set_level(enum log_level level);
/* Writes "2026/11/24 01:02:03 [INFO] " and the text, which begins with the part that speaks: "agent: …". */
void log_put(enum log_level level, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Writes "agent: WORDS 'SCRIPT'", the text, and the script's output if that is not empty. Script and output may contain passwords, so a
 * reader with hides_scripts gets the line without them. Only for the loop's thread. */
void log_script(enum log_level level, const char *words, const char *script, const char *output, const char *format, ...)
    __attribute__((format(printf, 5, 6)));
/* A line of the banner, outside the log. */
void log_banner(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Why the agent ends, on stderr: the log may not be open. */
void log_failure(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Writes whole lines to stderr. */
void log_dump(const struct text *lines);
/* For other threads than the loop's: this thread's lines are collected in *lines, until it passes NULL. log_replay logs and frees them. */
void log_collect(struct text *lines);
void log_replay(struct text *lines);
/* Lines put from here on are written at log_release, all at once: some of the start's many are no reason for a call of the system each. */
void log_hold(void);
void log_release(void);
/* The next line for this reader, without newline; NULL when there is none. *lost: so many before it have been overwritten already. */
const char *log_read(struct log_reader *reader, uint64_t *lost);
/* Lines so far: a reader whose next is below has something to look at. */
uint64_t log_count(void);
/* Every line of the present level or above also goes there, those that are kept first; NULL = nowhere. It must not log. */
void log_copy_to(void (*put)(enum log_level level, const char *line));
uint64_t log_dropped(void);

#endif
