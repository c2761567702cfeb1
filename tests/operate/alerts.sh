#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Every alert of packaging/prometheus/alerts.yml fires when what it warns of happens, and none before: alerts.sh PROGRAM ALERTS. Real agents get into
# trouble, and Prometheus watches them with the shipped rules, whose times are cut to seconds.
AGENT="$1 agent"
HEARSAY=$1
. "$(dirname "$0")/../lib/stage.sh"
. "$(dirname "$0")/../agent/http_lib.sh"
need_http "$1"
for command in prometheus curl; do
    command -v $command >/dev/null && continue
    echo "skipped: no $command; run ./dev setup"
    [ -z "${CI:-}" ] || exit 1
    exit 77
done
prometheus=http://$net.1:9090
"$HEARSAY" keygen >"$work/key"
"$HEARSAY" keygen >"$work/other.key"

agent() { # NAME NUMBER FLAGS…
    name=$1 number=$2
    shift 2
    start "$name" "$number" --http-addr "$net.$number:7380" --retry-interval 200ms "$@"
}
targets() { # NUMBER…
    printf '[{"targets": ["%s:7380"' "$net.$1"
    shift
    for number; do printf ', "%s:7380"' "$net.$number"; done
    echo ']}]'
}
alerts() { # those that fired since Prometheus runs; cpu-starved is true on a busy machine
    curl -s -m 5 "$prometheus/api/v1/query" \
        --data-urlencode 'query=count by (alertname, id) (last_over_time(ALERTS{alertstate="firing",id!="cpu-starved"}[1h]))' >"$work/fired" &&
        grep -q '"status":"success"' "$work/fired"
}
has_fired() {
    alerts && grep -q "\"$1\"" "$work/fired"
}

# A healthy cluster: nothing fires.
agent a1 1 --encrypt "@$work/key" --store
agent a2 2 --encrypt "@$work/key" --store --retry-join "$net.1"
agent a3 3 --encrypt "@$work/key" --store --retry-join "$net.1"
a3=$pid
sed 's/\[[0-9]*m\]/[20s]/g; s/offset [0-9]*m/offset 20s/g; s/for: [0-9]*m$/for: 2s/' "$2" >"$work/alerts.yml"
targets 1 2 3 >"$work/targets.json"
cat >"$work/prometheus.yml" <<END
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: ["$work/alerts.yml"]
scrape_configs:
  - job_name: hearsay
    file_sd_configs: [{files: ["$work/targets.json"], refresh_interval: 1s}]
END
within 'the three see each other' asks 200 '^hearsay_members\{status="alive"\} 3$' "http://$net.3:7380/metrics"
spawn prometheus prometheus --config.file="$work/prometheus.yml" --storage.tsdb.path="$work/data" --web.listen-address="$net.1:9090"
is_watching() {
    curl -s -m 5 "$prometheus/api/v1/query" --data-urlencode 'query=count(count_over_time(hearsay_encrypted[1m]) > 5)' | grep -q '"3"\]'
}
within 'Prometheus has looked at all of them more than five times' is_watching
alerts || fail 'Prometheus answers no questions'
grep -q alertname "$work/fired" && fail "alerts without a reason: $(cat "$work/fired")"

# Trouble of every kind.
"$HEARSAY" service register --rpc-addr "$net.1:7373" shop --port 82 || fail 'cannot register the service that will vanish'
spawn client curl -sN "http://$net.1:7380/v1/services/shop?watch"
within 'its client has an instance' grep -q '"id":"shop"' "$work/client.log"
"$HEARSAY" service deregister --rpc-addr "$net.1:7373" shop || fail 'cannot deregister a service'
agent b1 4 --encrypt "@$work/other.key" --retry-join "$net.1"                   # wrong-key; alone, so the views differ
agent b2 5 --encrypt "@$work/key" --label elsewhere --retry-join "$net.1"       # wrong-label
mkdir "$work/small"
(
    trap '' XFSZ # a disk that is full after 1 MiB
    ulimit -f 2048
    exec "$HEARSAY" agent --node b3 --bind "$net.6" --rpc-addr "$net.6:7373" --profile local --http-addr "$net.6:7380" --encrypt "@$work/key" --store \
        --data-dir "$work/small" --retry-join "$net.1" --retry-interval 200ms
) >"$work/b3.log" 2>&1 &
adopt b3
within 'the stranger runs' asks 200 '^hearsay_members\{status="alive"\} 1$' "http://$net.4:7380/metrics"
targets 1 2 3 4 5 6 >"$work/targets.json"
"$HEARSAY" service register --rpc-addr "$net.1:7373" web --port 80 --ttl 1h || fail 'cannot register a service'
for instance in 1:passing 2:critical 3:critical; do
    "$HEARSAY" service register --rpc-addr "$net.1:7373" api --id "api-${instance%:*}" --port 81 --ttl 1h --initial "${instance#*:}" ||
        fail 'cannot register an instance'
done
head -c 300000 /dev/urandom >"$work/blob"
for i in 1 2 3 4 5 6 7 8; do
    "$HEARSAY" kv put --rpc-addr "$net.1:7373" --file "$work/blob" "blob/$i" >/dev/null || fail 'cannot put'
done
kill -9 "$a3"

for alert in $(sed -n 's/^ *- alert: //p' "$2" | grep -v Unreachable) wrong-key wrong-label not-joined 'disk-f[a-z]*' service-down member-failed; do
    within "$alert fires" has_fired "$alert"
done
grep -Eq '"id":"member-failed"},"value":\[[0-9.]+,"1"' "$work/fired" || fail "one problem must send one alert: $(cat "$work/fired")"

has_fired HearsayAgentsUnreachable && fail 'one dead agent counts as most of them'
targets 1 3 7 >"$work/targets.json"
within 'HearsayAgentsUnreachable fires' has_fired HearsayAgentsUnreachable
exit 0
