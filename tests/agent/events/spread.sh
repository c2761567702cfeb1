#!/bin/sh
# SPDX-License-Identifier: MIT
#
# How an event spread through agents of one cluster: all lead back to the sender, HTTP and hearsay spread say the same, who was away hears by an exchange,
# and that is seen; and how well the others are is known to whoever looks.
AGENT="$1 agent"
HEARSAY=$1
. "$(dirname "$0")/../../lib/stage.sh"
. "$(dirname "$0")/../http_lib.sh"
need_http "$1"
command -v python3 >/dev/null || { echo 'skipped: no python3'; exit 77; }

web=http://$net.1:7380
# is EXPRESSION FILE: true of the JSON in it, which is d; by is the nodes by name.
is() {
    python3 -c '
import json, sys
d = json.load(open(sys.argv[2]))
by = {n["name"]: n for n in (d["nodes"] if isinstance(d, dict) else d)}
sys.exit(0 if eval(sys.argv[1]) else 1)' "$1" "$2"
}
tells() { # EXPRESSION: of the newest deploy
    curl -s -m 20 "$web/v1/spread/deploy" >"$work/spread" && is "$1" "$work/spread"
}

start s1 1 --http-addr "$net.1:7380"
started s1
for i in 2 3 4 5 6; do
    start "s$i" $i --join "$net.1"
    [ $i -ne 6 ] || s6=$pid
done
knows_all() {
    [ "$("$HEARSAY" members --rpc-addr "$net.$1:7373" | grep -c ' alive')" -eq 6 ]
}
for i in 1 2 3 4 5 6; do
    within "s$i knows all" knows_all $i
done

# Whoever heard it leads back to s3, which has sent it, and has heard it after its teller.
"$HEARSAY" event --rpc-addr "$net.3:7373" deploy 'version 7' >/dev/null || fail "event"
tree='d["origin"] == "s3" and d["heard"] == d["answered"] == d["members"] == len(by) == 6 and d["nodes"][0] is by["s3"]
    and by["s3"]["hops"] == 0 and by["s3"]["how"] == "ours" and by["s3"]["from"] is None
    and all(by[n["from"]]["hops"] + 1 == n["hops"] <= d["hops"] and by[n["from"]]["after_ms"] <= n["after_ms"] for n in d["nodes"][1:])
    and d["half_ms"] == d["nodes"][2]["after_ms"] <= d["most_ms"] <= d["all_ms"] == d["nodes"][5]["after_ms"] and d["moved_ms"] >= 0'
tree=$(echo "$tree" | tr '\n' ' ')
within "all lead back to the sender: $tree" tells "$tree"
"$HEARSAY" spread --rpc-addr "$net.1:7373" --format json deploy >"$work/cli" 2>"$work/err" || fail "hearsay spread: $(cat "$work/err")"
is 'd == json.load(open("'"$work/spread"'"))' "$work/cli" || fail "HTTP and the command line differ: $(diff "$work/spread" "$work/cli")"
"$HEARSAY" spread --rpc-addr "$net.1:7373" >"$work/text" || fail "the newest event"
says() {
    grep -Eq -- "$1" "$work/text" || fail "not $1: $(cat "$work/text")"
}
says '^deploy \(clock 1\), sent by s3 at [0-9:.]+$'
says '^6 of 6 nodes that answered have received it \(the cluster had 6 members\): half after [0-9.]+ ms, all after [0-9.]+ ms, over at most [1-5] hops?\.$'
says '^ +[0-9.]+ ms +100 %  #{40}$'
says '^s3 +0\.0 ms +0  sent here$'
[ "$(grep -Ec '^s[1-6] +[0-9.]+ ms +[0-5]  ' "$work/text")" -eq 6 ] || fail "the nodes: $(cat "$work/text")"

# Misuse.
not "$HEARSAY" spread --rpc-addr "$net.1:7373" never 2>"$work/err" || fail "an event that never was"
grep -q 'never: this node remembers no such event' "$work/err" || fail "$(cat "$work/err")"
"$HEARSAY" spread --rpc-addr "$net.1:7373" --ltime 0x 2>"$work/err"
[ $? -eq 2 ] && grep -q 'ltime 0x: give the number' "$work/err" || fail "a clock that is none: $(cat "$work/err")"

# Who was away hears it when it is back, long after the others.
freeze "$s6"
"$HEARSAY" event --rpc-addr "$net.2:7373" deploy 'version 8' >/dev/null || fail "event"
within "the others have heard it" tells 'd["ltime"] == 2 and d["heard"] == 5 and d["answered"] == 5 and d["origin"] == "s2"'
is_dead() {
    "$HEARSAY" members --rpc-addr "$net.1:7373" | grep -Eq '^s6 .* failed'
}
within "s6 is taken for dead" is_dead
thaw "$s6"
within "s6 is back and has heard it" tells 'd["ltime"] == 2 and d["heard"] == 6 and by["s6"]["after_ms"] > 1000'

# How well the others are: s6 was away and says so; asked only because somebody looks.
curl -s "$web/v1/members" >"$work/members"
is '"health" not in by["s2"] and by["s1"]["health"]["score"] >= 0' "$work/members" || fail "asked though nobody looked"
health() {
    curl -s "$web/v1/members?health=ask" >"$work/members" && is "$1" "$work/members"
}
within "everybody's health" health 'all("health" in n for n in d) and len(d) == 6'
within "s6 tells of its pause" health '"health" in by["s6"] and by["s6"]["health"]["pauses"] > 0 and by["s6"]["health"]["paused_ms"] > 1000'

# Without the sender's record, nobody knows the number of hops. s1 keeps its complete result for a minute, so s4 is asked.
"$HEARSAY" leave --rpc-addr "$net.2:7373" >/dev/null || fail leave
lacks_sender() {
    "$HEARSAY" spread --rpc-addr "$net.4:7373" deploy >"$work/out" && grep -q 'sender is unknown' "$work/out"
}
within "the sender is gone" lacks_sender
grep -q 'at most' "$work/out" && fail "invented hops: $(cat "$work/out")"
grep -q 'hearsay-spread\|hearsay-vitals' "$work"/*.log && fail "what agents ask each other leaves traces in the log"
exit 0
