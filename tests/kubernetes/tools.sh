#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Unpacks Kubernetes, Helm 4 and Helm 3 (conda-forge) and a container runtime (Debian) into a cache of 1 GB, and prints its folder. It installs no
# package, so no daemon starts. HEARSAY_KUBERNETES names another folder.
set -eu
tools=${HEARSAY_KUBERNETES:-${XDG_CACHE_HOME:-${HOME:-/var/tmp}/.cache}/hearsay/kubernetes}

if [ ! -e "$tools/conda.done" ]; then
    command -v micromamba >/dev/null || { echo 'kubernetes: install micromamba, which gets Kubernetes from conda-forge' >&2 && exit 1; }
    echo "kubernetes: unpacking the programs into $tools" >&2
    rm -rf "$tools/conda"
    micromamba create -y -q -p "$tools/conda" -c conda-forge kubernetes-server=1.34 kubernetes-node=1.34 kubernetes-client=1.34 \
        kubernetes-helm=4 etcd coredns >&2
    touch "$tools/conda.done"
fi
if [ ! -e "$tools/helm3.done" ]; then
    rm -rf "$tools/helm3"
    micromamba create -y -q -p "$tools/helm3" -c conda-forge kubernetes-helm=3 >&2
    touch "$tools/helm3.done"
fi
if [ ! -e "$tools/debian.done" ]; then
    mkdir -p "$tools/debian"
    cd "$tools/debian"
    download() { apt-get -qq -o APT::Sandbox::User=root download containerd runc containernetworking-plugins; }
    download >&2 || { apt-get -qq update && download; } >&2
    for package in *.deb; do
        dpkg-deb --extract "$package" .
        rm "$package"
    done
    touch "$tools/debian.done"
fi
echo "$tools"
