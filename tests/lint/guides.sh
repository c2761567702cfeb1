#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Types the console blocks of the guides beside the three agents of the tutorial: guides.sh PROGRAM ROOT. A command must print the lines
# below it, apart from times and ids. "…" stands for further lines, or for the rest of a line. Only commands that look are repeated.
program=$(realpath "$1") root=$(realpath "$2")
AGENT="$program agent"
# shellcheck source=tests/agent/lib.sh
. "$root/tests/agent/lib.sh"
need_serf
command -v dig >/dev/null || skip 'dig is not installed'
mkdir "$work/bin" && ln -s "$program" "$work/bin/hearsay" && cd "$work" || exit 1
export PATH="$work/bin:$PATH" HEARSAY_RPC_ADDR="$net.1"
profile=lan

mask() { # also drops the progress that a slow command prints
    sed -E '/^ *[0-9]+ % /d; s/[0-9a-f]{12,}/ID/g; s/[0-9-]+T[0-9:]+Z/TIME/; s/\b[0-9.]+ ?(ms|s|m)\b/SPAN/g; s/ +/ /g; s/ $//; /^$/d' "$1"
}

# The shown output is a pattern of the shell, in which "…" is the only wildcard.
is_shown() { # STEP
    pattern=$(mask "$1.shown" | sed 's/[][*?\\]/\\&/g; s/…/*/')
    # shellcheck disable=SC2254
    case $(mask out) in $pattern) ;; *) return 1 ;; esac
}

prints() { # STEP; a command may fail only if the page shows its error
    sh "$1" >out 2>&1 </dev/null || grep -q '^hearsay [a-z ]*: ' "$1.shown" || return
    is_shown "$1"
}

follow() { # PAGE
    sed "s/127\.0\.0\./$net./g" "$root/doc/$1.md" | awk -v page="$1" '
        /^```/ { kind = substr($0, 4); next }
        kind != "console" { next }
        sub(/^\$ /, "") { step = sprintf("%s.%02d", page, ++count); print >step; printf "" >(step ".shown"); next }
        { print >(step ".shown") }'
    [ -e "$1.01" ] || fail "$1.md shows no command with its output"
    for step in "$1".[0-9][0-9]; do
        command=$(cat "$step")
        case $command in
        *' watch '*)
            sh -c "exec $command" >out 2>&1 &
            within "$1.md: $command" is_shown "$step"
            kill $!
            ;;
        cat* | dig* | *' members'* | *' list'* | *' status'* | *' checks') within "$1.md: $command" prints "$step" ;;
        *) act "$1.md: $command" prints "$step" ;;
        esac
    done
}

set -- --store --retry-join "$net.1" --event-handler 'item:app.conf=true'
start n1 1 "$@" --items-dir items1 --dns-addr "$net.1:8600" --event-handler 'user:deploy=cat >>deployed' --event-handler 'query:system=uname'
started n1
start n2 2 "$@" --items-dir items2 --tag role=web
start n3 3 "$@" --items-dir items3
awk '/^```$/ { exit } is_json; /^```json$/ { is_json = 1 }' "$root/doc/configuration.md" >agent.json

for page in operations cluster serf events store services items configuration gossip detection simulator upgrades; do
    follow $page
done
