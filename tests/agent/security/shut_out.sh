#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Follows both ways of the manual to shut a host out: shut_out.sh PROGRAM. The host never gets the new key, and no later write, even
# after a restart. The hosts share one network namespace, so the page's firewall rule there stands on every member.
. "$(dirname "$0")/../../lib/own_net.sh"
hearsay=$(realpath "$1")
AGENT="$hearsay agent"
# shellcheck source=tests/lib/stage.sh
. "$(dirname "$0")/../../lib/stage.sh"
page=$(dirname "$0")/../../../doc/reference/security.md

on() { # NUMBER COMMAND…
    target=$1
    shift
    HEARSAY_RPC_ADDR=127.0.0.1:$((7400 + target)) "$hearsay" "$@"
}

boot() { # NUMBER
    start "n$1" "$1" --rpc-addr "127.0.0.1:$((7400 + $1))" --encrypt "@$work/$1.key" --data-dir "$work/$1.data" --store \
        --retry-join "$net.1" --retry-join "$net.2" --retry-interval 1s
    echo "$pid" >"$work/$1.pid"
    within "n$1 answers" on "$1" info
}

halt() { # NUMBER…
    for host; do
        kill "$(cat "$work/$host.pid")"
    done
    for host; do
        wait "$(cat "$work/$host.pid")"
    done
}

counts() { # NUMBER STATUS COUNT
    [ "$(on "$1" members --status "$2" | grep -c .)" -eq "$3" ]
}

has_key() { # NUMBER KEY
    on "$1" kv get "$2"
}

is_out() { # NUMBER: it has not got the key that n1 uses, and does not get back in by a restart
    key=$(tr -d '[]", \n' <"$work/1.data/keyring.json")
    [ "$key" != "$(cat "$work/$1.key")" ] || fail 'the cluster still uses the old key'
    act 'a write' on 1 kv put --copies 2 "after-$1" secret
    halt "$1"
    boot "$1"
    not on "$1" join "$net.1" >"$work/out" 2>&1 || fail "n$1 joins again"
    not has_key "$1" "after-$1" >"$work/out" 2>&1 || fail "n$1 has a later write"
    ! grep -qrF "$key" "$work/$1.data" || fail "n$1 has the new key"
    ! on 1 members --status alive | grep -q "^n$1 " || fail "n$1 is a member"
}

rotate() {
    (cd "$work" && grep 'new\.key' commands | PATH=$(dirname "$hearsay"):$PATH HEARSAY_RPC_ADDR=127.0.0.1:7401 sh -e)
}

"$hearsay" keygen >"$work/first.key"
for host in 1 2 3 4; do
    install -m 600 "$work/first.key" "$work/$host.key"
    boot "$host"
done
within 'all meet' counts 1 alive 4
act 'a write' on 1 kv put --copies 4 before kept

# Block it, and rotate the key: n4 goes, and the others keep running.
awk '/^```sh$/ { is_block = 1; next } /^```$/ { is_block = 0 } is_block' "$page" | sed "s/10\.0\.0\.4/$net.4/" >"$work/commands"
grep '^nft ' "$work/commands" >"$work/block" || fail 'the page has no firewall rule'
act 'the block' sh -e "$work/block"
within 'n4 has failed' counts 1 failed 1
# shellcheck disable=SC2046 # a command and its flags
act 'n4 is forgotten' on 1 $(sed -n 's/^hearsay \(force-leave [^#]*\).*/\1/p' "$work/commands" | head -n 1)
grep -q '^hearsay keys rotate' "$work/commands" || fail 'the page rotates no key'
act 'the rotation' rotate
nft delete table inet hearsay # from now on the key alone keeps it out
is_out 4
! grep -E 'EventMember(Failed|Leave): n[123] ' "$work"/n[123].log || fail 'the first way has disturbed the others'

# Replace the key, and restart all at once: n3 goes.
act 'the eviction' on 1 evict n3
cp "$work/3.data/keyring.json" "$work/known"
halt 1 2
(umask 077 && "$hearsay" keygen >"$work/1.key")
cp "$work/1.key" "$work/2.key"
rm "$work"/[12].data/keyring.json
boot 1
boot 2
within 'the two meet again' counts 2 alive 2
within 'the store is kept' has_key 2 before
! grep -qF "$(tr -d '[]", \n' <"$work/known")" "$work/1.data/keyring.json" || fail 'the key that n3 knows is still accepted'
is_out 3
