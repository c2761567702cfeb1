#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Real agents without UDP: queries, writes and verdicts travel over TCP. A join that a balancer leads back to the agent fails.
# shellcheck source=/dev/null
. "$(dirname "$0")/../../lib/own_net.sh"
hearsay=$1
AGENT="$1 agent"
# shellcheck source=tests/lib/stage.sh
. "$(dirname "$0")/../../lib/stage.sh"

counts() { # NUMBER STATUS COUNT
    [ "$("$hearsay" members --rpc-addr "$net.$1:7373" --status "$2" | grep -c '^n[0-9]')" -eq "$3" ]
}
all_acknowledge() {
    "$hearsay" query --rpc-addr "$net.2:7373" --timeout 3s hello >"$work/out" && has_line "$work/out" 'Total Acks: 4'
}

drop meta l4proto udp
nft add chain ip broken balance '{ type nat hook output priority -100; }'
nft add rule ip broken balance ip daddr "$net.9" dnat to "$net.1"

start n1 1 --store
within "n1 runs" counts 1 alive 1
not "$hearsay" join --rpc-addr "$net.1:7373" "$net.9" >"$work/out" 2>&1 || fail "n1 joined itself"
has_line "$work/out" 'leads back to this node' || fail "the join fails without the reason"

for i in 2 3 4; do
    start "n$i" $i --store --join "$net.9"
done
for i in 1 2 3 4; do # an answer is sent only once, so each must have switched to TCP
    within "n$i knows all" counts $i alive 4
    within "n$i finds that UDP is blocked" has_line "$work/n$i.log" 'problem udp-blocked'
done
act "a query reaches all" all_acknowledge
act "n2 writes" "$hearsay" kv put --rpc-addr "$net.2:7373" colour green
within "n3 reads" "$hearsay" kv get --rpc-addr "$net.3:7373" colour
kill -9 "$pid"
within "n1 knows of the crash" counts 1 failed 1
