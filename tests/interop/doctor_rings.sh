#!/bin/sh
# SPDX-License-Identifier: MIT
#
# doctor, inspect and decode on the rings and packets of Loki, Mimir and Tempo. dskit_members.py stands in for these servers.
# shellcheck disable=SC2034,SC2154 # lib.sh's variables
HEARSAY=$1
# shellcheck source=tests/interop/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/interop/doctor_lib.sh
. "$(dirname "$0")/doctor_lib.sh"
members=$(dirname "$0")/dskit_members.py

cluster() { # LINE...: two members with an ingester each, whose heartbeats are $age seconds old
    printf '%s\n' "member w-1 $net.1" "member w-2 $net.2 ${lag:-}" "instance ring w-1 $net.1 $age ACTIVE" \
        "instance ring w-2 $net.2 $age ACTIVE" "$@" >"$work/cluster"
}
age=3
cluster "instance ring w-3 $net.3 200 LEFT" "instance ring w-4 $net.4 3 JOINING"
spawn members python3 -B "$members" serve "$work/cluster"
within 'the members listen' has_line "$work/members.log" listening
expect 0 'they agree' "$net.1"
has_line "$work/out" 'memberlist.tls_enabled.*cannot look through TLS' || fail 'dskit has no keys'

cluster "instance ring w-3 $net.3 100 ACTIVE"
finds ring-unhealthy '^problem +w-3 is unhealthy in the ring collectors/ring: its last heartbeat was 10[01] s ago' "$net.1"
has_line "$work/out" "ACTIVE at $net.3:9095 with 2 tokens, in zone a" || fail 'no state'
has_line "$work/out" 'next: Start the instance.*press Forget' || fail 'no remedy'
expect 0 'they agree' --heartbeat-timeout 5m "$net.1"
expect 2 'at least 1s' --heartbeat-timeout soon "$net.1"
"$HEARSAY" inspect "$net.1" >"$work/out" || fail 'inspect cannot read Snappy'
has_line "$work/out" "^collectors/ring +w-2 +$net.2:9095 +ACTIVE +a +2 +[3-9]s +w-2" || fail 'inspect shows no ring'
has_line "$work/out" '^problem +w-3 is unhealthy' || fail 'inspect misses the dead instance'
"$HEARSAY" inspect --format json "$net.1" >"$work/out"
has_line "$work/out" '^  "finding": "w-3 is unhealthy' || fail 'programs miss the dead instance'

# Only ACTIVE instances take writes.
ingesters() { # 'STATE [ZONE]'...: a further ring of the two members
    cluster
    n=0
    for state; do
        n=$((n + 1))
        echo "instance ${ring:-ingester} i-$n $net.1$n 3 $state" >>"$work/cluster"
    done
}
ingesters ACTIVE ACTIVE ACTIVE
expect 0 'they agree, and all answer' "$net.1"
has_line "$work/out" 'ring collectors/ingester: 3 ACTIVE' || fail 'a healthy answer names no ring'
"$HEARSAY" doctor --format json "$net.1" | grep -q '"active": 3' || fail 'programs learn of no ring'
ingesters ACTIVE LEAVING LEAVING
finds ring-inactive '^problem +2 of 3 instances of the ring collectors/ingester are not ACTIVE' "$net.1"
expect 1 "i-2 is LEAVING at $net.12:9095" "$net.1"
ingesters 'ACTIVE a' 'ACTIVE a' 'PENDING b' 'JOINING b' 'LEAVING c' 'LEAVING c'
finds ring-inactive '^problem +4 of 6 instances' "$net.1"
ingesters ACTIVE ACTIVE JOINING
notes ring-changing '^note +1 of 3 instances of the ring collectors/ingester is not ACTIVE' "$net.1"
ingesters JOINING
expect 0 'see the notes: ring-changing' "$net.1"
ingesters 'ACTIVE a' 'ACTIVE a' 'LEAVING b' 'LEAVING b'
expect 0 'ingester: 2 ACTIVE, 2 LEAVING' "$net.1"
ingesters ACTIVE ACTIVE ACTIVE JOINING JOINING PENDING PENDING
expect 0 'ingester: 3 ACTIVE, 2 PENDING, 2 JOINING' "$net.1"
ring=distributor
ingesters ACTIVE LEAVING LEAVING
expect 0 'distributor: 1 ACTIVE, 2 LEAVING' "$net.1"
printf '%s\n' "member w-1 $net.1" "member w-2 $net.2" >"$work/cluster"
expect 0 'no ring has an instance' "$net.1"

# The halves of a split have forgotten each other's members, but not each other's instances. Another installation has only the same names.
printf '%s\n' "member w-5 $net.5" "instance ring w-5 $net.5 3 ACTIVE" "instance ring w-1 $net.1 200 ACTIVE" >"$work/other"
spawn other python3 -B "$members" serve "$work/other"
within 'the other half listens' has_line "$work/other.log" listening
cluster "instance ring w-5 $net.5 200 ACTIVE"
finds split-brain '^problem +split brain, 2 views' "$net.1" "$net.5"
has_line "$work/out" 'restart one member' || fail 'a split ring is not told how to join'
! has_line "$work/out" 'Do nothing' || fail 'a split ring is told to do nothing'
printf '%s\n' "member w-5 $net.5" "instance ring w-1 $net.5 9 ACTIVE" >"$work/other"
cluster
finds fragments '^problem +2 separate clusters' "$net.1" "$net.5"

