#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Types every command of doc/gossip.md, simulator.md and tuning.md, beside three real agents: pages_test.sh PROGRAM ROOT.
# Large clusters and long searches are scaled down, unless HEARSAY_LONG is set.
# shellcheck disable=SC2016 # backticks of Markdown
program=$(realpath "$1") root=$(realpath "$2")
# shellcheck disable=SC2034
AGENT="$program agent"
# shellcheck source=tests/lib/stage.sh
. "$root/tests/lib/stage.sh"
mkdir "$work/bin" && ln -s "$program" "$work/bin/hearsay" && cd "$work" || exit 1
export PATH="$work/bin:$PATH" HEARSAY_RPC_ADDR="$net.1:7373" HEARSAY_BUILD="${program%/*}"

# A quoted text may span lines.
sed "s/127\.0\.0\./$net./g" "$root/doc/gossip.md" "$root/doc/simulator.md" "$root/doc/tuning.md" | awk -F "'" '
    /^```/ { kind = substr($0, 4); next }
    kind == "sh" { sub(/  +#.*/, ""); quotes += NF - 1; printf "%s%s", $0, quotes % 2 ? " " : "\n" }' >commands
sed -n '/^## Who uses gossip/,/^## /p' "$root/doc/gossip.md" | grep -oE '`(\./dev demo|hearsay) [^`]*`' | tr -d '`' >>commands
grep -x 'hearsay sim search --seeds [0-9.]*' "$root/tests/README.md" >>commands
[ "$(wc -l <commands)" -ge 20 ] || fail "few commands: $(cat commands)"

# tests/demo/topics.sh runs the demos, so here their topics only have to exist.
# shellcheck disable=SC2046 # a list of topics
act 'the demos exist' "$root/examples/demo.sh" "$program" $(sed -n 's|^\./dev demo ||p' commands) help

start n1 1 --store
start n2 2 --store --retry-join "$net.1" --retry-interval 1s
start n3 3 --store --retry-join "$net.1" --retry-interval 1s
within 'the stores meet' sh -c 'hearsay kv status | grep -q n2'
act 'a repair' hearsay repair n2
hearsay kv tune --fanout 2 >all || fail 'tuning with eager copies'

scale() {
    [ -z "${HEARSAY_LONG:-}" ] || { cat && return; }
    sed -E '/ spread --nodes/s/$/ --trials 20/; s/,100000 / /; / cluster /s/--nodes [0-9]{3,}/--nodes 30/; / advise /s/--nodes [0-9]{4,}/--nodes 100/
        s/--seeds 1\.\.[0-9]+/--seeds 1..1 --nodes 3..5/; s/--mib [0-9]+/--mib 1/; s/ paper$/ paper --only rounds --trials 100/'
}

grep -v '^\./dev ' commands | scale >scaled
while read -r command; do
    nice sh -c "$command" </dev/null >out 2>&1 || fail "exit code of: $command"
    cat out >>all
done <scaled

shows() { # FILE PATTERN
    grep -q -e "$2" "$1" || fail "$1 lacks: $2"
}
sed -n '/^## What the model leaves out/,/^## /p' "$root/doc/simulator.md" >omissions
shows omissions "^| TCP's slow start |"
shows spread.svg '</svg>'
shows all 'all-to-all .* 999000 '
shows all '^indirect pings  *[1-9]'
shows all '^  repair  *0\.[0-9]* messages'
shows all '^Merkle repairs  *[1-9]'
shows all '^between sites  *[1-9]'
shows all 'Eager copies push new entries at once'
shows all 'fan-out 2 every 500 ms, eager copies off'
shows n1.log 'repair with n2: depth 0 in the Merkle tree, 0 entries differed'
