#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Six real agents: one that is back within half a second, one that is stopped for five seconds, one that is killed. Only the last is reported, and
# its death is explained by refused connections, not by a suspicion timer. crash_test.sh PROGRAM
program=$1
# shellcheck disable=SC2034
AGENT="$program agent"
here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
# shellcheck source=tests/lib/stage.sh
. "$here/../../lib/stage.sh"
need ss

alive() {
    [ "$("$program" members --rpc-addr "$net.$1:7373" --status alive --format json | grep -o '"name"' | wc -l)" = "$2" ]
}
all_see() {
    for observer in 1 2 3 4; do
        alive $observer "$1" || return 1
    done
}
# Connections that stay open: four for each agent, two of them its own.
watched() {
    [ "$(ss -tnH state established "dst $net.0/24" 2>/dev/null | grep -c ":7946")" -ge 20 ]
}
failures() {
    cat "$work"/a[1-4].log | grep -c 'EventMemberFailed'
}

http=
[ ! -e "$(dirname "$program")/src/agent/http/hearsay-http.so" ] || http=yes
begin() {
    number=$1
    shift
    start "a$number" "$number" --profile lan --event-log "$work/a$number.events" ${http:+--http-addr "$net.$number:7380"} "$@"
}

begin 1
started a1
for number in 2 3 4 5 6; do
    begin $number --join "$net.1"
    eval "pid$number=\$pid"
done
within 'all know each other' all_see 6
within 'all are watched' watched

# shellcheck disable=SC2154
kill -9 "$pid5"
wait "$pid5" 2>/dev/null
begin 5 --join "$net.1"
pid5=$pid
freeze "$pid6"
sleep 3 # longer than the grace of a restart, and shorter than a suspicion
thaw "$pid6"
within 'all are there' all_see 6
[ "$(failures)" = 0 ] || fail "nobody was gone, but $(failures) said so"

within 'all are watched again' watched
kill -9 "$pid5"
within 'all know of the death' all_see 5
for number in 1 2 3 4; do
    within "a$number logs the death" has_line "$work/a$number.log" 'EventMemberFailed: a5 '
done
[ "$(failures)" = 4 ] || fail "one death at four agents, not $(failures)"

# Who was busy when it heard of the death may have believed the others.
teller=1
until [ $teller = 5 ] || grep -q 'EventMemberFailed: a5 .*(process-gone: connection refused to ' "$work/a$teller.log"; do
    teller=$((teller + 1))
done
[ $teller -lt 5 ] || fail "no log tells why: $(cat "$work"/a[1-4].log)"
gone='its process is gone: connection refused to this node'
"$program" why --rpc-addr "$net.$teller:7373" a5 >"$work/why" || fail 'why'
tr -s ' \n' ' ' <"$work/why" | grep -q "$gone" || fail "why tells it: $(cat "$work/why")"
# a suspicion comes before its verdict, also if both have the same millisecond
awk '$4 == "member-failed" { failed[$3] = 1 } $4 == "member-suspect" && failed[$3] { exit 1 }' "$work/why" || fail "why is in order: $(cat "$work/why")"
within "the event log tells it" has_line "$work/a$teller.events" "member-failed.*$gone"
if [ -n "$http" ] && has_tool curl; then
    curl -s -m 10 "http://$net.$teller:7380/v1/why/a5" >"$work/why.json"
    grep -q "$gone" "$work/why.json" || fail "/v1/why tells it: $(cat "$work/why.json")"
fi
