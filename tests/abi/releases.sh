# shellcheck shell=sh
# SPDX-License-Identifier: MIT
#
# The commits of all releases, oldest first. Their headers come from the history.
releases='a11a1c6b 5f656a2b a2b9a91d 08f33ed3 43b564ec 63846b92 ffa09aac cde56c1f d99589da 5db5ac22 18638e4a f13b7320 f6a3c32f'

# Writes the headers of each release to FOLDER/COMMIT/include.
extract_headers() { # ROOT FOLDER
    for commit in $releases; do
        if ! git -C "$1" cat-file -e "$commit^{commit}" 2>/dev/null; then
            echo 'skipped: needs the whole git history for the headers of the releases'
            exit 77
        fi
        git -C "$1" archive --prefix="$commit/" "$commit" include | tar -xmC "$2"
    done
}
