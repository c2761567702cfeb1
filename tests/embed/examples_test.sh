#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The realistic examples do what they say: examples_test.sh LEADER CACHE
# Runs without: iproute2 serf
leader=$1 cache=$2
. "$(dirname "$0")/../lib/stage.sh"

ends_with() { # NAME LINE
    [ "$(tail -n 1 "$work/$1.log")" = "$2" ]
}

says() { # NAME LINE
    within "$1 says $2" ends_with "$@"
}

# Three candidates. Alone, nobody leads; of two, the first name leads; a killed leader is followed by the next.
spawn a "$leader" a "$net.1" 3 "$net.2"
a=$!
sleep 0.3
[ ! -s "$work/a.log" ] || fail "one of three leads"
spawn b "$leader" b "$net.2" 3 "$net.1"
says a "I begin to lead"
says b "leader: a"
spawn c "$leader" c "$net.3" 3 "$net.1"
says c "leader: a"
kill -9 $a
says b "I begin to lead"
says c "leader: b"

# The cache keeps 40 keys through a join, a crash and a quick restart. All commands go to `one`.
start_cache() { # NAME NUMBER
    [ -p "$work/$1.in" ] || mkfifo "$work/$1.in"
    "$cache" "$1" "$net.$2" "$net.4" <>"$work/$1.in" >"$work/$1.log" 2>&1 &
    adopt "$1"
}

# until_logged NAME PATTERN
until_logged() {
    within "$1 says $2" has_line "$work/$1.log" "$2"
}

has_answers() { # COUNT
    [ "$(grep -c '(from' "$work/one.log")" -ge "$1" ]
}

reads_all_values() {
    before=$(grep -c '(from' "$work/one.log")
    seq -f 'key%g' 40 >"$work/one.in"
    (within 'all reads are answered' has_answers $((before + 40))) || exit 1 # the caller has a deadline of its own
    answers=$(grep '(from' "$work/one.log" | tail -n 40)
    ! echo "$answers" | grep -qv '^key\([0-9]*\): value\1 '
}

# all_are_read OWNERS: each key has its value, and exactly these members answer. Entries may still be on their way, so it asks again.
all_are_read() {
    within 'no key is lost' reads_all_values
    [ "$(echo "$answers" | sed 's/.*from //; s/)//' | sort -u | xargs)" = "$1" ] || fail "the keys are not spread over $1"
}

start_cache one 4
start_cache two 5
two=$!
until_logged one 'member-join two'
seq 40 | sed 's/.*/key& value&/' >"$work/one.in"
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
: | "$cache" alone "$net.7" >"$work/alone.log" 2>&1 || fail "the end of the input does not end the program"
