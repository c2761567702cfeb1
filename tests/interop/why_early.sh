#!/bin/sh
# SPDX-License-Identifier: MIT
#
# hearsay why about a member that nobody has accused: one that Serf told to leave, and one that froze between two probes.
AGENT="$1 agent"
HEARSAY=$1
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/../agent/http_lib.sh"
need_http "$1"

why() { # NAME TEXT
    "$HEARSAY" why --rpc-addr "$net.1:7373" --timeout 1s "$1" >"$work/out" 2>&1 && grep -qF -- "$2" "$work/out"
}

ours h1 1 --set probe_interval_ms=3600000 --set push_pull_interval_ms=0 --http-addr "$net.1:7380"
answers 1
ours h2 2 --set probe_interval_ms=3600000 --join "$net.1"
frozen=$pid
# A member counts as a Serf agent until its first ping or ack, and nobody expects an answer of those.
knows_both_as_hearsay() {
    [ "$(curl -s --noproxy '*' "http://$net.1:7380/v1/members" | grep -o '"hearsay":true' | wc -l)" -eq 2 ]
}
within 'h1 knows that h2 is hearsay' knows_both_as_hearsay
freeze "$frozen"
within 'the silence is named' why h2 'h2 does not answer. The cause is not known yet: ask again in a few seconds'
thaw "$frozen"

theirs s3 3 -profile wan -join "$net.1"
within 's3 sees h2' sees 3 h2 alive
# Serf's state shows a leaving member as joined, so a state sync undoes the announcement. Serf begins one in a minute.
names_a_force_leave() {
    serf force-leave -rpc-addr="$net.3:7373" h2 && why h2 'A leave or force-leave of h2 was announced'
}
freeze "$frozen" # or its denial may reach h1 first, and h1 has nothing to record
within 'the force-leave is named' names_a_force_leave
thaw "$frozen"
