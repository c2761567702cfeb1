#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The transaction relay passes on what is signed, and nothing else: relay.sh RELAY
# shellcheck source=tests/lib/stage.sh
. "$(dirname "$0")/../lib/stage.sh"

[ "$(wc -l <"$(dirname "$0")/../../examples/relay.c")" -lt 200 ] || fail "the example has grown too long"
"$1" b "$net.2" </dev/null >"$work/b.log" &
printf '!pay 100\npay 5\n' >"$work/lines"
"$1" a "$net.1" "$net.2" <"$work/lines" >"$work/a.log" &
sender=$!
within "b accepts the signed transaction" has_line "$work/b.log" '^accepted .*: pay 5$'
within "b rejects the forged one" has_line "$work/b.log" '^rejected'
kill -9 $sender
wait $sender 2>/dev/null

echo 'pay 7' >"$work/lines"
"$1" c "$net.3" "$net.2" <"$work/lines" >"$work/c.log" &
within "b relays to c" has_line "$work/c.log" '^accepted .*: pay 5$'
within "c sends too" has_line "$work/b.log" '^accepted .*: pay 7$'
not has_line "$work/c.log" 'rejected|pay 100' || fail "b relayed the forged transaction"
