#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Every built-in scenario runs with 1 to 9 nodes, warm and cold. It ends with a report, or is refused because it needs more nodes.
# small_test.sh PROGRAM
set -eu
program=$1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
reports=0

try() { # FLAGS
    code=0
    "$program" sim cluster "$@" --html "$work/page.html" >"$work/out" 2>&1 || code=$?
    if [ $code = 0 ] && grep -q '^digest' "$work/out" && ! grep -qE '\b(nan|inf)\b|[?!]\.$' "$work/out"; then
        reports=$((reports + 1))
    elif [ $code != 2 ] || ! grep -q node "$work/out"; then
        cat "$work/out" >&2
        echo "FAIL: exit code $code of: hearsay sim cluster $*" >&2
        exit 1
    fi
}

for scenario in $("$program" sim cluster --list | cut -d ' ' -f 1); do
    for nodes in 1 2 3 4 5 6 7 8 9; do
        try --scenario "$scenario" --nodes $nodes
        try --scenario "$scenario" --nodes $nodes --warm
    done
done
echo "$reports runs ended with a report"
[ $reports -ge 200 ]
