#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Scripts and alerts name problems by their ids, so doc/problems.md lists exactly those of the source, with their severity.
set -eu
cd "$1"

in_source() {
    find src -name '*.c' -exec cat {} + | tr -d ' \n' | grep -oE '"[a-z-]+",(\.severity=)?HEARSAY_(WARNING|CRITICAL)' |
        sed 's/"//g; s/,.*HEARSAY_/ /' | tr '[:upper:]' '[:lower:]' | sort -u
}
in_manual() {
    sed -nE 's/^\| .([a-z-]+). \| (warning|critical).*/\1 \2/p' doc/problems.md
}

odd=$({ in_source && in_manual; } | sort | uniq -u)
[ -z "$odd" ] || {
    printf 'only in the source, or only in doc/problems.md:\n%s\n' "$odd"
    exit 1
}
