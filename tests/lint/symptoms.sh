#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The table of symptoms has exactly one row for each problem and finding, and the manual lists each cause: symptoms.sh ROOT
set -eu
cd "$1"

in_source() {
    sed -nE 's/^\| .([a-z-]+). \| (warning|critical).*/\1/p' doc/problems.md # problem_kinds.sh compares these with the source
    cat src/cli/doctor/diagnosis_*.c | tr '\n' ' ' | grep -oE 'FINDING_[A-Z]+,[^"]*"[a-z-]+"( : "[a-z-]+")?' | grep -oE '"[a-z-]+"' | tr -d '"'
    echo silent # a member that does not answer `status`
}
in_table() {
    sed -nE 's/^ *\{"([a-z-]+)",.*/\1/p' src/common/explain/symptoms.c
}

odd=$({ in_source | sort -u && in_table; } | sort | uniq -c | awk '$1 != 2 { print $2 }')
[ -z "$odd" ] || {
    printf 'missing, repeated or unused in src/common/explain/symptoms.c:\n%s\n' "$odd"
    exit 1
}

grep -oE '\{"[a-z-]+",' src/common/explain/causes.c | tr -d '{",' | while read -r cause; do
    sed -n '/^## Causes/,/^##/p' doc/problems.md | cut -d '|' -f 2 | grep -qF "\`$cause\`" || {
        echo "the table of causes in doc/problems.md lacks $cause"
        exit 1
    }
done
