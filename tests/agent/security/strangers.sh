#!/bin/sh
# SPDX-License-Identifier: MIT
#
# A stranger holds a thousand connections to an agent and says nothing. The agents still notice a crash at once, newcomers still join through that
# agent, and it opens no more files than its limits allow.
AGENT="$1 agent"
hold=$2
. "$(dirname "$0")/../../lib/stage.sh"
need serf ss

start d1 1
first=$pid
start d2 2 --retry-join "$net.1"
second=$pid
start d3 3 --retry-join "$net.1"
watched() { # each keeps a connection to both others, and both ends are listed
    [ "$(ss -tnH state established "dst $net.0/24" 2>/dev/null | grep -c ':7946')" -ge 12 ]
}
within "all are watched" watched
"$hold" "$net.9" "$net.1" 7946 1000 >"$work/held" &
within "the stranger calls" has_line "$work/held" held

kill -9 "$second"
within "the crash is noticed" sees 1 d2 failed
within "the cause is known" grep -q process-gone "$work/d1.log" "$work/d3.log"
start d4 4 --retry-join "$net.1" --retry-interval 1s
within "a newcomer gets in" sees 1 d4 alive
files=$(find "/proc/$first/fd" -type l | wc -l)
[ "$files" -lt 400 ] || fail "$files open files"
