#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The realistic examples do what they say: examples_test.sh LEADER CACHE
set -u
leader=$1 cache=$2
folder=$(mktemp -d) || exit 1
net=127.$(($$ / 250 % 250 + 1)).$(($$ % 250 + 1)) # nobody else's addresses

finish() {
    read -r children <"/proc/$$/task/$$/children"
    for pid in $children; do
        kill -9 "$pid" 2>/dev/null
    done
    rm -rf "$folder"
}
trap finish EXIT

fail() {
    echo "$1"
    tail -n 50 "$folder"/*.log
    exit 1
}

# within FILE LINE: the last line of the file becomes this, within 90 seconds.
within() {
    deadline=$(($(date +%s) + 90))
    until [ "$(tail -n 1 "$folder/$1.log" 2>/dev/null)" = "$2" ]; do
        [ "$(date +%s)" -lt $deadline ] || fail "$1 does not end with \"$2\""
        sleep 0.05
    done
}

# Three candidates. Alone, nobody leads; of two, the first name leads; a killed leader is followed by the next.
"$leader" a "$net.1" 3 "$net.2" >"$folder/a.log" 2>&1 &
a=$!
sleep 0.3
[ ! -s "$folder/a.log" ] || fail "one of three leads"
"$leader" b "$net.2" 3 "$net.1" >"$folder/b.log" 2>&1 &
within a "I begin to lead"
within b "leader: a"
"$leader" c "$net.3" 3 "$net.1" >"$folder/c.log" 2>&1 &
within c "leader: a"
kill -9 $a
within b "I begin to lead"
within c "leader: b"

# The cache keeps 40 keys through a join, a crash and a quick restart. All commands go to `one`.
start_cache() { # NAME NUMBER
    [ -p "$folder/$1.in" ] || mkfifo "$folder/$1.in"
    "$cache" "$1" "$net.$2" "$net.4" <>"$folder/$1.in" >"$folder/$1.log" 2>&1 &
}

# until_logged NAME PATTERN
until_logged() {
    deadline=$(($(date +%s) + 90))
    until grep -q "$2" "$folder/$1.log"; do
        [ "$(date +%s)" -lt $deadline ] || fail "$1 does not say \"$2\""
        sleep 0.05
    done
}

# all_are_read OWNERS: each key has its value, and exactly these members answer. Entries may still be on their way, so it asks again.
all_are_read() {
    deadline=$(($(date +%s) + 90))
    while :; do
        before=$(grep -c '(from' "$folder/one.log")
        seq -f 'key%g' 40 >"$folder/one.in"
        until [ "$(grep -c '(from' "$folder/one.log")" -ge $((before + 40)) ]; do
            [ "$(date +%s)" -lt $deadline ] || fail "not all reads are answered"
            sleep 0.02
        done
        answers=$(grep '(from' "$folder/one.log" | tail -n 40)
        echo "$answers" | grep -qv '^key\([0-9]*\): value\1 ' || break
        [ "$(date +%s)" -lt $deadline ] || fail "keys are lost"
        sleep 0.1
    done
    [ "$(echo "$answers" | sed 's/.*from //; s/)//' | sort -u | xargs)" = "$1" ] || fail "the keys are not spread over $1"
}

start_cache one 4
start_cache two 5
two=$!
until_logged one 'member-join two'
seq 40 | sed 's/.*/key& value&/' >"$folder/one.in"
all_are_read 'one two'
start_cache three 6
three=$!
until_logged one 'member-join three'
all_are_read 'one three two'
kill -9 $two
until_logged one 'member-failed two'
all_are_read 'one three'
kill -9 $three
wait $three 2>/dev/null
start_cache three 6
until_logged one 'member-restart three'
all_are_read 'one three'
: | "$cache" alone "$net.7" >"$folder/alone.log" 2>&1 || fail "the end of the input does not end the program"
