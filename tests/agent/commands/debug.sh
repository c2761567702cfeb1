#!/bin/sh
# SPDX-License-Identifier: MIT
#
# hearsay debug writes an archive that tar unpacks. It has every member's documents and no secret, and it names silent members.
. "$(dirname "$0")/../../lib/stage.sh"
HEARSAY=$1
AGENT="$HEARSAY agent"
key=$("$HEARSAY" keygen)
export HEARSAY_RPC_ADDR="$net.1:7373" HEARSAY_RPC_AUTH=secret-token

start n1 1 --store --encrypt "$key" --profile lan --set suspicion_mult=100 --event-handler 'echo secret-password; false' \
    --retry-join 'provider=example secret_access_key=secret-cloud' --retry-join 'https://user:secret-url@127.0.0.1/?token=secret-query'
first=$pid
started n1
act 'n1 takes a key' "$HEARSAY" kv put mode secret-value
start n2 2 --node ../up --store --encrypt "$key" --join "$net.1"
within 'both meet' sh -c "'$HEARSAY' members | grep -q up"
within 'the handler fails' has_line "$work/n1.log" 'Error invoking'
within 'n1 says why it cannot join' has_line "$work/n1.log" 'cloud auto-join is not supported'
! grep -E 'secret-(cloud|url|query)' "$work/n1.log" "/proc/$first/cmdline" || fail 'an entry to join shows its secret'
"$HEARSAY" join 'provider=example token=secret-join' 2>&1 | grep -q '"provider=example" .* not supported' || fail 'cloud auto-join'
echo secret-file >"$work/file"
"$HEARSAY" event --large file "$work/file" >/dev/null && "$HEARSAY" event small secret-payload >/dev/null || fail 'events'
within 'the events arrive' has_line "$work/n1.log" 'user-event: small'
within 'the file arrives' has_line "$work/n1.log" 'user-event: file'

"$HEARSAY" debug "$work/all.tar.gz" >"$work/out" 2>&1 || fail 'debug'
[ "$(stat -c %a "$work/all.tar.gz")" = 600 ] || fail 'others can read the archive'
tar -xzf "$work/all.tar.gz" -C "$work" || fail 'tar'
all=$work/hearsay-debug
for folder in "$all/members/n1" "$all"/members/_._up+*; do
    for file in problems status members services store settings; do
        python3 -m json.tool "$folder/$file.json" >/dev/null || fail "$folder/$file.json"
    done
    has_line "$folder/timeline.jsonl" member-join || fail "$folder has no timeline"
    has_line "$folder/metrics.txt" '^hearsay_' || fail "$folder has no metrics"
    has_line "$folder/log.txt" n1 || fail "$folder has no log"
done
has_line "$all/members/n1/timeline.jsonl" '"name":"file".*"payload":"",.*"payload_bytes":12' || fail 'the timeline keeps a file'
! grep -rF -e "$key" -e secret- -e "$(printf secret | base64)" "$all" || fail 'the archive has a secret'
not "$HEARSAY" debug "$work/all.tar.gz" 2>/dev/null || fail 'a file was overwritten'
not "$HEARSAY" debug - >/dev/full 2>&1 || fail 'a full disk counts as success'

freeze "$pid"
"$HEARSAY" debug - 2>"$work/out" | tar -xzO hearsay-debug/missing.txt | grep -q 'up.*log.txt: ' || fail 'the silent member is not named'
