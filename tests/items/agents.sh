#!/bin/sh
# SPDX-License-Identifier: MIT
#
# hearsay send and hearsay spread with real agents: handlers, judges, limits, a full disk, a killed agent and wrong use.
# shellcheck disable=SC2016 # handlers expand their variables themselves
HEARSAY=$1
AGENT="$1 agent"
# shellcheck source=tests/lib/stage.sh
. "$(dirname "$0")/../lib/stage.sh"
export HEARSAY_RPC_ADDR="$net.1:7373" work
key=$("$HEARSAY" keygen)

joins() {
    start "$@" --encrypt "$key" --retry-join "$net.1" --retry-interval 1s --coalesce-period 0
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

start a 1 --items-dir "$work/a" --encrypt "$key"
a=$pid
joins b 2 --items-dir "$work/b" --items-max-mib 5 --event-log "$work/events" --event-handler 'judge:config=grep -q good' \
    --event-handler 'item=read -r path; [ "$path" = "$HEARSAY_ITEM_PATH" ] && echo "$HEARSAY_ITEM_NAME $(wc -c <"$path")" >>"$work/handled"'
b=$pid
joins plain 3 --event-handler 'user:config=cat >>"$work/plain"'

head -c 3000001 /dev/urandom >"$work/app"
says 0 '^2 of 3 nodes have app ' send "$work/app"
cmp "$work/app" "$work/b/app" || fail "b has other bytes"
within "the handler gets the path" has_line "$work/handled" '^app 3000001$'
shows() { # PATTERN [ITEM]; a member that stalls misses one round of questions
    "$HEARSAY" spread ${2:+"$2"} >"$work/out" && has_line "$work/out" "$1"
}
within "b keeps it" shows '^b +kept +100 %'
within "plain keeps no items" shows '^plain +off' app
says 0 '"size": 3000001' spread --format json app
says 0 'nodes have' send /dev/null --name '$(false) "x"'
within "a name stays text" has_line "$work/handled" '^\$\(false\) "x" 0$'

# ---- judges; small files also reach agents without a folder
(umask 077 && echo good secret >"$work/secret")
says 0 'nodes have config' send "$work/secret" --name config
chmod 640 "$work/secret"
echo of a group >>"$work/secret"
says 0 'nodes have config' send "$work/secret" --name config
echo good piped secret | "$HEARSAY" send - --name config >"$work/out" 2>&1 || fail "a pipe cannot be sent"
echo good >"$work/config"
chmod 644 "$work/config"
says 0 'nodes have config' send - --name config <"$work/config"
within "a small file arrives as a large event" has_line "$work/plain" '^good$'
not has_line "$work/plain" secret || fail "a private file became a large event"
echo bad >"$work/config"
says 1 '^b +rejected' send "$work/config"
[ "$(cat "$work/b/config")" = good ] || fail "a rejected item replaced the valid one"
within "the event log tells" has_line "$work/events" '"event":"item-rejected".*"name":"config"'
[ "$(grep -c '^config' "$work/handled")" -eq 4 ] || fail "the handler saw a rejected item"
not has_line "$work/events" large-event || fail "b got a small file twice"

# ---- limits
says 0 'nodes have next' send "$work/app" --name next
[ ! -e "$work/b/app" ] || fail "the oldest item did not make room"
cat "$work/app" "$work/app" >"$work/huge"
says 1 '^b +dropped .*larger than items_max_mib' send "$work/huge"
says 1 'raise its --items-max-mib' send "$work/huge" --rpc-addr "$net.2:7373"

# ---- wrong use
for name in ../x /x a/b .. .hearsay ''; do
    says 2 'no slash' send "$work/app" --name "$name"
done
says 1 'start it with --items-dir' send "$work/app" --rpc-addr "$net.3:7373"
says 1 'No such file' send "$work/none"
says 1 'pack it with tar' send "$work"
truncate -s 1073741825 "$work/sparse"
says 1 'larger than 1 GiB' send "$work/sparse"
says 1 'another node uses it' agent --node x --bind "$net.9" --rpc-addr "$net.9:7373" --items-dir "$work/a"

# ---- a killed agent gets what it missed, and runs no handler again
kill -9 $b
wait $b 2>/dev/null
says 0 '^[0-9a-f]{64}$' send "$work/config" --name missed --no-wait
joins b 2 --items-dir "$work/b" --event-handler 'item=echo "$HEARSAY_ITEM_NAME" >>"$work/again"'
within "b catches up" has_line "$work/again" '^missed$'
not has_line "$work/again" '^next$' || fail "a kept item was handled again"

# ---- a disk that takes no large file, for a while
trap '' XFSZ
AGENT="prlimit --fsize=1000000:unlimited $AGENT"
joins full 4 --items-dir "$work/full"
says 1 '^full +waiting .*cannot store it' send "$work/app" --name late
says 1 'the agent cannot write' send "$work/app" --rpc-addr "$net.4:7373"
within "the agent reports it" has_line "$work/full.log" 'lacks the item late'
prlimit --pid "$pid" --fsize=unlimited
within "the agent tries again" cmp "$work/app" "$work/full/late"
within "nothing is left of the failed send" sh -c '! ls "$work"/full/.hearsay/spool*'

rm -r "$work/a" "$work/b"
says 0 '^3 of 4 nodes have anew' send "$work/config" --name anew

says 0 '^All 10 nodes have the item' sim items --nodes 10 --mib 1 --liars 2 --crashes 2
kill -TERM $a
exits $a 0
