#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Other compilers, C libraries and processors: portable_test.sh ROOT PROGRAM, where PROGRAM is portable.c as built here.
# The core is plain C17, and driver and agent compile with musl. `./dev test --long portable` gives musl every file of the product, and
# shows under qemu-user that the core sends the same bytes on 32-bit arm and on big-endian s390x.
set -eu
root=$1 program=$(realpath "$2")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

fail() {
    echo "FAILED: $*"
    exit 1
}

need() {
    for tool; do
        command -v "$tool" >/dev/null || { echo "skipped: $tool is not installed" && exit 77; }
    done
}

"$root/dev" amalgamate "$work" >/dev/null
cd "$work"

cat hearsay.h hearsay.c | grep -v '^ *# *include' | cc -std=c17 -E -P -undef - >plain
! grep -E '__(attribute|asm|typeof|extension|builtin|int128|restrict|inline)' plain || fail 'the core uses GNU C without asking for __GNUC__'

need musl-gcc
if [ -n "${HEARSAY_LONG:-}" ]; then
    sources=$(find "$root/src" -name '*.c' ! -path '*/src/core/*')
    sh "$root/src/agent/http/embed.sh" "$root/src/agent/http/ui/icon.svg" >files_table.h
else
    sources=$(grep -rl --include='*.c' '<malloc.h>' "$root/src")
fi
# The headers of libuv, nettle and Linux come from this system.
set -- -iquote . -fsyntax-only -Werror=implicit-function-declaration -Werror=incompatible-pointer-types -Werror=int-conversion \
    -idirafter /usr/include -idirafter "/usr/include/$(cc -print-multiarch)"
musl-gcc -std=c17 "$@" hearsay_uv.c || fail 'the driver does not compile with musl'
# shellcheck disable=SC2086 # names without blanks
musl-gcc -std=gnu17 -D_GNU_SOURCE -DHEARSAY_GUARD -DHEARSAY_MODULES='""' -I"$root/include" -I"$root/src" "$@" $sources || fail 'the agent does not compile with musl'

[ -n "${HEARSAY_LONG:-}" ] || exit 0
"$program" >here
for processor in arm:arm-linux-gnueabihf s390x:s390x-linux-gnu; do
    qemu=qemu-${processor%:*} compiler=${processor#*:}-gcc
    need "$qemu" "$compiler"
    # shellcheck disable=SC2046 # names without blanks
    "$compiler" -static -O1 -std=gnu17 -D_GNU_SOURCE -fno-strict-aliasing -ffp-contract=off -I"$root/include" -I"$root/src" \
        -ffunction-sections -Wl,--gc-sections hearsay.c "$root"/src/core/base/*.c "$root/tests/embed/portable.c" \
        "$root/src/common/event_ledger.c" "$root/src/common/text.c" \
        $(find "$root/src/sim" -name '*.c' ! -path '*/paper/*' ! -path '*/model/*' -exec grep -L '<jansson.h>' {} +) -lm -o program
    "$qemu" program >there
    diff here there || fail "the core sends other bytes under $qemu"
    echo "$qemu: $(wc -l <there) runs are the same"
done
