#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The workflow's job on Windows: windows.sh FOLDER [OPTION…]. It builds the library in FOLDER with Meson, which gets the options, and runs
# the driver's tests. The test `windows wine` runs this script on Linux, with a cross compiler in CC and with RUNNER=wine.
# shellcheck disable=SC2086 # lists of flags
set -eu
root=$(cd "$(dirname -- "$0")/.." && pwd)
mkdir -p "$1"
cd "$1"
shift

# The tests bsd, pause and trim use calls that Windows lacks.
tests='address belonging cipher ending guest inputs nodes queues store streams tape totals unread'
cc=${CC:-cc}
includes=$(pkg-config --cflags libuv nettle cmocka)
libraries="$(pkg-config --libs libuv nettle cmocka) -lws2_32 -lwinpthread"
samples=$(cygpath -m "$root/tests/driver/samples" 2>/dev/null || echo "$root/tests/driver/samples")

meson setup library "$root" --werror "$@"
meson compile -C library

failed=''
for test in $(printf 'driver/%s ' $tests) windows/paths; do
    name=${test#*/}
    $cc -std=gnu23 -D_GNU_SOURCE -DWIN32_LEAN_AND_MEAN -DSAMPLES="\"$samples\"" -I"$root/include" -I"$root/src" $includes \
        "$root/tests/${test}_test.c" "$root/tests/driver/world.c" library/src/driver/libhearsay-driver.a \
        library/src/core/libhearsay-core.a $libraries -o "$name.exe" && ${RUNNER:-} "./$name.exe" || failed="$failed $name"
done
[ -z "$failed" ] || { echo "these tests of the driver failed:$failed" && exit 1; }
