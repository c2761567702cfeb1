#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Follows doc/kubernetes.md without a registry: image.sh [image] [manifests]. It is no part of ./dev test, since it downloads packages and compiles
# everything. It needs root.
#   image      builds the Containerfile on a base made of Debian's packages, and runs it. Needs Debian's mmdebstrap and buildah.
#              BASE_TAR names a base that is made already; BUILDTYPE=plain compiles faster.
#   manifests  applies the page's commands and all manifests to an API server. Needs conda-forge's kubernetes-server, kubernetes-client and etcd in PATH.
# shellcheck source=tests/agent/lib.sh
. "$(dirname "$0")/../agent/lib.sh"
cd "$(dirname "$0")/../.." || exit 1

need() {
    for program; do
        command -v "$program" >/dev/null && continue
        echo "skipped: needs $program"
        exit 77
    done
}

builder() {
    BUILDAH_ISOLATION=chroot buildah --root "$work/images" --runroot "$work/run" --storage-driver vfs "$@"
}

image() {
    need mmdebstrap buildah
    [ -n "${BASE_TAR:-}" ] || mmdebstrap --variant=minbase bookworm "$work/base.tar" 2>"$work/base.log" || fail 'no base'
    base=$(builder from scratch)
    { builder add -q "$base" "${BASE_TAR:-$work/base.tar}" / && builder commit -q --rm "$base" localhost/base; } >/dev/null || fail 'no base image'
    builder build --pull-never --format docker --build-arg BASE=localhost/base --build-arg RUNTIME=localhost/base \
        --build-arg "BUILDTYPE=${BUILDTYPE:-release}" -t localhost/hearsay -f packaging/Containerfile . >"$work/build.log" 2>&1 ||
        fail 'the image cannot be built'
    pod=$(builder from --pull-never localhost/hearsay)
    # HTTP and the store on disk load their libraries at run time.
    builder run "$pod" -- timeout 120 hearsay agent --bind "$net.1" --rpc-addr "$net.1" --http-addr "$net.1" --store --data-dir /tmp/data >"$work/pod.log" 2>&1 &
    agent=$!
    within 'the agent in the image stores a value' curl -sf -X PUT -d 1 "http://$net.1:7380/v1/kv/a"
    builder run "$pod" -- hearsay leave --rpc-addr "$net.1" || fail 'it does not leave'
    exits $agent 0
}

manifests() {
    need etcd kube-apiserver kubectl
    token=$(openssl rand -hex 16)
    echo "$token,test,1,system:masters" >"$work/tokens"
    openssl genrsa -out "$work/accounts.key" 2048
    etcd --data-dir "$work/etcd" --listen-client-urls "http://$net.1:2379" --advertise-client-urls "http://$net.1:2379" \
        --listen-peer-urls "http://$net.1:2380" >"$work/etcd.log" 2>&1 &
    kube-apiserver --etcd-servers "http://$net.1:2379" --bind-address "$net.1" --advertise-address "$net.1" --endpoint-reconciler-type none \
        --cert-dir "$work/certificates" --token-auth-file "$work/tokens" --service-cluster-ip-range 10.96.0.0/24 --service-account-issuer test \
        --service-account-key-file "$work/accounts.key" --service-account-signing-key-file "$work/accounts.key" >"$work/api.log" 2>&1 &
    export KUBECONFIG="$work/kubeconfig" KUBECACHEDIR="$work/cache"
    cat >"$KUBECONFIG" <<END
clusters: [{name: test, cluster: {server: "https://$net.1:6443", certificate-authority: "$work/certificates/apiserver.crt"}}]
users: [{name: test, user: {token: "$token"}}]
contexts: [{name: test, context: {cluster: test, user: test}}]
current-context: test
END
    within 'the API server is ready' kubectl get namespace default
    REGISTRY=localhost sh -ec "$(sed -n "/^printf 'key=/,/kubectl apply/p" doc/kubernetes.md)" || fail "the page's commands"
    [ "$(kubectl get secret hearsay -o 'jsonpath={.data.key}' | base64 -d | base64 -d | wc -c)" -eq 32 ] || fail 'the Secret has no key'
    kubectl get statefulset hearsay -o yaml | grep -q 'image: localhost/hearsay' || fail 'another image'
    kubectl apply --validate=strict -f packaging/kubernetes || fail 'a manifest is refused'
}

[ $# -gt 0 ] || set -- image manifests
for part; do
    case $part in
    image) image ;;
    manifests) manifests ;;
    *) fail "there is no part '$part'" ;;
    esac
done
