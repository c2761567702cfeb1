#!/bin/sh
# SPDX-License-Identifier: MIT
#
# migrate-check: what differs is listed, what is wrong is named with file and line; and Serf's own agent takes a file with every key that ours takes.
PROGRAM=$1
. "$(dirname "$0")/../../lib/stage.sh"

check() { # CODE FILE…
    wanted=$1
    shift
    "$PROGRAM" migrate-check "$@" >"$work/out" 2>"$work/err"
    code=$?
    [ $code -eq "$wanted" ] || fail "exit code $code instead of $wanted for $*: $(cat "$work/out" "$work/err")"
}

echo '{"node_name": "n1", "Bind": "127.0.0.1", "tags": {"role": "web"}, "retry_join": ["10.0.0.1"]}' >"$work/same.json"
check 0 "$work/same.json"
grep -qx 'Nothing differs.' "$work/out" || fail "nothing differs: $(cat "$work/out")"
grep -q -- --trusted-user "$work/err" || fail "other users are not mentioned: $(cat "$work/err")"
echo '{"trusted_users": ["all"]}' >"$work/trusting.json"
check 0 "$work/same.json" "$work/trusting.json"
grep -q -- --trusted-user "$work/err" && fail "other users are mentioned although all are trusted"
check 0 - <"$work/same.json"
echo '{"discover": "prod", "mdns": {"disable_ipv6": true}, "reconnect_interval": "30s", "validate_node_names": true, "msgpack_use_new_time_format": true}' \
    >"$work/same-too.json"
check 0 "$work/same-too.json"
echo '{"statsd_addr": "127.0.0.1:8125", "event_handlers": ["x.sh"]}' >"$work/other.json"
check 1 "$work/same.json" "$work/other.json"
[ "$(awk '{ print $1 }' "$work/out" | tr '\n' ' ')" = 'KEY event_handlers event statsd_addr ' ] || fail "table: $(cat "$work/out")"
[ "$(awk '{ print index($0, substr($0, match($0, /(HEARSAY|handlers run|`hearsay event|one line a second|does not))/))) }' "$work/out" | sort -u | wc -l)" -eq 1 ] ||
    fail "the table is aligned: $(cat "$work/out")"
check 1 --format json "$work/other.json"
tr -d ' \n' <"$work/out" | grep -q '^{"differences":\[{"key":"event_handlers","serf":' || fail "JSON: $(cat "$work/out")"
mkdir "$work/conf.d"
mv "$work/other.json" "$work/conf.d/10.json"
echo '{"tombstone_timeout": "8760h", "leave_on_terminate": false}' >"$work/conf.d/20.json"
check 1 "$work/same.json" "$work/conf.d"
[ "$(awk '{ print $1 }' "$work/out" | tr '\n' ' ')" = 'KEY event_handlers event statsd_addr leave_on_terminate tombstone_timeout ' ] ||
    fail "a folder: $(cat "$work/out")"
echo '{"leave_on_terminate": true, "enable_syslog": true}' >"$work/conf.d/10.json"
echo '{"leave_on_terminate": true, "enable_syslog": false}' >"$work/conf.d/20.json"
check 1 "$work/conf.d"
[ "$(awk '{ print $1 }' "$work/out" | tr '\n' ' ')" = 'KEY enable_syslog ' ] || fail "a switch taken back: $(cat "$work/out")"
echo '{"leave_on_terminate": true, "bind": "127.0.0.1:7950", "advertise": "127.0.0.1"}' >"$work/port.json"
check 1 "$work/port.json"
has_line "$work/out" '^advertise .*add :7946' || fail "an advertised address without a port: $(cat "$work/out")"
echo '{"leave_on_terminate": true, "bind": "127.0.0.1:7950", "advertise": "127.0.0.1:7950"}' >"$work/port.json"
check 0 "$work/port.json"
printf '{\n  "node_name": "x",\n  "start_jion": []\n}\n' >"$work/wrong.json"
check 2 "$work/wrong.json"
grep -q "wrong.json:3: unknown key 'start_jion'; did you mean 'start_join'?" "$work/err" || fail "wrong key: $(cat "$work/err")"
check 2 "$work/nothing.json"
for wrong in '"bind": "127.053.001.001"' '"retry_join": ["n2/10.0.0.2", "n3/10.0.0.03"]' '"log_level": "loud"'; do
    echo "{$wrong}" >"$work/octal.json"
    check 2 "$work/octal.json"
done
grep -q "log_level 'loud': it must be trace" "$work/err" || fail "log level: $(cat "$work/err")"
echo '{"encrypt_key": "short"}' >"$work/key.json"
check 2 "$work/key.json"

