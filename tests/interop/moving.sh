#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Two machines, and agents with default settings. One starts before its network, when only that of its containers is up, then gets an address,
# then another one; at last both have IPv6 only. The other always learns where it is. Each machine is a network namespace.
HEARSAY=$1
if [ -z "${HEARSAY_OWN_NET:-}" ]; then
    unshare -n true 2>/dev/null || { echo "skipped: no network namespaces here"; exit 77; }
    exec unshare -n env HEARSAY_OWN_NET=1 sh "$0" "$@"
fi
. "$(dirname "$0")/../lib/stage.sh"
need ip

ip link set lo up
unshare -n sleep 3600 &
machine=$!
has_own_net() {
    [ "$(readlink /proc/self/ns/net)" != "$(readlink "/proc/$machine/ns/net")" ]
}
within "the second machine is there" has_own_net
there() {
    nsenter -t "$machine" -n "$@"
}
ip link add v0 type veth peer name v1 && ip link set v1 netns "$machine" || { echo "skipped: no virtual links here"; exit 77; }
ip link set v0 up
there ip link set lo up
there sh -c 'ip link add docker0 type bridge && ip addr add 172.17.0.1/16 dev docker0 && ip link set docker0 up'

# at ADDRESS: the first machine sees b there, alive
at() {
    "$HEARSAY" members --format json 2>/dev/null | tr -d ' \n' | grep -q "\"name\":\"b\",\"addr\":\"$1\",\"port\":7946,\"tags\":{},\"status\":\"alive\""
}

ip addr add 10.50.0.1/24 dev v0
spawn a "$HEARSAY" agent --node a
first=$!
spawn b nsenter -t "$machine" -n "$HEARSAY" agent --node b --retry-join 10.50.0.1 --retry-interval 1s
second=$!
within "b runs without a network" there "$HEARSAY" members
there ip addr add 10.50.0.2/24 dev v1
there ip link set v1 up
within "b is seen at its first address" at 10.50.0.2:7946

there ip addr add 10.50.0.3/24 dev v1
there ip addr del 10.50.0.2/24 dev v1
there ip addr add 10.50.0.3/24 dev v1 2>/dev/null # it went with the first where the kernel does not promote it
within "b is seen at its next address" at 10.50.0.3:7946
"$HEARSAY" members | grep -q "^b .*alive" || fail "and stays"

# Its snapshot names many machines that are gone without a word. It does not wait for each of them.
kill "$second"
wait "$second"
for number in 20 21 22 23 24 25 26 27 28 29; do
    there ip neigh replace 10.50.0.$number lladdr 02:00:00:00:00:01 dev v1
    echo "alive: gone$number 10.50.0.$number:7946"
done >"$work/snapshot"
echo 'alive: a 10.50.0.1:7946' >>"$work/snapshot"
spawn b nsenter -t "$machine" -n "$HEARSAY" agent --node b --snapshot "$work/snapshot" --set healing=0 --set stream_timeout_ms=3600000
second=$!
finds_a() {
    there "$HEARSAY" members | grep -q '^a .*alive'
}
within "b finds the only one that is left" finds_a

# Who looks by multicast DNS finds c where it is now, and not where it was.
ip route add 224.0.0.0/4 dev v0
there ip route add 224.0.0.0/4 dev v1
spawn c nsenter -t "$machine" -n "$HEARSAY" agent --node c --bind 0.0.0.0:7947 --rpc-addr 127.0.0.1:7374 --discover prod
third=$!
within "c runs" there "$HEARSAY" members --rpc-addr 127.0.0.1:7374
there ip addr add 10.50.0.4/24 dev v1
there ip addr del 10.50.0.3/24 dev v1
there ip addr add 10.50.0.4/24 dev v1 2>/dev/null
moved() {
    there "$HEARSAY" members --rpc-addr 127.0.0.1:7374 | grep -q '^c .*10.50.0.4:7947'
}
within "c knows that it has moved" moved
spawn d "$HEARSAY" agent --node d --bind 0.0.0.0:7948 --rpc-addr 127.0.0.1:7375 --discover prod
fourth=$!
finds_c() {
    "$HEARSAY" members --rpc-addr 127.0.0.1:7375 | grep -q '^c .*10.50.0.4:7947.*alive'
}
within "d finds c at its new address" finds_c
has_line "$work/d.log" 'Failed to join' && fail "d was told of an address that c no longer has"

kill "$first" "$second" "$third" "$fourth"
wait "$third" "$fourth"
wait "$first" "$second"

# Who listens at an interface follows its address, too.
spawn a "$HEARSAY" agent --node a
first=$!
spawn b nsenter -t "$machine" -n "$HEARSAY" agent --node b --iface v1 --retry-join 10.50.0.1 --retry-interval 1s
second=$!
within "b listens at its interface" at 10.50.0.4:7946
there ip addr del 10.50.0.4/24 dev v1
there ip addr add 10.50.0.5/24 dev v1
within "b listens at the new address of its interface" at 10.50.0.5:7946
kill "$first" "$second"
wait "$first" "$second"
ip addr add fd00:50::1/64 dev v0 nodad && there ip addr add fd00:50::2/64 dev v1 nodad || { echo "skipped the rest: no IPv6 here"; exit 0; }
spawn a "$HEARSAY" agent --node a
first=$!
spawn b nsenter -t "$machine" -n "$HEARSAY" agent --node b --retry-join fd00:50::1 --retry-interval 1s
second=$!
within "with both, either is heard" at 10.50.0.5:7946
kill "$first" "$second"
wait "$first" "$second"
ip -4 addr flush dev v0 && there ip -4 addr flush dev v1
for advertise in '' --advertise=fd00:50::2; do # the second is what the manifest for Kubernetes says
    spawn a "$HEARSAY" agent --node a
    first=$!
    # shellcheck disable=SC2086 # a command with flags
    spawn b nsenter -t "$machine" -n "$HEARSAY" agent --node b --retry-join fd00:50::1 --retry-interval 1s $advertise
    second=$!
    within "they meet by IPv6 alone ($advertise)" at '\[fd00:50::2\]:7946'
    kill "$first" "$second"
    wait "$first" "$second"
done
exit 0
