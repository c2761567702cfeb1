#!/bin/sh
# SPDX-License-Identifier: MIT
#
# What the exit code of hearsay send means, with real agents: failed installs, members that are down, tags, withdrawals and restarts.
# shellcheck disable=SC2016 # handlers expand their variables themselves
HEARSAY=$1
AGENT="$1 agent"
# shellcheck source=tests/lib/stage.sh
. "$(dirname "$0")/../lib/stage.sh"
export HEARSAY_RPC_ADDR="$net.1:7373" work
install='item=while [ -e "$work/hold" ]; do touch "$work/held-$SERF_SELF_NAME"; sleep 0.1; done; cp "$HEARSAY_ITEM_PATH" "$work/$SERF_SELF_NAME-site/"'

joins() {
    start "$@" --items-dir "$work/$1" --event-handler "$install" --retry-join "$net.1" --retry-interval 200ms
    within "$1 joins" sh -c '"$1" members --status alive | grep -q "^$2 "' sh "$HEARSAY" "$1"
}

# says CODE PATTERN ARGUMENTS…
says() {
    wanted=$1 pattern=$2
    shift 2
    "$HEARSAY" "$@" >"$work/out" 2>&1
    [ $? -eq "$wanted" ] || fail "not exit code $wanted: $*"
    has_line "$work/out" "$pattern" || fail "no '$pattern': $*"
}

# sends CODE PATTERN TEXT FLAGS…
sends() {
    code=$1 pattern=$2
    echo "$3" >"$work/app"
    shift 3
    says "$code" "$pattern" send "$work/app" "$@"
}

holds() {
    [ "$(cat "$work/$1")" = "$2" ]
}

has_problem() {
    "$HEARSAY" status --rpc-addr "$net.2:7373" 2>&1 | grep -q 'app is not installed'
}

mkdir "$work/a-site" "$work/c-site"
start a 1 --items-dir "$work/a" --event-handler "$install"
joins b 2 --tag ring=1 --event-handler 'judge:app=grep -qv hang || sleep 600'
b=$pid
joins c 3 --tag ring=10 --items-max-age 1h
c=$pid

# ---- a failed install shows, also after a restart, and can be repeated
sends 1 '^b +install-failed .*exit status 1: cp: ' one
holds c-site/app one || fail "send ended before the handlers"
says 0 '^app .* install-failed' items --rpc-addr "$net.2:7373"
within "status tells" has_problem
kill -9 $b
exits $b 137
joins b 2 --tag ring=1 --event-handler 'judge:app=grep -qv hang || sleep 600'
b=$pid
within "status tells after a restart" has_problem
sends 0 '^1 of 1 nodes have app' canary --tag ring=10
says 1 'the install failed on b' items retry app
mkdir "$work/b-site"
says 0 '^2 of 2 nodes have app' items retry app
holds b-site/app one || fail "retry did not install"
within "the problem ends" not has_problem

# ---- a judge that hangs does not hold up the next version
sends 0 . hang --no-wait
within "b judges it" sh -c '"$1" spread app | grep -Eq "^b +checking"' sh "$HEARSAY"
sends 0 '^b +kept' two

# ---- some nodes first
sends 0 '^1 of 1 nodes have app' three --tag ring=1
holds b-site/app three || fail "the chosen node lacks it"
for file in a/app a-site/app c/app c-site/app; do
    holds $file two || fail "$file has changed"
done
sends 1 'no node .* matches --tag' four --tag ring=2
sends 2 'key=regexp' four --tag ring
"$HEARSAY" tags --set ring=2 --rpc-addr "$net.3:7373" >/dev/null || fail "cannot set a tag"
within "a node that gets the tag installs it" holds c-site/app four

