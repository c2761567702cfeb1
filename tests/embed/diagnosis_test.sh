#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Programs answer `status`, `why` and `spread`, and do not see these queries: diagnosis_test.sh HEARSAY LIBRARY BINDING
set -u
hearsay=$1
export HEARSAY_LIBRARY="$2" PYTHONPATH="$3" PYTHONDONTWRITEBYTECODE=1
folder=$(mktemp -d) || exit 1
net=127.$(($$ / 250 % 250 + 1)).$(($$ % 250 + 1)) # nobody else's addresses
rpc="--rpc-addr=$net.1:7373"

finish() {
    read -r children <"/proc/$$/task/$$/children"
    for pid in $children; do
        kill -9 "$pid" 2>/dev/null
    done
    rm -rf "$folder"
}
trap finish EXIT

fail() {
    echo "$1"
    tail -n 30 "$folder"/*
    exit 1
}

# shows PATTERN COMMAND…: the output of the command gets such a line within 60 seconds.
shows() {
    pattern=$1 deadline=$(($(date +%s) + 60))
    shift
    until "$@" 2>&1 | tee "$folder/out" | grep -q -e "$pattern"; do
        [ "$(date +%s)" -lt $deadline ] || fail "\`$*\` does not show $pattern"
        sleep 0.1
    done
}

# Small answers make the list of problems take several pages.
member() {
    exec python3 -u -c 'import hearsay, sys
node = hearsay.Node(sys.argv[1], bind=sys.argv[2], response_bytes_max=300)
node.join(sys.argv[3])
for event in node:
    print(event.type.name, event.name or event.member)' "$1" "$net.$2" "$net.1" >"$folder/$2.log" 2>&1
}

"$hearsay" agent --node agent --bind "$net.1" "$rpc" >"$folder/agent.log" 2>&1 &
shows agent "$hearsay" members "$rpc"
member program 2 &
member 'victim "ü"' 3 &
victim=$!
shows 'MEMBER_JOIN victim' cat "$folder/2.log"
"$hearsay" status "$rpc" >"$folder/out" 2>&1 || fail "status fails in a healthy cluster"
"$hearsay" event "$rpc" deploy v1 >/dev/null
shows 'USER_EVENT deploy' cat "$folder/2.log"
"$hearsay" spread "$rpc" deploy | grep -q '^program ' || fail "spread lacks the program"
kill -9 $victim
shows 'MEMBER_FAILED victim' cat "$folder/2.log"
"$hearsay" why "$rpc" --all 'victim "ü"' | grep -q ' program ' || fail "why lacks the program"
shows '"program"' "$hearsay" status "$rpc" --format json
grep -q '"silent": *\[\]' "$folder/out" || fail "the program counts as silent"
! grep QUERY "$folder/2.log" || fail "an internal query has reached the program"
