#!/bin/sh
# SPDX-License-Identifier: MIT
#
# hearsay doctor with an address that is no member's own: a Service, which leads to the pods in turn, and a port forward. It runs inside
# the pods' network, and then outside, where only those addresses can be reached.
# shellcheck disable=SC2034,SC2154 # lib.sh's variables
AGENT="$1 agent"
HEARSAY=$1
# shellcheck source=tests/lib/own_net.sh
. "$(dirname "$0")/../lib/own_net.sh"
# shellcheck source=tests/interop/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/interop/doctor_lib.sh
. "$(dirname "$0")/doctor_lib.sh"

export HEARSAY_RPC_AUTH=token
net=10.42.0
ip address add $net.1/24 dev lo # the whole network is local
nft 'table ip front { chain services { type nat hook output priority -100; }; chain outside { type filter hook output priority 0; }; }' ||
    skip 'no NAT here'

service() { # NUMBER PROTOCOLS POD...
    address=$net.$1 protocols=$2 turn=0 pods=''
    shift 2
    for pod; do
        pods="$pods $turn : $net.$pod,"
        turn=$((turn + 1))
    done
    for protocol in $protocols; do
        nft "add rule ip front services ip daddr $address meta l4proto $protocol dnat to numgen inc mod $turn map { $pods }"
    done
}

# A process of this group is outside the pods' network.
outsiders=4242
nft "add rule ip front outside meta skgid $outsiders ct original ip daddr $net.1-$net.99 meta mark set $outsiders"
drop meta mark $outsiders
inside=$HEARSAY
outside() {
    setpriv --regid $outsiders --keep-groups "$inside" "$@"
}

blames_nobody() {
    ! has_line "$work/out" 'not over UDP|all answer|partition|are down|is down|but advertises|cut off' || fail "$1"
}

theirs s1 1
theirs s2 2
theirs s3 3
gather 3
theirs s4 4
answers 4
start h1 11
start h2 12 --retry-join $net.11 --retry-interval 1s
second=$pid
start h3 13 --encrypt "$("$HEARSAY" keygen)"
within "h3 runs" "$HEARSAY" members --rpc-addr $net.13
within 'h1 and h2 meet' says 0 '^2 of 2 members' $net.11

service 100 'tcp udp' 1 2 3
service 101 tcp 1 2 3
service 102 tcp 1 2 3 4
service 103 tcp 1 # a port forward
service 104 tcp 4
service 105 tcp 11 12

# ---- inside
sample='^3 of 3 members reported their view in [0-9.]+ s: they agree, but this is only a sample; .* headless Service$'
expect 0 "$sample" $net.100
has_line "$work/out" 'the clocks of 3 members' || fail 'the Service counts as a member'
expect 0 "$sample" $net.101
blames_nobody 'a Service needs no UDP'
notes indirect-seed '^note +no seed is a member.s own address' $net.100
expect 0 '^1 of 1 members .* they agree, but this is only a sample' $net.104
expect 0 '^3 of 3 members .* they agree, and all answer' $net.1 $net.101

says 1 '^problem +split brain, 2 views: \{s., s., s.\} \{s4\}' --timeout 5s $net.102 || fail 'a split behind a Service'
has_line "$work/out" '^4 of 4 members' || fail 'the Service counts as a member'
finds split-brain '^problem +split brain, 2 views: .* \{s4\}' $net.1 $net.102

service 106 tcp 13 11 12
says 1 '^2 of 3 members' --timeout 5s $net.106 || fail 'a bad pod that has the first turn hides the others'
finds key "^problem +$net.106:7946 does not share our key" $net.106

drop ip daddr $net.3 udp dport 7946
finds udp-blocked '^problem +s3 answers over TCP, but not over UDP' $net.101
has_line "$work/out" 'network policy' || fail 'the remedy names no policy'
mend
drop meta mark $outsiders

# ---- outside
HEARSAY=outside
unreached='members reported their view in [0-9.]+ s: they agree, but .*no member was reached at its own address; .* a pod inside the cluster'
for number in 100 101 103; do
    expect 0 "^1 of 3 $unreached" $net.$number
    blames_nobody "a healthy cluster behind $net.$number"
done
notes outside '^note +this host reaches no member at its advertised address' $net.103
expect 0 "^1 of 1 $unreached" $net.104
blames_nobody 'a port forward to a cluster of one'

for seeds in $net.102 "$net.103 $net.104"; do
    # shellcheck disable=SC2086 # one seed or two
    expect 1 '^problem +split brain, 2 views: .*\{s4\}' $seeds
    has_line "$work/out" '^2 of 4 members .*: 1 finding' || fail 'a split is more than one finding'
done

expect 2 'next: No member answers this host, so a firewall or a network policy' $net.1 $net.2

expect 0 "^1 of 2 $unreached" $net.105
kill -9 "$second"
service 107 tcp 11
finds down '^problem +the members that were asked consider h2 failed' $net.107

# ---- a sidecar takes the gossip port for HTTP
HEARSAY=$inside
spawn sidecar python3 -c 'import contextlib, socket, sys
server = socket.create_server((sys.argv[1], 15006))
while True:
    with contextlib.suppress(OSError), server.accept()[0] as client:
        client.recv(65536)
        client.sendall(b"HTTP/1.1 400 Bad Request\r\n\r\n")' $net.4
nft add rule ip front services ip daddr $net.4 tcp dport 7946 dnat to $net.4:15006
expect 2 'next: Let the gossip port bypass any proxy or sidecar' $net.4
