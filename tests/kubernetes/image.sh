# SPDX-License-Identifier: MIT
# shellcheck shell=sh
#
# image NAME:TAG ENTRYPOINT FILE[=PLACE]...: gives the node of cluster.sh the image registry.example/NAME:TAG. It has these files of this
# machine and the libraries that they link. ENTRYPOINT is the inside of a JSON array. tests/operate/image.sh tests the real Containerfile.
image() (
    name=registry.example/$1 entrypoint=$2 folder=$(mktemp -d /run/image.XXXXXX)
    shift 2
    umask 022
    mkdir -p "$folder/root/usr/bin"
    ln -s usr/bin "$folder/root/bin"
    for file; do
        install -D "${file%=*}" "$folder/root${file#*=}"
        for library in $(ldd "${file%=*}" 2>/dev/null | grep -o '/[^ ]*'); do
            install -D "$library" "$folder/root$library"
        done
    done
    cd "$folder" || exit
    tar -C root -cf layer.tar .
    cat >config.json <<END
{"architecture": "$(dpkg --print-architecture)", "os": "linux",
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum layer.tar | cut -d ' ' -f 1)"]},
 "config": {"Entrypoint": [$entrypoint], "Env": ["PATH=/usr/bin"], "User": "65534:65534"}}
END
    echo "[{\"RepoTags\": [\"$name\"], \"Config\": \"config.json\", \"Layers\": [\"layer.tar\"]}]" >manifest.json
    tar -cf - manifest.json config.json layer.tar | ctr --namespace k8s.io images import - >/dev/null
    rm -r "$folder"
)