# An old heartbeat does not always mean a dead instance.
lag=300
cluster
finds ring-stale "^problem +gossip fails: the member at $net.2:7946 has an old copy" "$net.1"
! has_line "$work/out" 'is unhealthy' || fail 'a running instance is blamed'
lag='' age=3600
cluster
finds ring-clock '^warning +the heartbeats of all running instances lie at least 60 min back' "$net.1"
! has_line "$work/out" 'is unhealthy' || fail 'a wrong clock makes all unhealthy'
age=-3600
cluster "instance ring w-3 $net.3 -3000 ACTIVE"
finds ring-unhealthy '^problem +w-3 is unhealthy .* 10 min ago' "$net.1"

age=3
cluster "instance scheduler s $net.1 3 ACTIVE" "instance store-gateway g $net.2 3 ACTIVE"
finds merged-products '^problem +Loki and Mimir have merged' "$net.1"
cluster "instance ring loki-0 $net.1 3 ACTIVE" "instance ring tempo-ingester-0 $net.2 3 ACTIVE"
finds merged-products '^warning +Loki and Tempo seem' "$net.1"
cluster "instance ring loki-mimir-0 $net.1 3 ACTIVE" "instance store-gateway g $net.2 3 ACTIVE" "instance scheduler s $net.9 3 LEFT"
expect 0 'they agree' "$net.1"
cluster 'damaged ruler'
notes ring-unread '^note +some instances were not checked' "$net.1"

cluster "instance ring w-3 $net.3 100 ACTIVE" "instance distributor w-3 $net.3 100 ACTIVE"
for ring in ring distributor; do
    finds ring-unhealthy "^problem +w-3 is unhealthy in the ring collectors/$ring:" "$net.1"
done
is_one_finding() { # a stall of the members would add another
    says 1 'w-3 is unhealthy in the ring collectors/distributor too' --all=false "$net.1" && has_line "$work/out" ': 1 finding$'
}
within 'one dead pod is one finding' is_one_finding
[ "$(grep -c '^problem' "$work/out")" = 1 ] || fail 'one dead pod is several paragraphs'
cluster "instance ruler w-1 $net.9 3 ACTIVE" "instance ruler w-2 $net.9 3 ACTIVE"
finds ring-address "^problem +several instances have the address $net.9:9095" "$net.1"
cluster "instance ring replaced $net.2 10 ACTIVE"
expect 0 'they agree' "$net.1"
cluster 'pause 1.1'
expect 1 'w-1 answers slowly' --timeout 20s "$net.1"

pods() { # PRODUCT AGE AGE [LINE]: as cluster, with names as dskit makes them
    printf '%s\n' "member $1-1-3c41e6eb $net.1" "member $1-2-3c41e6eb $net.2" "instance ring $1-1 $net.1 $2 ACTIVE" \
        "instance ring $1-2 $net.2 $3 ACTIVE" "${4:-}" >"$work/cluster"
}

# Mimir's Helm chart has a heartbeat every two minutes. An instance that hangs is still found.
for first in 3 100; do
    pods mimir $first 118
    expect 0 'they agree' "$net.1"
done
pods mimir =3 =65
says 0 'they agree' "$net.1" || ! has_line "$work/out" 'is unhealthy' || fail 'one fresh heartbeat is taken for a short period'
pods mimir 3 =65
expect 1 'assumes a timeout of 60 s' "$net.1"
"$HEARSAY" inspect --timeout 2s "$net.1" >"$work/out"
has_line "$work/out" 'mimir-2 is unhealthy' || fail 'inspect misses the hung instance'
pods mimir 3 140
expect 1 'mimir-2 is unhealthy' "$net.1"
pods mimir 100 700
expect 1 'mimir-2 is unhealthy' "$net.1"
pods tempo 3 70
expect 1 'tempo-2 is unhealthy' "$net.1"
! has_line "$work/out" Forget || fail 'a running instance is to be forgotten'

# A pod has restarted, at its old address or at a new one.
for former in 2 3; do
    pods tempo 3 3 "former tempo-2-83e67758 $net.$former"
    notes address-reused '^note +tempo-2-83e67758 has restarted' "$net.1"
    ! has_line "$work/out" Forget || fail 'a restarted instance is to be forgotten'
done

python3 -B "$members" capture >"$work/pcap"
"$HEARSAY" decode "$work/pcap" >"$work/out" 2>&1 || fail 'decode fails'
has_line "$work/out" '^ +ping +sequence=7 node="ingester-2"' || fail 'no ping'
has_line "$work/out" '^ +ring-instance +ring="collectors/ring" name="ingester-1" .* state="JOINING"' || fail 'no update'
! head -c -152 "$work/pcap" | "$HEARSAY" decode >"$work/out" 2>&1 || fail 'half a packet is a success'
has_line "$work/out" '1 cut short' || fail 'half a packet is not counted'
