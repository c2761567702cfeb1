#!/bin/sh
# SPDX-License-Identifier: MIT
#
# An agent syncs no file on its loop, follows its address after the kernel's news overflowed, and begins no check while it stops.
# shellcheck source=tests/lib/own_net.sh
. "$(dirname "$0")/../../lib/own_net.sh"
# shellcheck source=tests/lib/stage.sh
. "$(dirname "$0")/../../lib/stage.sh"
program=$1

is_at() {
    "$program" members | grep -qF "$1:"
}

# Hung checks make room for others, until 256 hang and 16 more run.
has_begun_some() {
    [ "$(wc -l <"$work/begun")" -ge 272 ] && [ "$(pgrep -c -P "$pid")" -eq "$(wc -l <"$work/begun")" ]
}

ip link add near type veth peer name far
ip link set near up
ip link set far up
ip addr add 10.1.0.1/24 dev near
checks=$(seq 10 | sed 's|.*|{"name": "c&", "script": "echo >>'"$work"'/begun; exec sleep 100", "interval": "100ms", "timeout": "300s"}|' | paste -sd,)
services=$(for i in $(seq 30); do echo "{\"name\": \"s$i\", \"checks\": [$checks]}"; done | paste -sd,)
echo "{\"services\": [$services]}" >"$work/agent.json"
spawn a "$program" agent --node a --store --data-dir "$work/data" --tags-file "$work/tags" --config-file "$work/agent.json"
within 'the agent starts' is_at 10.1.0.1
"$program" tags --set role=web >/dev/null || fail 'tags are written beside the loop'

freeze "$pid"
seq 1000 | sed 's|.*|addr add 10.2.0.1/32 dev far\naddr del 10.2.0.1/32 dev far|' | ip -batch -
for host in 2 3 4; do # its start and the overflow each make it look once
    ip addr flush dev near
    ip addr add "10.1.0.$host/24" dev near
    thaw "$pid"
    within "it follows to 10.1.0.$host" is_at "10.1.0.$host"
done

need pgrep
within 'some checks run, and the others wait' has_begun_some
before=$(wc -l <"$work/begun")
kill "$pid"
wait "$pid"
[ "$(wc -l <"$work/begun")" -eq "$before" ] || fail 'checks began after SIGTERM'
