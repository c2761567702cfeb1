#!/bin/sh
# SPDX-License-Identifier: MIT
#
# hearsay why over a whole cluster: each trouble is made with real processes and must be told in the sentence that fits it.
AGENT="$1 agent"
HEARSAY=$1
. "$(dirname "$0")/../lib/own_net.sh"
. "$(dirname "$0")/lib.sh"

# why CODE PATTERN NAME [FLAGS…]: as h1 has it told
why() {
    code=$1 pattern=$2
    shift 2
    "$HEARSAY" why -rpc-addr="$net.1:7373" --timeout 1s "$@" >"$work/out" 2>&1
    got=$?
    unwrap
    [ "$got" -eq "$code" ] && grep -Eq -- "$pattern" "$work/out"
}
# with patience: an answer to the query may be late
expect() {
    within "exit code $1 and '$2' for: why $3" why "$@"
}
is_well() { # NUMBER NAME
    "$HEARSAY" why -rpc-addr="$net.$1:7373" --local "$2" | grep -Eq "^$2 (is well|failed .* and is back)"
}

for number in 1 2 3 4 5 6; do
    # awareness_max: whoever judges is well, however busy this machine is; indirect_checks: a single relay may stall and report nothing
    ours h$number $number --retry-join "$net.1" --retry-interval 1s --set awareness_max=1 --set indirect_checks=3
    eval "h$number=$pid"
done
for number in 1 2 3 4 5 6; do
    answers $number
    within "$number sees all" all_meet $number 6
done

# a machine without CPU may have had it suspected already
well='h3 is well|h3 was frozen'
all_answer() {
    why 0 "$well" h3 && grep -q '(6 nodes answered' "$work/out"
}
within "all answer" all_answer
within "when all have answered nobody is waited for" timeout 20 "$HEARSAY" why -rpc-addr="$net.1:7373" --timeout 10m h3
expect 1 '^nobody is not a member' nobody
expect 0 "\"diagnosis\": \".*($well)" --format json h3
grep -q '"observer": "h' "$work/out" || fail "observers in JSON: $(cat "$work/out")"
expect 0 'h3 is well' --local h3

# frozen, and back
freeze "$h3"
within "somebody suspects h3" why 0 'suspected by us' h3
thaw "$h3"
within "h3 tells of its pause" why 0 '^h3 was frozen, and runs again' h3
expect 0 '  h3 says: +this node was paused for [0-9]+ ms' h3
expect 0 '  h3 says: +we were suspected by h[0-9] and refuted that with incarnation [0-9]+' h3
# and again: the diagnosis is about the last time
for number in 1 2 4 5 6; do
    within "h$number takes h3 for well again" is_well $number h3
done
freeze "$h3"
within "the second time is told" why 0 '^h3 is frozen' h3
thaw "$h3"

# gone without a word: the host refuses
kill -9 "$h4"
for number in 1 2 3 5 6; do
    within "h$number finds h4 failed" sees $number h4 failed
done
within "its end is explained" why 0 '^The process of h4 is gone' h4

# datagrams only: UDP to h5 is lost, streams get through
drop ip daddr "$net.5" udp dport 7946
# A busy machine may add a pause or a silent probe, which the diagnosis names first.
within "UDP is blamed" why 0 'h5 answers over TCP, but not over UDP' h5
mend

# cut off altogether
drop ip daddr "$net.6" ip saddr != "$net.6"
drop ip saddr "$net.6" ip daddr != "$net.6"
within "h6 fails" sees 1 h6 failed
expect 0 '^h6 answers on no path' h6
# the causes: which paths were tried, what the relays said, how long it had to refute
expect 0 'suspected by us: no direct answer, [0-9]+ relays? asked \([0-9]+ got no answer either\)' h6
expect 0 'failed: .*; it had [0-9.]+ s to refute \([0-9]+ of [0-9]+ wanted confirmations came\)' h6
expect 0 '(, TCP|connection) refused' h4 # by a probe, or by the check for crashed processes
mend
within "h6 is back" sees 1 h6 alive
expect 0 '^h6 was (cut off from the network, and is back|frozen)' h6

# what all say is one line, unless all lines are wanted; on a busy machine it also names an observer that was paused
within "all tell that h6 joined" why 0 'joined: .* \(also h[0-9](, h[0-9]){0,2}( and [0-9] more)?(, within [0-9]+[sm])?\)(; h[0-9] .*)?$' h6
folded=$(wc -l <"$work/out")
unfolds() { # an answer may be late, and the diagnosis may be about a later pause
    why 0 'member-failed +failed: ' --all h6 && [ "$(wc -l <"$work/out")" -gt "$folded" ]
}
within "more lines with --all" unfolds
grep -Eq '\(also h' "$work/out" && fail "--all gathers: $(cat "$work/out")"

# Intended. The leaver is a newcomer: h6 has missed the others while it was cut off, and the goodbye of a member that somebody has
# missed may also be a force-leave.
ours h9 9
answers 9
calls 9 1
for number in 1 2 3 5 6; do
    within "h$number sees h9" sees $number h9 alive
done
"$HEARSAY" leave -rpc-addr="$net.9:7373" >/dev/null || fail leave
within "h9 leaves" sees 1 h9 left
within "a goodbye" why 0 '^h9 left the cluster itself' h9
"$HEARSAY" force-leave -rpc-addr="$net.1:7373" h4 >/dev/null || fail force-leave
within "h4 is made to leave" sees 1 h4 left
within "a forced leave" why 0 '^h4 was removed with force-leave' h4

# The slowest observer may learn of a force-leave from a peer, in a message that looks like a goodbye.
ours h8 8
answers 8
calls 8 1
for number in 1 2 3 5 6; do
    within "h$number sees h8" sees $number h8 alive
done
freeze "$pid"
serf force-leave -rpc-addr="$net.1:7373" h8 >/dev/null || fail "force-leave of a living member"
kill -KILL "$pid"
is_down() {
    sees "$1" h8 left || sees "$1" h8 failed
}
for number in 1 2 3 5 6; do
    within "h$number gives h8 up" is_down $number
done
if sees 1 h8 failed; then # as in Serf, a state sync can revoke the force-leave of a living member
    serf force-leave -rpc-addr="$net.1:7373" h8 >/dev/null || fail "force-leave of a failed member"
fi
within "h8 goes" sees 1 h8 left
within "no goodbye" why 0 '^h8 (counts as left|was removed with force-leave)' h8

theirs s7 7
answers 7
calls 1 7
within "h3 sees s7" sees 3 s7 alive
# through a Serf agent of the same cluster it works as well, and Serf complains of nothing
through_serf() { # a busy machine may have added a later trouble, which the diagnosis is then about
    "$HEARSAY" why -rpc-addr="$net.7:7373" --timeout 1s --all h3 >"$work/out" 2>&1 && grep -Eq 'h3 .* this node was paused' "$work/out"
}
within "through Serf" through_serf
complaints s7 && fail "Serf complains"
exit 0
