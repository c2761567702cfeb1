#!/bin/sh
# SPDX-License-Identifier: MIT
#
# An agent that is cut off says so to whoever watches it, and the others do not; when it is back, it is ready again.
. "$(dirname "$0")/../../lib/own_net.sh"
AGENT="$1 agent"
. "$(dirname "$0")/../../lib/stage.sh"
. "$(dirname "$0")/../http_lib.sh"
need_http "$1"

gauge() { # NUMBER VALUE
    asks 200 "^hearsay_isolated $2\$" "http://$net.$1:7380/metrics"
}
ready() { # NUMBER
    asks 200 '"ready":true' "http://$net.$1:7380/readyz"
}
knows() { # NUMBER COUNT
    asks 200 "^hearsay_members.status=\"alive\". $2\$" "http://$net.$1:7380/metrics"
}

for i in 1 2 3 4; do
    start "n$i" $i --http-addr "$net.$i:7380" --join "$net.1"
    started n1
done
for i in 1 2 3 4; do
    within "n$i knows all" knows $i 4
    within "n$i is ready" ready $i
    gauge $i 0 || fail "n$i is isolated"
done

drop ip saddr "$net.1" ip daddr "{ $net.2, $net.3, $net.4 }"
drop ip daddr "$net.1" ip saddr "{ $net.2, $net.3, $net.4 }"
within "n1 is not ready" asks 503 'isolated: .*check' "http://$net.1:7380/readyz"
gauge 1 1 || fail "n1 shows no isolation in its metrics"
within "n1 warns" has_line "$work/n1.log" 'WARN.*isolated: [0-9]+ of 3 other members answer.*check'
for i in 2 3 4; do
    within "n$i misses n1" knows $i 3
    ready $i || fail "n$i is not ready, but has company"
    gauge $i 0 || fail "n$i is isolated"
done

mend
within "n1 is ready again" ready 1
within "the isolation of n1 ends" gauge 1 0 # one answer makes it ready, but the end takes more
within "n1 gives the all-clear" has_line "$work/n1.log" 'no longer isolated'
within "n1 knows all again" knows 1 4
exit 0
