#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Pastes the blocks of a page into one shell, at loopback addresses of its own: tutorial.sh PROGRAM PAGE. Each block runs once, without a
# pause between its commands, and must print the block of text that follows it. Between blocks, where a reader pauses, the test waits until
# the agents agree, and for the command in a comment <!-- needs: COMMAND -->. It leaves out the blocks that build;
# .ci/fresh.sh runs those with ./dev.
program=$(realpath "$1") page=$(realpath "$2")
# shellcheck source=tests/lib/stage.sh
. "$(dirname "$0")/../lib/stage.sh"
mkdir "$work/build" && ln -s "$program" "$work/build/hearsay" && cd "$work" || exit 1
export HEARSAY_RPC_ADDR="$net.1"
# shellcheck disable=SC2317 # the page calls it; a failure shows the logs in this folder
mktemp() { echo "$work"; }

# Each block goes into the file block.N, and its output into expected.N. Only the widths of columns may differ.
# A sleep is left out: at the end of a block the test waits anyway, and elsewhere it would hide a race.
count=$(sed "s/127\.0\.0\./$net./g" "$page" | awk '
    /^```/ { kind = substr($0, 4); count += kind == "sh"; next }
    kind == "sh" && /^(\.\/dev|meson) / { kind = "" }
    kind == "sh" && !/^sleep / { print >("block." count) }
    kind == "text" && /./ { print >("expected." count) }
    sub(/^<!-- needs: /, "") && sub(/ -->$/, "") { print >("needs." (count + 1)) }
    END { print count + 0 }')
[ "$count" -ge 3 ] && ls expected.* >/dev/null || fail "the page has $count blocks, or no output"

squeeze() {
    sed -E 's/ +/ /g; s/ $//' "$1"
}

# Sets $agents to the RPC addresses of the running agents. Fails while one is being started.
find_agents() {
    agents=''
    read -r children <"/proc/$$/task/$$/children"
    for child in $children; do
        grep -q '^State:.[^Z]' "/proc/$child/status" || continue
        agents="$agents $(tr '\0' '\n' <"/proc/$child/cmdline" | sed -n '/^--rpc-addr$/{n;p;}' | grep .)" || return
    done
}

agents_agree() {
    find_agents || return
    for address in $agents; do
        "$program" members --rpc-addr "$address" >"$work/members" || return
        [ "$(grep -cvE ' (failed|left)' "$work/members")" = "$(echo "$agents" | wc -w)" ] || return
        "$program" status --rpc-addr "$address" | grep -q '^agent .*, ready' || return
    done
}

have_agents_ended() {
    find_agents && [ -z "$agents" ]
}

for number in $(seq "$count"); do
    [ -e "$work/block.$number" ] || continue
    within "the agents agree before block $number" agents_agree
    [ ! -e "$work/needs.$number" ] || within "what block $number needs" sh "$work/needs.$number"
    block=$(sed -E 's/  +#.*//; /^$|[&\\]$/!s/$/ || has_failed=1/' "$work/block.$number") has_failed=0
    eval "$block" >"$work/out" 2>&1 </dev/null
    [ $has_failed = 0 ] || fail "a command fails in: $(cat "$work/block.$number")"
    [ -e "$work/expected.$number" ] || continue
    squeeze "$work/out" >"$work/printed"
    ! squeeze "$work/expected.$number" | grep -vxF -f "$work/printed" || fail "the lines above are missing after: $(cat "$work/block.$number")"
done
within 'the page leaves no agent running' have_agents_ended