# What the agent refuses, migrate-check refuses.
long=$(printf '%0600d' 0)
while read -r wrong; do
    echo "{\"bind\": \"$net.1\", \"rpc_addr\": \"$net.1\"}" >"$work/base.json"
    echo "{$wrong}" >"$work/refused.json"
    timeout 60 "$PROGRAM" agent --config-file "$work/base.json" --config-file "$work/refused.json" >"$work/out" 2>&1 </dev/null
    [ $? -eq 1 ] || fail "the agent takes $wrong"
    check 2 "$work/base.json" "$work/refused.json"
done <<END
"event_handlers": ["member-gone=true"]
"services": [{"name": "web", "port": 80}]
"store": true, "services": [{"name": "web", "port": 80}, {"name": "web", "port": 81}]
"statsite_addr": "127.0.0.1"
"rpc_addr": "0.0.0.0:7373"
"rpc_addr": "name:7373"
"http_addr": "0.0.0.0:7380"
"http_addr": "$net.1", "http_tls_cert": "$work/base.json", "http_tls_key": "$work/base.json"
"http_addr": "$net.1", "http_token": "a", "http_read_token": "a"
"dns_addr": "$net.1:99999"
"dns_addr": "$net.1", "dns_domain": "a..b"
"enable_syslog": true, "syslog_facility": "LOCAL9"
"tags": {"a": "$long"}
"label": "$long"
"discover": "$long"
END

# Every key of Serf's agent, with a value of its type: Serf takes the file, so do we. Folders are merged in order, lists grow.
need_serf
# takes WHO FILE COMMAND…: an agent with this configuration answers
takes() {
    who=$1 file=$2
    shift 2
    spawn "$who" "$@" agent -node=x -bind="$net.1" -rpc-addr="$net.1:7373" -snapshot= -role= -config-file="$file"
    within "$who takes $file" serf members -rpc-addr="$net.1:7373"
    kill -9 $pid
    wait $pid 2>/dev/null
}
cat >"$work/empty.json" <<END_OF_FILE
{
  "node_name": "", "role": "", "bind": "", "advertise": "", "keyring_file": "", "log_level": "", "rpc_addr": "", "rpc_auth": "",
  "protocol": 0, "start_join": null, "event_handlers": [], "profile": "", "snapshot_path": "", "discover": "", "interface": "", "tags": null,
  "reconnect_interval": "", "reconnect_timeout": "", "tombstone_timeout": "", "syslog_facility": "", "retry_join": [], "retry_max_attempts": 0,
  "retry_interval": "", "statsite_addr": "", "statsd_addr": "", "broadcast_timeout": "", "tags_file": "", "query_size_limit": 0,
  "query_response_size_limit": 0
}
END_OF_FILE
takes serf "$work/empty.json" serf
takes hearsay "$work/empty.json" "$PROGRAM"
check 0 "$work/empty.json"
cat >"$work/all.json" <<END_OF_FILE
{
  "node_name": "all", "role": "x", "disable_coordinates": true, "tags": {"a": "b"}, "bind": "$net.1", "advertise": "$net.1",
  "log_level": "warn", "rpc_addr": "$net.1:7373", "rpc_auth": "token", "protocol": 5, "replay_on_join": true, "query_response_size_limit": 1000,
  "query_size_limit": 1000, "user_event_size_limit": 500, "start_join": [], "event_handlers": ["user:a=true"], "profile": "local",
  "snapshot_path": "$work/snapshot", "leave_on_terminate": true, "skip_leave_on_interrupt": false, "reconnect_interval": "30s",
  "reconnect_timeout": "24h", "tombstone_timeout": "24h", "disable_name_resolution": true, "rejoin_after_leave": true, "enable_syslog": false,
  "syslog_facility": "LOCAL1", "retry_join": [], "retry_max_attempts": 3, "retry_interval": "30s", "enable_compression": true,
  "statsd_addr": "127.0.0.1:9", "broadcast_timeout": "5s"
}
END_OF_FILE
spawn serf serf agent -config-file "$work/all.json"
within "Serf takes the file" serf members -rpc-addr="$net.1:7373" -rpc-auth=token
kill -9 $pid
wait $pid 2>/dev/null
check 1 "$work/all.json"
mkdir "$work/folder"
mkdir "$work/folder/00.json"
cp "$work/all.json" "$work/folder/10.json"
echo '{"event_handlers": ["user:b=true"], "tags": {"c": "d"}}' >"$work/folder/20.json"
spawn ours "$PROGRAM" agent --config-dir "$work/folder"
within "we take the folder" serf members -rpc-addr="$net.1:7373" -rpc-auth=token
serf info -rpc-addr="$net.1:7373" -rpc-auth=token -format=json >"$work/info"
grep -q '"user:a": "true"' "$work/info" && grep -q '"user:b": "true"' "$work/info" || fail "lists grow: $(cat "$work/info")"
grep -q '"a": "b"' "$work/info" && grep -q '"c": "d"' "$work/info" || fail "tags are merged"
kill -INT $pid
exits $pid 0
exit 0
