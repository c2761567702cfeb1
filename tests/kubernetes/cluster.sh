#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Runs a command on a real Kubernetes of one node, where kubectl and helm work: cluster.sh COMMAND... It needs root and cgroup2.
#
# The node has its own namespaces and no way out of its network. Its state is in memory. When the command ends, the kernel ends all
# processes, and mounts and network go with them. There is no registry (see image.sh). Only headless Services carry
# traffic, unless the command starts kube-proxy. Nothing enforces NetworkPolicies or resource limits.
set -eu
node=10.42.0.1
state=/run/cluster

die() {
    echo "kubernetes: $*" >&2
    exit 1
}

# Runs on the machine. A cgroup of our own holds those that the container runtime makes.
outside() {
    cgroups=$(findmnt --noheadings --first-only --types cgroup2 --output TARGET) || die 'the cluster needs cgroup2'
    [ "$(id -u)" -eq 0 ] || die 'the cluster needs root'
    tools=$("$(dirname "$0")/tools.sh")
    cgroup=$cgroups$(sed -n 's/^0:://p' /proc/self/cgroup)/hearsay-kubernetes.$$
    mkdir "$cgroup" || die 'the cluster needs the right to make a cgroup'
    trap remove_cgroup EXIT
    trap 'exit 1' INT TERM HUP
    exec 3<&0
    # shellcheck disable=SC2016 # for the inner shell
    env -i HOME=$state TERM="${TERM:-dumb}" tools="$tools" KUBECONFIG=$state/kubeconfig PATH="$tools/conda/bin:$tools/debian/usr/bin:$tools/debian/usr/sbin:$PATH" \
        sh -c 'echo $$ >"$0/cgroup.procs" && exec "$@"' "$cgroup" setpriv --pdeathsig KILL \
        unshare --net --mount --pid --ipc --uts --cgroup --mount-proc --kill-child "$0" --inside "$@" <&3 &
    first=$!
    code=0
    wait "$first" || code=$?
    first=''
    exit $code
}

remove_cgroup() {
    [ -z "${first:-}" ] || kill -KILL "$first"
    for _ in $(seq 300); do
        grep -q 'populated 1' "$cgroup/cgroup.events" || break
        sleep 0.1
    done
    find "$cgroup" -depth -type d -exec rmdir {} +
}

isolate() {
    for folder in /run /var/lib /var/log; do
        mount -t tmpfs -o mode=755 tmpfs $folder
    done
    mkdir -p $state/logs $state/cni $state/sysctl
    mount -t sysfs -o ro sysfs /sys
    mount -t cgroup2 cgroup2 /sys/fs/cgroup
    mount --bind /dev/null /dev/kmsg

    # Only net/ of the kernel's settings belongs to a namespace. The kubelet must write some others, and gets copies.
    mount --bind /proc/sys /proc/sys
    mount --bind /proc/sys/net /proc/sys/net
    mount -o remount,bind,ro /proc/sys
    [ ! -w /proc/sys/vm/overcommit_memory ] || die "cannot protect the kernel's settings from the kubelet"
    for setting in kernel/keys/root_maxbytes kernel/keys/root_maxkeys kernel/panic kernel/panic_on_oops vm/overcommit_memory vm/panic_on_oom; do
        cover /proc/sys/$setting "$(cat /proc/sys/$setting)"
    done
    cover /etc/resolv.conf "nameserver $node"
    cover /etc/hosts "$(printf '127.0.0.1 localhost\n%s node' $node)"
    mount --make-rshared / # among our own mounts only: unshare has made them private

    hostname node
    ip link set lo up
    ip link add name pods address 02:42:00:00:00:01 up type bridge
    ip address add $node/24 dev pods
}

cover() { # FILE CONTENT
    echo "$2" >"$state/sysctl/${1##*/}"
    mount --bind "$state/sysctl/${1##*/}" "$1"
}

