/* SPDX-License-Identifier: MIT
 *
 * Whatever the script of a check prints, its text stays within bounds. The input is a line with the command, and then the output.
 */
#include "fuzz.h"

#include "agent/services/check_script.h"
#include "agent/services/checks.h"
#include "core/base/bytes.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct text input = {0};
    char summary[SCRIPT_SUMMARY_BYTES];
    text_put(&input, data, size);
    text_put(&input, "", 1);

    size_t split = strcspn(input.data, "\n") + 1;
    input.data[split - 1] = '\0';
    const char *output = input.data + split;
    snprintf(summary, sizeof summary, "%.*s", (int)strcspn(output, "\r\n"), output);

    for (int code = 0; code < 3; code++) {
        struct script_result result = {.exit_code = code, .was_stopped = code == 2, .summary = summary};
        struct text out = {0};
        result.output = bytes_of(output, input.size - split);
        result.printed = result.output.size;

        check_script_describe(&result, 1000, &out);
        FUZZ_CHECK(out.size <= CHECKS_OUTPUT_BYTES);
        FUZZ_CHECK(!check_script_could_not_fork(&result, input.data) || code != 0);
        text_deinit(&out);
    }

    text_deinit(&input);
    return 0;
}
