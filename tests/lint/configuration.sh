#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The tables of the configuration page are those of the program, and each setting stands under exactly one topic:
# configuration.sh SETTINGS PAGE [--write]. --write puts the tables there, and their keys into the Helm chart.
set -eu
settings=$1 page=$2
kubernetes=$(dirname "$0")/../../packaging/kubernetes
work=$(mktemp)
trap 'rm -f "$work"' EXIT

# A comment names the rows of its table by patterns. What stands between it and the next <!-- end --> is printed anew.
awk -v settings="$settings" '
    /^<!-- end -->$/ { is_inside = 0 }
    !is_inside { print }
    /^<!-- (keys|numbers) .* -->$/ { is_inside = 1; fflush(); system("set -f; " settings substr($0, 5, length($0) - 8)) }
' "$page" >"$work"

if [ "${3:-}" = --write ]; then
    cat "$work" >"$page"
    "$kubernetes/keys.sh" >"$kubernetes/chart/config-keys.yaml"
elif ! diff "$page" "$work" || ! "$kubernetes/keys.sh" | diff "$kubernetes/chart/config-keys.yaml" -; then
    echo "the page or the Helm chart has other settings than the program; sh tests/lint/configuration.sh build/tests/lint/settings doc/configuration.md --write"
    exit 1
fi

{ "$settings" keys '*' && "$settings" numbers '*'; } | awk '
    NR == FNR { count[$0]++; next }
    /`/ && count[$0] != 1 { print "name this setting in exactly one comment of the page, at its topic: " $0; is_bad = 1 }
    END { exit is_bad }
' "$work" -
