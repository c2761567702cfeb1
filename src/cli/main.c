/* SPDX-License-Identifier: MIT
 *
 * hearsay: one program, one command per file.
 */
#include "agent/process/process.h"
#include "cli/client.h"
#include "cli/command.h"
#include "cli/kv/kv.h"
#include "cli/service/service.h"
#include "cli/sim/sim.h"
#include "cli/suggest.h"

#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

const struct command *const command_all[] = {
    /* clang-format off */
    &command_completion,
    &command_debug,
    &command_decode,
    &command_doctor,
    &command_event,
    &command_force_leave,
    &command_evict,
    &command_info,
    &command_inspect,
    &command_items,
    &command_join,
    &command_keygen,
    &command_keys,
    &command_leave,
    &command_maint,
    &command_members,
    &command_migrate_check,
    &command_monitor,
    &command_query,
    &command_reachability,
    &command_reload,
    &command_repair,
    &command_rtt,
    &command_send,
    &command_spread,
    &command_status,
    &command_tags,
    &command_top,
    &command_version,
    &command_why,
    NULL,
    /* clang-format on */
};

#define COMMAND_COUNT (sizeof command_all / sizeof command_all[0] - 1)

static void usage(FILE *out)
{
    fputs("Usage: hearsay COMMAND [flags] [arguments]\n\n"
          "  Gossip: membership, failure detection and events, compatible with memberlist and Serf.\n\n"
          "Commands:\n\n"
          "  agent          run one node of a cluster\n"
          "  kv             the shared store: put, get, list, watch, …\n"
          "  service        services and their health: register, list, watch, …\n"
          "  sim            simulate a cluster, or how rumours spread\n",
          out);
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        fprintf(out, "  %-14s %s\n", command_all[i]->name, command_all[i]->summary);
    }
    fputs("\n`hearsay COMMAND --help` explains one, with an example.\n", out);
}

static int unknown(const char *name)
{
    if (name[0] == '-') {
        fprintf(stderr, "hearsay: flags follow the command: hearsay COMMAND %s … See hearsay --help\n", name);
        return EXIT_USAGE;
    }
    const char *nearest = suggest_command("", command_all, name);
    fprintf(stderr, "hearsay: there is no command '%s'", name);
    if (nearest != NULL) {
        fprintf(stderr, "; did you mean %s?", nearest);
    }
    fputs(nearest == NULL ? "; see hearsay --help\n" : " See hearsay --help\n", stderr);
    return EXIT_USAGE;
}

static int run_command(int argc, char **argv)
{
    if (argc < 2) {
        usage(stderr);
        return EXIT_USAGE;
    }
    const char *name = argv[1];
    if (command_is_help(name)) {
        usage(stdout);
        return EXIT_DONE;
    }
    if (strcmp(name, "agent") == 0) {
        return agent_main(argc - 1, argv + 1);
    }
    if (strcmp(name, "kv") == 0) {
        return kv_run(argc - 1, argv + 1);
    }
    if (strcmp(name, "service") == 0) {
        return service_run(argc - 1, argv + 1);
    }
    if (strcmp(name, "sim") == 0) {
        return sim_run(argc - 1, argv + 1);
    }
    if (strcmp(name, "--version") == 0 || strcmp(name, "-version") == 0) {
        name = "version";
    }
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        if (strcmp(name, command_all[i]->name) == 0) {
            return command_run(command_all[i], argc - 1, argv + 1);
        }
    }
    return unknown(name);
}

/* A command whose output was lost has failed. Network file systems report a full disk only when a descriptor is closed. */
int main(int argc, char **argv)
{
    int code = run_command(argc, argv);
    client_hang_up();
    errno = 0;
    bool is_written = fflush(stdout) == 0 && !ferror(stdout) && (close(dup(STDOUT_FILENO)) == 0 || errno == EBADF);
    if (code == EXIT_DONE && !is_written) {
        fprintf(stderr, "hearsay: cannot write the output: %s\n", errno != 0 ? strerror(errno) : "is the disk full?");
        return EXIT_FAILED;
    }
    return code;
}
