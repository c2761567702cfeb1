#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Types the console blocks of the guides beside the three agents of the tutorial: guides.sh PROGRAM ROOT. A command must print the lines
# below it, apart from times and ids. "…" stands for further lines, or for the rest of a line. Only commands that look are repeated.
# The test changes only the loopback addresses, and where a page sleeps, it waits for the agents that the page has started.
# shellcheck disable=SC2016 # backticks of Markdown
program=$(realpath "$1") root=$(realpath "$2")
AGENT="$program agent"
# shellcheck source=tests/lib/stage.sh
. "$root/tests/lib/stage.sh"
need_serf
command -v dig >/dev/null || skip 'dig is not installed'
mkdir "$work/bin" && ln -s "$program" "$work/bin/hearsay" && cd "$work" || exit 1
export PATH="$work/bin:$PATH" HEARSAY_RPC_ADDR="$net.1"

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

have_met() { # the agents whose RPC addresses are in $agents
    for address in $agents; do
        hearsay status --rpc-addr "$address" | grep -q '^agent .*, ready' || return
        [ "$(hearsay members --rpc-addr "$address" --status alive | wc -l)" -ge "$(echo "$agents" | wc -w)" ] || return
    done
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
        'hearsay agent '*'&')
            eval "$command"
            agents="$agents $(sed 's/.*--rpc-addr \([^ ]*\).*/\1/' "$step")"
            ;;
        'sleep '*) within "$1.md: its agents meet" have_met ;;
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

eval "$(sed -n '/^## Start three agents/,/^```$/p' "$root/doc/tutorial.md" | sed "1,/^\`\`\`sh/d; \$d; /^sleep /d; s/127\.0\.0\./$net./g")"
agents="$net.1 $net.2 $net.3"
within 'the agents of the tutorial meet' have_met

sed -n '/^cat >on-event.sh/,/^END$/p' "$root/doc/events.md" | sh
for page in operations cluster serf events deploys store services items hubs configuration gossip tuning simulator upgrades; do
    agents=''
    follow $page
    case $page in
    events | store | services) within "$page.md leaves a healthy cluster" hearsay status ;;
    esac
done

# This guide starts an agent in another terminal.
command=$(sed -n '/^hearsay agent /,/^```$/p' "$root/doc/consul.md" | sed "/^\`\`\`/,\$d; s/127\.0\.0\./$net./g")
spawn n4 sh -c "exec $command"
agents=$net.4
within 'consul.md: its agent is ready' have_met
act 'consul.md: its agent leaves' hearsay leave --rpc-addr "$net.4"
wait $! || fail 'consul.md: its agent has failed'

room=$(grep -o 'may have [0-9]* bytes' "$root/doc/reference/handlers.md") || fail 'the reference does not say how large an event may be'
hearsay event large "$(printf %0600d 0)" 2>&1 | grep -qF "$room" || fail "the error of a large event does not say: $room"
