#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Follows doc/kubernetes.md under a real kubelet: run.sh BUILD [--old BUILD] [PART...]. The chart is installed first, and all
# parts run by default. --old names the build of the last release, as an absolute path; `upgrade` and `history` start from its program, and
# `previous` also from the chart beside that folder.
# Parts: roll writes slow scale rotate cold settings crash sidecar cut second alertmanager jobs upgrade tls site sticky spread seeds, and those of
# history.sh: previous history releases
set -eu
if [ "$1" != --on-node ]; then
    build=$(realpath "$1")
    shift
    cd "$(dirname "$0")/../.."
    exec tests/kubernetes/cluster.sh tests/kubernetes/run.sh --on-node "$build" "$@"
fi
build=$2
shift 2
old_build=$build
if [ "${1:-}" = --old ]; then
    old_build=${2:?needs the build folder of the last release}
    shift 2
fi
# shellcheck source=tests/kubernetes/lib.sh
. tests/kubernetes/lib.sh
# shellcheck source=tests/kubernetes/history.sh
. tests/kubernetes/history.sh
chart=packaging/kubernetes/chart
members=3

library() {
    ldconfig -p | awk -v name="$1" '$1 == name { print $NF; exit }'
}

hearsay_image() { # TAG BUILD
    module=src/agent/http/hearsay-http.so
    image "hearsay:$1" '"/usr/bin/hearsay"' "$2/hearsay=/usr/bin/hearsay" "$2/$module=/usr/bin/$module" \
        "$(library libsqlite3.so.0)" "$(library libm.so.6)" /usr/bin/sh /usr/bin/mv /usr/bin/sleep
}

has_value() { # POD
    says '^kept$' at "$1" kv get motd
}

part_install() {
    packaging/kubernetes/generate.sh | diff - packaging/kubernetes/cluster.yaml >$work/out || fail 'run generate.sh >cluster.yaml'
    hearsay_image "$(sed -n 's/^appVersion: //p' $chart/Chart.yaml)" "$build"
    volumes ReadWriteOnce 5
    must page namespace
    must page install
    is_quiet 3
    must at hearsay-0 kv put motd kept
}

part_roll() {
    must page roll
    is_quiet $members
    has_value hearsay-0 || fail 'the rollout lost the store'
    must page diagnose
    tar -tzf $work/hearsay-debug.tar.gz | grep -q hearsay-2/log.txt || fail 'the archive lacks a member'
    ! said 'were suspected by hearsay-2' || fail 'a pod accuses itself'
    says 'Wrote .* /dev/shm/' at hearsay-0 debug || fail 'debug finds no place on a read-only root'
}

has_ready_endpoints() {
    must kubectl get endpointslices -l kubernetes.io/service-name=hearsay-client -o 'jsonpath={..conditions.ready}'
    [ "$(grep -o true $work/out | wc -l)" -eq $members ]
}

# Writes new keys through the Service until it is killed, and notes each answer. It repeats no write that is refused.
start_writer() { # NAME [FLAG...]: of curl
    name=$1
    shift
    curl -s --rate 50/s --max-time 30 --oauth2-bearer "$(secret token)" -X PUT --data value -w '%{stderr}%{http_code} %{url} %{errormsg}\n' "$@" \
        "http://$service:7380/v1/kv/written/$name-[1-1000000]" >/dev/null 2>"$work/writes.$name" &
    writers="$writers $!"
    within "the writer $name begins" test -s "$work/writes.$name"
}

has_all_writes() { # POD
    must at "$1" kv list written/
    grep -o 'written/[^ ]*' $work/out | sort >$work/stored
    ! cat $work/writes.* | grep -o 'written/[^ ]*' | sort | comm -23 - $work/stored | grep . >$work/out
}

# One client connects for each write, and the others keep their connections.
start_writers() {
    start_proxy
    rm -f $work/writes.*
    service=$(kubectl get service hearsay-client -o 'jsonpath={.spec.clusterIP}') writers=''
    within 'the Service leads to all pods' proxy_knows_all_pods 7380
    start_writer fresh -H 'Connection: close'
    for number in 1 2 3; do
        start_writer kept$number
    done
}

