#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Programs that were compiled with the headers of each release, and one with those of today, run with the library of today and with one in
# which everything that may grow has grown. And the exported types differ from the released ones only where they may.
# Arguments: this tree, the shared library.
set -eu
# shellcheck source=tests/abi/releases.sh
. "$(dirname "$0")/releases.sh"
root=$1
library=$(realpath "$2")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
extract_headers "$root" "$work"
mkdir "$work/today" "$work/grown"
cp -R "$root/include" "$work/today"
ln -s "$library" "$work/today/libhearsay.so.0"
"$root/tests/abi/grow.sh" "$root" "$work/grown"
watch=
command -v valgrind >/dev/null && watch='valgrind --quiet --error-exitcode=9 --leak-check=full'

release=0
for headers in $releases today; do
    release=$((release + 1))
    # shellcheck disable=SC2046 # a list of flags
    gcc -std=gnu11 -g -O2 -fstack-protector-strong -DRELEASE=$release -I"$work/$headers/include" "$root/tests/abi/program.c" "$library" \
        $(pkg-config --cflags --libs libuv) -o "$work/program"
    for version in today grown; do
        echo "headers of $headers, library of $version:"
        LD_LIBRARY_PATH=$work/$version $watch "$work/program"
    done
done

command -v abidiff >/dev/null || {
    echo 'skipped: abidiff is not installed (abigail-tools), so the types are not compared'
    exit 77
}
# The types of the last release include those of all earlier ones. Replace them only with those of a release that has passed this test:
#   abidw --exported-interfaces-only --headers-dir include/hearsay --drop-private-types --no-corpus-path --no-comp-dir-path \
#       --no-show-locs --no-elf-needed --no-parameter-names build/src/driver/libhearsay.so >tests/abi/released.abi
abidiff --no-added-syms --leaf-changes-only --suppressions "$root/tests/abi/may_grow.ini" "$root/tests/abi/released.abi" \
    "$work/grown/libhearsay.so.0" || {
    echo 'A frozen struct has changed: include/hearsay/compat.h says what may grow.'
    exit 1
}
