#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Runs a command as the user nobody, in a copy of the working tree: ordinary_user.sh [--programs BUILD] COMMAND…
# With --programs, the copy's build/ gets the programs that the demos need. The script needs root.
# The checkout and root's PATH may lead through private folders, so the user gets only the copy and the system's programs.
set -eu
cd "$(dirname -- "$0")/.."
home=$(mktemp -d /tmp/hearsay-user.XXXXXX)
trap 'rm -rf "$home"' EXIT
trap 'exit 1' INT TERM HUP

git clone -q --no-hardlinks . "$home/hearsay"
git diff --binary HEAD | git -C "$home/hearsay" apply --allow-empty
if [ "$1" = --programs ]; then
    mkdir "$home/hearsay/build"
    (cd "$2" && cp --parents hearsay src/agent/http/*.so examples/demo/demo_switch "$home/hearsay/build")
    shift 2
fi
chown -R nobody:nogroup "$home"

cd "$home/hearsay"
setpriv --reuid nobody --regid nogroup --clear-groups env -i HOME="$home" PATH=/usr/bin:/bin LANG=C.UTF-8 "$@"