stop_writers() {
    # shellcheck disable=SC2086 # a list
    kill $writers $proxy
    sed -i '$d' $work/writes.* # the last line may be cut off
    ! grep -v '^200 ' $work/writes.* >$work/out || fail 'the rollout refused writes'
    for pod in $(seq -f hearsay-%g 0 $((members - 1))); do
        within "$pod has all writes" has_all_writes "$pod"
    done
    echo "kubernetes: the rollout refused none of $(cat $work/writes.* | wc -l) writes"
}

part_writes() {
    start_writers
    must page roll
    stop_writers
    is_quiet $members
}

# The disk hangs for longer than the liveness probe would wait. The restricted standard forbids the hostPath.
part_slow() {
    mkdir -m 755 $work/disk
    must cc -shared -fPIC -o $work/disk/slow_disk.so tests/lib/slow_disk.c
    mkfifo -m 644 $work/disk/gate
    sleep infinity 1<>$work/disk/gate &
    gate=$!

    in_namespace slow
    volumes ReadWriteOnce 1
    must helm install slow $chart --set replicas=1 \
        --set-json "extraVolumes=[{\"name\": \"disk\", \"hostPath\": {\"path\": \"$work/disk\"}}]" \
        --set-json 'extraVolumeMounts=[{"name": "disk", "mountPath": "/disk"}]' \
        --set-json 'extraEnv=[{"name": "LD_PRELOAD", "value": "/disk/slow_disk.so"}, {"name": "SLOW_DISK", "value": "/disk/gate"}]'
    within 'the agent begins' says 'Starting hearsay agent' kubectl logs slow-hearsay-0
    ! try kubectl wait --timeout 100s --for condition=Ready pod/slow-hearsay-0 || fail 'the disk is not slow'

    kill $gate
    must kubectl rollout status --timeout 3m statefulset/slow-hearsay
    ! says Killing kubectl get events || fail 'the kubelet has ended the agent'
    must helm uninstall slow
    within 'the pod ends' has_pods slow-hearsay 0
    must kubectl config set-context --current --namespace gossip
    no_alarms 'problem alone'
}

part_scale() {
    for members in 1 5; do
        export REPLICAS=$members
        must page scale
        within "$members pods are left" has_pods hearsay $members
        is_quiet $members 'problem alone'
        within 'the Service for clients leads to all pods' has_ready_endpoints
        has_value hearsay-$((members - 1)) || fail 'scaling lost the store'
    done
}

has_only_the_secrets_key() {
    try page keys && [ "$(grep -E '\[[0-9]+/[0-9]+\]' $work/out)" = "$(secret key)  [$members/$members]" ]
}

part_rotate() {
    must page rotate
    within 'all use the new key' has_only_the_secrets_key
    is_quiet $members
    # A pod that starts at once may have the new key before the others.
    must page rotate
    must page roll
    within 'all use the new key after a rollout' has_only_the_secrets_key
    # Doctor exits with 1 while wrong-key lasts. Its total includes the last pod's former address for the 5 s that DNS caches it.
    says "^$members of [0-9]+ members" at hearsay-0 doctor || fail 'doctor does not reach all members'
    no_alarms 'problem wrong-key'
    has_value hearsay-0 || fail 'the rotation lost the store'
    must page roll # forgets wrong-key, which lasts 100 s
    is_quiet $members
}

# What the page advises when a stranger has the key. It is also a cold start with full volumes.
part_cold() {
    export REPLICAS=0
    must page scale
    within 'all pods end' has_pods hearsay 0
    must page rotate
    REPLICAS=$members
    must page scale
    is_quiet $members 'problem alone'
    has_only_the_secrets_key || fail 'an old key is back'
    has_value hearsay-0 || fail 'the volumes lost the store'
}

takes_token() { # TOKEN
    try curl -sf --oauth2-bearer "$1" "http://$(address hearsay-0):7380/v1/members"
}

configure() { # JSON, with its quotes escaped
    must kubectl patch configmap hearsay --patch "{\"data\": {\"hearsay.json\": \"$1\"}}"
}

has_all_tags() {
    try at hearsay-0 members --status alive --tag "role=$1" && [ "$(wc -l <$work/out)" -eq $members ]
}

