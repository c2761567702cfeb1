#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Values that pass `helm lint` start an agent, and mistakes fail it with a message: values.sh PROGRAM. It uses Helm 4 and Helm 3, and no cluster.
set -eu
if [ "$1" != --inside ]; then
    exec unshare --net --map-root-user "$0" --inside "$(realpath "$1")" "$("$(dirname "$0")/tools.sh")"
fi
program=$2 tools=$3
chart=$(realpath "$(dirname "$0")/../../packaging/kubernetes/chart")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
ip link set lo up
mkdir secrets
for entry in key token read-token; do
    "$program" keygen >secrets/$entry
done

echo '{"http_tokens": [{"token": "narrow", "allow": ["read:app/"]}]}' >tokens.json

fail() {
    cat out
    echo "FAILED with $helm and the values $(cat values.yaml): $*"
    exit 1
}

lint() { # VALUES
    printf '%s\n' "$1" >values.yaml
    "$helm" lint --strict "$chart" --values values.yaml >out 2>&1
}

refused() { # VALUES PATTERN
    ! lint "$1" || fail 'helm lint passes'
    grep -Eq -- "$2" out || fail "the message lacks $2"
}

renders() { # VALUES PATTERN...
    lint "$1" || fail 'helm lint fails'
    "$helm" template "${release:-hearsay}" "$chart" --values values.yaml >out 2>&1 || fail 'helm template fails'
    shift
    for pattern; do
        grep -Eq -- "$pattern" out || fail "the manifests lack $pattern"
    done
}

# The agent starts with the pod's arguments and configuration.
starts() { # VALUES PATTERN...
    renders "$@"
    rm -rf etc data
    mkdir etc data
    sed "s,/run/secrets/hearsay,$work/secrets,; s,/etc/hearsay,$work/etc,; s,/var/lib/hearsay,$work/data,; s,\$(POD_IP),127.0.0.1,; s,\$([A-Z_]*),pod," out >pod
    awk '/^  hearsay.json: \|/ { on = 1; next } !/^    / { on = 0 } on' pod >etc/hearsay.json
    ! grep -q 'path: tokens.json' pod || cp tokens.json etc/
    # shellcheck disable=SC2046 # a list
    "$program" $(sed -n '/^ *args:/,/^ *env:/{s/ *#.*//; s/^ *- //p}' pod | grep -v -e --retry-join) >out 2>&1 &
    agent=$!
    for _ in $(seq 300); do
        ! "$program" info >/dev/null 2>&1 || break
        kill -0 $agent 2>/dev/null || break
        sleep 0.1
    done
    code=0
    "$program" info >/dev/null 2>&1 || code=$?
    kill -KILL $agent 2>/dev/null || true
    wait $agent 2>/dev/null || true
    [ $code = 0 ] || fail 'the agent does not start'
}

