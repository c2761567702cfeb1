#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The configuration that `sim advise` prints is one that an agent accepts, and the core keeps its promises with it: the traffic within 20 %,
# and the deadline. advice_test.sh PROGRAM
set -eu
program=$1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

fail() {
    echo "FAIL: $*" >&2
    exit 1
}

first() { # KEY FILE
    grep -o "\"$1\":[0-9.]*" "$2" | head -n 1 | cut -d: -f2
}

# Bytes that the samples of the run count from second 15 to second 45, when as many entries cool as are written.
per_second() { # KEY
    grep -o "\"$1\":[0-9]*" "$work/run" | awk -F: 'NR == 16 { begin = $2 } NR == 46 { print ($2 - begin) / 30 }'
}

near() { # WHAT PROMISED MEASURED
    awk "BEGIN { exit !($2 >= 0.8 * $3 && $2 <= 1.2 * $3) }" || fail "$need: $1: $2 promised, $3 measured"
}

is_cheapest() { # KEY: no way that fits sends less than the first
    tr '{' '\n' <"$work/advice" | sed -n "/\"possible\":true/s/.*\"$1\":\([0-9.]*\).*/\1/p" >"$work/costs"
    [ "$(sort -n "$work/costs" | head -n 1)" = "$(first "$1" "$work/advice")" ] || fail "$need: not the cheapest of: $(cat "$work/costs")"
}

# check NODES SECONDS RATE BYTES SITE_LATENCY_MS START [FIRST_SITE FLAGS]: the advice for two sites begins with START.
check() {
    size=${7:-$(($1 / 2))}
    need="--nodes $1 --within $2s --rate $3 --rumor-bytes $4 --sites $size,$(($1 - size)) --site-latency $5ms ${8:---cheapest}"
    # shellcheck disable=SC2086 # a list of flags
    "$program" sim advise $need >"$work/text" && "$program" sim advise $need --format json >"$work/advice"
    [ -n "${8:-}" ] || is_cheapest between_sites_bytes_per_s
    head -n 1 "$work/text" | grep -q "^$6" || fail "$need: $(cat "$work/text")"
    tail -n 1 "$work/text" >"$work/agent.json"
    ! grep -q 'numbers\|"store_mode":[0-9]' "$work/agent.json" || fail "$need: people get plain keys and words: $(cat "$work/agent.json")"
    released=$(sed 's/"store_mode.*/"numbers":{&}/; s/"push"/1/; s/"pull"/2/; s/"push-pull"/3/; s/eager":true/eager":1/; s/false/0/' "$work/agent.json")
    grep -qF "\"config\":$released" "$work/advice" || fail "$need: text and JSON differ"
    "$program" validate "$work/agent.json" >"$work/check" 2>&1 || fail "an agent refuses the configuration: $(cat "$work/check")"
    echo "{\"sites\": [{\"name\": \"a\", \"nodes\": $size}, {\"name\": \"b\"}], \"between\": [{\"latency\": $5e-3}],
        \"faults\": [{\"fault\": \"write\", \"at\": 2, \"rate\": $3, \"bytes\": $(($4 - 4))}]}" >"$work/scenario.json"
    "$program" sim cluster --nodes "$1" --warm --duration 45 --scenario "$work/scenario.json" --config-file "$work/agent.json" --format json >"$work/run"
    near 'all nodes' "$(first total_bytes_per_s "$work/advice") * $1" "$(per_second wire_bytes)"
    near 'between sites' "$(first between_sites_bytes_per_s "$work/advice")" "$(per_second between_sites_bytes)"
    # The promise is for 99 of 100 writes, so the slowest of a hundred may be a little late, and the slowest of thousands later.
    sed 's/.*"write_reach".*"100":{"writes":[0-9]*,"mean_s":\([0-9.]*\),"max_s":\([0-9.]*\)}}.*/\1 \2/' "$work/run" >"$work/times"
    awk "{ exit !(\$1 > 0 && \$1 < 0.75 * $2 && \$2 < ($3 < 10 ? 1.4 : 2) * $2) }" "$work/times" || fail "$need: mean and slowest write: $(cat "$work/times")"
}