part_settings() {
    old=$(secret token)
    must page settings
    within 'the tag is applied' has_all_tags cache
    within 'the token is applied' takes_token "$(secret token)"
    ! takes_token "$old" || fail 'the old token still works'
    try page reload || true
    said '^Configuration reloaded' || fail 'cannot reload'
    is_quiet $members
    configure '{\"dns_ttl\": \"7s\"}'
    within 'what needs a restart is reported' says 'old values of dns_ttl' at hearsay-0 status
    configure '{\"tags\": {\"role\": \"db\"}}'
    within 'the change is taken back' has_all_tags db
    configure '{}'
    within 'the tag is gone' eval '! says role= at hearsay-0 members --status alive'
    no_alarms 'problem restart-needed'
}

# There is no registry, so the container must restart from the node's image.
part_crash() {
    container=$(kubectl get pod hearsay-1 -o 'jsonpath={.status.containerStatuses[0].containerID}')
    must ctr --namespace k8s.io tasks kill --signal KILL "${container##*/}"
    must kubectl wait --timeout 3m --for 'jsonpath={.status.containerStatuses[0].restartCount}=1' pod/hearsay-1
    within 'it is back' says "^$members of .* they agree" at hearsay-1 doctor
    no_alarms 'problem member-failed'
}

part_sidecar() {
    must page sidecar
    within 'the sidecars join' says "^$((members + 2)) of .* they agree" at hearsay-0 doctor
    keep_logs
    must kubectl rollout restart deployment/web
    must kubectl rollout status --timeout 3m deployment/web
    within 'the old pods end' has_pods web 2
    is_quiet $((members + 2))
    must kubectl delete deployment web
    within 'the pods end' has_pods web 0
    is_quiet $members
    must at hearsay-0 members --status left --tag role=web
    [ "$(wc -l <$work/out)" -eq 4 ] || fail 'not all sidecars have left'
}

part_cut() {
    cut_off hearsay-2
    within 'doctor sees the cut' says 'hearsay-2 answers on no path' at hearsay-0 doctor
    said "hearsay-2 is at $(address hearsay-2):7946, hearsay-2.hearsay.gossip.svc.cluster.local" || fail 'no address and DNS name'
    ! said 'Start the agent again' || fail 'a restart does not repair the network'
    says 'only hearsay-2, on this host, answers' at hearsay-2 doctor --all || fail 'doctor does not see the cut from inside'
    mend
    within 'the cut heals' says "^$members of .* they agree" at hearsay-2 doctor
    no_alarms 'problem (member-failed|member-unstable|isolated|packet-loss|store-incomplete)'
}

# A DaemonSet with the same key.
part_second() {
    must helm install second $chart --set kind=DaemonSet,existingSecret=hearsay,networkPolicy.enabled=true
    must kubectl rollout status --timeout 3m daemonset/second-hearsay
    says '^1 of 1 .* they agree' at daemonset/second-hearsay doctor || fail 'the DaemonSet is not well'
    try at daemonset/second-hearsay status || said cpu-starved || fail 'a cluster of one is no failure'
    no_alarms 'problem alone'
    ! try at daemonset/second-hearsay join hearsay || fail 'two installations have merged'
    must helm uninstall second
    must page roll # forgets wrong-label
    is_quiet $members 'problem wrong-label'
}

# With a certificate the probes use HTTPS. The agent can use Secret and volume although podSecurityContext lacks fsGroup.
part_tls() {
    must openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=hearsay -keyout $work/tls.key -out $work/tls.crt
    must kubectl create secret tls certificate --cert $work/tls.crt --key $work/tls.key
    volumes ReadWriteOnce 1
    must helm install tls $chart --set replicas=1,podSecurityContext.fsGroup=null,config.http_tls_cert=/tls/tls.crt,config.http_tls_key=/tls/tls.key \
        --set-json 'extraVolumes=[{"name": "tls", "secret": {"secretName": "certificate", "defaultMode": 288}}]' \
        --set-json 'extraVolumeMounts=[{"name": "tls", "mountPath": "/tls", "readOnly": true}]'
    must kubectl rollout status --timeout 3m statefulset/tls-hearsay
    must curl -sf --cacert $work/tls.crt --resolve "hearsay:7380:$(address tls-hearsay-0)" https://hearsay:7380/readyz
    no_alarms 'problem alone'
    must helm uninstall tls
}

part_site() {
    must kubectl label node node topology.kubernetes.io/zone=north
    for site in name=south fromZone=true; do
        must helm upgrade --install sited $chart --set existingSecret=hearsay,replicas=1,store.enabled=false,site.$site
        must kubectl rollout status --timeout 3m statefulset/sited-hearsay
        must at sited-hearsay-0 members
        said "site=$(echo $site | sed 's/name=//; s/fromZone=true/north/')" || fail "site.$site gives no tag"
    done
    must helm uninstall sited
    within 'the pod ends' has_pods sited-hearsay 0
    no_alarms 'problem alone'
}

