/* SPDX-License-Identifier: MIT
 *
 * A program that leaves bind unset, for keyless.py: keyless_member NAME [SEED]. The variables KEY, BIND, ADVERTISE, NODE_ADVERTISE and
 * RETRY_MS set those options.
 */
#include <hearsay/hearsay_uv.h>
#include <stdlib.h>

int main(int argc, char **argv)
{
    const char *key = getenv("KEY"), *advertise = getenv("NODE_ADVERTISE"), *retry_ms = getenv("RETRY_MS");
    struct hearsay_uv_options options;
    hearsay_uv_options(&options);
    if (argc < 2 || (key != NULL && !hearsay_uv_parse_key(key, &options.node.keys[0])) ||
        (advertise != NULL && !hearsay_address_parse(advertise, 7946, &options.node.advertise))) {
        return 2;
    }

    options.node.name = argv[1];
    options.node.key_count = key != NULL;
    options.bind = getenv("BIND");
    options.advertise = getenv("ADVERTISE");
    options.retry_join_ms = retry_ms == NULL ? 0 : (uint32_t)strtoul(retry_ms, NULL, 10);
    return hearsay_uv_run(&options, (const char *const *)argv + 2);
}
