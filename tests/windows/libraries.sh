#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Builds libuv, nettle, SQLite and cmocka for Windows from Debian's sources, once, and prints their prefix. That takes about two minutes.
set -eu
sources=$("$(dirname "$0")/../../packaging/sysroot.sh" windows where)
prefix=$sources/built host=x86_64-w64-mingw32
[ ! -e "$prefix/complete" ] || { echo "$prefix" && exit; }

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$prefix/bin" "$prefix/include" "$prefix/lib/pkgconfig"

describe() { # NAME VERSION LIBRARIES [PRIVATE_LIBRARIES]
    printf 'Name: %s\nDescription: %s\nVersion: %s\nCflags: -I%s\nLibs: -L%s %s\nLibs.private: %s\n' \
        "$1" "$1" "$2" "$prefix/include" "$prefix/lib" "$3" "${4:-}" >"$prefix/lib/pkgconfig/$1.pc"
}

# shellcheck disable=SC2086 # a list
build_libuv() {
    system='-lws2_32 -liphlpapi -luserenv -lpsapi -ldbghelp -lole32'
    for file in src/*.c src/win/*.c; do
        $host-gcc -w -DWIN32_LEAN_AND_MEAN -D_WIN32_WINNT=0x0602 -Iinclude -Isrc -c "$file" -o "$(echo "$file" | tr / _).o"
    done
    $host-ar rcs "$prefix/lib/libuv.a" ./*.o
    $host-gcc -shared ./*.o $system -Wl,--out-implib,"$prefix/lib/libuv.dll.a" -o "$prefix/bin/libuv.dll"
    cp -R include/* "$prefix/include"
    describe libuv "$(awk '/define UV_VERSION_(MAJOR|MINOR|PATCH)/ { print $3 }' include/uv/version.h | paste -sd .)" -luv "$system"
}

build_nettle() {
    ./configure --host=$host --prefix="$prefix" --libdir="$prefix/lib" --disable-shared --disable-public-key --disable-documentation \
        --disable-openssl --disable-assembler CFLAGS='-O1 -w'
    make libnettle.a install-static install-headers install-pkgconfig
}

build_sqlite3() {
    ./configure --disable-tcl
    make sqlite3.c # with tclsh
    $host-gcc -w -shared sqlite3.c -o "$prefix/bin/sqlite3.dll"
}

build_cmocka() {
    $host-gcc -w -Iinclude -DHAVE_MALLOC_H -DHAVE_INTTYPES_H -DHAVE_SIGNAL_H -DHAVE_STRINGS_H -c src/cmocka.c
    $host-ar rcs "$prefix/lib/libcmocka.a" cmocka.o
    cp include/cmocka.h "$prefix/include"
    describe cmocka 1 -lcmocka
}

cp -Rp "$sources/libuv1" "$work/libuv"
cp -Rp "$sources/nettle" "$sources/sqlite3" "$sources/cmocka" "$work"
for name in libuv cmocka nettle sqlite3; do
    cd "$work/$name"
    "build_$name" >/dev/null
done

: >"$prefix/complete"
echo "$prefix"
