#!/bin/sh
# SPDX-License-Identifier: MIT
#
# --retry-join by DNS: a name that does not exist yet, SRV records with ports, everybody gone and back at another address, a name server that knows only
# some of them at first or says nothing, and a process with thousands of open files. In a network of its own with a name server of its own; skips itself where it cannot
# have them.
AGENT="$1 agent"
HEARSAY=$1
. "$(dirname "$0")/../lib/own_net.sh"
if [ -z "${HEARSAY_OWN_NAMES:-}" ]; then
    unshare -m true 2>/dev/null || { echo "skipped: no mount namespaces here"; exit 77; }
    exec unshare -m env HEARSAY_OWN_NAMES=1 HEARSAY_OWN_NET=2 sh "$0" "$@"
fi
. "$(dirname "$0")/lib.sh"

command -v dnsmasq >/dev/null || { echo "skipped: dnsmasq is not installed"; exit 77; }
echo 'nameserver 127.0.0.1' >"$work/resolv.conf"
mount --bind "$work/resolv.conf" "$(readlink -f /etc/resolv.conf)" || { echo "skipped: cannot mount here"; exit 77; }

server=
# names RECORDS…: from now on these and no others
names() {
    if [ -n "$server" ]; then
        kill -9 "$server"
        wait "$server" 2>/dev/null
    fi
    spawn dnsmasq dnsmasq --keep-in-foreground --conf-file=/dev/null --pid-file= --no-hosts --no-resolv --user=root --listen-address=127.0.0.1 --bind-interfaces \
        --local=/test/ "$@"
    server=$!
}

names
ours h1 1 --bind "$net.1:17946"
h1=$pid
ours h2 2 --retry-join srv:_hearsay._tcp.test --retry-interval 1s
ours h3 3 --retry-join pods.test --retry-interval 1s
h3=$pid
for number in 1 2 3; do
    answers $number
done
within "no such service" has_line "$work/h2.log" 'Join failed: cannot resolve "srv:_hearsay._tcp.test": .*retrying'
within "no such host" has_line "$work/h3.log" 'Join failed: cannot resolve "pods.test": .*retrying'

names --srv-host=_hearsay._tcp.test,a.test,17946,1 --srv-host=_hearsay._tcp.test,gone.test,7946,2 --address=/a.test/"$net.1" \
    --address=/pods.test/"$net.2"
within "by SRV, with its port" sees 2 h1 alive
within "by name" sees 3 h1 alive

# everybody else ends, and somebody comes back with another name and address
kill -9 "$h1" "$h3"
within "h1 is gone" sees 2 h1 failed
within "h3 is gone" sees 2 h3 failed
ours h4 4
answers 4
names --srv-host=_hearsay._tcp.test,b.test,7946,1 --address=/b.test/"$net.4"
within "the names are asked again" sees 2 h4 alive

# Two pairs, each of which the name server told of itself only: they have company, and ask on until all are together.
names --address=/left.test/"$net.5" --address=/left.test/"$net.6" --address=/right.test/"$net.7" --address=/right.test/"$net.8"
for number in 5 6; do
    ours h$number $number --retry-join left.test --retry-interval 1s
done
for number in 7 8; do
    ours h$number $number --retry-join right.test --retry-interval 1s
done
for number in 5 6 7 8; do
    answers $number
    within "$number finds its like" all_meet $number 2
done
names --address=/left.test/"$net.5" --address=/left.test/"$net.6" --address=/left.test/"$net.7" --address=/left.test/"$net.8" \
    --host-record=self.test,"$net.11",::1
for number in 5 6 7 8; do
    within "$number finds all when the list is complete" all_meet $number 4
done

