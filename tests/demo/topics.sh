#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Each demo succeeds, and shows what it announces: topics.sh PROGRAM [TOPIC…]. Without a topic, all of them run.
program=$(realpath "$1") demo=$(dirname "$0")/../../examples/demo.sh
shift
# shellcheck source=tests/lib/stage.sh
. "$(dirname "$0")/../lib/stage.sh"

shows() { # PATTERN [LINES]
    lines=$(grep -Ec -e "$1" "$work/$topic.log") || fail "the demo $topic lacks: $1"
    [ "$lines" = "${2:-$lines}" ] || fail "the demo $topic has $lines lines instead of $2 with: $1"
}

check_tour() {
    shows '^n[2-5] +[0-9.]+ m?s +[1-9] ' 4
    shows '^ +10000 +2[2-5]\.[0-9] +1[6-8]\.[0-9] +1[12]\.[0-9]$'
    shows '[0-9] s  n[1-4] suspects n5'
    shows ' [0-9]{1,3}\.[0-9] s  n[1-4] declares n5 failed'
    shows 'n5  999 keys'
    shows ' 1 entry differed, 1 moved, [0-9]{3} bytes'
    shows "1000 keys  root $(awk '/n5  1000 keys/ { print $NF }' "$work/tour.log")\$" 3
    ! grep -E '.{81}' "$work/tour.log" || fail 'the tour is wider than 80 columns'
}

check_crash() {
    shows '^n[1-4] +[0-9.]+ m?s +[1-9] ' 4
    shows 'n1 declared n3 failed after'
    shows 'The process of n3 is gone'
    shows 'All knew of the leave after'
}

is_called_frozen() {
    sed -n '/hearsay why n5/,/^$/p' "$work/swim.log" | grep 'n5 .*frozen\|accepted connections'
}

# If n5 or the demo's switch stalls just before the cut, connections are accepted and get no answer, exactly as with a frozen process.
# Only that diagnosis gets further attempts. A cut that lets connections through causes it every time.
check_swim() {
    for _ in 1 2; do
        is_called_frozen || break
        "$demo" "$program" swim >"$work/swim.log" 2>&1 || fail 'the demo swim failed'
    done
    ! is_called_frozen || fail 'the demo silences a host, and the diagnosis calls it frozen'

    shows '^n5 .* failed'
    tr -s '\n ' ' ' <"$work/swim.log" | grep -q '3 relays.*The host is back.*(incarnation [2-9])' ||
        fail 'the demo swim lacks the relays or the refutation'
}

check_indirect() {
    shows 'n2 .* only through relays\.'
}

check_repair() {
    shows 'repair with n[1-4]: depth [2-4] in the Merkle tree, [1-3] entr[a-z]* differed, [1-3] moved, [0-9]{3,4} bytes'
}

check_relay() {
    shows '^5 of 5 nodes have block-1'
    shows '^n[2-5] +rejected' 4
}

check_health() {
    shows '^web +1 of 2'
}

# With eager copies a write would need a small part of a round.
check_modes() {
    shows 'all 16 have a write after [1-9][0-9]?\.[0-9] rounds' 3
}

# This demo has no agents, and serves its page until it is stopped.
check_play() {
    spawn play "$demo" "$program" play
    within 'the playground prints its address' has_line "$work/play.log" 'http://'
    python3 -c 'import sys, urllib.request as r; assert b"data-scene" in r.build_opener(r.ProxyHandler({})).open(sys.argv[1]).read()' \
        "$(grep -o -m 1 'http://[^ ]*' "$work/play.log")" || fail 'the playground serves no page'
}

topics=${*:-$("$demo" "$program" help | awk '/^  [a-z]/ { print $1 }')}
[ -n "$topics" ] || fail 'the help lists no topics'

# The demos mostly wait, so they run at the same time. Each gets a session, and with it a share of the CPU (see tests/lib/give_way).
demos='' failed=''
trap 'kill $demos 2>/dev/null; wait $demos; exit 1' INT TERM HUP
for topic in $topics; do
    [ "$topic" != play ] || continue
    setsid timeout 480 "$demo" "$program" "$topic" >"$work/$topic.log" 2>&1 &
    demos="$demos $!"
    echo $! >"$work/$topic.pid"
done

for topic in $topics; do
    [ "$topic" = play ] || wait "$(cat "$work/$topic.pid")" || failed="$failed $topic"
done
demos=''
trap 'exit 1' INT TERM HUP
[ -z "$failed" ] || fail "these demos failed:$failed"

for topic in $topics; do
    "check_$topic" || fail "the demo $topic has no check"
    ! grep ' Killed  ' "$work/$topic.log" || fail "the demo $topic shows messages of the shell"
done
