#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Each finding of `hearsay doctor` and each sentence of diagnosis of `hearsay why` is expected by a test that creates the trouble with real processes: the
# findings by their kind (finds, notes or shows KIND in tests/interop), the diagnoses by a piece of each sentence in why*.sh or problems.py. findings.sh ROOT
set -eu
cd "$1"
failed=0
complain() {
    echo "$*"
    failed=1
}

# kinds are the first words in quotes that follow a severity, two of them where it depends
kinds=$(cat src/cli/doctor/diagnosis_*.c | tr '\n' ' ' | grep -oE 'FINDING_[A-Z]+( : FINDING_[A-Z]+)?,[^"]*"[a-z-]+"( : "[a-z-]+")?' | grep -oE '"[a-z-]+"' | tr -d '"' | sort -u)
calls=$(cat src/cli/doctor/diagnosis_*.c | grep -o 'findings_add(' | wc -l)
[ "$(echo "$kinds" | wc -l)" -ge "$calls" ] || complain "of $calls findings in the source only these could be read: $(echo "$kinds" | tr "\n" " ")"
expected=$(grep -ohE '^ *(within "[^"]*" )?(finds|notes|shows) [a-z-]+ ' tests/interop/*.sh | sed 's/ $//; s/.* //' | sort -u)
for kind in $kinds; do
    [ "$kind" = cut ] && continue # takes more than 50,000 members
    echo "$expected" | grep -qx "$kind" || complain "no test with real processes expects the finding $kind"
done
for kind in $expected; do
    echo "$kinds" | grep -qx "$kind" || complain "a test expects the finding $kind, which the source does not have"
done

# sentences: the strings of a call of line_say joined, and of those the first piece between names and numbers that says something
pieces=$(tr '\n' ' ' <src/common/explain/recall_verdict.c | sed 's/" *"//g' | grep -oE 'line_say\([^"]*"[^"]*"' | sed 's/^[^"]*"//; s/"$//' |
    awk '{ count = split($0, piece, /%(\.[0-9])?[a-z]+|%zu/)
           for (i = 1; i <= count; i++) {
               gsub(/^[ :;,.]+|[ :;,.]+$/, "", piece[i])
               if (length(piece[i]) >= 12) { print piece[i]; next }
           }
           if ($0 !~ /^(,| and) |^%s$/) print "?" $0 }') # these continue a list of names, or pass a text on
[ "$(echo "$pieces" | wc -l)" -ge 18 ] || complain "the sentences of diagnosis could not be read: $pieces"
echo "$pieces" | {
    while read -r piece; do
        grep -v '^#' tests/interop/why*.sh tests/agent/problems.py | grep -qF -- "$piece" || complain "no test with real processes expects the diagnosis '… $piece …'"
    done
    exit $failed
}
