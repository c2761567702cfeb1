#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Sums up the last run of tests: summary.sh BUILD. It lists the tests that failed, and those that were skipped or left out with what they need.
set -eu
if [ -s "$1/left-out" ]; then
    awk -F '\t' '{ print "left out: " $1 ": needs " $2 }
        END { print "./dev test --all installs what these " NR " tests need, and runs them too." }' "$1/left-out"
fi
if [ -s "$1/meson-logs/times" ]; then # the second line of `times` has the children's user and system time
    awk -F '[ms ]+' 'NR == 2 { printf "The tests used %.0f s of CPU.\n", 60 * ($1 + $3) + $2 + $4 }' "$1/meson-logs/times"
fi
is_confined=0
unshare -m -n true 2>/dev/null || is_confined=1
awk -v is_confined=$is_confined '
    function field(key, text) {
        text = substr($0, index($0, "\"" key "\": \"") + length(key) + 5)
        return substr(text, 1, index(text, "\"") - 1)
    }
    { result = field("result"); name = field("name"); sub(/.* \/ |.*:/, "", name) }
    result == "OK" { passed++; next }
    result != "SKIP" { failed++; printf "failed: ./dev test \"%s\"\n", name; next }
    {
        skipped++
        reasons = ""
        for (rest = $0; match(rest, /skipped: [^\\]*/); rest = substr(rest, RSTART + RLENGTH)) {
            reason = "; " substr(rest, RSTART + 9, RLENGTH - 9)
            if (!index(reasons, reason)) reasons = reasons reason
        }
        printf "skipped: %s: %s\n", name, reasons ? substr(reasons, 3) : "see meson-logs/testlog.txt"
    }
    END {
        if (skipped && is_confined) print "Namespaces, mounts and containers need root with all capabilities, as in `docker run --privileged`."
        printf "%d passed, %d failed, %d skipped\n", passed, failed, skipped
    }' "$1/meson-logs/testlog.json"