has_forgotten() {
    says ' 2 members$' "$build/hearsay" inspect "$(address alertmanager-0):9094" &&
        says ' 1 member$' "$build/hearsay" inspect "$(address alertmanager-2):9094"
}

doctor_on_node() {
    "$build/hearsay" doctor alertmanager-operated.gossip.svc.cluster.local:9094
}

doctor_at_service() {
    "$build/hearsay" doctor alertmanager-gossip.gossip.svc.cluster.local:9094
}

forward() { # POD PORT: to its gossip port, until the pod or the cluster ends
    kubectl port-forward "$1" "$2:9094" >"$work/forward.$2" 2>&1 &
    within 'the port forward starts' says '^Forwarding' cat "$work/forward.$2"
}

# As from a laptop: processes of this group reach no pod's address.
doctor_outside() { # SEED...
    nft 'table ip laptop { chain out { type filter hook output priority 0; }; }; flush table ip laptop'
    nft add rule ip laptop out meta skgid 4242 ip daddr 10.42.0.2-10.42.0.254 drop
    setpriv --regid 4242 --keep-groups "$build/hearsay" doctor "$@"
}

# The Service must not pass for a member, and a port forward must not pass for the whole cluster.
try_healthy_front() {
    must doctor_at_service
    said '^3 of 3 .* they agree, but this is only a sample; .* headless Service' || fail 'a healthy cluster behind a Service'
    must doctor_outside 127.0.0.1:19090
    said '^1 of 3 .* they agree, but .* no member was reached at its own address' || fail 'a healthy cluster behind a port forward'
}

try_split_front() {
    for _ in 1 2 3; do
        says 'split brain, 2 views: .*alertmanager-2' doctor_at_service || fail 'a split behind a Service'
        said '^3 of 3 .*: 1 finding' || fail 'the Service is blamed or counted'
    done
    must doctor_outside 127.0.0.1:19090
    said '^1 of 2 .* they agree, but this is only a sample' || fail 'one side of a split passes for the cluster'
    says 'split brain, 2 views' doctor_outside 127.0.0.1:19090 127.0.0.1:19092 || fail 'a split behind two port forwards'
}

