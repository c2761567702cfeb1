#!/bin/sh
# SPDX-License-Identifier: MIT
#
# ./dev release takes only the tag of this version, and its checksums cover all downloads: release_test.sh ROOT VERSION.
# The packers have their own tests and take minutes, so here each only writes an empty file.
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
unset HEARSAY_BUILD HEARSAY_DEB_BUILD
cd "$work"

fail() {
    echo "FAILED: $*"
    exit 1
}

cp "$1/meson.build" .
cat >packers <<'END'
package() {
    mkdir -p "$dist" "$here/build-deb"
    for form; do
        if [ "$form" = deb ]; then : >"$here/build-deb/hearsay.deb"; else : >"$dist/hearsay.$form"; fi
    done
}
END
sed '/^command=/i . ./packers' "$1/dev" >dev

for tag in '' v0.0.1 "$2"; do
    ! sh dev release "$tag" 2>out || fail "the tag '$tag' was accepted"
    grep -qF "must be v$2" out || fail "the refusal does not name the right tag: $(cat out)"
done

mkdir build-release && : >build-release/of-the-last-version
sh dev release "v$2" >out
cd build-release
[ "$(echo hearsay.* of-*)" = 'hearsay.deb hearsay.html hearsay.tar hearsay.wheel of-*' ] || fail "the release has: $(ls)"
[ "$(sha256sum --check SHA256SUMS | grep -c ': OK$')" = 4 ] || fail "the checksums are: $(cat SHA256SUMS)"
