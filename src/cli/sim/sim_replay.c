/* SPDX-License-Identifier: MIT
 *
 * hearsay sim replay: what an agent recorded (hearsay agent --record FILE), lived again by the core of this program, and the first
 * difference if there is one.
 */
#include "cli/sim/sim.h"

#include "agent/config/setup.h"
#include "core/base/memory.h"
#include "common/input/secret.h"
#include "common/rpc/json.h"

#include <hearsay/hearsay_uv.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static struct command_keys keys;
static const char *store_secret;
static bool verbose;

static const struct flag flags[] = {{"encrypt", FLAG_KEYS, &keys, "KEY|@FILE", 
                                     "a key of the agent (repeatable, in the order of its keyring), or its keyring file"},
                                    {"store-secret", FLAG_TEXT, &store_secret, "TEXT|@FILE", "the agent's --store-secret, if it had one"},
                                    {"verbose", FLAG_SWITCH, &verbose, NULL, "print every member event"},
                                    COMMAND_FORMAT_FLAG("default text"),
                                    {.name = NULL}};

/* The clock of the tape has any zero: times are told since its first output. */
static void on_output(uint64_t now, const struct hearsay_output *output, void *user)
{
    uint64_t *began_at = user;
    *began_at = *began_at == 0 ? now : *began_at;
    if (verbose && output->type == HEARSAY_NOTIFY && output->event.member.name != NULL) {
        fprintf(stderr, "%10.3f %s %s (%s)\n", (double)(now - *began_at) / 1e6, hearsay_event_text(output->event.type),
                output->event.member.name, hearsay_reason_text(output->event.cause.reason));
    }
}

static int tell(const struct hearsay_tape_result *result, uint64_t began_at)
{
    bool is_same = result->diverged_at == 0;
    if (command_is_json) {
        json_print(stdout, FIELDS(field_bool("same", is_same), field_uint("inputs", result->inputs), field_uint("outputs", result->outputs),
                                  field_hex("digest", result->digest), FIELD_IF(!is_same, field_uint("diverged_at_input", result->diverged_at)),
                                  FIELD_IF(!is_same, field_uint("diverged_at_byte", result->diverged_at_byte))));
    } else if (is_same) {
        printf("the same: %" PRIu64 " inputs, %" PRIu64 " outputs, digest %016" PRIx64 "\n", result->inputs, result->outputs, result->digest);
    } else {
        printf("DIFFERS after input %" PRIu64 ", %.3f s after the begin, byte %" PRIu64 " of the tape: other outputs than recorded\n",
               result->diverged_at, (double)(result->diverged_at_us - began_at) / 1e6, result->diverged_at_byte);
    }
    return is_same ? EXIT_DONE : EXIT_FAILED;
}

/* Read as the agent does. */
static bool take_store_secret(struct hearsay_options *options)
{
    char error[400];
    if (store_secret == NULL) {
        return true;
    }
    char *secret = secret_read(store_secret, SECRET_TEXT, "--store-secret", error, sizeof error);
    bool is_good = secret != NULL && setup_store_secret(secret, options, error, sizeof error);
    secret_forget(secret);
    if (!secret_is_path(store_secret)) {
        memory_wipe((char *)store_secret, strlen(store_secret)); /* ps does not show it */
    }
    return is_good || command_misused("%s", error);
}

static int run(char *argument)
{
    struct hearsay_options options;
    struct hearsay_tape_result result;
    char error[400];
    uint64_t began_at = 0;
    hearsay_options_lan(&options);
    if (!take_store_secret(&options)) {
        return EXIT_USAGE;
    }
    memcpy(options.keys, keys.at, sizeof options.keys);
    options.key_count = keys.count;
    memory_wipe(&keys, sizeof keys);
    bool is_read = hearsay_tape_replay(argument, &options, on_output, &began_at, &result, error, sizeof error);
    memory_wipe(&options.keys, sizeof options.keys);
    memory_wipe(&options.store_secret, sizeof options.store_secret);
    if (!is_read) {
        return COMMAND_USAGE("%s", error);
    }
    if (result.diverged_at == 0 && result.cut_at_byte > 0) {
        return COMMAND_USAGE("%s is cut off: the record at byte %" PRIu64 " ends too early; %" PRIu64 " inputs before it gave the same outputs",
                             argument, result.cut_at_byte, result.inputs);
    }
    if (result.diverged_at != 0 && (options.key_count > 0 || store_secret != NULL)) {
        fputs("warning: a wrong key or store secret also makes a replay differ; give those of the agent, with its keys in their order\n",
              stderr);
    }
    return tell(&result, began_at);
}

const struct command command_sim_replay = {
    .name = "sim replay",
    .summary = "replay what an agent recorded, and report the first difference",
    .usage = "sim replay [flags] TAPE",
    .text = "  Gives every input of a tape to the protocol core, and compares the outputs with the recorded ones. Exit code 1 at the first\n"
            "  difference, 2 if the tape is damaged or cut off.\n\n"
            "    hearsay agent --record web-7.tape …; hearsay sim replay web-7.tape\n",
    .flags = flags,
    .run_one = run,
};