# ---- a handler that a crash interrupted runs again; members that are down
touch "$work/hold"
sends 0 . five --keep --no-wait
within "the handler of c runs" test -e "$work/held-c"
kill -9 $c
exits $c 137
mv "$work/c-site" "$work/c-old"
rm "$work/hold"
says 1 'c is down' items retry app
says 0 '^c +failed' items retry app --ignore-failed
within "the old handler ends" flock -n "$work/c" true
mkdir "$work/c-site"
joins c 3 --items-max-age 1s
c=$pid
within "c installs it after the restart" holds c-site/app five
says 0 '"name":"app",.*"keep":true' items --format json

# ---- a withdrawal reaches a node that was down
kill -9 $c
exits $c 137
says 1 'knows no such item' items withdraw none
says 0 '^2 of 3 nodes have removed app' items withdraw app --ignore-failed
[ ! -e "$work/a/app" ] || fail "the sender keeps the withdrawn file"
[ ! -e "$work/b/app" ] || fail "b keeps the withdrawn file"
holds c/app five || fail "a kept item expired"
joins c 3
within "c removes it" test ! -e "$work/c/app"
within "c logs it" has_line "$work/c.log" 'Removed item app .*withdrawn'
[ -z "$("$HEARSAY" items)" ] || fail "the list is not empty"
says 0 '^app .* withdrawn' items --all
sends 0 '^3 of 3 nodes have app' six --keep

# ---- the end of a --keep, and hosts that have no handler, reject a file, miss one or have left
start d 4 --items-dir "$work/d" --items-max-age 1s --leave-on-term --retry-join "$net.1" --retry-interval 200ms \
    --event-log "$work/events" --event-handler 'judge:bad=echo checked; cat; false' \
    --event-handler 'item:key=echo checked; cat "$HEARSAY_ITEM_PATH"; false'
within "d gets what is kept" test -e "$work/d/app"
says 0 '^d +kept .*no handler' items retry app
says 0 '^app .*no handler' items --rpc-addr "$net.4:7373"
sends 1 '^d +rejected .*checked \| secret-one' secret-one --name bad --keep
sends 1 '^d +install-failed .*checked \| secret-two' secret-two --name key --keep
for text in 'lacks the item bad: a judge rejected it' 'key is not installed: .*exit status 1'; do
    within "status names the file" sh -c '"$1" status | grep -q "$2"' sh "$HEARSAY" "$text"
    within "so does the event log" has_line "$work/events" "$text"
done
within "the log has the reason" has_line "$work/d.log" 'rejected: checked \| secret-one'
within "the log has the cause" has_line "$work/d.log" 'exit status 1: checked \| secret-two'
"$HEARSAY" debug - | gzip -d >"$work/debug"
has_line "$work/debug" 'key is not installed' || fail "the archive lacks the problem"
not grep -aE 'secret-(one|two)' "$work/debug" "$work/events" || fail "a script's output is given away"
kill -TERM "$pid"
exits "$pid" 0
sends 0 '^d +left' seven
has_line "$work/out" 'earlier version was sent with --keep' || fail "no warning"
sends 0 . one --name ring --keep --tag ring=1
sends 0 'earlier version was sent with --keep' two --name ring --tag 'ring=1|2'

# ---- retry covers a version that has expired on the asking agent
start e 5 --items-dir "$work/e" --items-max-age 1s --tag canary=yes --retry-join "$net.1" --retry-interval 200ms
within "e gets what is kept" test -e "$work/e/bad"
rm -r "$work/b-site"
sends 1 '^b +install-failed' one --name conf --tag ring=1
within "it expires on e" sh -c '"$1" items --all --rpc-addr "$2" | grep -q "^conf .* dropped "' sh "$HEARSAY" "$net.5:7373"
sends 0 '^e +kept' two --name conf --keep --tag canary=yes
says 1 'the install failed on b' items retry conf --rpc-addr "$net.5:7373"

# ---- a file that changes while it is read
truncate -s 200M "$work/growing"
while echo more >>"$work/growing"; do sleep 0.01; done &
says 1 'changed while it was read' send "$work/growing"
[ ! -e "$work/a/growing" ] || fail "a changing file was sent"
