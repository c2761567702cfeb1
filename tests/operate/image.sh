#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Builds the Containerfile on a base made of Debian's packages, and runs it. It is no part of ./dev test, since it downloads packages and
# compiles everything. It needs root, and Debian's mmdebstrap and buildah. BASE_TAR names a base that is made already; BUILDTYPE=plain
# compiles faster. tests/kubernetes has the manifests' tests.
# shellcheck source=tests/lib/stage.sh
. "$(dirname "$0")/../lib/stage.sh"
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
    builder run "$pod" -- timeout 120 hearsay agent --bind "$net.1" --rpc-addr "$net.1" --http-addr "$net.1" --store --data-dir /var/lib/hearsay >"$work/pod.log" 2>&1 &
    agent=$!
    within 'the agent in the image is ready' curl -sf "http://$net.1:7380/readyz"
    act 'the agent in the image stores a value' curl -sf -X PUT -d 1 "http://$net.1:7380/v1/kv/a"
    builder run "$pod" -- hearsay leave --rpc-addr "$net.1" || fail 'it does not leave'
    exits $agent 0
}

image
