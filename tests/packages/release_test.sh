#!/bin/sh
# SPDX-License-Identifier: MIT
#
# ./dev release takes only the tag of this version. The downloads for amd64 and arm64 get different names, and one list of checksums covers
# them all: release_test.sh ROOT VERSION. The packers have their own tests and take minutes, so here each only writes a file.
set -eu
root=$1 version=$2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
unset HEARSAY_BUILD HEARSAY_DEB_BUILD
cd "$work"

fail() {
    echo "FAILED: $*"
    exit 1
}

# Prints the names of the tar file and the wheel for a program whose ELF header has this processor.
names_for() { # NUMBER
    python3 -B - "$root/packaging" "$1" <<'END'
import pathlib, sys
sys.path.insert(0, sys.argv[1])
import binaries

folder = pathlib.Path(f"machine-{sys.argv[2]}")
folder.mkdir()
program = bytearray(pathlib.Path("/bin/sh").read_bytes())
program[18:20] = int(sys.argv[2]).to_bytes(2, sys.byteorder)
for name in "hearsay", "libhearsay.so":
    (folder / name).write_bytes(program)
print(binaries.tar_name(folder), binaries.wheel_platform(folder) + ".whl")
END
}

refuses_to_merge() { # WORDS PART…
    words=$1
    shift
    ! "$root/packaging/merge_release.sh" refused "$@" 2>out || fail "$* were merged"
    grep -qF "$words" out || fail "the refusal does not say '$words': $(cat out)"
    [ ! -e refused ] || fail 'a refused merge leaves files'
}

cp "$root/meson.build" .
cat >packers <<'END'
package() {
    rm -rf "$here/build-deb"
    mkdir -p "$dist" "$here/build-deb"
    for form; do
        case $form in
        deb) file=$here/build-deb/hearsay_$ARCHITECTURE.deb ;;
        tar) file=$dist/${NAMES% *} ;;
        wheel) file=$dist/${NAMES#* } ;;
        *) file=$dist/hearsay.$form ;;
        esac
        echo "$form for $ARCHITECTURE" >"$file"
    done
}
END
sed '/^command=/i . ./packers' "$root/dev" >dev

for tag in '' v0.0.1 "$version"; do
    ! sh dev release "$tag" 2>out || fail "the tag '$tag' was accepted"
    grep -qF "must be v$version" out || fail "the refusal does not name the right tag: $(cat out)"
done

# Debian puts the architecture into the name of each such package.
! grep '^Architecture:' "$root/packaging/debian/control" | grep -v ' any$' || fail 'both machines would build this package under one name'

mkdir build-release && : >build-release/of-the-last-version
ARCHITECTURE=amd64 NAMES=$(names_for 62) sh dev release "v$version" >out
mv build-release amd64
ARCHITECTURE=arm64 NAMES=$(names_for 183) sh dev release "v$version" --binaries >out
mv build-release arm64

"$root/packaging/merge_release.sh" all amd64 arm64 >out
(cd all && sha256sum --check SHA256SUMS) | sed 's/glibc2\.[0-9]*/glibc2.N/; s/_2_[0-9]*_/_2_N_/' >checked
diff - checked <<END || fail 'the release has other files'
hearsay-$version-linux-aarch64-glibc2.N.tar.gz: OK
hearsay-$version-linux-x86_64-glibc2.N.tar.gz: OK
hearsay.html: OK
hearsay_amd64.deb: OK
hearsay_arm64.deb: OK
manylinux_2_N_aarch64.whl: OK
manylinux_2_N_x86_64.whl: OK
END
[ "$(find all -type f | wc -l)" = 8 ] || fail "the release has: $(ls all)"

refuses_to_merge 'several parts have' amd64 amd64
refuses_to_merge 'missing has no SHA256SUMS' amd64 missing
echo damage >>arm64/hearsay_arm64.deb
refuses_to_merge 'the files in arm64 do not match' amd64 arm64
