#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Follows the README in a new minimal Debian 12, without privileges: the demo, the installation, and the program. fresh.sh [COMMAND] then
# runs COMMAND there too, for example './dev test'. It needs root, and takes packages from this machine's sources.
set -eu
tree=$(CDPATH='' cd -- "$(dirname -- "$0")/.." && pwd)
work=$(mktemp -d)
trap 'rm -rf --one-file-system "$work"' EXIT
chmod 755 "$work"
git clone -q "$tree" "$work/hearsay"
cat >"$work/hearsay/follow" <<END
set -eux
cd /hearsay
./dev demo
./dev build && meson install -C build --quiet
sh tests/house/readme.sh .
build/tests/driver/driver_nodes_test # resolves localhost, and this system has no /etc/hosts
${1:-}
END
export CFLAGS="${CFLAGS:-}"
sources=/etc/apt/sources.list.d/debian.sources
[ -e $sources ] || sources=/etc/apt/sources.list
# shellcheck disable=SC2016 # mmdebstrap sets $1
unshare -m mmdebstrap --variant=minbase --format=null --customize-hook="copy-in $work/hearsay /" \
    --customize-hook='chroot "$1" env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin HOME=/root CFLAGS="$CFLAGS" /hearsay/.ci/unprivileged.sh sh /hearsay/follow' \
    bookworm /dev/null $sources
