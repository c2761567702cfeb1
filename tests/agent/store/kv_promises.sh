#!/bin/sh
# SPDX-License-Identifier: MIT
#
# What doc/reference/store.md promises about agents that lack entries, have a wrong clock or a full disk, as commands and HTTP show it.
# shellcheck source-path=SCRIPTDIR
HEARSAY=$1
AGENT="$1 agent"
. "$(dirname "$0")/../../lib/stage.sh"
. "$(dirname "$0")/../kv_lib.sh"

# serves NUMBER FLAGS…: an agent with a disk and HTTP
serves() {
    at=$1
    shift
    stores "a$at" "$at" --http-addr "$net.$at:7380" --data-dir "$work/d$at" --retry-interval 100ms "$@"
}

# answers STATUS PATTERN PATH [FLAGS of curl]
answers() {
    wanted=$1 pattern=$2 path=$3
    shift 3
    [ "$(curl -s -o "$work/out" -w '%{http_code}' "$@" "http://$net.$at:7380$path")" = "$wanted" ] &&
        tr -d '\n' <"$work/out" | grep -Eq -- "$pattern"
}

stop() {
    kill -9 "$1"
    wait "$1" 2>/dev/null
}

is_filling() {
    [ "$(figure entries)" -gt 0 ]
}

# ---- an agent that has met nobody, and one that is being filled ----
serves 2 --retry-join "$net.9" --set repair_bytes_per_second=2000
a2=$pid
wrong 1 'met no other member' kv get k1
answers 503 'met no other member' '/v1/kv/?keys' || fail "a list of an agent that has met nobody"
stop $a2
serves 1
a1=$pid
seq 3000 | sed "s/.*/{\"key\":\"k&\",\"value\":\"$(printf '%0150d' 7 | base64 -w0)\"}/" | kv import - >/dev/null || fail "import"
serves 2 --retry-join "$net.1" --set repair_bytes_per_second=2000
a2=$pid
within "the first entries come" is_filling
at=1
kv backup "$work/backup" | grep -qx '3000 entries backed up' || fail "the source is complete while it fills another agent"
at=2
wrong 1 'lacks entries.*no backup was written' kv backup --timeout 100ms "$work/backup"
has_line "$work/backup" '"entries":3000' || fail "the older backup stays"
wrong 1 'lacks entries.*nothing was restored' kv restore --exact --timeout 100ms "$work/backup"
for command in list export; do
    wrong 1 'may be incomplete: .*lacks entries' kv $command
    has_line "$work/out" 'k[0-9]' || fail "$command prints what is there"
done
figure incomplete | grep -q 'lacks entries' || fail "kv status"
answers 503 'lacks entries' '/v1/kv/?keys' || fail "a list over HTTP"
answers 200 '"k[0-9].*"complete":false' '/v1/kv/?keys&partial' || fail "a partial list"
within "it is not ready" answers 503 'store' /readyz
"$HEARSAY" kv watch --after 0 --rpc-addr "$net.2:7373" >"$work/watch" 2>&1 &
curl -sN "http://$net.2:7380/v1/kv/?watch&index=0" >"$work/stream" &
within "a watcher hears of it" has_line "$work/watch" 'listed: entries may be missing'
within "a stream says it" has_line "$work/stream" '"complete":false'
stop $a2
serves 2 --retry-join "$net.1"
kv backup "$work/waited" 2>/dev/null | grep -qx '3000 entries backed up' || fail "a backup waits for the rest"

# ---- writers, searches and conditions ----
kv get --detailed k1 | grep -Eqx 'writer +a1' || fail "kv get names the writer"
kv list k2999 | grep -Eq 'Z +a1$' || fail "kv list names time and writer"
answers 200 '"k1299"[^{]*"writer":"a1"[^{]*"more":true,"next":"azEyOTk="' '/v1/kv/?keys&match=K+299&limit=1' || fail "a search"
answers 200 '\[\{"key":"k2299"' '/v1/kv/?keys&match=299&after_base64=azEyOTk%3D' || fail "its next page"
kv put lock first || fail "put"
for header in 'If-Match: "1"' 'if-none-match: *' 'If-Unmodified-Since: Sat, 01 Jan 2000 00:00:00 GMT' 'Content-Range: bytes 1-2/3'; do
    answers 400 'equal only eventually' /v1/kv/lock -X PUT -d xx -H "$header" || fail "PUT with $header"
    answers 400 'nothing was changed' /v1/kv/lock -X DELETE -H "$header" || fail "DELETE with $header"
done
answers 200 '^first$' /v1/kv/lock -H 'If-None-Match: "1"' || fail "the entry is as it was"
change=$(figure change)
for i in 1 2 3; do
    kv put often $i || fail "put"
done
kv put last 1 || fail "put"
curl -sN "http://$net.2:7380/v1/kv/?watch&index=$change" >"$work/stream" &
within "the changes come" has_line "$work/stream" '"last"'
[ "$(grep -c '"often"' "$work/stream")" = 1 ] || fail "a key that changed three times comes once"

# ---- a backup during writes, an unconfirmed write, an agent that is behind, and a forgotten writer ----
(while [ ! -e "$work/busy" ]; do kv put k1500 new; done) &
kv backup "$work/busy" >/dev/null || fail "a backup while the store is in use"
[ "$(grep -c '"key":"k[0-9]' "$work/busy")" = 3000 ] || fail "it has each key once"
serves 7
a7=$pid
wrong 1 'not confirmed in time' kv put --copies 2 --timeout 100ms unsure 1
serves 8 --retry-join "$net.7" --set store_value_max=4
within "the unconfirmed write spreads" has unsure 1
within "a8 is ready" answers 200 true /readyz
at=7
kv put wide 'too large for a8' || fail "put"
at=8
within "a list says that a8 is behind" answers 200 '"unsure".*"complete":false' '/v1/kv/?keys'
answers 200 true /readyz || fail "it stays ready"
began_s=$(date +%s)
not kv list >"$work/out" 2>&1 || fail "kv list succeeds"
[ "$(date +%s)" -ge $((began_s + 4)) ] || fail "kv list waits first"
stop $a7
stop $pid
serves 8
kv get --detailed unsure | grep -Eq '^writer +unknown' || fail "a8 no longer knows the writer"

# ---- a clock that is two hours ahead, and right after a restart ----
. "$(dirname "$0")/../../lib/wrong_clock.sh"
AGENT="$faked FAKETIME=+7200 $HEARSAY agent"
serves 3
AGENT="$HEARSAY agent"
kv put contested older || fail "put"
kv put --ttl 1h lease 1 || fail "put"
written_s=$(date +%s)
act "join" "$HEARSAY" join --rpc-addr "$net.3:7373" "$net.1"
within "an agent that refuses writes is not ready" answers 503 'clock' /readyz
wrong 1 clock kv put refused 1
at=1
within "a1 holds the entry that is dated ahead" has contested older
stop $pid
kv put contested newer || fail "put"
serves 3 --retry-join "$net.1"
within "the later write wins" has contested newer
at=1
within "what the wrong clock wrote spreads" has lease 1
ends_ms=$(kv export lease | sed 's/.*"expires_ms":\([0-9]*\).*/\1/')
[ "$ends_ms" -gt $(((written_s + 10700) * 1000)) ] && [ "$ends_ms" -le $(((written_s + 10802) * 1000)) ] || fail "an entry keeps its expiry"
stop $a1

# ---- a stored sample with a note about the key "gone", on the day on which it was made ----
mkdir "$work/d5" "$work/d6"
cat "$(dirname "$0")/../samples/store-2-notes.db" >"$work/d5/store.db"
cat "$(dirname "$0")/../samples/store-2-before-notes.db" >"$work/d6/store.db"
AGENT="$faked FAKETIME=$(printf %+d $((1798161436 - $(date +%s)))) $HEARSAY agent"
serves 5
serves 6 --set leave_propagate_ms=60000
AGENT="$HEARSAY agent"
has gone old || fail "the older copy has the key"
act "join" "$HEARSAY" join --rpc-addr "$net.6:7373" "$net.5"
within "the note deletes the key" answers 404 'no such key' /v1/kv/gone
has kept 1 || fail "the other key stays"
kill -INT $pid
within "an agent that leaves is not ready" answers 503 leaving /readyz

# ---- a stored sample in which only a lasting note is left of "gone", a year later ----
mkdir "$work/d10" "$work/d11"
cat "$(dirname "$0")/../samples/store-2-lasting.db" >"$work/d10/store.db"
cat "$(dirname "$0")/../samples/store-2-before-notes.db" >"$work/d11/store.db"
AGENT="$faked FAKETIME=$(printf %+d $((1830000000 - $(date +%s)))) $HEARSAY agent"
serves 10
has kept 1 || fail "the sample has its key"
serves 11
AGENT="$HEARSAY agent"
has gone old || fail "the older copy has the key"
act "join" "$HEARSAY" join --rpc-addr "$net.11:7373" "$net.10"
within "the lasting note deletes the key" answers 404 'no such key' /v1/kv/gone
has kept 1 || fail "the other key stays"

# ---- a stored sample in which the note of "gone" is kept for absent members, an hour later ----
# Its bucket has 30 newer lasting notes. A small store keeps 16 ordinary ones there, so only that mark lets it reach a new host.
mkdir "$work/d12" "$work/d14"
cat "$(dirname "$0")/../samples/store-2-for-absent.db" >"$work/d12/store.db"
cat "$(dirname "$0")/../samples/store-2-before-notes.db" >"$work/d14/store.db"
AGENT="$faked FAKETIME=$(printf %+d $((1799146270 - $(date +%s)))) $HEARSAY agent"
serves 12 --set store_entries_max=1000 --set forget_after_ms=20000
a12=$pid
has kept 1 || fail "the sample has its key"
serves 14
has gone old || fail "the older copy has the key"
serves 13 --retry-join "$net.12" --set forget_after_ms=20000
AGENT="$HEARSAY agent"
within "a new host copies the sample" answers 200 true /readyz
stop $a12
act "join" "$HEARSAY" join --rpc-addr "$net.14:7373" "$net.13"
at=14
within "the note for absent members deletes the key" answers 404 'no such key' /v1/kv/gone
has kept 1 || fail "the other key stays"

# ---- starts on a full disk: the first one, after a crash, and without a free inode ----
mkdir "$work/d4"
mount -t tmpfs -o size=2m,nr_inodes=30 none "$work/d4" 2>/dev/null || exit 0
trap 'status=$?; umount -l "$work/d4"; (exit $status); finish' EXIT
for case in first crashed inodes; do
    cat /dev/zero >"$work/d4/filler" 2>/dev/null
    [ $case != inodes ] || seq -f "$work/d4/filler%g" 30 | xargs touch 2>/dev/null
    serves 4 --retry-join "$net.2"
    within "$case: it reports the disk" answers 503 'disk' /readyz
    [ $case = first ] || has kept 1 || fail "$case: it serves reads"
    within "$case: it takes part" answers 200 '"a2"' /v1/members
    head -c 1000000 /dev/zero >"$work/large"
    [ $case = crashed ] || wrong 1 'the disk is full' kv put large --file "$work/large"
    rm "$work/d4"/filler*
    within "$case: it recovers without a write" answers 200 true /readyz
    kv put kept 1 || fail "$case: put"
    kill -s "$([ $case = first ] && echo KILL || echo TERM)" $pid
    wait $pid 2>/dev/null
done
exit 0
