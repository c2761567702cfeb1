#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The tables of the configuration page, and of reference/options.md beside it, are those of the program, and each setting stands under exactly
# one topic: configuration.sh SETTINGS PAGE [--write]. --write puts the tables there, their flags into the man page, and their keys into the
# Helm chart.
set -eu
settings=$1 configuration=$2 mode=${3:-}
options=$(dirname "$configuration")/reference/options.md
man_page=$(dirname "$configuration")/hearsay.1.scd
kubernetes=$(dirname "$0")/../../packaging/kubernetes
work=$(mktemp)
trap 'rm -f "$work"' EXIT

# A comment names the rows of its table by patterns. What stands between it and the next <!-- end --> is printed anew.
with_fresh_tables() { # PAGE
    awk -v settings="$settings" '
        /^<!-- end -->$/ { is_inside = 0 }
        !is_inside { print }
        /^<!-- (keys|numbers) .* -->$/ { is_inside = 1; fflush(); system("set -f; " settings substr($0, 5, length($0) - 8)) }
    ' "$1"
}

# The man page has the agent's flags between two comments, under the headings of the configuration page.
with_fresh_flags() {
    sed '/^; flags/q' "$man_page"
    awk -v settings="$settings" '
        sub(/^## /, "") { heading = $0 }
        /^<!-- keys .* -->$/ { print "\n" heading ":\n"; fflush(); system("set -f; " settings " flags" substr($0, 10, length($0) - 13)) }
    ' "$configuration"
    sed -n '/^; end$/,$p' "$man_page"
}

must_equal_work() { # FILE
    if [ "$mode" = --write ]; then
        cat "$work" >"$1"
    elif ! diff "$1" "$work"; then
        echo "$1 has other settings than the program; sh tests/lint/configuration.sh build/tests/lint/settings doc/configuration.md --write"
        exit 1
    fi
}

for page in "$configuration" "$options"; do
    with_fresh_tables "$page" >"$work"
    must_equal_work "$page"
done
with_fresh_flags >"$work"
must_equal_work "$man_page"
"$kubernetes/keys.sh" >"$work"
must_equal_work "$kubernetes/chart/config-keys.yaml"

cat "$configuration" "$options" >"$work"
{ "$settings" keys '*' && "$settings" numbers '*'; } | awk '
    NR == FNR { count[$0]++; next }
    /`/ && count[$0] != 1 { print "name this setting in exactly one comment of the pages, at its topic: " $0; is_bad = 1 }
    END { exit is_bad }
' "$work" -
