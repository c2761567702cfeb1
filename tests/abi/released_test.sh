#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Programs that were compiled with the headers of each release, and one with those of today, run with the library of today and with one in
# which everything that may grow has grown. And the exported types differ from the released ones only where they may.
# Arguments: this tree, the shared library.
set -eu
root=$1
library=$(realpath "$2")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/today" "$work/grown"
ln -s "$library" "$work/today/libhearsay.so.0"
"$root/tests/abi/grow.sh" "$root" "$work/grown"
watch=
command -v valgrind >/dev/null && watch='valgrind --quiet --error-exitcode=9 --leak-check=full'

release=0
for headers in tests/abi/released tests/abi/released_2 tests/abi/released_3 tests/abi/released_4 tests/abi/released_5 tests/abi/released_6 \
    tests/abi/released_7 include; do
    release=$((release + 1))
    # shellcheck disable=SC2046 # a list of flags
    gcc -std=gnu11 -g -O2 -fstack-protector-strong -DRELEASE=$release -I"$root/$headers" "$root/tests/abi/program.c" "$library" \
        $(pkg-config --cflags --libs libuv) -o "$work/program"
    for version in today grown; do
        echo "headers of $headers, library of $version:"
        LD_LIBRARY_PATH=$work/$version $watch "$work/program"
    done
done

command -v abidiff >/dev/null || {
    echo 'the types are not compared: abidiff is missing (Debian package abigail-tools)'
    exit 0
}
# Made by abidw --exported-interfaces-only --headers-dir include/hearsay --drop-private-types, with all its --no-… flags for paths and locations.
for types in "$root"/tests/abi/released*.abi; do
    abidiff --no-added-syms --leaf-changes-only --suppressions "$root/tests/abi/may_grow.ini" "$types" "$work/grown/libhearsay.so.0" || {
        echo "A frozen struct of ${types##*/} has changed: include/hearsay/compat.h says what may grow."
        exit 1
    }
done
