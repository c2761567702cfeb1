#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The program in the README compiles without a warning and runs: readme.sh ROOT [ARCHIVE]. It meets a copy of itself.
# Without an archive it uses the installed library.
# Runs without: iproute2 serf
set -eu
root=$1 archive=${2:-}
. "$(dirname "$0")/../lib/stage.sh"
awk '/^```c$/ { inside = 1; next } /^```$/ { inside = 0 } inside' "$root/README.md" >"$work/member.c"
lines=$(grep -c . "$work/member.c")
if [ "$lines" -lt 10 ] || [ "$lines" -gt 22 ]; then
    echo "the README's program has $lines lines"
    exit 1
fi
# shellcheck disable=SC2046 # lists of flags
if [ -n "$archive" ]; then
    set -- -I "$root/include" "$archive" $(pkg-config --cflags --libs libuv nettle) -lm
else
    set -- $(pkg-config --cflags --libs hearsay)
fi
${CC:-cc} -Wall -Wextra -Werror "$work/member.c" "$@" -o "$work/member"
spawn n1 "$work/member" n1 "$net.1:7946"
spawn n2 "$work/member" n2 "$net.1:7947" "$net.1"
within 'n1 meets n2' has_line "$work/n1.log" 'member-join n2'
within 'n2 meets n1' has_line "$work/n2.log" 'member-join n1'
kill -INT "$pid"
wait "$pid"
within 'n1 sees n2 leave' has_line "$work/n1.log" 'member-leave n2'
