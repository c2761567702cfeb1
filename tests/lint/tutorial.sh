#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Types the commands of a page into one shell, at loopback addresses of its own: tutorial.sh PROGRAM PAGE. A block of text after a block
# of commands is what the last one prints. The test repeats a command that only looks until it prints that, as a reader would.
# Any other command runs once, when its agent answers. .ci/fresh.sh runs the blocks with ./dev.
program=$(realpath "$1") page=$(realpath "$2")
# shellcheck source=tests/agent/lib.sh
. "$(dirname "$0")/../agent/lib.sh"
mkdir "$work/build" && ln -s "$program" "$work/build/hearsay" && cd "$work" || exit 1
export HEARSAY_RPC_ADDR="$net.1"
# shellcheck disable=SC2317 # the page calls it; a failure shows the logs in this folder
mktemp() { echo "$work"; }

# Each command goes into the file command.N, and its output into expected.N. The lines of a timeline differ from run to run.
count=$(sed "s/127\.0\.0\./$net./g" "$page" | awk '
    /^```/ { kind = substr($0, 4); is_skipped = 0; next }
    kind == "sh" && /^\.\/dev / { is_skipped = 1 }
    kind == "sh" && !is_skipped { count += !is_continued; is_continued = /\\$/; sub(/  +#.*/, ""); print >("command." count) }
    kind == "text" && /./ && !/^..:..:/ { print >("expected." count) }
    END { print count + 0 }')
[ "$count" -ge 5 ] && ls expected.* >/dev/null || fail "the page has $count commands, or no output"

squeeze() {
    sed -E 's/ +/ /g; s/ $//' "$1"
}

prints() { # NUMBER
    sh "$work/command.$1" >"$work/out" 2>&1 </dev/null || return
    [ -e "$work/expected.$1" ] || return 0
    squeeze "$work/out" >"$work/printed"
    ! squeeze "$work/expected.$1" | grep -vxF -f "$work/printed"
}

agents=''
for number in $(seq "$count"); do
    command=$(cat "$work/command.$number")
    case $command in
    *'&') eval "$command" && agents="$agents $!" ;;
    cat* | 'hearsay members'* | 'hearsay kv get'* | 'hearsay why'* | 'hearsay status'* | 'hearsay doctor'* | 'hearsay spread'* | 'hearsay service list'*)
        within "$command" prints "$number"
        ;;
    hearsay*)
        address=$(sed -n 's/.*--rpc-addr \([^ ]*\).*/\1/p' "$work/command.$number")
        [ -z "$agents" ] || within "the agent of $command" "$program" info --rpc-addr "${address:-$HEARSAY_RPC_ADDR}"
        act "$command" prints "$number"
        ;;
    *) eval "$command" || fail "$command" ;;
    esac
done
for pid in $agents; do
    within 'the page leaves no agent running' not kill -0 "$pid"
done
