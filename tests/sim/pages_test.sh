#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Types every command of doc/gossip.md, simulator.md and tuning.md, beside three real agents: pages_test.sh PROGRAM ROOT. A JSON block
# becomes the file that the next command names. Large clusters and long searches are scaled down, unless HEARSAY_LONG is set.
program=$(realpath "$1") root=$(realpath "$2")
# shellcheck disable=SC2034
AGENT="$program agent"
# shellcheck source=tests/agent/lib.sh
. "$root/tests/agent/lib.sh"
mkdir "$work/bin" && ln -s "$program" "$work/bin/hearsay" && cd "$work" || exit 1
export PATH="$work/bin:$PATH" HEARSAY_RPC_ADDR="$net.1:7373" HEARSAY_BUILD="${program%/*}"

awk '/^```/ { kind = substr($0, 4); if (kind == "json") printf "" >"block" ++blocks; next }
     kind == "json" { print >"block" blocks }
     kind == "sh" { sub(/  +#.*/, ""); print blocks + 0, $0 }' "$root/doc/gossip.md" "$root/doc/simulator.md" \
    "$root/doc/tuning.md" >commands
[ "$(wc -l <commands)" -ge 20 ] || fail "few commands: $(cat commands)"

# The demos mostly wait, so they run beside the rest.
demos=''
sed -n 's|^[0-9]* \./dev demo ||p' commands | sort -u >topics
while read -r topic; do
    timeout 280 "$root/examples/demo.sh" "$program" "$topic" >"$topic.log" 2>&1 &
    demos="$demos $!"
done <topics
trap 'kill $demos 2>/dev/null; wait $demos; false; finish' INT TERM HUP

start web-7 7 --record web-7.tape
started web-7
act 'an agent records' hearsay leave --rpc-addr "$net.7:7373"
exits "$pid" 0
start n1 1 --store
start n2 2 --store --retry-join "$net.1" --retry-interval 1s
start n3 3 --store --retry-join "$net.1" --retry-interval 1s
within 'the stores meet' sh -c 'hearsay kv status | grep -q n2'
act 'a repair' hearsay repair n2

scale() {
    [ -z "${HEARSAY_LONG:-}" ] || { cat && return; }
    sed -E '/ spread --nodes/s/$/ --trials 20/; s/,100000 / /; / cluster /s/--nodes [0-9]{3,}/--nodes 30/; / advise /s/--nodes [0-9]{4,}/--nodes 100/
        s/--seeds 1\.\.[0-9]+/--seeds 1..1 --nodes 3..5/; s/--mib [0-9]+/--mib 1/; s/ paper$/ paper --only rounds --trials 100/'
}

grep -v '^[0-9]* \./dev ' commands | scale >scaled
while read -r block command; do
    scenario=$(echo "$command" | sed -n 's/.*--scenario \([a-z-]*\.json\).*/\1/p')
    [ -z "$scenario" ] || cp "block$block" "$scenario"
    # shellcheck disable=SC2086
    nice sh -c "$command" </dev/null >out 2>&1 || { kill $demos; wait $demos; fail "exit code of: $command"; }
    cat out >>all
done <scaled

status=0
for pid in $demos; do
    wait "$pid" || status=$?
done
[ $status = 0 ] || fail 'a demo failed'

shows() { # FILE PATTERN
    grep -q -e "$2" "$1" || fail "$1 lacks: $2"
}
shows spread.svg '</svg>'
shows all 'all-to-all .* 999000 '
shows all '^indirect pings  *[1-9]'
shows all '^  repair  *0\.[0-9]* messages'
shows all '^Merkle repairs  *[1-9]'
shows all '^between sites  *[1-9]'
shows all 'Eager copies push new entries at once'
shows n1.log 'repair with n2: depth 0 in the Merkle tree, 0 entries differed'
shows swim.log 'member-suspect .*3 relays'
shows swim.log '^ *n5 '
! grep -i 'frozen\|accepted connections' swim.log || fail 'the demo silences a host, and the diagnosis calls it frozen'
shows swim.log 'member-join .*(incarnation [2-9])'
shows indirect.log 'n2 .* only through relays\.'
shows repair.log 'repair with n[1-4]: depth [2-4] in the Merkle tree, [1-3] entr[a-z]* differed, [1-3] moved, [0-9]\{3,4\} bytes'
# With eager copies a write would need a small part of a round.
[ "$(grep -c 'all 16 have a write after \([1-9]\|[1-9][0-9]\)\.[0-9] rounds' modes.log)" = 3 ] || fail 'the three modes need rounds'
