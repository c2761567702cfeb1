#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Large events among agents with a store, agents without one and a Serf agent: every hearsay agent gets every byte, whoever sends; a judge without a
# store is asked too; the command says how many hear of it; and Serf has nothing to complain about.
HEARSAY=$1
AGENT="$1 agent"
. "$(dirname "$0")/../../lib/stage.sh"
. "$(dirname "$0")/../kv_lib.sh"
need_serf
head -c 32 /dev/urandom | base64 >"$work/key"
head -c 1048576 /dev/urandom >"$work/payload"
printf 'a little' >"$work/little"

# member NAME NUMBER FLAGS…: keeps the events called blob
member() {
    name=$1 number=$2
    shift 2
    start "$name" "$number" --encrypt "@$work/key" --retry-join "$net.1" --retry-interval 100ms --event-log "$work/$name.events" \
        --event-handler "user:blob=head -c 1048576 >$work/$name.new; mv $work/$name.new $work/$name.blob" "$@"
}
large() { # NUMBER OF THE AGENT, NAME, FILE
    "$HEARSAY" event --rpc-addr "$net.$1:7373" --large "$2" "$3"
}
got_it() { # NAME…
    for name; do
        cmp -s "$work/payload" "$work/$name.blob" || return 1
    done
}

member a1 1 --store
member a2 2 --store
member b1 3
member b2 4 --event-handler "judge:bad=false"
started a1
start_serf s1 5 -encrypt "$(cat "$work/key")" -join "$net.1"
for name in a1 a2 b1 b2; do
    within "Serf joins" sees 5 "$name" alive
    within "all see Serf" sees 3 s1 alive
done

# Whoever has no store is not asked what it can before there is something to tell; then it is.
knows_all() {
    large "$1" count "$work/little" >"$work/out" && grep -q 'of 8 bytes dispatched: 4 of 5 members alive are known to be hearsay agents' "$work/out"
}
for at in 1 2 3 4; do
    within "agent $at knows who hears of large events" knows_all "$at"
done
grep -q 'Serf agents do not receive it' "$work/out" || fail "says who does not: $(cat "$work/out")"

large 3 blob "$work/payload" >/dev/null || fail "event --large without a store"
within "an event of an agent without a store reaches all of ours" got_it a1 a2 b1 b2
rm -f "$work"/*.blob
large 2 blob "$work/payload" >/dev/null || fail "event --large with a store"
within "an event of an agent with a store reaches all of ours" got_it a1 a2 b1 b2
has_line "$work/b1.events" '"event":"large-event","name":"blob"' || fail "the event log says that it is large"
large 1 bad "$work/little" >/dev/null || fail "event --large"
within "an agent without a store judges" has_line "$work/b2.log" "judged large event 'bad': exit status 1"

# A store and Serf go on beside it.
at=1
act "two have it" kv put --copies 2 here still
at=3
wrong 1 'the store of this agent is off' kv get here
serf event -rpc-addr="$net.5:7373" small too >/dev/null || fail "Serf's events"
within "Serf's event reaches an agent without a store" has_line "$work/b1.events" '"name":"small"'
not "$HEARSAY" event --rpc-addr "$net.5:7373" --large blob "$work/little" 2>"$work/err" || fail "a Serf agent cannot send large events"
grep -q "does not support large events: it is a Serf agent" "$work/err" || fail "$(cat "$work/err")"

start c1 6 --encrypt "@$work/key" --set announce_abilities=0 --retry-join "$net.1" --retry-interval 100ms
within "who hides that it is hearsay joins" sees 3 c1 alive
wrong 1 'this needs the option announce_abilities' large 6 blob "$work/little"
complaints s1 && fail "Serf complains"
exit 0
