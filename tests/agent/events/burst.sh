#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Thousands of user events at once: another agent hears all of them in their order; and one that did not run meanwhile says how many it never heard.
HEARSAY=$1
AGENT="$HEARSAY agent"
. "$(dirname "$0")/../../lib/stage.sh"
need curl

# send FIRST LAST: over one connection, without waiting for answers. Maps and texts of MessagePack as Serf's RPC has them; every request has number 7.
send() {
    awk -v first="$1" -v last="$2" '
        function text(s) { return sprintf("\\%03o%s", 160 + length(s), s) }
        function head(command) { return "\\202" text("Command") text(command) text("Seq") "\\007" }
        BEGIN {
            printf "%s\\201%s\\001", head("handshake"), text("Version")
            for (i = first; i <= last; i++)
                printf "%s\\203%s%s%s%s%s\\302", head("event"), text("Name"), text("e" i), text("Payload"), text("some payload"), text("Coalesce")
        }' >"$work/requests"
    # shellcheck disable=SC2059 # it is made for that
    printf "$(cat "$work/requests")" >"$work/bytes"
    curl -s "telnet://$net.1:7373" <"$work/bytes" >/dev/null &
    sender=$!
    within "the agent accepts event $2" grep -q "user-event: e$2\$" "$work/a.log"
    kill "$sender"
}
meets() {
    [ "$("$HEARSAY" members --rpc-addr "$net.$1:7373" --status alive | wc -l)" -eq 2 ]
}
numbers() { # in the order in which they were heard
    sed -n 's/.*"event":"user","name":"e\([0-9]*\)".*/\1/p' "$work/events"
}
heard() { # LAST
    numbers | grep -qx "$1"
}

start a 1
started a
start b 2 --join "$net.1" --event-log "$work/events"
second=$pid
within "two agents meet" meets 1
within "two agents meet" meets 2

send 1 2000
within "the last event is heard" heard 2000
[ "$(numbers | wc -l)" -eq 2000 ] || fail "$(numbers | wc -l) of 2000 events are heard"
numbers | sort -nc || fail "they are heard in their order"

# What it misses while it stands still is more than others remember.
freeze $second
send 2001 8000
thaw $second
act "a later event" "$HEARSAY" event --rpc-addr "$net.1:7373" --coalesce=false e9999
told() { # it knows what it lacks
    lost=$(sed -n 's/.* \([0-9]*\) user events were lost.*event_buffer.*/\1/p' "$work/b.log" | awk '{ sum += $1 } END { print sum + 0 }')
    [ $((lost + $(numbers | awk '$1 <= 8000' | wc -l))) -eq 8000 ]
}
within "what was not heard is counted in the log" told
exit 0
