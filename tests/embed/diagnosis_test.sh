#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Programs answer `status`, `why` and `spread`, and do not see these queries: diagnosis_test.sh HEARSAY LIBRARY BINDING
# Runs without: iproute2 serf
hearsay=$1
export HEARSAY_LIBRARY="$2" PYTHONPATH="$3" PYTHONDONTWRITEBYTECODE=1
. "$(dirname "$0")/../lib/stage.sh"
rpc="--rpc-addr=$net.1:7373"

prints() { # PATTERN COMMAND…
    pattern=$1
    shift
    "$@" >"$work/out" 2>&1 || note_crash $? "$*"
    grep -q -e "$pattern" "$work/out"
}

shows() { # PATTERN COMMAND…
    within "the output shows: $*" prints "$@"
}

# Small answers make the list of problems take several pages.
member() {
    spawn "$2" python3 -u -c 'import hearsay, sys
node = hearsay.Node(sys.argv[1], bind=sys.argv[2], response_bytes_max=300)
node.join(sys.argv[3])
for event in node:
    print(event.type.name, event.name or event.member)' "$1" "$net.$2" "$net.1"
}

spawn agent "$hearsay" agent --node agent --bind "$net.1" "$rpc"
shows agent "$hearsay" members "$rpc"
member program 2
member 'victim "ü"' 3
victim=$!
shows 'MEMBER_JOIN victim' cat "$work/2.log"
"$hearsay" status "$rpc" >"$work/out" 2>&1 || fail "status fails in a healthy cluster"
"$hearsay" event "$rpc" deploy v1 >/dev/null
shows 'USER_EVENT deploy' cat "$work/2.log"
"$hearsay" spread "$rpc" deploy | grep -q '^program ' || fail "spread lacks the program"
kill -9 $victim
shows 'MEMBER_FAILED victim' cat "$work/2.log"
"$hearsay" why "$rpc" --all 'victim "ü"' | grep -q ' program ' || fail "why lacks the program"
shows '"program"' "$hearsay" status "$rpc" --format json
grep -q '"silent": *\[\]' "$work/out" || fail "the program counts as silent"
! grep QUERY "$work/2.log" || fail "an internal query has reached the program"
