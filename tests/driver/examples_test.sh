#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The examples meet each other on loopback: examples_test.sh ONE_CALL OWN_LOOP STORE SOURCE_FOLDER
# Runs without: iproute2 serf
one_call=$1 own_loop=$2 store=$3 sources=$4
. "$(dirname "$0")/../lib/stage.sh"
a=$net.1 b=$net.2 c=127.0.0.1:0

# wait_for FILE LINE: until the line stands in the file.
wait_for()
{
    within "$1 says $2" grep -q "^$2" "$work/$1.log"
}

for source in one_call own_loop store; do
    [ "$(wc -l <"$sources/$source.c")" -le 60 ] || fail "$source.c is longer than 60 lines"
done

spawn one "$one_call" one "$a"
one=$!
wait_for one "member-join one"
spawn two "$one_call" two "$b" "$a"
wait_for two "member-join one"
wait_for one "member-join two $b:7946"
"$own_loop" three "$c" "$a" 2 >"$work/three.log" 2>&1 || fail "own_loop failed"
wait_for three joined
wait_for one "event tick: 1 ticks to go"
wait_for one "member-leave three"
wait_for two "event tick"
wait_for two "member-leave three"
spawn five "$store" five "$net.3:7946" "$a"
five=$!
wait_for five "five says: hello, everybody"
wait_for one "member-join five"
kill -TERM $five
wait $five || fail "store did not end well"
wait_for two "member-leave five"
kill -TERM $one
wait $one || fail "one_call did not end well"
wait_for two "member-leave one"
grep -q "member-failed" "$work"/* && fail "somebody was accused falsely"
not "$one_call" four "$b" >"$work/four.log" 2>&1 || fail "a port in use was accepted"
grep -q "$b:7946" "$work/four.log" || fail "a port in use was not named"
[ "$(wc -l <"$work/four.log")" -eq 1 ] || fail "more than one line about a port in use"
not "$one_call" six "$c" "$a" >"$work/six.log" 2>&1 || fail "a failed join counts as success"
grep -q "$a.*refused" "$work/six.log" || fail "the peer that refused was not named"
exit 0
