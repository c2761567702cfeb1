#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Twenty agents, three with a broken link: n1 is cut off, n2 and n3 hear the others but are heard by nobody. Nobody declares a healthy one
# failed: neither the healthy ones, nor the three.
. "$(dirname "$0")/../../lib/own_net.sh"
AGENT="$1 agent"
. "$(dirname "$0")/../../lib/stage.sh"

healthy='n([4-9]|1[0-9]|20)'

# reports NAME EVENT MEMBERS COUNT: in the log of NAME, so many different members had this event
reports() {
    [ "$(grep -Eo "EventMember$2: $3 " "$work/$1.log" | sort -u | wc -l)" -ge "$4" ]
}

for i in $(seq 20); do
    start "n$i" "$i" --profile lan --join "$net.1"
    started n1
done
for i in $(seq 20); do
    within "n$i knows all" reports "n$i" Join 'n[0-9]+' 20
done

drop ip saddr "$net.1" ip daddr != "$net.1"
drop ip saddr != "$net.1" ip daddr "$net.1"
drop ip saddr "{ $net.2, $net.3 }" ip daddr != "{ $net.2, $net.3 }"
within 'n1 notices its isolation' has_line "$work/n1.log" 'isolated: [0-9]+ of [0-9]+ other members answer'
for i in $(seq 4 20); do
    within "n$i misses the three" reports "n$i" Failed 'n[123]' 3
done
sleep 8 # the fault lasts on: without a final probe, the suspicions of the three end within this time
mend
within 'n1 hears others again' has_line "$work/n1.log" 'no longer isolated'
for i in $(seq 20); do
    ! grep -E "EventMemberFailed: $healthy " "$work/n$i.log" || fail "n$i declared a healthy member failed"
done
exit 0
