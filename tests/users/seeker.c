/* SPDX-License-Identifier: MIT
 *
 * The program of program_stop.py: seeker NAME ADDRESS SEED... It looks for its seeds often, so that a search falls into its leave.
 */
#include <hearsay/hearsay_uv.h>

int main(int argc, char **argv)
{
    if (argc < 4) {
        return 2;
    }
    struct hearsay_uv_options options;
    hearsay_uv_options(&options);
    options.node.name = argv[1];
    options.bind = argv[2];
    options.retry_join_ms = 100;
    return hearsay_uv_run(&options, (const char *const *)argv + 3);
}
