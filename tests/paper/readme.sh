#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The figures of the pages on gossip and the simulator are those of a run: readme.sh PROGRAM ROOT. It repeats the commands that they name, and
# expects the same figures in the text, and the same pictures. claims.py checks the table of well-known claims.
set -eu
program=$1 root=$2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# spread NODES FLAGS…: one line of CSV per setting, without the head.
spread() {
    "$program" sim spread --nodes "$@" --format csv | tail -n +2
}

spread 10000 --mode push,pull,push-pull --fanout 1,3 --plot "$work/spread.svg" >/dev/null
spread 10,100,1000,10000 --mode push,pull,push-pull --plot "$work/growth.svg" >/dev/null

# The widest numbers, and every line of the head.
for flags in '--nodes 1000 --mode push,pull,push-pull,central,broadcast,all-to-all --trials 2' '--nodes 100000 --mode central --trials 1' \
    '--nodes 50 --mode push --timing timers --loss 0.9999 --trials 1 --incoming-limit 4000000000 --stop feedback-counter:200 --seed 18446744073709551615'; do
    # shellcheck disable=SC2086 # a list of flags
    "$program" sim spread $flags >"$work/table"
    ! grep -E '.{101}' "$work/table" || { echo "these lines of sim spread $flags are wider than 100 columns"; exit 1; }
done

spread 1000 --mode 'push, push-pull' --fanout 3 --timing timers >"$work/timers"
text=$(awk -F, '{ at[$2] = sprintf("%.1f", $11) } END { print "after " at["push"] " periods, push-pull after " at["push-pull"] }' "$work/timers")
tr '\n' ' ' <"$root/doc/simulator.md" | grep -qF -e "$text" || { echo "doc/simulator.md has other periods than: $text"; exit 1; }

for picture in spread.svg growth.svg; do
    cmp "$work/$picture" "$root/doc/$picture" || { echo "doc/$picture is not what this build draws: run ./dev pictures plots"; exit 1; }
done

[ -n "${HEARSAY_LONG:-}" ] || exit 0 # the rest takes a minute
"$program" sim paper --seed 1 --only lifeguard

# Each change of the protocol moves these figures a little, so the page gives their size.
"$program" sim paper --only rapid >"$work/links" || { cat "$work/links"; exit 1; }
awk 'NF > 3 && $(NF - 1) ~ /^[0-9]+$/ && $NF == "agrees" { theirs += $(NF - 2); ours += $(NF - 1); rows++ } END { exit !(rows == 3 && ours == 0 && theirs > 500 && theirs < 2000) }' \
    "$work/links" || { echo 'tests/README.md has other figures for bad links than:'; cat "$work/links"; exit 1; }
