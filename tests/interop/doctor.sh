#!/bin/sh
# SPDX-License-Identifier: MIT
#
# hearsay doctor: each trouble is made with real processes and firewall rules in a network of its own, and the doctor must name it.
AGENT="$1 agent"
HEARSAY=$1
. "$(dirname "$0")/../lib/own_net.sh"
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/doctor_lib.sh"

head -c 16 /dev/urandom | base64 >"$work/key"
theirs s1 1 -tag role=db
ours h2 2 --retry-join "$net.1" --retry-interval 1s --set gossip_to_the_dead_ms=3600000 # it goes on telling us of the dead
ours h3 3 --retry-join "$net.1" --retry-interval 1s
h3=$pid
ours h4 4
ours h5 5 --encrypt "@$work/key"
ours h6 6 --label blue
ours h7 7 --protocol-personality memberlist
ours h10 10 --allowed-network "$net.0/24"
theirs s8 8 -protocol=4
for number in 1 2 3 4 5 6 7 8 10; do
    answers $number
done
for number in 1 2 3; do
    within "$number sees h3" sees $number h3 alive
    within "$number sees h2" sees $number h2 alive
done

within "healthy" says 0 "^3 of 3 members reported their view in [0-9.]+ s: they agree, and all answer" "$net.1"
notes unencrypted '^note +the cluster is not encrypted' "$net.3"

# others beside it
finds fragments '^problem +2 separate clusters, .*: \{(s1|h2|h3), (s1|h2|h3), (s1|h2|h3)\} \{h4\}' "$net.1" "$net.4"
finds key "^problem +$net.5:7946 does not share our key, since none was given: it requires encryption" "$net.1" "$net.5"
finds not-allowed "^problem +$net.10:7946 refuses this host, which is outside its allowed_networks" "$net.1" "$net.10"
finds plaintext "^problem +$net.1:7946 runs without encryption although the cluster has a key" --encrypt "@$work/key" "$net.5" "$net.1"
finds label "^problem +$net.6:7946 closes the connection without an answer: it has another label" "$net.1" "$net.6"
finds personality '^problem +Serf and plain memberlist are mixed' "$net.1" "$net.7"
expect 1 'h7 is plain memberlist' "$net.1" "$net.7"
finds versions '^warning +protocol versions are mixed' "$net.1" "$net.8"
finds label "^problem +$net.1:7373 closes the connection without an answer: .* is no gossip port" "$net.1" "$net.1:7373"
finds seed-silent "^warning +nobody answers at $net.99:7946" "$net.1" "$net.99"
expect 2 '^warning +nobody answers at' "$net.99"
expect 2 'TCP: Network (is )?unreachable' 192.0.2.1 # this namespace has no routes
expect 2 "cannot resolve|is no port" "$net.1:99999"
expect 2 'without an agent, give the address of a member'
expect 2 'this agent cannot tell its addresses' --rpc-addr "$net.1"

# on the way from here
drop ip saddr 127.0.0.1 ip daddr "$net.3" udp dport 7946
finds udp-blocked '^problem +h3 answers over TCP, but not over UDP: UDP' "$net.1"
mend
nft add chain ip broken leaving '{ type filter hook output priority 0; }'
nft add rule ip broken leaving ip saddr 127.0.0.1 ip daddr "$net.3" udp dport 7946 drop
finds send-refused "^problem +this host's system refuses to send pings to h3: Operation not permitted" "$net.1"
"$HEARSAY" inspect "$net.3" | grep -q "^this host's system refuses to send pings" || fail "inspect blames the network"
nft flush chain ip broken leaving
nft add rule ip broken arriving ip saddr 127.0.0.1 ip daddr "$net.3" tcp dport 7946 reject with tcp reset
finds tcp-blocked '^problem +h3 answers over UDP, but not over TCP: TCP' "$net.1"
mend
is_well_after_one_refusal() { # as if the process started between the connection and the pings
    mend
    nft add rule ip broken arriving ip saddr 127.0.0.1 ip daddr "$net.3" tcp dport 7946 tcp flags == syn numgen inc mod 1000 == 0 reject with tcp reset
    says 0 'they agree' "$net.1"
}
within "a start is no firewall" is_well_after_one_refusal
mend
drop ip saddr 127.0.0.1 ip daddr "$net.3" udp dport 7946 numgen inc mod 3 == 0
finds packet-loss '^warning +1[12] of 35 pings to h3 were lost' "$net.1"
mend

# frozen and suspected, then back, then dead: in a cluster that declares nobody failed while this test lasts
for number in 11 12; do
    ours h$number $number --retry-join "$net.11" --retry-interval 1s --set suspicion_mult=1000 --set watch_connections=0
done
h12=$pid
within "h11 sees h12" sees 11 h12 alive
freeze "$h12"
finds frozen '^problem +h12 at .* accepts connections but sends nothing' "$net.11"
within "suspected" shows suspected '^warning +h12 is currently suspected' --timeout 200 "$net.11"
thaw "$h12"
within "h12 is well again" says 0 '^2 of 2 members reported .*they agree' "$net.11"
kill -9 "$h12"
finds unreachable '^problem +h12 does not answer at .*, but 1 of 1 members consider it alive' "$net.11"

# cut off from the others, but not from here
drop ip saddr "$net.3" ip daddr "{ $net.1, $net.2 }"
drop ip daddr "$net.3" ip saddr "{ $net.1, $net.2 }"
within "split brain" says 1 '^problem +(split brain, 2 views|2 separate clusters).*: \{.*(s1|h2), (s1|h2)\} \{h3\}' "$net.1" "$net.3"
expect 1 '^problem +A partition separates h3 from the others' "$net.1" "$net.3"
mend
within "healed" says 0 '^3 of 3 members reported .*they agree' "$net.1"

# dead, and its address taken over by another node
kill -9 "$h3"
finds down "^problem +h3 does not answer at $net.3:7946" "$net.1"
ours h9 3 --join "$net.1"
within "h9 is met" sees 1 h9 alive
notes address-reused "^note +h3 should be at $net.3:7946, but h9 answers there" "$net.1"
is_told_once() {
    "$HEARSAY" doctor --timeout 1000 "$net.1" >"$work/out" 2>&1
    grep -q "h3 has failed, and its address" "$work/out" && ! grep -q "h3 should be at" "$work/out"
}
within "the incident stands for the note" is_told_once

expect 0 '"seconds"' --format json "$net.1"
[ "$(serf members -rpc-addr="$net.1:7373" | wc -l)" -eq 4 ] || fail "somebody learned of the doctor"
exit 0
