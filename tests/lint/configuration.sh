#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The tables of the configuration page are those of the program: configuration.sh SETTINGS PAGE [--write]. --write puts them there.
set -eu
settings=$1 page=$2
work=$(mktemp)
trap 'rm -f "$work"' EXIT

# What stands between a comment that names a table and the next <!-- end --> is printed anew.
awk -v settings="$settings" '
    /^<!-- end -->$/ { is_inside = 0 }
    !is_inside { print }
    /^<!-- settings/ { is_inside = 1; system(settings " settings") }
    /^<!-- numbers/ { is_inside = 1; system(settings " numbers") }
' "$page" >"$work"

if [ "${3:-}" = --write ]; then
    cat "$work" >"$page"
elif ! diff "$page" "$work"; then
    echo "the page has other settings than the program; sh tests/lint/configuration.sh build/tests/lint/settings doc/configuration.md --write"
    exit 1
fi
