/* SPDX-License-Identifier: MIT
 *
 * See tar.h.
 */
#include "cli/status/tar.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#define BLOCK 512

struct tar_header {
    char name[100], mode[8], user[8], group[8], size[12], time[12], checksum[8], type, link[100], magic[6], version[2];
    char owners_and_device[80], folder[TAR_FOLDER_SIZE], padding[12];
};
_Static_assert(sizeof(struct tar_header) == BLOCK, "a header is one block");

static const char zeros[2 * BLOCK];

void tar_add(gzFile tar, const char *folder, const char *name, struct hearsay_bytes content)
{
    struct tar_header header = {
        .mode = "0000600", .user = "0000000", .group = "0000000", .type = '0', .magic = "ustar", .version = {'0', '0'}};
    unsigned sum = 0;

    snprintf(header.name, sizeof header.name, "%s", name);
    snprintf(header.folder, sizeof header.folder, "%s", folder);
    snprintf(header.size, sizeof header.size, "%011o", (unsigned)content.size);
    snprintf(header.time, sizeof header.time, "%011o", (unsigned)time(NULL));

    memset(header.checksum, ' ', sizeof header.checksum);
    for (size_t i = 0; i < BLOCK; i++) {
        sum += ((const uint8_t *)&header)[i];
    }
    snprintf(header.checksum, sizeof header.checksum, "%06o", sum);

    gzwrite(tar, &header, BLOCK);
    gzwrite(tar, content.data, (unsigned)content.size);
    gzwrite(tar, zeros, (unsigned)(-content.size % BLOCK));
}

bool tar_close(gzFile tar)
{
    bool is_written = gzwrite(tar, zeros, sizeof zeros) > 0; /* an earlier error makes this fail too */
    return gzclose(tar) == Z_OK && is_written;
}
