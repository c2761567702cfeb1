#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The library on Windows, under Wine: wine.sh ROOT PROGRAM. It is built with Meson, with CMake and from the amalgamation. Then the driver's
# tests run, and members join Linux agents.
# shellcheck disable=SC2086 # lists of flags
# Wine binds UDP sockets to all addresses, so they would collide with those of other tests.
# shellcheck source=tests/lib/own_net.sh
. "$(dirname "$0")/../lib/own_net.sh"
# shellcheck source=tests/embed/portable_lib.sh
. "$(dirname "$0")/../embed/portable_lib.sh"
need clang-22 ld.lld-22 x86_64-w64-mingw32-gcc wine cmake make tclsh ip nft unshare
[ -d "$("$root/packaging/sysroot.sh" windows where)" ] || { echo 'skipped: needs the sources from packaging/sysroot.sh' && exit 77; }

host=x86_64-w64-mingw32
prefix=$("$root/tests/windows/libraries.sh")
export PKG_CONFIG_LIBDIR="$prefix/lib/pkgconfig"
export WINEPREFIX="$work/wine" WINEDEBUG=-all WINEDLLOVERRIDES='mscoree,mshtml,winemenubuilder.exe='
export WINEPATH="$prefix/bin;/usr/$host/lib"
trap 'wineserver --kill || true; wineserver --wait; rm -rf "$work"' EXIT

compiler="clang-22 --target=$host"
linker="-fuse-ld=lld -L$(dirname "$($host-gcc -print-libgcc-file-name)")"
includes=$(pkg-config --cflags libuv nettle)

quietly() {
    "$@" >log 2>&1 || fail "$*: $(cat log)"
}

# ---- Meson, and the driver's tests

cat >cross.ini <<END
[binaries]
c = ['clang-22', '--target=$host']
c_ld = 'lld'
ar = '$host-ar'
strip = '$host-strip'
pkgconfig = 'pkg-config'
[built-in options]
c_link_args = ['${linker#* }']
[properties]
needs_exe_wrapper = true
pkg_config_libdir = '$PKG_CONFIG_LIBDIR'
[host_machine]
system = 'windows'
cpu_family = 'x86_64'
cpu = 'x86_64'
endian = 'little'
END
quietly wineboot --init
CC="$compiler $linker" RUNNER=wine "$root/.ci/windows.sh" meson --cross-file "$work/cross.ini" --buildtype=plain --prefix="$work/installed"
quietly meson install -C meson/library

# The installed DLL serves a program in C++, and the installed archive one in C. The program and the DLL share libuv.
mkdir programs
installed="env PKG_CONFIG_PATH=$work/installed/lib/pkgconfig pkg-config --cflags --libs hearsay"
flags=$($installed)
quietly $compiler $linker -x c++ -std=c++11 -fno-exceptions "$root/tests/windows/member.c" $flags -o programs/dll.exe
cp installed/bin/libhearsay-*.dll programs
flags=$($installed --static)
quietly $compiler $linker -static -std=c23 "$root/tests/windows/member.c" $flags -o programs/static.exe

# ---- the amalgamation, with the guide's member

awk '/^```/ { inside = !seen && $0 == "```c"; seen = seen || inside; next } inside' "$root/doc/library.md" >member.c
flags=$(pkg-config --libs --static libuv nettle)
quietly $compiler $linker -static -std=c23 -I. $includes member.c hearsay.c hearsay_uv.c $flags -lwinpthread -o programs/guide.exe

# ---- CMake, with the source as a part of a project, and with the installed package

mkdir project
cat >project/CMakeLists.txt <<END
cmake_minimum_required(VERSION 4.4)
project(mine C)
if(INSTALLED)
  find_package(hearsay REQUIRED)
  add_executable(static "$work/member.c")
  target_link_libraries(static hearsay::static)
else()
  add_subdirectory("$root" hearsay)
endif()
add_executable(member "$work/member.c")
target_link_libraries(member hearsay::hearsay)
END
for form in BUILD_SHARED_LIBS=OFF BUILD_SHARED_LIBS=ON INSTALLED=ON; do
    folder=cmake-${form%%[_=]*} # both kinds of library take the same objects
    quietly cmake -S project -B "$folder" -G Ninja "-D$form" -DCMAKE_SYSTEM_NAME=Windows -DCMAKE_C_COMPILER=clang-22 \
        -DCMAKE_C_COMPILER_TARGET=$host -DCMAKE_RC_COMPILER=$host-windres -DCMAKE_EXE_LINKER_FLAGS="$linker" \
        -DCMAKE_SHARED_LINKER_FLAGS="$linker" -DCMAKE_PREFIX_PATH="$work/installed"
    quietly cmake --build "$folder" -j 2
    WINEPATH="$WINEPATH;$work/$folder/hearsay;$work/installed/bin" wine "$folder/member.exe" 2>&1 | grep -q usage: ||
        fail "the program of CMake does not start with $form"
done

# ---- beside Linux agents

wineserver --kill || true
wineserver --wait
WINDOWS_PROGRAMS=$work/programs "$root/tests/windows/cluster.py" "$program"
