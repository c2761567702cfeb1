#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Configuration folders, secrets, tokens and tags as an administrator handles them: settings.sh PROGRAM.
AGENT="$1 agent"
HEARSAY=$1
# shellcheck source=tests/lib/own_net.sh
. "$(dirname "$0")/../lib/own_net.sh"
# shellcheck source=tests/lib/stage.sh
. "$(dirname "$0")/../lib/stage.sh"
# shellcheck source=tests/agent/http_lib.sh
. "$(dirname "$0")/../agent/http_lib.sh"
need_http "$HEARSAY"
export HEARSAY_RPC_ADDR="$net.1"
url=http://$net.1:7380
umask 022
chmod 755 "$work"

for command in keygen version --help 'completion bash'; do
    # shellcheck disable=SC2086 # a command and its argument
    not "$HEARSAY" $command >/dev/full 2>"$work/out" || fail "$command succeeds on a full disk"
done

# The secrets arrive as the packaged service hands them over. The data directory has tags in their first format.
mkdir "$work/etc" "$work/run" "$work/empty" "$work/data"
echo writer >"$work/etc/http.token"
(umask 077 && echo reader >"$work/etc/http-read.token" && echo >"$work/etc/rpc.token" && cp "$work"/etc/* "$work/run")
echo '{"configured": {"a": "1", "b": "1"}, "tags": {"a": "1", "b": "1", "old": "1"}}' >"$work/data/runtime-tags.json"
echo '{"tags": {"a": "1", "b": "1"}}' >"$work/etc/a.json"
echo '{' | tee "$work/etc/.old.json" "$work/etc/a.json~" >"$work/empty/a.conf"
ln -s nowhere "$work/etc/.#a.json"
start_n1() {
    AGENT="env HEARSAY_SECRETS=$work/run HEARSAY_SECRETS_ORIGIN=$work/etc $HEARSAY agent"
    start n1 1 --config-dir "$work/etc" --config-dir "$work/empty" --data-dir "$work/data" --store --http-addr "$net.1"
    AGENT="$HEARSAY agent"
    within 'n1 answers' curl -sf "$url/readyz"
}
restart_n1() {
    kill "$pid"
    exits "$pid" 0
    start_n1
}
start_n1
has_line "$work/n1.log" "nothing was read from .*$work/empty" || fail 'the empty folder is not named'
has_line "$work/n1.log" "HTTP addr: '$net.1:7380'" || fail 'the port is not named'

expect 401 'token is required' "$url/metrics"
expect 200 . --oauth2-bearer writer -X PUT -d kept "$url/v1/kv/k"
expect 403 'only read' --oauth2-bearer reader -X PUT -d lost "$url/v1/kv/k"
expect 403 'only read' --oauth2-bearer reader -X DELETE "$url/v1/kv/k"
expect 200 kept --oauth2-bearer reader "$url/v1/kv/k"
expect 200 "secret-readable.*$work/etc/http.token" --oauth2-bearer reader "$url/v1/problems"
chmod 640 "$work/etc/http.token"
kill -HUP "$pid"
within 'the problem ends' not asks 200 secret-readable --oauth2-bearer reader "$url/v1/problems"

has_tags() {
    "$HEARSAY" members | grep -q " $1\$"
}
"$HEARSAY" tags --set a=2 --delete b >"$work/out" 2>&1
has_line "$work/out" restarts && fail 'kept tags are called temporary'
restart_n1
has_tags a=2,old=1 || fail 'the changes are lost'
echo '{"tags": {"a": "3", "b": "1", "c": "1"}}' >"$work/etc/a.json"
kill -HUP "$pid"
within 'a later change of the file wins' has_tags a=3,c=1,old=1
echo '{"tags": {"a": "1", "b": "1"}}' >"$work/etc/a.json"
restart_n1
has_tags a=1,old=1 || fail 'an overridden change returns'
kill "$pid"
exits "$pid" 0
: >"$work/data/runtime-tags.json"
start_n1
has_tags a=1,b=1 || fail 'a damaged file costs the configured tags'

# Open ports, and a secret in a file of settings.
need openssl
openssl req -x509 -newkey ed25519 -nodes -keyout "$work/key" -out "$work/crt" -subj /CN=n2 2>/dev/null
echo "{\"encrypt_key\": \"$("$HEARSAY" keygen)\"}" >"$work/key.json"
start n2 2 --config-file "$work/key.json" --rpc-addr 0.0.0.0:7374 --rpc-open --trusted-user all --http-addr 0.0.0.0:7443 --http-tls-cert "$work/crt" --http-tls-key "$work/key"
for problem in http-open rpc-open 'key.json holds a secret'; do
    within "$problem is listed" asks 200 "$problem" -k "https://$net.2:7443/v1/problems"
done
"$HEARSAY" tags --rpc-addr "$net.2:7374" --set a=1 2>&1 | grep -q 'until the agent restarts' || fail 'temporary tags are not called so'
exit 0
