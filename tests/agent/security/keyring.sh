#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The cluster's keys from the command line: lists of many keys are complete, a rotation leaves one key, whoever was started with a data folder
# still has it after a restart, and the command warns of those who will not.
HEARSAY=$1
AGENT="$HEARSAY agent"
. "$(dirname "$0")/../../lib/stage.sh"

keys() { # FROM WORD…: standard output into $work/keys, the rest into $work/warnings
    from=$1
    shift
    "$HEARSAY" keys --rpc-addr "$net.$from:7373" "$@" >"$work/keys" 2>"$work/warnings"
}
alive() { # FROM NUMBER
    [ "$("$HEARSAY" members --rpc-addr "$net.$1:7373" --status alive 2>/dev/null | wc -l)" -eq "$2" ]
}
listed() { # FROM NUMBER: so many keys, each on both members
    keys "$1" list && [ "$(grep -c '\[2/2\]' "$work/keys")" -eq "$2" ] && [ "$(grep -c '\[./' "$work/keys")" -eq "$2" ]
}

"$HEARSAY" keygen >"$work/key"
kept() { # NUMBER
    start "k$1" "$1" --encrypt "@$work/key" --data-dir "$work/d$1" --retry-join "$net.1" --retry-join "$net.2"
}
kept 1
kept 2
second=$pid
within "two meet" alive 1 2
within "two meet" alive 2 2

# As many keys as a ring holds: a full list fits into one answer.
for _ in 1 2 3 4 5 6 7 8 9 10 11 12 13 14; do
    act "a key is installed" keys 1 install "$("$HEARSAY" keygen)"
    [ ! -s "$work/warnings" ] || fail "nobody loses a key, so there is no warning: $(cat "$work/warnings")"
done
act "all 15 keys are listed" listed 1 15
[ ! -s "$work/warnings" ] || fail "a complete list needs no remark: $(cat "$work/warnings")"
act "the keys are rotated" keys 1 rotate
act "one key is left" listed 2 1
new=$(sed -n 's/ *\[2.*//p' "$work/keys")
[ "$new" != "$(cat "$work/key")" ] || fail "the old key is still used"

# A restart with the old key on the command line: the rotated one counts.
kill -9 $second
wait $second 2>/dev/null
has_line "$work/d2/snapshot" '^query-clock: [3-9][0-9]' || fail "the snapshot does not have the time of the rotation's queries"
kept 2
second=$pid
within "a restarted member is back" alive 2 2
listed 2 1 || fail "the restarted member has removed keys again: $(cat "$work/keys")"
has_line "$work/k2.log" 'has been replaced by a rotation' || fail "the log says which keys are used"
[ "$(stat -c %a "$work/d2/keyring.json")" = 600 ] || fail "others may read the keyring"
grep -qF "$new" "$work/d2/keyring.json" || fail "the new key is kept"

# Another key on the command line is what the administrator wants now: it comes first, and the kept ones still open what the others send.
cp "$work/key" "$work/old"
"$HEARSAY" keygen >"$work/key"
act "the next key is installed" keys 1 install "$(cat "$work/key")"
kill -9 $second
wait $second 2>/dev/null
kept 2
within "it is still a member" alive 2 2
tr -d '[:space:]"[]' <"$work/d2/keyring.json" | cut -d, -f1 | grep -qxF "$(cat "$work/key")" || fail "the given key is the first"

# Who missed a rotation learns why it cannot join.
start late 5 --encrypt "@$work/old" --retry-join "$net.1"
within "the reason" has_line "$work/late.log" 'Join failed: .*could decrypt the message: the cluster may have a newer key'
kill -9 "$pid"

# Without a folder a change is lost with the process, and the command says so before it makes it.
start m3 3 --encrypt "@$work/key"
within "a third agent answers" alive 3 1
for deed in "install $(cat "$work/old")" "use $(cat "$work/old")" rotate; do
    # shellcheck disable=SC2086 # a verb and a key
    act "$deed" keys 3 $deed
    grep -q 'memory only: m3\..*--data-dir' "$work/warnings" || fail "no warning at $deed: $(cat "$work/warnings")"
done

# The cluster returned to the first key while an agent was down. The agent tries that key only if its file was written after its keyring.
start back 6 --encrypt "@$work/old" --data-dir "$work/d6"
within "it answers" alive 6 1
act "a rotation alone" keys 6 rotate
kill -9 "$pid"
wait "$pid"
start first 7 --encrypt "@$work/old"
within "the cluster answers" alive 7 1
touch -d '1 hour ago' "$work/old"
start back 6 --encrypt "@$work/old" --data-dir "$work/d6" --join "$net.7"
exits "$pid" 1
has_line "$work/back.log" 'touch the file and restart' || fail "no advice about a key file that is older than the keyring"
touch "$work/old"
start back 6 --encrypt "@$work/old" --data-dir "$work/d6" --join "$net.7"
within "it joins with the given key" alive 7 2
within "it saves that key first" sh -c "sed -n 2p '$work/d6/keyring.json' | grep -qFf '$work/old'"
alive 6 2 || fail "--join has ended the agent"

# Half-introduced encryption is a problem, and an agent that sends plaintext is not called encrypted.
for half in 8:incoming:accepts:true 9:outgoing:sends:false; do
    IFS=: read -r number option verb is_encrypted <<END
$half
END
    start "h$number" "$number" --encrypt "@$work/old" --set "verify_$option=0"
    within "verify_$option=0 is reported" has_line "$work/h$number.log" "problem encryption-unfinished: .* but $verb plaintext"
    has_line "$work/h$number.log" "Encrypted: $is_encrypted" || fail "the banner with verify_$option=0"
done

# A ring edited by hand with one key twice: removed is removed.
twice=$("$HEARSAY" keygen)
printf '["%s", "%s", "%s"]' "$(cat "$work/old")" "$twice" "$twice" >"$work/ring"
chmod 600 "$work/ring"
start r4 4 --keyring-file "$work/ring"
within "a fourth agent answers" alive 4 1
keys 4 remove "$twice" || fail "the key cannot be removed"
grep -qF "$twice" "$work/ring" && fail "a copy of the key is left in the file"
keys 4 list
grep -qF "$twice" "$work/keys" && fail "a copy of the key is left in the ring"
exit 0
