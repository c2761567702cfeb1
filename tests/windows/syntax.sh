#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The driver compiles for Windows without a warning, and so do the public headers after windows.h: syntax.sh ROOT.
# Debian's headers of libuv and nettle serve there too.
# shellcheck source=tests/embed/portable_lib.sh
. "$(dirname "$0")/../embed/portable_lib.sh"
need clang-22
[ -e /usr/x86_64-w64-mingw32/include/windows.h ] || { echo 'skipped: needs the headers of MinGW' && exit 77; }

mkdir libraries
ln -s /usr/include/uv /usr/include/uv.h /usr/include/nettle libraries

check() {
    clang-22 --target=x86_64-w64-mingw32 -fsyntax-only -Wall -Wextra -Wpedantic -Werror -isystem libraries "$@"
}

check -std=c23 -DUNICODE hearsay_uv.c || fail 'the driver does not compile for Windows'

{
    echo '#include <windows.h>'
    for header in "$root"/include/hearsay/*.h; do echo "#include <hearsay/${header##*/}>"; done
    echo 'interface mine { int still_a_macro; };'
    echo 'const char *name(const struct hearsay_uv_options *options) { return options->interface_name; }'
} >headers.c
check -I"$root/include" -std=c11 headers.c || fail 'the headers do not compile after windows.h'
check -I"$root/include" -std=c++11 -x c++ headers.c || fail 'the headers do not compile as C++ after windows.h'
