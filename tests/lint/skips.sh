#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The summary of ./dev test says what a skipped test needs, also if the test finds that out while it waits: skips.sh ROOT.
. "$(dirname "$0")/../lib/stage.sh"

cat >"$work/meson.build" <<'END'
project('skips')
test('at once', find_program('sh'), args : ['-c', '. "$LIB"; skip needs a disk'])
test('while waiting', find_program('sh'), args : ['-c', '. "$LIB"; within boot skip needs cgroups'])
END
meson setup "$work/build" "$work" >"$work/meson.log" 2>&1 || fail 'Meson cannot configure the sample'
LIB=$1/tests/lib/stage.sh meson test -C "$work/build" >>"$work/meson.log" 2>&1 || fail 'a skipped test counts as a failure'
"$1/tests/summary.sh" "$work/build" >"$work/out"
for line in 'skipped: at once: needs a disk' 'skipped: while waiting: needs cgroups' '0 passed, 0 failed, 2 skipped'; do
    grep -qxF "$line" "$work/out" || fail "the summary lacks the line: $line"
done
