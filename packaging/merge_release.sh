#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Merges what ./dev release has built on several machines into a new folder with one list of checksums: merge_release.sh OUT PART…
set -eu

die() {
    echo "release: $*" >&2
    exit 1
}

[ $# -ge 2 ] || die 'usage: merge_release.sh OUT PART…'
out=$1
shift

for part; do
    [ -f "$part/SHA256SUMS" ] || die "$part has no SHA256SUMS; give the folders that ./dev release has written"
    [ "$(cd "$part" && sha256sum -- * | grep -v ' SHA256SUMS$' | sort)" = "$(sort "$part/SHA256SUMS")" ] ||
        die "the files in $part do not match its SHA256SUMS; build that part again"
done

twice=$(for part; do cut -c 67- "$part/SHA256SUMS"; done | sort | uniq -d | paste -s -d ' ')
[ -z "$twice" ] || die "several parts have $twice; build each architecture once, and all but one with --binaries"

mkdir "$out"
for part; do
    cp "$part"/* "$out"
done
for part; do cat "$part/SHA256SUMS"; done | LC_ALL=C sort -k 2 | tee "$out/SHA256SUMS"
