#!/bin/sh
# SPDX-License-Identifier: MIT
#
# What a user can get wrong with the spread model: one line on stderr that names the flag, exit code 2, nothing on stdout.
set -eu
program=$1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# wrong PATTERN ARGUMENTS…
wrong() {
    pattern=$1 code=0
    shift
    "$program" sim "$@" >"$work/out" 2>"$work/err" || code=$?
    [ "$code" -eq 2 ] || { echo "exit code $code instead of 2 for: $*"; exit 1; }
    [ "$(wc -l <"$work/err")" -eq 1 ] && [ ! -s "$work/out" ] || { echo "not one line for: $*"; exit 1; }
    grep -q -e "$pattern" "$work/err" || { cat "$work/err"; echo "for: $*"; exit 1; }
}

wrong "no command 'spred'" spred
wrong 'it must be push, pull' spread --mode shout
wrong '2 to 10000000' spread --nodes 1
wrong '2 to 10000000' spread --nodes 10000001
wrong 'nobody calls itself' spread --nodes 3 --fanout 3
wrong 'from 0 to below 1' spread --loss 1
wrong 'as in age:2' spread --stop age
wrong 'must be table, json or csv' spread --format xml
wrong 'must be rounds or timers' spread --timing clocks
wrong 'no flag --rounds' spread --rounds 3
wrong 'give the number of nodes and the time' advise --nodes 10
wrong 'give a time' advise --nodes 10 --within 3x
wrong 'as in --sites 3' advise --nodes 10 --within 3s --budget 1MB
wrong 'as in 5MB or 40Mbit' advise --nodes 10 --within 3s --sites 2 --budget 1Mb
wrong 'add up to --nodes' advise --nodes 10 --within 3s --sites 5,4
wrong 'add up to --nodes' advise --nodes 10 --within 3s --sites 5,5,
wrong '1 to 10' advise --nodes 10 --within 3s --sites 11
wrong '100 to 1000000' paper --trials 1
wrong 'it must be all, rounds' paper --only round
wrong 'it must be all, rounds' paper --only swim,
