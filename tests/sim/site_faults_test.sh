#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Silent hosts, and bad links between three sites. site_faults_test.sh PROGRAM [SEED]
set -eu
program=$1 seed=${2:-1}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

run() { # NODES SECONDS FAULTS
    faults=$3
    echo '{"sites": [{"name": "a"}, {"name": "b"}, {"name": "c"}], "between": [{"latency": 0.04}], "faults": ['"$3"']}' >"$work/scenario.json"
    "$program" sim cluster --warm --nodes "$1" --duration "$2" --seed "$seed" --scenario "$work/scenario.json" --format json >"$work/out"
}

holds() { # CONDITION about the report r, in Python
    python3 -c "import json, sys; r = json.load(sys.stdin); sys.exit(not ($1))" <"$work/out" && return
    echo "FAIL: not $1 after $faults; replay: sh $0 $program $seed" >&2
    exit 1
}

run 300 20 '{"at": 3, "fault": "partition", "nodes": "c", "for": 3}'
holds 'r["verdicts"] == 0 and r["wire_bytes_per_node_second"] * 20 < 100000'

run 210 25 '{"at": 3, "fault": "partition", "nodes": "c", "for": 8}'
holds 'r["verdicts"] == 0'

run 210 25 '{"at": 3, "fault": "freeze", "nodes": 5, "for": 8}'
holds 'r["verdicts"] == 0'

run 90 40 '{"at": 3, "fault": "cut", "nodes": "a", "others": "b"}'
holds 'r["verdicts"] == 0 and "suspect" not in r["per_node_second"] and r["wire_bytes_per_node_second"] < 2500'

run 90 50 '{"at": 3, "fault": "drop_udp", "nodes": "a"}, {"at": 2, "fault": "event", "nodes": "1-1", "every": 1, "until": 25}'
holds 'r["event_reach"]["100"]["events"] == r["event_reach"]["events"] > 20 and r["event_reach"]["100"]["mean_s"] < 6'

run 150 50 '{"at": 3, "fault": "partition", "nodes": "c", "for": 0.5, "every": 8, "until": 44},
    {"at": 3.2, "fault": "event", "nodes": "1-1", "every": 8, "until": 44}'
holds 'r["event_reach"]["100"]["events"] == 6 and r["event_reach"]["100"]["mean_s"] < 1.5'
