#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Each finding of `hearsay doctor` is expected by a test that creates the trouble with real processes (finds, notes or shows KIND in
# tests/interop). findings.sh ROOT
set -eu
cd "$1"
failed=0
complain() {
    echo "$*"
    failed=1
}

# kinds are the first words in quotes that follow a severity, two of them where it depends
found=$(cat src/cli/doctor/diagnosis_*.c | tr '\n' ' ' | grep -oE 'FINDING_[A-Z]+( : FINDING_[A-Z]+)?,[^"]*"[a-z-]+"( : "[a-z-]+")?')
kinds=$(echo "$found" | grep -oE '"[a-z-]+"' | tr -d '"' | sort -u)
calls=$(cat src/cli/doctor/diagnosis_*.c | grep -oE 'findings_(add|observe)\(' | wc -l)
# One call passes on the problems that agents report.
[ "$(echo "$found" | wc -l)" -ge "$((calls - 1))" ] || complain "of $calls findings in the source only these could be read: $(echo "$kinds" | tr "\n" " ")"
expected=$(grep -ohE '^ *(within "[^"]*" )?(finds|notes|shows) [a-z-]+ ' tests/interop/*.sh | sed 's/ $//; s/.* //' | sort -u)
for kind in $kinds; do
    [ "$kind" = cut ] && continue # takes more than 50,000 members
    echo "$expected" | grep -qx "$kind" || complain "no test with real processes expects the finding $kind"
done
for kind in $expected; do
    echo "$kinds" | grep -qx "$kind" || complain "a test expects the finding $kind, which the source does not have"
done
exit $failed
