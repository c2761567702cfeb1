#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The report of `sim cluster` says what happened, as text and as a page. report_test.sh PROGRAM ROOT
set -eu
program=$1 root=$2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

fail() {
    echo "FAIL: $*" >&2
    exit 1
}

run() { # FAULTS FLAGS…
    echo "{\"description\": \"a <b> & c\", \"faults\": [$1]}" >"$work/scenario.json"
    shift
    "$program" sim cluster --nodes 20 --warm --duration 50 --scenario "$work/scenario.json" --html "$work/page" "$@" >"$work/text"
}

has() { # FILE PATTERN
    grep -Eq -e "$2" "$work/$1" || fail "the $1 lacks '$2': $(cat "$work/text")"
}

lacks() {
    ! grep -Eq -e "$2" "$work/$1" || fail "the $1 has '$2': $(cat "$work/text")"
}

# A node that misses a change of tags or of an address does not agree, although it counts the members right.
for change in tags move; do
    run "{\"at\": 5, \"fault\": \"isolate\", \"nodes\": \"1-1\", \"for\": 4}, {\"at\": 5.1, \"fault\": \"$change\", \"nodes\": \"2-2\"}" --seed 3
    has text '^All nodes agree on members and tags from 1[0-9] s on'
done
head -n 1 "$work/text" | grep -q '^Simulated 20 nodes for 50 s, with seed 3, the LAN settings' || fail "the first line: $(cat "$work/text")"
has page '<p>Simulated 20 nodes for 50 s, with seed 3'
has page 'a &#60;b> &#38; c'
run '{"at": 47, "fault": "isolate", "nodes": "1-1"}, {"at": 47.1, "fault": "tags", "nodes": "2-2"}'
has text '^The nodes do not agree at the end: 95.0 %'

# It is right to declare a member failed that is cut off, however that came about. It is wrong if the member is only frozen.
for fault in partition cut; do
    run "{\"at\": 1, \"fault\": \"$fault\", \"nodes\": \"50%\", \"for\": 35}"
    has text '^verdicts +200, of which 200 named a member behind a partition$'
    lacks text '^wrong verdicts'
    lacks page 'class="wrong"'
done
run '{"at": 1, "fault": "freeze", "nodes": 1, "for": 30}'
has text '^19 of 19 verdicts were wrong'
has text '^wrong verdicts +19, of which 0 named a healthy member$'
has page 'class="wrong"'
has page '<rect class="fault" x="2.00%" y="20" width="60.10%"'

run '{"at": 1, "fault": "switch_off", "nodes": 8}'
has text '^All nodes detected 8 failures, each within [0-9.]+ s'
lacks text '^death of|undetected'

# Failures without a verdict count too, however short. A leave and a move are no failures.
outages='{"at": 5, "fault": "crash", "nodes": "1-1"}, {"at": 10, "fault": "switch_off", "nodes": "2-5", "for": 4},
    {"at": 20.2, "fault": "switch_off", "nodes": "6-6", "for": 0.3}, {"at": 30, "fault": "leave", "nodes": "7-7"},
    {"at": 35, "fault": "move", "nodes": "8-8"}'
run "$outages"
has text '^All nodes detected the failure within'
has text '^5 of 6 failures went undetected'
has page '<p>5 of 6 failures went undetected'
run "$outages" --format json
has text '"deaths":\[\{"node":"n1"[^{]*\],"undetected_failures":5,'

# A node that hangs and is then killed was detected. The verdict of one isolated node does not hide a failure, though.
run '{"at": 1, "fault": "freeze", "nodes": "2-2"}, {"at": 30, "fault": "crash", "nodes": "2-2"}'
lacks text 'undetected'
run '{"at": 1, "fault": "isolate", "nodes": "1-1"}, {"at": 90, "fault": "switch_off", "nodes": "2-2", "for": 0.3}' --duration 100
has text '^1 of 1 failures went undetected'

# A node that was down, or that hears the same again after a restart, does not count in place of one that never hears it.
for news in write event; do
    run '{"at": 1, "fault": "isolate", "nodes": "2-2"}, {"at": 1, "fault": "crash", "nodes": "1-1", "for": 5},
        {"at": 5, "fault": "'$news'", "nodes": "3-3"}, {"at": 5.2, "fault": "crash", "nodes": "4-9", "for": 0.1}'
    has text "^0 of 1 ${news}s reached all nodes"
    has text "^$news of n3 .* 18 of 19 after"
done

# Nor does a newcomer count in place of a frozen node that never detects a failure.
for at in 3.5 8 10 12; do # it joins through nodes that still count the member as alive
    run '{"at": 1, "fault": "freeze", "nodes": "2-2"}, {"at": 2, "fault": "crash", "nodes": "3-3"},
        {"at": 1, "fault": "cut", "nodes": "18-20", "others": "1-17"}, {"at": 1, "fault": "partial_dns", "nodes": "18-20"},
        {"at": '$at', "fault": "join", "nodes": 1}'
    has text '^Some of the nodes detected the failure'
done

# The page does not look good if a write is lost, even if all nodes agree again.
run '{"at": 1, "fault": "write", "nodes": "3-3"}'
has page 'class="wide good"'
run '{"at": 1, "fault": "isolate", "nodes": "3-3", "for": 2}, {"at": 1.5, "fault": "write", "nodes": "3-3"},
    {"at": 2, "fault": "crash", "nodes": "3-3", "for": 2}'
has text '^All nodes agree'
has page 'class="wide bad"'

# Any path gives valid JSON.
echo '{}' >"$work/a \"quote\" and a \\"
"$program" sim cluster --nodes 2 --duration 1 --scenario "$work/a \"quote\" and a \\" --format json >"$work/text"
has text '"scenario":"[^"]*/a \\"quote\\" and a \\\\","seed"'

# A merged search shows a failed seed, whichever file has it.
echo '{"seed": 1, "digest": "a", "ok": true, "inputs": 5}' >"$work/passed"
echo '{"seed": 1, "digest": "b", "ok": false, "inputs": 3}' >"$work/failed"
for order in passed:failed:passed failed:passed:failed passed:failed:failed; do
    # shellcheck disable=SC2046 # a list of files
    ! (program=$(realpath "$program") && cd "$work" && "$program" sim merge $(echo "$order" | tr : ' ') >text) || fail "exit code 0 for $order"
    has text '^seed 1 FAILS'
    has text '^1 seeds, 1 failed, 3 inputs$'
done

# Writes are the load, and no fault. The page plots them, and nothing that stays flat.
run '{"at": 0.9995, "fault": "write", "nodes": "7-7", "every": 1, "bytes": 20000}'
has text '^49 of 50 writes reached all nodes, '
has text '^1 was still under way'
[ "$(grep -c '^<circle' "$work/page")" = 49 ] || fail 'each write that arrived has a dot'
lacks page 'class="fault"|Verdicts|know all members'
run '{"at": 1, "fault": "write", "nodes": "2-2", "every": 1, "bytes": 20000}' --nodes 2 # among more, a relay may send the most
has text 'The busiest node, n2, sent [0-9.]+ kB/s'
run '{"at": 1, "fault": "write", "nodes": "7-7", "bytes": 20000}' --format json
has text '"busiest_node":\{"node":"n[0-9]+","bytes":[1-9]'

grep -o -e '--[a-z]*:#[0-9a-f]*' "$work/page" | sed 's/:/: /' >"$work/colours"
[ -s "$work/colours" ] || fail 'the page has no colours'
while read -r colour; do
    grep -qF -e "$colour;" "$root/src/agent/http/ui/style.css" || fail "the agent's page does not have $colour"
done <"$work/colours"
