#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Makes a minimal Debian from this machine's package sources, runs hooks in it, and removes it: debian.sh CODENAME OPTION…
# The options are those of mmdebstrap. It needs root.
set -eu
release=$1
shift
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
sources=/etc/apt/sources.list.d/debian.sources
[ -e $sources ] || sources=/etc/apt/sources.list
# shellcheck disable=SC1091 # a file of the system
sed -E "s/\\b($(. /etc/os-release && echo "$VERSION_CODENAME")|stable)\\b/$release/g" $sources >"$work/${sources##*/}"
if [ "$release" = sid ]; then # it has no suites for updates and security
    sed -i -E '/^deb.* sid-/d; s/ sid-updates//; s/^Suites: sid-.*/&\nEnabled: no/' "$work/${sources##*/}"
fi
apt-config dump Acquire::Check-Valid-Until >"$work/apt.conf" # a machine that uses a snapshot of Debian sets this
unshare -m mmdebstrap --variant=minbase --format=null --dpkgopt=force-unsafe-io --aptopt="$work/apt.conf" "$@" "$release" /dev/null "$work/${sources##*/}"
