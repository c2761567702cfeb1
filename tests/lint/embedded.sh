#!/bin/sh
# SPDX-License-Identifier: MIT
#
# embedded.sh ROOT: ccache does not look at the files that #embed reads. So a change of such a file must also change the source.
set -eu
cd "$1"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

without_sum=$(grep -rl --include='*.[ch]' '^#embed' src | xargs grep -L '^#include ".*_sum\.h"' || true)
if [ -n "$without_sum" ]; then
    echo "these files use #embed, but include no header with a checksum: $without_sum"
    exit 1
fi

echo one >"$work/page.js"
before=$(sh src/agent/http/embed.sh "$work/page.js")
echo two >"$work/page.js"
if [ "$(sh src/agent/http/embed.sh "$work/page.js")" = "$before" ]; then
    echo 'embed.sh prints the same source for two texts of the same length'
    exit 1
fi
