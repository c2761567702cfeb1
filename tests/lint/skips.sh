#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The summary of ./dev test says what a skipped test needs, also if the test finds that out while it waits: skips.sh ROOT.
# If only a part is skipped, the other parts run, and may fail.
. "$(dirname "$0")/../lib/stage.sh"

cat >"$work/meson.build" <<'END'
project('skips')
test('at once', find_program('sh'), args : ['-c', '. "$LIB"; skip needs a disk'])
test('while waiting', find_program('sh'), args : ['-c', '. "$LIB"; within boot skip needs cgroups'])
test('in parts', find_program('sh'), args : ['-c', '. "$LIB"; has_tool sh saw || has_tool drill || true'])
test('in Python', find_program('python3'), args : ['-B', files('parts.py')])
END
cat >"$work/parts.py" <<'END'
from stage import need, play
play([lambda _: need("sh", "saw"), lambda _: need("drill")])
END
export LIB="$1/tests/lib/stage.sh" PYTHONPATH="$1/tests/lib"
meson setup "$work/build" "$work" >"$work/meson.log" 2>&1 || fail 'Meson cannot configure the sample'
meson test -C "$work/build" >>"$work/meson.log" 2>&1 || fail 'a skipped test counts as a failure'
"$1/tests/summary.sh" "$work/build" >"$work/out"
for line in 'skipped: at once: needs a disk' 'skipped: while waiting: needs cgroups' '0 passed, 0 failed, 4 skipped' \
    'skipped: in parts: drill is not installed; saw is not installed' 'skipped: in Python: saw is not installed; drill is not installed'; do
    grep -qxF "$line" "$work/out" || fail "the summary lacks the line: $line"
done

sh -c '. "$LIB"; has_tool saw || fail later' >"$work/out"
[ $? = 1 ] || fail 'a skipped part hides a failure'
python3 -B -c 'from stage import *; play([lambda _: need("saw"), lambda _: 1 / 0])' >"$work/out" 2>&1
[ $? = 1 ] || fail 'a skipped part hides a failure in Python'
