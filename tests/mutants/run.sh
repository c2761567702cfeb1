#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Plants known bugs one by one in a copy of the tree, and shows which check catches each: run.sh [NAME…]. Each bug is a patch in this folder.
# The exit code is 1 if a check fails without a bug, or if a bug does not apply, does not compile or survives.
#
# caught.txt names one check for each bug: a test, `TEST -- FUNCTION`, `story TOPIC --story TITLE`, or `search [FLAGS] SEED`.
# If a story misses its bug, the other stories of its topic are tried.
# A bug that is named on the command line then also meets all tests in virtual time, and the search.
# A new check counts only if it passes without the bug, and then goes into caught.txt.
set -eu

here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
root=$(CDPATH='' cd -- "$here/../.." && pwd)
work=${HEARSAY_MUTANTS_BUILD:-$root/build-mutants}
named=$*
names=${named:-$(cd "$here" && printf '%s\n' *.patch | sed 's/\.patch$//')}
search_seeds=${HEARSAY_MUTANTS_SEEDS:-20}
limit_s=300                # a check that never ends has failed
export MALLOC_PERTURB_=165 # freed memory is overwritten, as under Meson

die() {
    echo "test-the-tests: $*" >&2
    exit 1
}

listed_check() { # BUG
    sed -n "s/^$1  *\([^,]*\).*/\1/p" "$here/caught.txt"
}

column() { # CHECK NUMBER: of its test in the output of tests.py
    awk -F '\t' -v name="${1%% --*}" -v number="$2" '$1 == name { print $number }' "$work/tests.txt"
}

targets() { # CHECK
    case $1 in
    search*) echo hearsay ;;
    *) column "$1" 2 ;;
    esac
}

compile() { # CHECK…
    # shellcheck disable=SC2046 # a list
    ninja src/core/libhearsay-core.a $(for each; do targets "$each"; done) >"$work/build.log" 2>&1
}

passes() { # CHECK
    case $1 in
    search*) command="./hearsay sim ${1% *} --first-failure --format json --seeds ${1##* }" ;;
    *' --story '*) command="$(column "$1" 3) --story ${1##* }" ;;
    *' -- '*) command="$(column "$1" 3) ${1##* }" ;;
    *) command=$(column "$1" 3) ;;
    esac
    [ -n "$command" ] || die "caught.txt names the test \"$1\", which does not exist"
    timeout "$limit_s" sh -c "exec $command" >"$work/check.log" 2>&1 </dev/null
}

# Prints the check if it fails. For a topic of stories it prints those that began and did not pass, and for a search its failed seed.
failures() { # CHECK
    ! passes "$1" || return 0
    case $1 in
    search*..*) sed -n "s/^{\"seed\":\([0-9]*\),\"ok\":false.*/${1% *} \1/p" "$work/check.log" ;;
    *' --story '*) echo "$1" ;;
    'story '*)
        sed -n "s/^\[ *\(RUN\|OK\) *\] \([a-z0-9_]*\), seed.*/$1 --story \2/p" "$work/check.log" | uniq -u
        echo "$1"
        ;;
    *) echo "$1" ;;
    esac
}

all_failures() { # BUG
    meson test -t 4 --suite unit --suite story --suite wire >"$work/meson.log" 2>&1 || true
    sed -n 's/^ *[0-9]*\/[0-9]* hearsay:[a-z+]* \/ \(.*[^ ]\)  *\(FAIL\|TIMEOUT\).*/\1/p' "$work/meson.log" | sort -ru |
        while read -r failed; do failures "$failed"; done | grep . && return
    store=$(! grep -q '^+++ b/src/core/\(store\|replication\)/' "$here/$1.patch" || echo ' --store')
    ! compile search || failures "search$store 1..$search_seeds"
}

# The checks that fail while the bug is planted; the cheapest way that finds one is enough.
catchers() { # BUG CHECK
    if [ -n "$2" ]; then
        failures "$2" | grep . && return
        case $2 in *' --story '*) failures "${2%% --story *}" | grep . && return ;; esac
    fi
    [ -z "$named" ] || all_failures "$1"
}

note() { # BUG CHECK
    { awk -v bug="$1" '$1 != bug' "$here/caught.txt" && printf '%-53s %s\n' "$1" "$2"; } >"$work/caught.txt"
    LC_ALL=C sort -k1,1 "$work/caught.txt" >"$here/caught.txt"
}

plant() { # BUG [-R]
    patch -d .. -p1 -F0 -s -f --no-backup-if-mismatch -i "$here/$1.patch" ${2:+"$2"} >&2
}

# Prints the check that catches the bug, or in capitals what went wrong.
judge() { # BUG
    check=$(listed_check "$1")
    plant "$1" --dry-run || { echo 'DOES NOT APPLY' && return; }
    plant "$1"
    if ! compile "$check"; then
        grep -A 3 'error' "$work/build.log" >&2
        plant "$1" -R
        echo 'DOES NOT COMPILE' && return
    fi
    catchers "$1" "$check" >"$work/catchers.txt" || true
    plant "$1" -R
    while read -r catcher; do
        if [ "$catcher" = "$check" ] || { compile "$catcher" && passes "$catcher"; }; then
            [ "$catcher" = "$check" ] || note "$1" "$catcher"
            echo "$catcher" && return
        fi
    done <"$work/catchers.txt"
    echo SURVIVED
}

for name in $names; do
    [ -e "$here/$name.patch" ] || die "there is no tests/mutants/$name.patch"
done
rm -rf "$work/tree"
mkdir -p "$work/tree"
(cd "$root" && git ls-files -z --cached --others --exclude-standard | xargs -0 tar -cf - --ignore-failed-read --) | tar -xf - -C "$work/tree"
meson setup "$work/tree/build" "$work/tree" -Doptimization=1 -Ddebug=false >"$work/build.log" || die "meson failed; see $work/build.log"
cd "$work/tree/build"
python3 "$here/tests.py" . >"$work/tests.txt"

for name in $names; do listed_check "$name"; done | sort -u >"$work/checks.txt"
set --
while read -r check; do set -- "$@" "$check"; done <"$work/checks.txt"
echo "$# checks run without a bug"
compile "$@" || die "the tree does not compile; see $work/build.log"
for check; do
    passes "$check" || die "\"$check\" fails without a bug, so it can catch none; see $work/check.log"
done

export HEARSAY_PATIENCE_S=20 # many bugs show as a wait in vain
caught=0 total=0
for name in $names; do
    verdict=$(judge "$name")
    printf '%-53s %s\n' "$name" "$verdict"
    total=$((total + 1))
    case $verdict in SURVIVED | DOES*) ;; *) caught=$((caught + 1)) ;; esac
done
echo "$caught of $total planted bugs were caught"
[ $caught -eq $total ] || [ -n "$named" ] || echo './dev test-the-tests NAME tries all tests on a bug that survived'
[ $caught -eq $total ]
