#!/bin/sh
# SPDX-License-Identifier: MIT
#
# An agent returns the memory of deleted keys, although the remaining ones lay scattered over all its pages.
HEARSAY=$1
AGENT="$1 agent"
. "$(dirname "$0")/../../lib/stage.sh"
. "$(dirname "$0")/../kv_lib.sh"

anonymous_kb() {
    awk '/^RssAnon:/ { print $2 }' "/proc/$pid/status"
}

has_less_than() {
    [ "$(anonymous_kb)" -lt "$1" ]
}

value=$(printf '%0600d' 7 | base64 -w 0)
seq 36000 | awk -v value="$value" '{ printf "{\"key\":\"%s/%d\",\"value\":\"%s\"}\n", $1 % 6 == 0 ? "keep" : "drop", $1, value }' >"$work/entries"
grep -F '"keep/' "$work/entries" >"$work/few"

stores a2 2
act 'import a few' kv import "$work/few"
act 'backup' kv backup "$work/backup"

stores a1 1
act 'import' kv import "$work/entries"
full_kb=$(anonymous_kb)
act 'delete five of six keys' kv restore --exact "$work/backup"

# The sanitizer's allocator keeps what is freed.
is_sanitized || within "half of $full_kb kB return to the system" has_less_than $((full_kb / 2))
[ "$(kv export | grep -cF "$value")" -eq 6000 ] || fail 'the remaining keys have changed'
