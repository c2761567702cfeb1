#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The program in the README compiles without a warning and runs: readme.sh ROOT [ARCHIVE]. It meets a copy of itself.
# Without an archive it uses the installed library.
set -eu
root=$1 archive=${2:-}
work=$(mktemp -d)
first='' second=''
trap 'kill $first $second 2>/dev/null || true; rm -rf "$work"' EXIT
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
net=127.$(($$ / 250 % 250 + 1)).$(($$ % 250 + 1))
"$work/member" n1 "$net.1:7946" 2>"$work/n1" &
first=$!
"$work/member" n2 "$net.1:7947" "$net.1" 2>"$work/n2" &
second=$!
deadline=$(($(date +%s) + 90))
until grep -q 'member-join n2' "$work/n1" && grep -q 'member-join n1' "$work/n2"; do
    [ "$(date +%s)" -lt $deadline ] || { echo 'they did not meet'; exit 1; }
    sleep 0.05
done
kill -INT $second
wait $second
second='' # its id may be given to another process
until grep -q 'member-leave n2' "$work/n1"; do
    [ "$(date +%s)" -lt $deadline ] || { echo 'n1 did not see n2 leave'; exit 1; }
    sleep 0.05
done
