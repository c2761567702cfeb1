#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Serf has no cluster id. An agent whose key has changed joins it with a warning, unless another member shows that the data is foreign.
# Serf cannot be evicted, and sees the eviction of an agent as an ordinary leave.
HEARSAY=$1
AGENT="$1 agent"
. "$(dirname "$0")/lib.sh"
profile=lan

"$HEARSAY" keygen >"$work/old"
"$HEARSAY" keygen >"$work/new"

at() {
    place=$net.$1:7373
    shift
    HEARSAY_RPC_ADDR=$place "$HEARSAY" "$@"
}

reports() {
    at "$1" status | grep -q "$2"
}

for each in 2 3; do
    ours "n$each" $each --encrypt "@$work/old" --store --data-dir "$work/d$each"
    answers $each
    act "a write" at $each kv put "from$each" old
    kill "$pid"
    wait "$pid"
done

theirs serf 1 -encrypt "$(cat "$work/new")"
answers 1
ours n2 2 --encrypt "@$work/new" --store --data-dir "$work/d2" --retry-join "$net.1"
within "n2 joins Serf" sees 1 n2 alive
within "n2 warns" has_line "$work/n2.log" 'no member could confirm'

ours n3 3 --encrypt "@$work/new" --store --data-dir "$work/d3" --retry-join "$net.1"
within "n3 finds the id of n2 through Serf" reports 3 'stays out'
not sees 1 n3 alive || fail "n3 has joined"
not at 2 kv get from3 2>/dev/null || fail "the data of n3 has come in"

at 2 evict serf 2>"$work/out"
{ [ $? = 1 ] && has_line "$work/out" 'serf cannot be evicted'; } || fail "evict does not say that Serf stays"
ours n4 4 --encrypt "@$work/new" --retry-join "$net.1"
within "n4 meets n2" sees 4 n2 alive
within "n2 meets n4" sees 2 n4 alive
act "evict" at 2 evict n4
within "Serf sees a leave" sees 1 n4 left
