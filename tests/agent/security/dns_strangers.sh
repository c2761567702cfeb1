#!/bin/sh
# SPDX-License-Identifier: MIT
#
# DNS beyond loopback, in a network of its own: a loud warning, no more bytes by UDP than were asked, all of them by TCP, and with the cookie from
# there by UDP too.
. "$(dirname "$0")/../../lib/own_net.sh"
AGENT="$1 agent"
. "$(dirname "$0")/../../lib/stage.sh"
. "$(dirname "$0")/../kv_lib.sh"
command -v dig >/dev/null || { echo 'skipped: dig is not installed (bind9-dnsutils)'; exit 77; }

here=10.11.12.13
ip address add "$here/32" dev lo
answers() { # PATTERN DIG-ARGUMENTS…
    pattern=$1
    shift
    dig "@$here" -p 8600 +tries=2 +time=5 "$@" 2>&1 | tr -s '\t ' ' ' >"$work/dig"
    grep -Eq -- "$pattern" "$work/dig"
}
expect() {
    answers "$@" || fail "$(cat "$work/dig") -- for: $*"
}
start d0 9 --dns-addr 8653
within "a bare port means loopback" has_line "$work/d0.log" "DNS addr: '127.0.0.1:8653'"
start d1 1 --dns-addr "$here:8600"
within "DNS answers" answers "^d1.node.hearsay. 0 IN A $net.1\$" d1.node.hearsay # dig goes on by TCP
grep -q "DNS at $here:8600 ANSWERS ANYBODY" "$work/d1.log" || fail "no warning"

expect 'flags: qr aa tc rd; QUERY: 1, ANSWER: 0' +ignore +nocookie d1.node.hearsay
expect 'MSG SIZE rcvd: 44' +ignore +nocookie d1.node.hearsay # as many as were sent: 12 + 21 + 11
expect 'flags: qr aa tc rd; QUERY: 1, ANSWER: 0' +ignore d1.node.hearsay
expect 'COOKIE: [0-9a-f]{48} \(good\)' +ignore d1.node.hearsay # there is always one for who sends one
expect 'status: NXDOMAIN' +ignore +nocookie d2.node.hearsay
expect 'status: REFUSED' +ignore +nocookie example.com
expect 'COOKIE: [0-9a-f]{48} \(good\)' +tcp d1.node.hearsay
cookie=$(sed -n 's/.*COOKIE: \([0-9a-f]*\) .*/\1/p' "$work/dig")
expect "^d1.node.hearsay. 0 IN A $net.1\$" +ignore +cookie="$cookie" d1.node.hearsay
forged=$(echo "$cookie" | tr '0123456789abcdef' '123456789abcdef0')
expect 'flags: qr aa tc rd; QUERY: 1, ANSWER: 0' +ignore +cookie="$forged" d1.node.hearsay
ip address add 10.11.12.14/32 dev lo
expect 'flags: qr aa tc rd; QUERY: 1, ANSWER: 0' +ignore +cookie="$cookie" -b 10.11.12.14 d1.node.hearsay # it is another's

# a client that never proves its address is reported, and in a trusted network it need not
within "the client is reported" eval "answers . +ignore +nocookie -b 10.11.12.14 d1.node.hearsay; grep -q 'DNS client 10.11.12.14 gets only' '$work/d1.log'"
start d3 3 --dns-addr "$here:8602" --dns-trust fd00::/8 --dns-trust 10.11.12.14/31
within "the trusted one is answered" answers "^d3.node.hearsay. 0 IN A $net.3\$" +ignore +nocookie -b 10.11.12.14 -p 8602 d3.node.hearsay
expect 'flags: qr aa tc rd; QUERY: 1, ANSWER: 0' +ignore +nocookie -p 8602 d3.node.hearsay
wrong 1 "'10.0.0.0/33' is no network" timeout 90 "$1" agent --bind "$net.4" --rpc-addr "$net.4:7373" --dns-addr "$net.4" --dns-trust 10.0.0.0/33

# an agent that listens on all addresses answers from the one that was asked; a name with a dot is found by who asks for its end first
start rack.7 2 --dns-addr 0.0.0.0:8601
for address in "$here" 10.11.12.14 "$net.77"; do
    within "an answer from $address" eval "dig @$address -p 8601 +tries=1 +time=2 +short rack.7.node.hearsay | grep -qx $net.2"
done
dig "@$here" -p 8601 7.node.hearsay | grep -q 'status: NOERROR' || fail "7.node is not known to have something below"
exit 0
