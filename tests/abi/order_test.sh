#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The structs that the library translates still begin with the fields of each release, in the same order: order_test.sh ROOT.
# The comparison of types in released_test.sh cannot tell that, because may_grow.ini hides their changes.
set -eu
# shellcheck source=tests/abi/releases.sh
. "$(dirname "$0")/releases.sh"
root=$1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Prints a line for each field: the struct and the field's position, a tab, and the declaration.
# The options have two parts that grow, so their numbers are counted separately.
fields() { # HEADERS
    # shellcheck disable=SC2046 # a list of flags
    echo '#include <hearsay/hearsay_uv.h>' | ${CC:-cc} -E -P -D_GNU_SOURCE -I"$1" $(pkg-config --cflags libuv) - |
        sed -nE '/^struct hearsay_(options|uv_options|output|event|counters) \{/,/^\};/p' | tr '\n}' ' ' | tr ';{' '\n' | awk '
            NF == 0 { next }
            NF == 2 && $1 == "struct" { part = "struct " $2 ", field"; position = 0; structs++; next }
            $2 == "probe_interval_ms" { part = "struct hearsay_options, number"; position = 0 }
            { $1 = $1; print part " " ++position "\t" $0 }
            END { exit structs != 5 }'
}

keeps_order() { # HEADERS
    fields "$1" >"$work/today" || { echo "cannot find the five structs in $1" && exit 1; }
    awk -F '\t' '
        NR == FNR { today[$1] = $2; next }
        today[$1] != $2 { printf "%s was \"%s\" in release %s, and is now \"%s\".\n", $1, $2, $3, today[$1]; exit 1 }' \
        "$work/today" "$work/released"
}

notices() { # HEADER SED_SCRIPT
    cp -R "$root/include" "$work"
    sed -i "$2" "$work/include/hearsay/$1"
    ! keeps_order "$work/include" >/dev/null || { echo "this change of $1 goes unnoticed: $2" && exit 1; }
}

extract_headers "$root" "$work"
for commit in $releases; do
    fields "$work/$commit/include" >"$work/fields"
    sed "s/\$/\t$commit/" "$work/fields" >>"$work/released"
done
keeps_order "$root/include" || { echo 'Add fields only at the end; see include/hearsay/compat.h.' && exit 1; }

notices options.h 's/X(set_grace_ms,/X(inserted, 0, 0, 1, "", "") &/'
notices types.h 's/\backs\b/SWAPPED/; s/\banswers\b/acks/; s/SWAPPED/answers/'