part_alertmanager() {
    start_proxy
    echo '{route: {receiver: none}, receivers: [{name: none}]}' >$work/alertmanager.yml
    image alertmanager:1 '"/usr/bin/prometheus-alertmanager"' /usr/bin/prometheus-alertmanager /usr/share/prometheus/alertmanager/*.tmpl \
        $work/alertmanager.yml=/etc/alertmanager.yml
    must kubectl apply -f tests/kubernetes/alertmanager.yaml
    must kubectl rollout status --timeout 3m statefulset/alertmanager
    within 'the Alertmanagers meet' says '^3 of 3 .* they agree' doctor_on_node
    must page doctor
    must page inspect
    within 'the Service leads to all pods' proxy_knows_all_pods 9094
    forward alertmanager-0 19090
    forward alertmanager-2 19092
    try_healthy_front
    cut_off alertmanager-2 alertmanager-0 alertmanager-1
    within 'they forget each other' has_forgotten
    within 'doctor sees the cut' says 'split brain, 2 views: .*alertmanager-2' page doctor
    said "alertmanager-2 is at $(address alertmanager-2):9094," || fail 'no address'
    said 'alertmanager-2.alertmanager-operated.gossip.svc.cluster.local, with the ID' || fail 'no DNS name'
    { said ': 1 finding' && said 'next: Run .hearsay inspect'; } || fail 'wrong advice'
    try_split_front
    mend
    within 'the cut heals' says '^3 of 3 .* they agree' doctor_on_node
    must kubectl delete -f tests/kubernetes/alertmanager.yaml
    kill $proxy
}

part_jobs() {
    volumes ReadWriteMany 1
    sed 's/1\.\.10000/1..2 --nodes 4..6 --duration 60/; s/: 8$/: 2/; s|))/8 |))/2 |; s/cpu: "1"/cpu: 10m/' packaging/kubernetes/search.yaml >$work/search.yaml
    for job in $work/search.yaml packaging/kubernetes/merge.yaml; do
        must kubectl apply -f "$job"
        must kubectl wait --timeout 3m --for condition=complete jobs --all
    done
    says '^2 seeds, 0 failed' kubectl logs job/hearsay-merge || fail 'the search has no result'
}

install_released() {
    sed 's|registry.example/hearsay|&\n          imagePullPolicy: Never|' tests/kubernetes/released.yaml >$work/released.yaml
    must kubectl create secret generic hearsay --from-literal "key=$("$build/hearsay" keygen)" --from-literal token=token
    must kubectl apply -f $work/released.yaml
    must kubectl rollout status --timeout 3m statefulset/hearsay
}

in_namespace() {
    must kubectl create namespace "$1"
    must kubectl config set-context --current --namespace "$1"
}

# released.yaml is the cluster.yaml of the releases before the chart. Its StatefulSet outlives upgrades, and many of its fields cannot change.
part_upgrade() {
    hearsay_image latest "$old_build"
    for way in apply adopt; do
        in_namespace $way
        install_released
        no_alarms 'problem alone' # the first pod of the old cluster may start before the others have addresses
        key=$(secret key)
        must page $way
        must kubectl get pods -l app.kubernetes.io/name=hearsay -o name
        [ "$(wc -l <$work/out)" -eq 3 ] && [ "$(secret key)" = "$key" ] || fail "$way: old pods, or another key"
        is_quiet 3
        # One of two is alone while the other is replaced.
        [ $way = apply ] || { export REPLICAS=2 && must page scale && must page roll && is_quiet 2 'problem alone'; }
        must kubectl delete statefulset hearsay
    done
    in_namespace plain
    must kubectl label namespace plain pod-security.kubernetes.io/enforce=restricted
    must page secret
    must page apply
    is_quiet 3
    says 'closes the connection' at hearsay-0 doctor --encrypt @/run/secrets/hearsay/key hearsay || fail 'the cluster has no label'
    must kubectl delete statefulset hearsay
    must kubectl config set-context --current --namespace gossip
    within 'the pods end' eval '! says . kubectl get pods --namespace plain -o name'
    no_alarms 'problem wrong-label'
}

consul_api() { # METHOD PATH [BODY]: through the Service, over a new connection
    curl -sSf --max-time 10 --oauth2-bearer "$token" -X "$1" ${3:+--data "$3"} "http://$service:8500/v1/$2"
}

reaches_agents() { # COUNT
    for _ in $(seq 30); do
        consul_api GET status/leader && echo
    done >$work/out 2>&1
    [ "$(grep '^"' $work/out | sort -u | wc -l)" -eq "$1" ]
}

# The node is the client.
part_sticky() {
    start_proxy
    volumes ReadWriteOnce 3
    must helm install sticky $chart --set existingSecret=hearsay,consul.enabled=true
    must kubectl rollout status --timeout 3m statefulset/sticky-hearsay
    token=$(secret token) service=$(kubectl get service sticky-hearsay-client -o 'jsonpath={.spec.clusterIP}')
    within 'the Service leads to all pods' proxy_knows_all_pods 8500
    reaches_agents 1 || fail 'the client does not stay with its agent'
    must consul_api PUT agent/service/register '{"Name": "shop", "Check": {"TTL": "1h"}}'
    must consul_api PUT agent/check/pass/service:shop
    says shop consul_api GET 'health/service/shop?passing' || fail 'the report is lost'
    must consul_api PUT agent/service/deregister/shop
    says '^\[\]$' consul_api GET health/service/shop || fail 'the service stays'
    must kubectl patch service sticky-hearsay-client --patch '{"spec": {"sessionAffinity": "None"}}'
    within 'without affinity the client reaches all agents' reaches_agents 3
    must helm uninstall sticky
    within 'the pods end' has_pods sticky-hearsay 0
    kill $proxy
    no_alarms 'problem alone'
}

# A node that is only an object: it gets pods, and runs none. Another pod has taken so many of its four CPUs.
paper_node() { # NAME CPUS
    cat >$work/node.yaml <<END
---
{apiVersion: v1, kind: Node, metadata: {name: $1, labels: {kubernetes.io/hostname: $1, pool: paper}},
 status: {capacity: {cpu: 4, memory: 16Gi, pods: 110}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: $1}, spec: {nodeName: $1, tolerations: [{operator: Exists}],
 containers: [{name: other, image: other, resources: {requests: {cpu: $2, memory: $(($2 * 4))Gi}}}]}}
END
    must kubectl create -f $work/node.yaml
}

replicas_land_on() { # RELEASE NODES
    must helm install "$1" $chart --set "fullnameOverride=$1,store.enabled=false,nodeSelector.pool=paper,tolerations[0].operator=Exists"
    within 'the replicas get nodes' says '^\w+ \w+ \w+$' kubectl get pods -l "app=$1" -o 'jsonpath={.items[*].spec.nodeName}'
    [ "$(xargs -n 1 <$work/out | sort | xargs)" = "$2" ] || fail "the replicas are not on $2"
    must helm uninstall "$1"
}

part_spread() {
    in_namespace spread
    within 'the namespace has its account' try kubectl get serviceaccount default
    paper_node a1 0
    paper_node b1 3
    paper_node c1 3
    replicas_land_on bare 'a1 b1 c1'
    paper_node a2 1
    for name in a1 a2 b1 c1; do
        must kubectl label node $name "topology.kubernetes.io/zone=${name%?}"
    done
    replicas_land_on zoned 'a1 b1 c1'
    must kubectl delete nodes -l pool=paper
    must kubectl delete pods --all --force
    must kubectl config set-context --current --namespace gossip
}

has_ready_pods() { # COUNT
    [ "$(kubectl get pods --no-headers | grep -c ' 1/1 ')" -eq "$1" ]
}

# The pods that run now hear no gossip from those that start later.
shut_out_new_pods() {
    known=$(kubectl get pods --all-namespaces -o 'jsonpath={.items[*].status.podIP}' | tr -s ' ' ,)
    for network in $(ip netns list | cut -d ' ' -f 1); do
        ip netns exec "$network" nft "table ip cut { chain in { type filter hook input priority 0; iif lo accept;
            ip saddr { $known } accept; th dport 7946 drop; th sport 7946 drop; }; }"
    done
}

# A new store waits for its seeds. The chart's only seed is the name of all its pods.
part_seeds() {
    in_namespace seeds
    volumes ReadWriteOnce 5
    cat >$work/claim.yaml <<END
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data-hearsay-0},
 spec: {storageClassName: missing, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
END
    must kubectl create -f $work/claim.yaml
    must helm install hearsay $chart
    within 'two pods are ready while the first is pending' has_ready_pods 2
    must at hearsay-1 kv put motd kept
    must kubectl delete pvc/data-hearsay-0 pod/hearsay-0
    within 'the first pod follows' has_ready_pods 3

    shut_out_new_pods
    must kubectl scale statefulset hearsay --replicas 5
    within 'the new pods meet' says '^hearsay-4 .* alive' at hearsay-3 members
    within 'they wait for the others' says store-waiting at hearsay-3 status
    has_ready_pods 3 || fail 'a new pod is ready without the data'
    mend
    within 'all pods are ready' has_ready_pods 5
    has_value hearsay-0 && has_value hearsay-4 || fail 'a later pod lacks the data'
    must helm uninstall hearsay
    within 'the pods end' has_pods hearsay 0

    # With this policy, each pod starts only when the one before it is ready.
    in_namespace ordered
    volumes ReadWriteOnce 3
    cp -r $chart $work/ordered
    sed -i 's/podManagementPolicy: Parallel/podManagementPolicy: OrderedReady/' $work/ordered/templates/agents.yaml
    must helm install hearsay $work/ordered
    within 'the pods start one after another' has_ready_pods 3
    must helm uninstall hearsay
    within 'the pods end' has_pods hearsay 0

    must kubectl config set-context --current --namespace gossip
    no_alarms 'problem (alone|not-joined|store-waiting)'
}

[ $# -gt 0 ] || set -- roll writes slow settings crash sidecar cut second scale rotate cold alertmanager jobs upgrade tls site sticky spread seeds previous history releases
for part; do
    command -v "part_$part" >/dev/null || { echo "kubernetes: there is no part '$part'" && exit 2; }
done
trap '[ $? = 0 ] || echo "kubernetes: $part has failed"' EXIT # set -e would not say a word
for part in install "$@"; do
    begun=$(date +%s)
    "part_$part"
    echo "kubernetes: $part passed in $(($(date +%s) - begun)) s"
done
