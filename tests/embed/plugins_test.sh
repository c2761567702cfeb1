#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Builds a plugin with the commands of the reference's section on plugins, as printed. A server then forks, and unloads the plugin during
# a lookup. A plugin that contains hearsay must run its own copy, and export none of its names.
# Arguments: this tree, the shared library, and shared, static or amalgamation.
set -eu
root=$1 libdir=$(dirname "$(realpath "$2")") form=$3
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

fail() {
    echo "$1"
    exit 1
}

# Prints the section's code in this language.
code() {
    awk -v start="\`\`\`$1" '
        /^## / { is_section = $0 == "## Plugins and servers that fork" }
        /^```/ { is_code = is_section && $0 == start; next }
        is_code' "$root/doc/reference/library.md"
}

cp "$root/tests/embed/plugin.c" .
code c >forks.h
printf 'libdir=%s\nName: hearsay\nDescription: this build\nVersion: 0\nRequires: libuv\nCflags: -I%s\nLibs: -L%s -lhearsay\n' \
    "$libdir" "$root/include" "$libdir" >hearsay.pc
export PKG_CONFIG_PATH="$work${PKG_CONFIG_PATH:+:$PKG_CONFIG_PATH}" LD_LIBRARY_PATH="$libdir${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}"
[ "$form" != amalgamation ] || "$root/dev" amalgamate "$work/hearsay"

code sh | awk -v form="$form" '/^#/ { is_wanted = index($0, form) } is_wanted' >build.sh
sh -e build.sh
cc -D_GNU_SOURCE -rdynamic -pthread -o server "$root/tests/embed/plugin_server.c" -ldl

version=$(sed -n "s/^  version : '\(.*\)'.*/\1/p" "$root/meson.build")
if [ "$form" = shared ]; then
    ! readelf -d plugin.so | grep NODELETE || fail 'a new build of this plugin could not replace it'
    seen=$(./server ./plugin.so)
else
    ! nm -D --defined-only plugin.so | grep ' hearsay_' || fail 'the plugin exports names of hearsay'
    echo 'const char *hearsay_version(void) { return "older"; }' | cc -shared -fPIC -x c - -o other.so
    seen=$(./server ./other.so ./plugin.so)
fi
[ "$seen" = "$version" ] || fail "the plugin runs hearsay $seen instead of $version"
