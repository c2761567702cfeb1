#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Encrypts a running cluster and then splits it, with the settings and files that the manual names: encrypt_and_split.sh PROGRAM PAGE.
# shellcheck disable=SC2016 # backticks of Markdown
program=$(realpath "$1") page=$(realpath "$2")
reference=$(dirname "$page")/reference/cluster.md
AGENT="$program agent"
# shellcheck source=tests/lib/stage.sh
. "$(dirname "$0")/../../lib/stage.sh"
cd "$work" || exit 1
umask 077
profile=lan

at() { # HOST COMMAND…
    address=$net.$1
    shift
    "$program" "$@" --rpc-addr "$address"
}

boot() { # HOST FLAGS…
    start "n$1" "$@" --store --rejoin --data-dir "data$1"
    echo "$pid" >"pid$1"
}

stop() { # HOST SIGNAL
    kill "-$2" "$(cat "pid$1")"
    exits "$(cat "pid$1")" 0
}

is_ready() { # HOST MEMBERS
    [ "$(at "$1" members --status alive | wc -l)" = "$2" ] && at "$1" status | grep -q '^agent .*, ready'
}

have_ids() { # COUNT HOSTS…
    count=$1
    shift
    [ "$(for one; do at "$one" info; done | grep 'cluster = ' | sort -u | wc -l)" = "$count" ]
}

set -- --retry-join "$net.1" --retry-join "$net.2"
for host in 1 2 3 4; do
    boot $host "$@"
    started n$host
done
within 'the cluster forms' is_ready 4 4
act 'a write before the key' at 4 kv put --copies 4 motd hello

"$program" keygen >old.key
for round in 1 2 3; do
    sed -n "s/^| $round"' | `\({.*}\)` .*/\1/p' "$page" >encryption.json
    for host in 1 2 3 4; do
        stop $host TERM
        boot $host "$@" --encrypt @old.key --config-file encryption.json
        within "n$host returns in round $round" is_ready $host 4
        act "n$host reaches all in round $round" at $host kv put --copies 4 round "$round"
    done
done
not "$program" inspect "$net.1" >out 2>&1 || fail 'n1 answers without the key'

"$program" keygen >new.key
files=$(sed -n 's/^2\. Remove \(.*\) from `.var.lib.hearsay`.*/\1/p' "$reference" | sed 's/[`,]//g; s/ and / /')
[ -n "$files" ] || fail 'the manual names no files to remove'
for host in 3 4; do
    stop $host INT
    for file in $files; do
        act "n$host has $file" rm "data$host/$file"
    done
done
for host in 3 4; do
    boot $host --encrypt @new.key --retry-join "$net.3" --retry-join "$net.4"
done
for host in 1 2 3 4; do
    within "n$host is in its half" is_ready $host 2
    [ "$(at $host kv get motd)" = hello ] || fail "n$host has lost the store"
    act "n$host writes" at $host kv put --copies 2 writer "n$host"
done
within 'the new half agrees on an id' have_ids 1 3 4
have_ids 2 1 2 3 4 || fail 'the halves share their id'
[ "$(at 1 kv get writer)" = n2 ] || fail 'a write has crossed to the other half'
