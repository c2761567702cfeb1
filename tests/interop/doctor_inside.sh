#!/bin/sh
# SPDX-License-Identifier: MIT
#
# hearsay doctor, status and debug as in a pod: beside an agent, with members behind one name, and with a read-only folder.
# shellcheck disable=SC2034,SC2154 # lib.sh's variables
AGENT="$1 agent"
HEARSAY=$(realpath "$1")
if [ -z "${HEARSAY_OWN_MOUNTS:-}" ]; then
    unshare -m true 2>/dev/null || { echo 'skipped: no mount namespaces here' && exit 77; }
    exec unshare -m env HEARSAY_OWN_MOUNTS=1 sh "$0" "$@"
fi
# shellcheck source=tests/lib/own_net.sh
. "$(dirname "$0")/../lib/own_net.sh"
# shellcheck source=tests/lib/stage.sh
. "$(dirname "$0")/../lib/stage.sh"
# shellcheck source=tests/interop/doctor_lib.sh
. "$(dirname "$0")/doctor_lib.sh"

net=10.42.0
export HEARSAY_RPC_ADDR=$net.1:7373 HEARSAY_RPC_AUTH=token
for number in 1 2 3 4; do
    ip address add $net.$number/24 dev lo
    echo "$net.$number pod-$number.pods.test pods" >>"$work/hosts"
done
ip address add $net.7/24 dev lo
echo "$net.7 pair
$net.1 pair
$net.1 one" >>"$work/hosts"
echo 'multi on' >"$work/host.conf"
export RESOLV_HOST_CONF="$work/host.conf"
if [ -e /etc/hosts ]; then
    mount --bind "$work/hosts" /etc/hosts
else # a minimal system
    mkdir "$work/etc" && cp "$work/hosts" "$work/etc" && mount -t overlay -o "lowerdir=$work/etc:/etc" overlay /etc
fi || skip 'cannot replace /etc/hosts'
"$HEARSAY" keygen >"$work/key"
chmod 600 "$work/key"
pod() { # NUMBER FLAGS...
    number=$1
    shift
    start "p$number" "$number" --encrypt "@$work/key" --label blue --retry-interval 1s --set gossip_to_the_dead_ms=3600000 "$@"
}

# A name may appear later, as at a cold start. An address at which nobody answers is a problem soon.
ip address add $net.5/24 dev lo
ip address add $net.6/24 dev lo
pod 5 --retry-join not-yet
pod 6 --retry-join $net.99

pod 1 --retry-join one
within 'the only agent says that it is alone' has_line "$work/p1.log" 'problem alone'
within 'p6 has not joined' has_line "$work/p6.log" 'problem not-joined'
! has_line "$work/p5.log" 'problem not-joined' || fail 'no patience with DNS' # it lasts 45 s
within 'a cluster of one is no failure' "$HEARSAY" status
expect 0 '^1 of 1 members reported .* they agree'

mkdir "$work/root"
mount -t tmpfs -o ro tmpfs "$work/root"
(cd "$work/root" && TMPDIR=$work "$HEARSAY" debug) >"$work/out" 2>&1
umount "$work/root"
tar -tzf "$work"/hearsay-debug-*.tar.gz | grep -q p1/log.txt || fail 'debug in a read-only folder'

pod 2 --retry-join pods
pod 3 --retry-join pods
third=$pid
expect 0 '^3 of 3 members reported .* they agree'
act 'cannot rotate' "$HEARSAY" keys rotate
expect 0 '^3 of 4 members reported .* they agree' --rpc-addr $net.2
has_line "$work/out" "^note +nobody answers at $net.4:7946" || fail 'an address to join may be empty'
has_line "$work/out" "$net.4:7946 is pod-4.pods.test" || fail 'the address has no name'
act 'cannot rotate back' "$HEARSAY" keys rotate "@$work/key"

pod 7 --store
stray=$pid
within "p7 answers" "$HEARSAY" status --ready --rpc-addr $net.7
act 'cannot register' "$HEARSAY" service register --rpc-addr $net.7 shop --port 80
act 'cannot begin the maintenance' "$HEARSAY" maint --rpc-addr $net.7
notes worth-a-look '^note +Worth a look: no healthy instance of shop; 1 instance in maintenance on p7' --rpc-addr $net.7
finds split-brain '^problem +split brain, 2 views: .* \{p7\}' --encrypt "@$work/key" --label blue pair
kill -9 "$stray"

# Silence is no proof that the process has ended, but a refusal is.
drop ip daddr $net.3
drop ip saddr $net.3
finds down '^problem +p3 does not answer'
expect 1 '^problem +p3 answers on no path'
has_line "$work/out" "p3 is at $net.3:7946, pod-3.pods.test" || fail 'the finding does not say where p3 is'
! has_line "$work/out" 'Start the agent again' || fail 'a restart does not repair the network'
drop ip daddr $net.2
finds cut-off '^problem +only p1, on this host, answers'
kill -9 "$third"
mend
expect 1 '^problem +The process of p3 is gone'
has_line "$work/out" 'Start the agent again' || fail 'a dead process needs a start'
