#!/bin/sh
# SPDX-License-Identifier: MIT
#
# hearsay top: once for scripts, and in a terminal with keys; strangers' tags do not steer it, and the terminal is put back.
AGENT="$1 agent"
HEARSAY=$1
. "$(dirname "$0")/../../lib/stage.sh"

once() { # FLAGS…
    "$HEARSAY" top --once --rpc-addr "$net.1:7373" "$@" >"$work/out" 2>&1
}
has() { # PATTERN FLAGS…
    pattern=$1
    shift
    once "$@" && grep -Eq -- "$pattern" "$work/out"
}

start t1 1 --tag role=web
started t1
start t2 2 --join "$net.1" --store --tag "steer=$(printf '\033[2Jgone')"
start t3 3 --join "$net.1"
t3=$pid
within "all met" has '^members 3: 3 alive'
within "the head" has '^t1  hearsay [0-9.]+  (healthy|score [1-9]|.* cpu-starved)' # a busy member may miss a round of questions
grep -Eq '^NAME +STATUS +HEALTH +RTT +SINCE +ADDRESS +LAST EVENT +TAGS$' "$work/out" || fail "the columns: $(cat "$work/out")"
grep -Eq "^t1 +alive +(ok|[1-9]) +self +[0-9]+[sm] +$net.1:7946 .*role=web\$" "$work/out" || fail "a row: $(cat "$work/out")"
grep -Eq '^t2 +alive .* (joined|refuted the suspicion) [0-9]+[sm] ago ' "$work/out" || fail "a last event: $(cat "$work/out")"
grep -q "$(printf '\033')" "$work/out" && fail "a tag steers the terminal"
within "a round trip" has '^t2 +alive +[-o0-9k]+ +[0-9.]+ ms '
within "the health of others" has '^t2 +alive +ok '
"$HEARSAY" event --rpc-addr "$net.2:7373" "deploy$(printf '\033[2J')" || fail "an event"
within "how it spread" has '^event deploy.* [0-9]+[sm] ago: received by [1-3] of [1-3](, [12] did not answer)?, (half after [0-9.]+ ms, )?the last after [0-9.]+ ms, [0-2] hops?$'
grep -q "$(printf '\033')" "$work/out" && fail "an event's name steers the terminal"
once --filter role=web && [ "$(grep -c '^t[0-9] ' "$work/out")" -eq 2 ] || fail "a filter: $(cat "$work/out")" # the head begins with t1, too
kill -9 "$t3"
first_row_is() {
    once && sed -n 6p "$work/out" | grep -Eq -- "$1"
}
within "t3 fails, and the first row says so" first_row_is '^t3 +failed .* failed [0-9]+[sm] ago: ' # finish shows the last look
once --sort name && [ "$(sed -n '6,$s/ .*//p' "$work/out" | tr '\n' ,)" = t1,t2,t3, ] || fail "sorted by name: $(cat "$work/out")"

# the same for programs, once, with nothing but --format
"$HEARSAY" top --format json --sort name --rpc-addr "$net.1:7373" >"$work/json" 2>&1 || fail "as JSON: $(cat "$work/json")"
python3 - "$work/json" "$net.1:7946" <<'END' || fail "as JSON: $(cat "$work/json")"
import json, sys
top = json.load(open(sys.argv[1]))
t1, t2, t3 = top["members"]
assert top["name"] == "t1" and top["store"] is None and top["health"] >= 0 and top["packets_in"] > 0 and top["probes"] > 0, top
assert (t1["name"], t1["addr"], t1["status"], t1["self"], t1["tags"]) == ("t1", sys.argv[2], "alive", True, "role=web"), t1
assert t2["status"] in ("alive", "suspect") and t2["rtt_us"] > 0 and not t2["self"] and "last_event" in t2, t2
assert t3["status"] == "failed" and t3["last_event"]["event"] == "member-failed" and t3["last_event"]["ago_ms"] >= 0, t3
assert t1["health"] == {"score": top["health"], "age_ms": 0}, t1
assert top["newest_event"]["name"].startswith("deploy") and top["newest_event"]["members"] in (2, 3), top
END
"$HEARSAY" top --format json --filter role=web --rpc-addr "$net.1:7373" | grep -c '"addr"' | grep -qx 1 || fail "a filter, as JSON"
not "$HEARSAY" top --format xml 2>"$work/err" || fail "an unknown format"
[ $? -eq 2 ] || grep -q 'must be text or json' "$work/err" || fail "$(cat "$work/err")"

not "$HEARSAY" top --once --sort colour 2>"$work/err" || fail "an unknown order"
[ $? -eq 2 ] || grep -q 'sort by status, name' "$work/err" || fail "$(cat "$work/err")"
"$HEARSAY" top --rpc-addr "$net.1:7373" >"$work/out" 2>"$work/err" </dev/null
[ $? -eq 2 ] && grep -q 'not a terminal' "$work/err" || fail "without a terminal: $(cat "$work/err")"
not "$HEARSAY" top --once --rpc-addr "$net.9:7373" 2>"$work/err" || fail "nobody there"
grep -q "$net.9" "$work/err" || fail "$(cat "$work/err")"

# in a terminal: a filter is typed, then it ends by q
export SHELL=/bin/sh # script would take the user's, which may be nologin
if script -qc true /dev/null >/dev/null 2>&1; then # a chroot may have no terminals to give
    keys() { # once it shows something
        within "a screen" grep -q 'LAST EVENT' "$work/typescript"
        printf '/t2\rnq'
    }
    keys | timeout 200 script -qefc "$HEARSAY top --rpc-addr $net.1:7373" "$work/typescript" >/dev/null || fail "q ends it well: $(cat "$work/typescript")"
    grep -q "$(printf '\033\\[?1049h')" "$work/typescript" || fail "a screen of its own"
    grep -q "$(printf '\033\\[?1049l')" "$work/typescript" || fail "the terminal is put back"
    grep -q 't2 *alive' "$work/typescript" || fail "members are shown"
fi
exit 0
