#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Each way to build the source gives an older compiler one error, which has the remedy: old_compilers_test.sh ROOT.
# shellcheck source=tests/lib/stage.sh
. "$(dirname "$0")/../lib/stage.sh"
root=$1
need clang-22
cd "$work" || exit 1

expect_refusal() { # WHAT REMEDY COMMAND…
    what=$1 remedy=$2
    shift 2
    "$@" >out 2>&1 && fail "$what passes"

    tr -s ' \n' ' ' <out | grep -q "$remedy" || fail "$what does not give the remedy: $(cat out)" # CMake wraps its lines
    [ "$(grep -Ec 'error:|ERROR:|CMake Error' out)" -le 1 ] || fail "$what has several errors: $(head -n 20 out)"
}

has_cmake() {
    echo 'cmake_minimum_required(VERSION 4.4)' >version.cmake
    cmake -P version.cmake >/dev/null 2>&1 || { skip_part 'CMake 4.4 is not installed' && return 1; }
}

# The newest versions that are too old.
"$root/tests/lib/mock_compiler.sh" clang-22-as-21 clang-22 21
cc -dM -E -x c /dev/null | grep -q __clang__ || "$root/tests/lib/mock_compiler.sh" cc-as-15 cc 15

for compiler in "$work"/*-as-*; do
    export CC="$compiler"
    remedy='needs GCC 16 or Clang 22.*CC=clang-22'
    expect_refusal "Meson with $CC" "$remedy" meson setup "$CC.meson" "$root"
    expect_refusal "pip with $CC" "$remedy" env PYTHONPATH="$root/bindings/python" python3 -B -c 'import build_backend as b; b.build_wheel(".")'
    ! has_cmake || expect_refusal "CMake with $CC" "$remedy" cmake -S "$root" -B "$CC.cmake" -G Ninja
done

act 'the amalgamation is written' "$root/dev" amalgamate "$work"
for file in hearsay.c hearsay_uv.c; do
    expect_refusal "$file as C11" 'with -std=c23, using GCC 16 or Clang 22' cc -std=c11 -fsyntax-only $file
done
