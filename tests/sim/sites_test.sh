#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Scenarios with sites and writes, and what the reports say about them. sites_test.sh PROGRAM
set -eu
program=$1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

fail() {
    echo "FAIL: $*" >&2
    exit 1
}

run() { # SCENARIO FLAGS…
    echo "$1" >"$work/scenario.json"
    shift
    "$program" sim cluster --nodes 30 --warm --duration 20 --scenario "$work/scenario.json" "$@" >"$work/out"
}

holds() { # PATTERN CONDITION: about the fields of the line that matches
    awk "/$1/ { found = 1; if (!($2)) exit 1 } END { if (!found) exit 1 }" "$work/out" || fail "$1: not $2 in: $(cat "$work/out")"
}

sites='"sites": [{"name": "a", "nodes": "50%"}, {"name": "b", "nodes": 5}, {"name": "c"}]'
writes='"faults": [{"fault": "write", "nodes": "a", "at": 1, "for": 5, "rate": 2}]'

# shellcheck disable=SC2016 # the fields of awk
{
    # A write from a is in a at once, and needs the latency of the routes to reach the others. The route of a pair wins over that of all.
    run "{$sites, \"between\": [{\"sites\": [\"c\", \"a\"], \"latency\": 0.1}, {\"latency\": 0.3}], $writes}"
    holds 'write reach  *100 %' '$8 > 0.3 && $14 == 10 && $16 == 10'
    holds 'write reach  *50 %' '$8 < 0.3'
    holds 'a to c$' '$1 > 0'

    # With random partners 1 - (15 * 14 + 5 * 4 + 10 * 9) / (30 * 29) = 63 % of the bytes would cross. Nodes prefer their own site.
    run "{$sites, $writes}"
    all=$(awk '/in all with headers$/ { print $(NF - 4) * 30 }' "$work/out")
    holds '^between sites' "\$3 > 0.1 * $all && \$3 < 0.45 * $all"

    # Loss hits only its route, and connections too: b hears nothing of a write, a and c do.
    run "{$sites, \"between\": [{\"loss\": 1}, {\"sites\": [\"a\", \"c\"]}], $writes}"
    holds 'write reach  *50 %' '$14 == 10'
    holds 'write reach  *90 %' '$14 == 0'

    # A write during a partition reaches the other side after its end. A node that restarts empty does not count twice.
    run "{$sites, \"faults\": [{\"fault\": \"partition\", \"nodes\": \"b\", \"at\": 1, \"for\": 12},
        {\"fault\": \"write\", \"nodes\": \"1-1\", \"at\": 2}, {\"fault\": \"crash\", \"nodes\": \"2-7\", \"at\": 3, \"for\": 1}]}" --html "$work/page.html"
    holds '^1 of 1 writes reached all nodes' '$NF == "s." && $(NF - 1) > 11'
}
grep -q '<li>partition of n16-n20 at 1.0 s for 12.0 s</li>' "$work/page.html" || fail 'the page does not list the partition'
[ "$(grep -c '<rect class="fault"' "$work/page.html")" = 10 ] || fail 'each of five plots marks two faults'
grep -q '>10 s</text>' "$work/page.html" || fail 'the time axis has no ticks'
grep -q '>60 %</text>' "$work/page.html" || fail 'the axis of percents has no ticks'

run "{$sites}" --format json
grep -q '"name":"c","nodes":10,"bytes_per_s_to":{"a":[1-9]' "$work/out" || fail "the JSON lacks the sites: $(cut -c1-1500 "$work/out")"

# The table of traffic names what was sent, also behind a label.
echo '{"label": "blue", "enable_compression": false}' >"$work/agent.json"
run '{"faults": [{"fault": "tags", "nodes": 1}, {"fault": "event", "nodes": 1}, {"fault": "write", "nodes": 1}]}' --config-file "$work/agent.json"
for row in ping alive 'name header' repair store; do
    grep -q "^  $row " "$work/out" || fail "no row for $row: $(cat "$work/out")"
done
! grep -q '^  suspect ' "$work/out" || fail "nobody was suspected: $(cat "$work/out")"
