#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The Kubernetes manifest says what the agent understands: one is started with its very arguments, and asked what its probes ask, at its ports; names
# within it belong together. manifests.sh PROGRAM PACKAGING. In a network of its own, since pods listen everywhere.
AGENT="$1 agent"
HEARSAY=$1
packaging=$2
. "$(dirname "$0")/../../lib/own_net.sh"
. "$(dirname "$0")/../../lib/stage.sh"
pods=10.42.0 # pods have addresses of their own, or answers would come from 127.0.0.1
ip addr add $pods.1/24 dev lo && ip addr add $pods.2/24 dev lo && ip addr add fd00:42::1/64 dev lo || fail "addresses of pods"
manifest=$packaging/kubernetes/cluster.yaml
command -v curl >/dev/null || { echo "skipped: curl is not installed"; exit 77; }

# value KEY: of all lines "KEY: VALUE"
value() {
    sed -n "s/^[- ]*$1: *//p" "$manifest" | sort -u
}
version=$("$HEARSAY" version | grep -oE '[0-9]+\.[0-9]+\.[0-9]+' | head -n 1)
[ "$(sed -n 's/^appVersion: //p' "$packaging/kubernetes/chart/Chart.yaml")" = "$version" ] || fail "the chart is not for version $version"
grep -hE '(registry\.example|REGISTRY)/hearsay[^"]' "$packaging"/kubernetes/*.yaml "$packaging/../doc/kubernetes.md" "$packaging/../doc/doctor.md" |
    grep -v "hearsay:$version" &&
    fail "an image lacks the tag $version"
[ "$(value app)" = hearsay ] || fail "the selectors and the pods' label differ: $(value app)"
[ "$(value serviceName)" = hearsay ] || fail "the StatefulSet names another service"
[ "$(value publishNotReadyAddresses)" = true ] && [ "$(value clusterIP)" = None ] || fail "the service is not headless for all pods"
grep -c "$(printf '\t')" "$manifest" | grep -qx 0 || fail "tabs in YAML"

# its arguments, in a pod of ours
mkdir "$work/secrets" "$work/etc"
echo '{"label": "ours"}' >"$work/etc/label.json"
user=$(value runAsUser)
[ "$(value fsGroup)" = "$user" ] && [ "$(value runAsNonRoot)" = true ] && [ "$user" -gt 0 ] || fail "users: $user, $(value fsGroup)"
for secret in key token; do # as the kubelet leaves them: root's, and for the group of the pod
    "$HEARSAY" keygen >"$work/secrets/$secret"
    chown "0:$user" "$work/secrets/$secret"
    chmod "$(printf %o "$(value defaultMode | cut -d ' ' -f 1)")" "$work/secrets/$secret"
    grep -q -- "$secret=%s" "$packaging/../doc/kubernetes.md" || fail "the secret's $secret is not explained"
done
sed -n '/^ *args:/,/^ *env:/s/^ *- //p' "$manifest" | tail -n +2 |
    sed "s/ *#.*//; s,\$(NAME),pod-0,; s,\$(POD_IP),$pods.1,; s,/run/secrets/hearsay,$work/secrets,; s,/etc/hearsay,$work/etc,; s,--retry-join=hearsay,--retry-join=$pods.2:17946," >"$work/arguments"
[ "$(wc -l <"$work/arguments")" -ge 8 ] || fail "arguments: $(cat "$work/arguments")"
grep -q '\$(\|/run/' "$work/arguments" && fail "not replaced: $(cat "$work/arguments")"
# The pod's user may not be allowed into the build folder, so it gets a copy of the program and its module, as in an image.
chmod 711 "$work"
install "$HEARSAY" "$work/hearsay"
module=$(dirname "$HEARSAY")/src/agent/http/hearsay-http.so
[ ! -e "$module" ] || install "$module" "$work/"
as="setpriv --reuid=$user --regid=$user --clear-groups --no-new-privs --bounding-set=-all"
$as env "$work/hearsay" version >/dev/null 2>&1 || as= # TMPDIR may be private too; setpriv itself still has root's rights
# shellcheck disable=SC2046,SC2086 # a list
spawn pod-0 $as "$work/hearsay" agent $(cat "$work/arguments")
first=$!

probe() { # PATH CODE
    [ "$(curl -s -o /dev/null -w '%{http_code}' "http://$pods.1:$port$1")" = "$2" ]
}
port=$(sed -n '/^ *- name: http/,/protocol/s/^ *containerPort: *//p' "$manifest")
[ "$(value path)" = "$(printf '/healthz\n/readyz')" ] || fail "probes: $(value path)"
within 'alive' probe /healthz 200
curl -sfg -o /dev/null "http://[fd00:42::1]:$port/healthz" || fail 'the probes of an IPv6 pod are refused'
curl -s -o /dev/null --resolve "localhost:$port:127.0.0.1" "http://localhost:$port/ui/" || fail 'kubectl port-forward could not reach it'
probe /readyz 200 && fail 'ready before it has met anybody'
start pod-1 2 --bind "$pods.2:17946" --label ours --encrypt "@$work/secrets/key"
within 'ready when it has met somebody' probe /readyz 200

# the gossip port by TCP and UDP, and the goodbye before the end
[ "$(sed -n '/^ *- name: gossip/,/protocol/s/^ *containerPort: *//p' "$manifest" | sort -u)" = 7946 ] || fail "gossip ports"
"$HEARSAY" inspect --label ours --encrypt "@$work/secrets/key" "$pods.1:7946" >"$work/out" 2>&1 || fail "the gossip port: $(cat "$work/out")"
grep -q '5 of 5 answered\|of 5 answered, round' "$work/out" || fail "UDP: $(cat "$work/out")"
kill -TERM "$first" # as the kubelet ends a pod
sees_left() {
    "$HEARSAY" members -rpc-addr="$net.2:7373" | grep -Eq '^pod-0 .* left'
}
within 'pod-1 sees it leave' sees_left
exit 0
