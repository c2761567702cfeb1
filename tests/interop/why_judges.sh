#!/bin/sh
# SPDX-License-Identifier: MIT
#
# hearsay why where the judges are the trouble, or somebody else is: one path only, a judge that was away or unwell, one that keeps no record, a name
# claimed twice, an address that another cluster got. Each is made with real processes.
AGENT="$1 agent"
HEARSAY=$1
. "$(dirname "$0")/../lib/own_net.sh"
. "$(dirname "$0")/lib.sh"

# why NUMBER PATTERN NAME: as the agent at NUMBER has it told
why() {
    "$HEARSAY" why -rpc-addr="$net.$1:7373" --timeout 1s "$3" >"$work/out" 2>&1 && unwrap && grep -Eq -- "$2" "$work/out"
}
both_ways() {
    drop ip saddr "$net.$1" ip daddr "$net.$2"
    drop ip saddr "$net.$2" ip daddr "$net.$1"
}
calm='--set awareness_max=1 --set probe_interval_ms=20000 --set probe_timeout_ms=10000' # accuses nobody, and takes no delay for a pause

# ---- one path: h1 asks no relays, so only its own counts
ours h1 1 --set indirect_checks=0 --set awareness_max=1
for number in 2 3; do
    # shellcheck disable=SC2086 # a list of flags
    ours h$number $number --retry-join "$net.1" --retry-interval 1s $calm
done
for number in 1 2 3; do
    answers $number
    for name in h1 h2 h3; do
        within "$number sees $name" sees $number $name alive
    done
done
both_ways 1 3
within "one path proves nothing against h3" why 2 '^h3 is well now. It refuted a suspicion' h3
mend

# ---- a judge that was away: its first probe after the pause fails
ours h9 9 --set suspicion_mult=1000
h9=$pid
ours h10 10 --retry-join "$net.9" --retry-interval 1s --set probe_interval_ms=0
within "h9 sees h10" sees 9 h10 alive
freeze "$h9"
both_ways 9 10
sleep 2 # so long is it away
thaw "$h9"
within "the judge was away" why 9 ' h9 .*this node had just been paused for [0-9]+ ms' h10
mend

# ---- a judge that hears nothing: the more it accuses, the less well it is, and of whom it accuses late that is said
ours h4 4 --retry-join "$net.2" --retry-interval 1s
answers 4
for number in 5 6 7 8; do
    # shellcheck disable=SC2086
    ours h$number $number --retry-join "$net.2" --retry-interval 1s $calm
    answers "$number"
done
for name in h5 h6 h7 h8; do
    within "h4 sees $name" sees 4 $name alive
    within "h2 sees $name" sees 2 $name alive
done
# An agent whose probes have never been answered is told to check for NAT instead. An answer leaves a coordinate.
within "h4 has probed h2" "$HEARSAY" rtt -rpc-addr="$net.4:7373" h2
drop ip daddr "$net.4" th dport 7946 # TCP too, or a tunnel would bring it answers
drop ip daddr "$net.4" tcp sport 7946
unwell() {
    for name in h5 h6 h7 h8; do
        why 4 "h4 reaches nobody" "$name" && grep -Eq 'Lifeguard score [1-9]' "$work/out" && return 0
    done
    return 1
}
within "an unwell judge" unwell
mend

# ---- a judge that keeps no record: Serf, before somebody who never probes
theirs s1 11
ours h12 12 --retry-join "$net.11" --retry-interval 1s --set probe_interval_ms=0
ours h13 13 --retry-join "$net.11" --retry-interval 1s --set probe_interval_ms=0
h13=$pid
for number in 11 12 13; do
    answers $number
    within "$number sees h13" sees $number h13 alive
    within "$number sees h12" sees $number h12 alive
done
for command in 'why --local h13' "debug $work/archive"; do
    # shellcheck disable=SC2086 # several words
    HEARSAY_RPC_ADDR=$net.11:7373 "$HEARSAY" $command 2>&1 | grep -q 'Serf agent.*hearsay doctor' || fail "$command does not point to doctor"
done
kill -9 "$h13"
within "Serf has found it dead" sees 12 h13 failed
within "a judge without a record" why 12 '^(h13 has failed. No member that answered has seen why|The process of h13 is gone)' h13

# ---- a name claimed twice
ours twin 21
answers 21
ours h22 22 --retry-join "$net.21" --retry-interval 1s
answers 22
within "the first twin is known" sees 22 twin alive
ours twin 23 --retry-join "$net.22" --retry-interval 1s
within "a conflict" why 22 '^Two nodes claim the name twin' twin

# ---- an address that another cluster got, name and all
ours h31 31
ours h32 32 --retry-join "$net.31" --retry-interval 1s
h32=$pid
for number in 31 32; do
    answers $number
    within "$number sees h32" sees $number h32 alive
done
kill -9 "$h32"
within "h32 fails" sees 31 h32 failed
both_ways 31 32 # until it belongs to the others: h31 would take in who is alone
ours h33 33
ours h32 32 --retry-join "$net.33" --retry-interval 1s
within "the other cluster is whole" sees 33 h32 alive
mend
within "a foreign cluster" why 31 '^h31 reports: h32 is a member of another cluster' h32

# ---- a pause that nobody minds, for nobody asks; and one that is minded, and denied while the suspicion lasts
# (who never probes has little to do: without a deadline that passes meanwhile it could not know that it was away)
ours h41 41 --set probe_interval_ms=0
ours h42 42 --retry-join "$net.41" --retry-interval 1s --set probe_interval_ms=0 --set reap_interval_ms=500
h42=$pid
for number in 41 42; do
    answers $number
    within "$number sees h42" sees $number h42 alive
done
freeze "$h42"
sleep 2 # so long is it away
thaw "$h42"
within "nobody minded" why 41 ' h42 says: +this node was paused' h42

ours h51 51 --set suspicion_mult=1000 # nobody is declared failed while this test lasts
ours h52 52 --retry-join "$net.51" --retry-interval 1s --set suspicion_mult=1000
h52=$pid
for number in 51 52; do
    answers $number
    within "$number sees h52" sees $number h52 alive
done
suspects() {
    "$HEARSAY" why -rpc-addr="$net.51:7373" --local h52 | grep -q 'suspect'
}
freeze "$h52"
within "h52 is suspected" suspects
thaw "$h52"
within "the suspicion was denied" why 51 '^h52 (was frozen, and runs again|is well now. It refuted a suspicion)' h52
within "the denial is recorded" why 51 '  h51 says: +(refuted the suspicion|answered us before the verdict)' h52
exit 0
