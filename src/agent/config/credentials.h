/* SPDX-License-Identifier: MIT
 *
 * The secrets of the packaged service (packaging/service.sh.in). HEARSAY_SECRETS names a folder with copies of cluster.key, rpc.token and
 * the others. HEARSAY_SECRETS_ORIGIN names the folder of the originals, which only root can read. Messages name the originals.
 * Beside them, generated.sha256 has the checksums of those that the installation has made (packaging/debian/hearsay.postinst).
 */
#ifndef HEARSAY_AGENT_CREDENTIALS_H
#define HEARSAY_AGENT_CREDENTIALS_H

#include "agent/config/config.h"

/* Each copy that is not blank replaces its setting, and config->ineffective tells if that had another value. But a secret that the
 * installation has made only stands in for a missing setting. */
void credentials_apply(struct config *config);
/* For a check of the configuration: applies the originals in this folder as the service would. One that is not empty, but which this user
 * cannot read, counts as given. */
void credentials_assume(struct config *config, const char *folder);
/* Replaces the paths of copies in a text by those of their originals. */
void credentials_name_originals(char *text, size_t size);
/* When a file was changed, in Unix milliseconds, or 0. The package's service reads copies, which are new at each start; the original
 * counts. */
int64_t credentials_written_at(const char *path);

#endif
