#!/bin/sh
# SPDX-License-Identifier: MIT
#
# An agent's life on tape is the same when it is lived again; a changed tape differs, a damaged one is refused with the place.
# replay_test.sh PROGRAM
program=$1
# shellcheck disable=SC2034
AGENT="$program agent"
here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
# shellcheck source=tests/lib/stage.sh
. "$here/../lib/stage.sh"

secret=a-secret-of-the-store
start one 1 --record "$work/one.tape" --store --store-secret "$secret"
one=$pid
within 'one is up' "$program" info --rpc-addr "$net.1:7373"
start two 2 --join "$net.1" --store --store-secret "$secret"
within 'two is up' "$program" info --rpc-addr "$net.2:7373"
alive() {
    [ "$("$program" members --rpc-addr "$net.1:7373" --status alive --format json | grep -o '"name"' | wc -l)" = 2 ]
}
within 'they know each other' alive
"$program" event --rpc-addr "$net.1:7373" deploy 42 >"$work/event.log" || fail 'the event is sent'
"$program" tags --rpc-addr "$net.1:7373" --set role=witness >"$work/tags.log" || fail 'tags are set'
"$program" kv put --rpc-addr "$net.1:7373" motd 'be kind' || fail 'an entry is written'
kill -TERM "$one"
wait "$one"

"$program" sim replay --store-secret "$secret" "$work/one.tape" >"$work/same.log" || fail "the same life: $(cat "$work/same.log")"
grep -q '^the same: [0-9]* inputs' "$work/same.log" || fail "$(cat "$work/same.log")"

size=$(wc -c <"$work/one.tape")
head -c $((size - 3)) "$work/one.tape" >"$work/cut.tape"
code=0
"$program" sim replay --store-secret "$secret" "$work/cut.tape" 2>"$work/cut.log" || code=$?
{ [ "$code" = 2 ] && grep -q 'byte [0-9]' "$work/cut.log"; } || fail "a cut tape: $code, $(cat "$work/cut.log")"

# The digest of the last outputs is the end of the tape: another one is another life.
cp "$work/one.tape" "$work/other.tape"
printf 'xxxx' | dd of="$work/other.tape" bs=1 seek=$((size - 4)) conv=notrunc 2>"$work/dd.log"
code=0
"$program" sim replay --store-secret "$secret" "$work/other.tape" >"$work/other.log" 2>&1 || code=$?
{ [ "$code" = 1 ] && grep -q '^DIFFERS after input' "$work/other.log"; } || fail "another life: $code, $(cat "$work/other.log")"

echo nonsense >"$work/none.tape"
code=0
"$program" sim replay "$work/none.tape" 2>"$work/none.log" || code=$?
[ "$code" = 2 ] || fail "no tape: $code"

refused() { # TAPE PATTERN
    code=0
    "$program" sim replay --store-secret "$secret" "$1" 2>"$work/refused.log" || code=$?
    { [ "$code" = 2 ] && grep -q "$2" "$work/refused.log"; } || fail "$1, $2: $code, $(cat "$work/refused.log")"
}
for bytes in 0 5 12 13 14 20 $(seq 200 230); do # within the head, the options and their numbers
    head -c "$bytes" "$work/one.tape" >"$work/cut.tape"
    refused "$work/cut.tape" "is cut off at byte $bytes,"
done
mkfifo "$work/fifo"
refused "$work/fifo" 'is a pipe'
refused "$work" 'Is a directory'

# A restart keeps the last tape, and only that one. A link still leads to the new tape.
ln -s one.tape "$work/link.tape"
for name in one link; do
    cp "$work/one.tape" "$work/before.tape"
    start one 1 --record "$work/$name.tape"
    within 'one is up again' "$program" info --rpc-addr "$net.1:7373"
    not "$program" agent --node one --bind "$net.1" --record "$work/$name.tape" >"$work/second.log" 2>&1 || fail 'a second agent starts'
    kill -TERM "$pid"
    wait "$pid"
    cmp "$work/before.tape" "$work/one.tape.1" || fail "the last tape is lost with $name.tape"
    "$program" sim replay "$work/one.tape" >"$work/new.log" 2>&1 || fail "the new tape: $(cat "$work/new.log")"
done
{ [ -L "$work/link.tape" ] && [ ! -e "$work/one.tape.2" ]; } || fail "the tapes: $(ls -l "$work")"