for helm in "$tools/conda/bin/helm" "$tools/helm3/bin/helm"; do
    renders '{}' 'app.kubernetes.io/version: "' 'app.kubernetes.io/managed-by: Helm' 'helm.sh/chart: hearsay-'
    ! grep -E 'site|8600|8500|sessionAffinity' out || fail 'something is on by default'
    starts 'config:'
    starts 'config: {healing: false, Packet_Bytes_Max: 1200, dead_reclaim_ms: 86400000, gossip_nodes: "4", store_mode: push-pull}'
    starts 'config: {numbers: {store_mode: pull}}'
    renders 'config: {store_mode: 1}'
    starts 'config: {tags: , Log_Level: DEBUG, services: , dns_ttl: 0, consul_datacenter: 1, role: 2, numbers: {healing: false, packet_bytes_max: 1200}}'
    starts 'config: {tags: {rack: 7, canary: yes, build: 20261226, none: }}' '"rack": "7"' '"canary": "true"' '"build": "20261226"'
    starts 'config: {services: [{name: web, port: 80, tags: [1], meta: {version: 2}}], items_dir: /var/lib/hearsay/items, event_log: "-"}'
    starts 'config: {rpc_addr: "127.0.0.1:7373", bind: "[::]:7946", retry_interval: 1m30s, profile: wan, protocol: 4, dns_trust: [10.0.0.0/8, "fd00::/8"]}'
    starts '{kind: DaemonSet, dns: {enabled: true}, consul: {enabled: true}, networkPolicy: {enabled: true}, serviceMonitor: {enabled: true}}' \
        'name: hearsay-dns' 'port: 8600, protocol: UDP' 'port: 8500, protocol: TCP' 'action: labeldrop' 'regex: service$'
    starts '{resources: , podLabels: , nodeSelector: , tolerations: , site: , dns: , extraEnv: , extraVolumes: , podSecurityContext: }' 'defaultMode: 292'
    starts 'httpTokensSecret: clients' 'name: "clients"' 'key: tokens.json' ' mode: 288'
    renders '{httpTokensSecret: clients, podSecurityContext: }' ' mode: 292'
    refused 'config: {http_tokens: [{token: a, allow: []}]}' httpTokensSecret
    renders 'consul: {enabled: true}' 'sessionAffinity: ClientIP'
    renders '{spreadOver: [rack], affinity: {nodeAffinity: {}}}' 'topologyKey: rack' nodeAffinity podAntiAffinity
    renders 'affinity: {podAntiAffinity: {}}' 'podAntiAffinity: \{\}'
    renders 'site: {name: 7}' '"site_tag": "site"' '"site": "7"'
    renders 'site: {fromZone: true, tag: zone}' '"site_tag": "zone"' 'tag=zone=..POD_ZONE'
    renders 'config: {label: production}' 'label.json: .*production'
    renders 'config: {http_tls_cert: /tls/tls.crt, http_tls_key: /tls/tls.key}' 'scheme: HTTPS'
    renders '{podLabels: {rack: 7}, podAnnotations: {scrape: true}, nodeSelector: {gpu: false}, extraEnv: [{name: A, value: 1}], existingSecret: "12"}' \
        'rack: "7"' 'scrape: "true"' 'gpu: "false"' 'value: "1"' 'secretName: "12"'
    renders '{config: {items_dir: /items}, extraVolumes: [{name: items, emptyDir: {}}], extraVolumeMounts: [{name: items, mountPath: /items}]}'
    renders 'resources: {limits: {cpu: 0.5, memory: 1G}}'
    renders 'image: {repository: "localhost:5000/hearsay", tag: "1.0@sha256:0123"}' 'version: "1.0"'
    renders 'nameOverride: gossip' 'serviceName: hearsay-gossip$' 'kubernetes.io/name: gossip'
    renders 'fullnameOverride: gossip' 'serviceName: gossip$'
    release=platform.gossip-production-eu-central-1-blue1
    renders '{}' 'serviceName: [-a-z0-9]{52}$'
    release=''

    refused 'kind: Deployment' 'kind.*one of'
    refused 'image: {repository: "hearsay:1"}' repository
    refused 'store: {size: 1GB}' size
    refused 'fullnameOverride: Gossip' fullnameOverride
    refused 'config: {tags: {version: 1.10}}' version
    refused 'config: {tags: [a]}' tags
    refused "config: {tags: {long: $(printf 'x%.0s' $(seq 510))}}" 'room for 512'
    refused 'config: {log_levle: debug}' 'log_levle is no key'
    refused 'config: {log_level: warning}' 'log_level must be'
    refused 'config: {profile: fast}' 'one of lan'
    refused 'config: {dns_ttl: 5}' 'with a unit'
    refused 'config: {handler_limit: -1}' 'whole number'
    refused 'config: {retry_join: other}' 'list of texts'
    refused 'config: {enable_compression: "no"}' 'true or false'
    refused 'config: {numbers: {packet_bytes_max: 1}}' 'from 256 to'
    refused 'config: {numbers: {packets: 1}}' 'no option'
    refused 'config: {packet_bytes_max: 1}' 'config.packet_bytes_max must be .* from 256 to'
    refused 'config: {gossip_nodes: push}' 'whole number'
    refused 'config: {store_mode: both}' 'push, pull or push-pull'
    refused 'config: {services: [{port: 80}]}' 'DNS label'
    refused 'config: {keyring_file: /keys}' 'from the Secret'
    refused 'config: {bind: "0.0.0.0:8000"}' 7946
    refused 'config: {rpc_addr: "0.0.0.0:7373"}' rpc_auth
    refused 'config: {items_dir: /items}' 'cannot write'
    refused 'config: {http_tls_cert: /tls/tls.crt}' 'needs both'
    refused '{config: {tags_file: /var/lib/hearsay/tags}, site: {fromZone: true}}' tags_file
    refused '{label: a, config: {label: b}}' 'remove config.label'
    refused 'site: {name: a, fromZone: true}' 'remove one'
    refused 'podLabels: {app: web}' 'selects the pods'
    refused 'podLabels: {team: a b}' team
    refused 'podSecurityContext: {runAsUser: 0}' runAsNonRoot
    refused 'resources: {limits: {memory: 64m}}' 'less than the request'
    refused 'extraEnv: [{name: NAME, value: a}]' 'variable NAME'
    refused 'extraVolumes: [{name: config, emptyDir: {}}]' 'volume config'
    refused 'extraVolumeMounts: [{name: none, mountPath: /none}]' 'add it to extraVolumes'
    refused '{extraVolumes: [{name: a, emptyDir: {}}], extraVolumeMounts: [{name: a, mountPath: /etc/hearsay}]}' 'another mountPath'
done
echo 'kubernetes: values passed'