# A seed has moved, and another cluster has its old address, which the list of seeds still names: the two stay apart.
ours red1 21
red1=$pid
ours red2 22 --retry-join "$net.21" --retry-interval 1s
ours blue1 25
within "red2 finds the seed" sees 22 red1 alive
kill -9 "$red1"
wait "$red1" 2>/dev/null
ours red1 23 --retry-join "$net.22" --retry-interval 1s
has_moved() {
    "$HEARSAY" members --rpc-addr "$net.22:7373" | grep -q "^red1 *$net.23:.*alive"
}
within "the seed has moved" has_moved
ours blue2 21 --retry-join "$net.25" --retry-interval 1s
within "blue2 finds its cluster" sees 25 blue2 alive
within "red2 looks who is there now" has_line "$work/red2.log" "WARN.*nobody new to join: .*$net.21:7946: .*belongs to another cluster"
"$HEARSAY" members --rpc-addr "$net.22:7373" | grep blue && fail "two clusters became one"

# Behind a load balancer, where no member says that it lives, a failed one is replaced by somebody who knows nobody.
ours behind 31 --bind "0.0.0.0:17947" --advertise "$net.32:17947"
behind=$pid
ours h33 33 --retry-join "$net.31:17947" --retry-interval 1s
ours h34 34 --retry-join "$net.33" --retry-interval 1s
within "h33 joins through it" sees 33 behind alive
within "h33 has other company" sees 33 h34 alive
kill -9 "$behind"
wait "$behind" 2>/dev/null
within "it has failed" sees 33 behind failed
ours next 31 --bind "0.0.0.0:17947" --advertise "$net.35:17947"
within "who replaces it is found" sees 33 next alive

# A name that stands for ::1 first is advertised by the address that others can use.
ours h11 11 --advertise self.test
answers 11
"$HEARSAY" members --rpc-addr "$net.11:7373" | grep -q "^h11 *$net.11:7946" || fail "h11 advertises another address"
kill -9 "$pid"

# Metrics follow their receiver, although nobody says that datagrams do not arrive.
metrics_go_to() {
    ss -Hun dst "$1" | grep -q .
}
names --address=/stats.test/"$net.13"
ours h12 12 --statsd stats.test:8125
h12=$pid
within "metrics are sent" metrics_go_to "$net.13:8125"
names --address=/stats.test/"$net.14"
within "and to the new address" metrics_go_to "$net.14:8125"
kill -9 "$h12"

# Files beyond the 1,023rd, which select() does not know: SRV records are looked up all the same. perl keeps them open for the agent.
# shellcheck disable=SC3045 # every shell of Linux has it
if ulimit -n 4096 2>/dev/null && command -v perl >/dev/null; then
    names --srv-host=_hearsay._tcp.test,c.test,7946,1 --address=/c.test/"$net.5"
    # shellcheck disable=SC2016,SC2086 # for perl, and a command with flags
    spawn h9 perl -e '$^F = 4095; open($f[$_], "<", "/dev/null") for 0 .. 1300; exec @ARGV' $AGENT --node h9 --bind "$net.9" --rpc-addr "$net.9:7373" \
        --profile local --retry-join srv:_hearsay._tcp.test
    within "by SRV with 1,300 open files" sees 9 h5 alive
    [ -e "/proc/$!/fd/1300" ] || fail "the files are open"
fi

# A name server that says nothing: lookups wait for it, and neither the disk nor a check waits for them.
echo 'options timeout:30 attempts:1' >>"$work/resolv.conf"
freeze "$server"
echo '{"services": [{"name": "web", "checks": [{"tcp": "'"$net.10"':7373", "interval": "200ms"}]}]}' >"$work/web.json"
# shellcheck disable=SC2046 # a flag for each
ours h10 10 --data-dir "$work/h10" --store --config-file "$work/web.json" $(printf -- '--retry-join silent%s.test ' 1 2 3 4 5 6)
answers 10
"$HEARSAY" kv put --rpc-addr "$net.10:7373" key value || fail "a write while lookups wait"
within "a check runs while lookups wait" has_line "$work/h10.log" "check 'tcp' is passing"
has_line "$work/h10.log" 'Join failed' && fail "the lookups were over already"
thaw "$server"

# one that is already joined is not asked about again; nonsense is said at once
not "$HEARSAY" join -rpc-addr="$net.4:7373" srv:_none._tcp.test >"$work/out" 2>&1 || fail "join of nobody"
grep -q 'cannot resolve "srv:_none._tcp.test"' "$work/out" || fail "reason: $(cat "$work/out")"
exit 0
