#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Who judges the judge? Plants known bugs one by one, each a patch of this folder, in a copy of the tree whose tests all pass, and shows which tests
# catch them: run.sh [--whole] [NAME…]. Exit code 1 when a bug survives. caught.txt is the list of what catches which: first the test is tried that
# caught the bug before, and all tests only if it no longer does. --whole tries all of them on every bug and writes the list anew.
#
# Tests of real processes are left out: what they would catch, virtual time catches sooner. With all tests goes the search: shortly at each bug, long at
# what no test caught (with the shared store where the bug is in it). "search N" is its first seed that fails, which `hearsay sim search --seed N`
# of a tree with the bug shows again.
set -eu

is_whole=false
[ "${1:-}" != --whole ] || { is_whole=true; shift; }
here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
root=$(CDPATH='' cd -- "$here/../.." && pwd)
work=${HEARSAY_MUTANTS_BUILD:-$root/build-mutants}
[ $# -gt 0 ] && names="$*" || names=$(cd "$here" && ls -- *.patch | sed 's/\.patch$//')
long=${HEARSAY_MUTANTS_SEEDS:-40}
short=${HEARSAY_MUTANTS_SHORT:-6}
suites='--suite unit --suite story --suite wire'

rm -rf "$work/tree"
mkdir -p "$work/tree"
(cd "$root" && git ls-files -z | xargs -0 tar -cf - --) | tar -xf - -C "$work/tree"
cd "$work/tree"
meson setup ../build . --wipe >/dev/null 2>&1 || meson setup ../build . >/dev/null
# shellcheck disable=SC2086 # a list
meson test -C ../build -t 4 $suites >../test.log 2>&1 || {
    grep -e FAIL -e TIMEOUT -e rror: ../test.log >&2
    echo 'these tests fail without any bug: whatever they say of bugs means nothing' >&2
    exit 1
}

# failing NAME… or --suite SUITE…: which of these tests fail now, as one line; meson builds just what they need
failing() {
    meson test -C ../build -t 4 "$@" >../test.log 2>&1 || true
    sed -n 's/^ *[0-9]*\/[0-9]* hearsay:[a-z]* \/ \(.*[^ ]\)  *\(FAIL\|TIMEOUT\).*/\1/p' ../test.log | sort | tr '\n' ',' | sed 's/,$//; s/,/, /g'
}

# searched SEEDS [--store]: the first seed of these that fails, or nothing. A run that never ends or aborts is one that fails.
searched() {
    seeds=$1 store=${2:-} code=0
    # shellcheck disable=SC2086 # one flag or none
    timeout $((60 + (${seeds#*..} + 1 - ${seeds%%..*}) * 15)) \
        ../build/hearsay sim search $store --seeds "$seeds" --first-failure --format json >../search.log 2>&1 || code=$?
    case $code in
    0) ;;
    1) sed -n "s/^{\"seed\":\([0-9]*\),\"ok\":false.*/search ${store:+$store }\1/p" ../search.log | tail -n 1 ;;
    124) echo "search${store:+ $store} (never ends)" ;;
    *) echo "search${store:+ $store} (exit code $code)" ;;
    esac
}

# What caught it before, if it still does: a unit test rather than a story, a story rather than a search.
as_before() {
    sed -n "s/^$1  *//p" "$here/caught.txt" | sed 's/, /\n/g' | sort -r | head -n 1 >../before.txt
    read -r before <../before.txt || return 0
    case $before in
    'search --store '[0-9]*) searched "${before##* }..${before##* }" --store ;;
    'search '[0-9]*) searched "${before##* }..${before##* }" ;;
    search*) ;;
    *) failing "$before" ;;
    esac
}

# All that catches it.
catchers() {
    # shellcheck disable=SC2086 # a list
    by=$(failing $suites)
    search=$(searched "1..$([ -n "$by" ] && echo "$short" || echo "$long")" "$(! grep -q '^+++ b/src/core/\(store\|replication\)/' "$here/$1.patch" || echo --store)")
    echo "$by${search:+${by:+, }$search}"
}

# Keeps what catches a bug in the list.
note() {
    awk -v bug="$1" '$1 != bug' "$here/caught.txt" >"$work/list.txt"
    printf '%-53s %s\n' "$1" "$2" >>"$work/list.txt"
    LC_ALL=C sort -k1,1 "$work/list.txt" >"$here/caught.txt"
}

caught=0 total=$(echo "$names" | wc -w) survivors=''
for name in $names; do
    [ -t 2 ] && printf '\r\033[K%s of %s: %s…' "$caught" "$total" "$name" >&2
    patch -s -p1 <"$here/$name.patch"
    by=''
    if ninja -C ../build hearsay >../build.log 2>&1; then
        $is_whole || by=$(as_before "$name")
        if [ -z "$by" ]; then
            by=$(catchers "$name")
            [ -n "$by" ] || ! $is_whole || by=$(as_before "$name") # a bug of driver or agent needs the test that the list names
            [ -z "$by" ] || note "$name" "$by"
        fi
    else
        echo "$name does not compile:" >&2
        tail -n 5 ../build.log >&2
    fi
    patch -s -R -p1 <"$here/$name.patch"
    [ -t 2 ] && printf '\r\033[K' >&2
    if [ -n "$by" ]; then
        caught=$((caught + 1))
    else
        survivors="$survivors $name"
    fi
    printf '%-53s %s\n' "$name" "${by:-SURVIVED}"
done
echo "$caught of $total planted bugs were caught"
[ -z "$survivors" ]