configure() {
    token=$(openssl rand -hex 16)
    echo "$token,admin,admin,system:masters" >tokens.csv
    openssl ecparam -name prime256v1 -genkey -noout -out accounts.pem
    (umask 077 && cat >kubeconfig) <<END
current-context: node
contexts: [{name: node, context: {cluster: node, user: admin}}]
clusters: [{name: node, cluster: {server: "https://$node:6443", certificate-authority: $state/tls/apiserver.crt}}]
users: [{name: admin, user: {token: "$token"}}]
END
    cat >containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"] # they write to /opt and load a module
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "registry.example/pause:1"
  disable_apparmor = true
  disable_cgroup = true
  restrict_oom_score_adj = true
[plugins."io.containerd.grpc.v1.cri".cni]
  bin_dir = "$tools/debian/usr/lib/cni"
  conf_dir = "$state/cni"
END
    cat >cni/bridge.conflist <<END
{"name": "pods", "cniVersion": "1.0.0",
 "plugins": [{"type": "bridge", "bridge": "pods", "isDefaultGateway": true, "ipam": {"type": "host-local", "subnet": "${node%.*}.0/24"}}]}
END
    cat >kubelet.yaml <<END
kind: KubeletConfiguration
apiVersion: kubelet.config.k8s.io/v1beta1
clusterDomain: cluster.local
clusterDNS: [$node]
resolvConf: ""
authentication: {webhook: {enabled: false}, anonymous: {enabled: true}}
authorization: {mode: AlwaysAllow}
syncFrequency: 10s # how soon pods see a changed Secret; a minute by default
volumePluginDir: $state/plugins
# The rest keeps the kubelet from managing the machine.
cgroupsPerQOS: false
enforceNodeAllocatable: []
evictionHard: {memory.available: 0%}
failSwapOn: false
imageGCHighThresholdPercent: 100
localStorageCapacityIsolation: false
makeIPTablesUtilChains: false
maxOpenFiles: $(awk '/^Max open files/ { print $5 }' /proc/self/limits)
oomScoreAdj: 0
END
    cat >Corefile <<END
. {
    bind $node
    kubernetes cluster.local in-addr.arpa {
        kubeconfig $KUBECONFIG
    }
    cache 30
}
END
}

daemon() {
    "$@" >"logs/$1.log" 2>&1 </dev/null &
}

await() { # WHAT COMMAND...
    what=$1 deadline=$(($(date +%s) + 240))
    shift
    until "$@" >logs/await.log 2>&1; do
        [ "$(date +%s)" -lt $deadline ] || { tail -n 10 logs/*.log >&2 && die "$what did not start"; }
        sleep 1
    done
}

start() {
    daemon containerd --config containerd.toml
    daemon etcd --data-dir etcd
    daemon kube-apiserver --bind-address $node --advertise-address $node --etcd-servers http://127.0.0.1:2379 --cert-dir tls \
        --authorization-mode RBAC --token-auth-file tokens.csv --service-cluster-ip-range 10.96.0.0/24 \
        --service-account-issuer node --service-account-signing-key-file accounts.pem --service-account-key-file accounts.pem \
        --kubelet-preferred-address-types InternalIP --feature-gates PodTopologyLabelsAdmission=true # the default from 1.35 on
    await containerd ctr version
    image pause:1 '"/usr/bin/sleep", "infinity"' /usr/bin/sleep
    await 'the API server' kubectl get --raw /readyz
    daemon kubelet --kubeconfig kubeconfig --config kubelet.yaml --node-ip $node
    daemon kube-scheduler --kubeconfig kubeconfig --secure-port 0 --leader-elect=false
    daemon kube-controller-manager --kubeconfig kubeconfig --secure-port 0 --leader-elect=false --flex-volume-plugin-dir plugins \
        --root-ca-file tls/apiserver.crt --service-account-private-key-file accounts.pem
    daemon coredns
    await 'the node' kubectl wait --for condition=Ready --timeout 10s node/node
    await 'the controllers' kubectl get serviceaccount/default
}

[ $# -gt 0 ] || die 'usage: cluster.sh COMMAND...'
[ "$1" = --inside ] || outside "$@"
[ $$ -eq 1 ] || die '--inside is only for the first process of the new namespaces'
shift
# shellcheck source=tests/kubernetes/image.sh
. "$(dirname "$0")/image.sh"
isolate
(cd $state && configure && start)
"$@"
exit
