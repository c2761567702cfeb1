#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The workflow's job on a Mac: macos.sh FOLDER. It builds the library in FOLDER, from the amalgamation and with Meson, and runs the driver's
# tests. To try a change to this script, run it on Linux.
# shellcheck disable=SC2086 # lists of flags
set -eu
root=$(cd "$(dirname -- "$0")/.." && pwd)
mkdir -p "$1"
cd "$1"

# The tests bsd, pause, queues, streams and trim use calls that only Linux has.
tests='address belonging cipher ending guest inputs nodes store tape totals unread'
cc=${CC:-cc}
includes=$(pkg-config --cflags libuv nettle libcares cmocka)
libraries="$(pkg-config --libs libuv nettle cmocka) -lm"

"$root/packaging/amalgamate.sh" "$PWD/amalgamation"
$cc -std=c23 -Wall -Wextra -Werror -Iamalgamation $includes amalgamation/*.c "$root/tests/embed/use.c" $libraries -o use
./use

meson setup library "$root" -Dagent=false -Dsrv=enabled
meson compile -C library

# A Mac has only the loopback address 127.0.0.1.
if [ "$(uname)" = Darwin ]; then
    for address in $(grep -ohE '127(\.[0-9]+){3}' "$root"/tests/driver/*_test.c | sort -u) $(seq -f 127.44.62.%g 8); do
        [ "$address" = 127.0.0.1 ] || sudo ifconfig lo0 alias "$address"
    done
fi

failed=''
for name in $tests; do
    $cc -std=gnu23 -D_GNU_SOURCE -DSAMPLES="\"$root/tests/driver/samples\"" -I"$root/include" -I"$root/src" $includes \
        "$root/tests/driver/${name}_test.c" "$root/tests/driver/world.c" library/src/driver/libhearsay-driver.a \
        library/src/core/libhearsay-core.a $libraries -o "$name" && "./$name" || failed="$failed $name"
done
[ -z "$failed" ] || { echo "these tests of the driver failed:$failed" && exit 1; }