check 16 2 2 100 0 '.*pull with fan-out 1 .*eager copies'
check 30 2 2 1000 40 'pu'
check 12 2 100 50 0 'push-pull with'
check 40 0.3 2 100 0 '.*eager copies'
check 12 2 1 8000 0 'Keep the defaults'
grep -q '^  push-pull  *3  *1 s  *on .* defaults' "$work/text" || fail "the defaults are missing: $(cat "$work/text")"
check 60 2 2 500 40 '.*pull with fan-out 1 .*eager copies' 45 '--budget 100kbit'

# A budget that the defaults meet keeps them. They are as fast as promised, and so is the detection of failures.
check 60 2 2 500 40 'Keep the defaults' 45 '--budget 20Mbit'
awk "{ exit !(\$2 * 800 <= $(first delivery_ms "$work/advice") && \$2 * 2000 > $(first delivery_ms "$work/advice")) }" "$work/times" ||
    fail "mean and slowest write with the defaults: $(cat "$work/times")"
for pair in crash:crash switch_off:silence; do
    echo "{\"sites\": [{\"name\": \"a\", \"nodes\": 45}, {\"name\": \"b\"}], \"between\": [{\"latency\": 0.04}],
        \"faults\": [{\"fault\": \"${pair%:*}\", \"at\": 5, \"nodes\": 1}]}" >"$work/scenario.json"
    "$program" sim cluster --nodes 60 --warm --duration 25 --scenario "$work/scenario.json" --format json >"$work/run"
    near "seconds to detect a ${pair#*:}" "$(first "${pair#*:}_detection_s" "$work/advice")" "$(first last_s "$work/run")"
done

# The way that a small run flatters most is not the cheapest here.
need='--nodes 40 --within 300ms --rate 2 --cheapest'
# shellcheck disable=SC2086 # a list of flags
"$program" sim advise $need --format json >"$work/advice"
is_cheapest total_bytes_per_s

# Eager copies meet that deadline by themselves, so the advice costs no more than the defaults with a fan-out of 1.
echo '{"faults": [{"fault": "write", "at": 2, "rate": 2, "bytes": 96}]}' >"$work/scenario.json"
"$program" sim cluster --nodes 40 --warm --duration 45 --scenario "$work/scenario.json" --set store_fanout=1 --format json >"$work/run"
awk "BEGIN { exit !($(first total_bytes_per_s "$work/advice") * 40 <= 1.1 * $(per_second wire_bytes)) }" || fail "$need: fan-out 1 is cheaper"

# Three nodes keep the defaults, which take milliseconds. Only figures from a smaller run are called scaled.
"$program" sim advise --nodes 3 --within 10ms >"$work/text"
grep -q '^Keep the defaults' "$work/text" && ! grep -q scaled "$work/text" || fail "$(cat "$work/text")"
"$program" sim advise --nodes 10000000 --within 2s >"$work/text"
grep -q 'scaled from a run of [0-9]* nodes' "$work/text" || fail "$(cat "$work/text")"

code=0
"$program" sim advise --nodes 15 --within 2s --sites 3 --budget 1kB >"$work/text" 2>"$work/error" || code=$?
[ $code = 1 ] || fail "exit code $code for a budget that is too small"
grep -q '^Nothing is in time and within the budget' "$work/text" || fail "$(cat "$work/text")"
[ -z "$(tail -n 1 "$work/text")" ] && [ -s "$work/error" ] && ! grep -q '{' "$work/text" || fail "a refusal looks like a configuration: $(cat "$work/text")"

# The budget that a refusal names is one that works.
budget=$(sed -n 's/.*raise the budget to \(.*\)\.$/\1/p' "$work/text")
"$program" sim advise --nodes 15 --within 2s --sites 3 --budget "$budget" >"$work/text" || fail "the budget '$budget' does not do"
