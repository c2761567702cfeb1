#!/bin/sh
# SPDX-License-Identifier: MIT
#
# hearsay doctor where the living are taken for dead, where one name has two sets of tags, and where somebody lies: a peer that speaks memberlist and
# answers without end, by drops, with noise, with thousands of members, or with names that would steer a terminal. doctor_lies.sh PROGRAM CLOCK LIAR
AGENT="$1 agent"
HEARSAY=$1
shifted_clock=$2
liar=$3
. "$(dirname "$0")/../lib/own_net.sh"
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/doctor_lib.sh"

lies() { # HOW NUMBER [FILE [STATE]]: a liar at $net.NUMBER; its process is $pid
    spawn liar "$liar" "$1" "$net.$2:7946" ${3+"$3"} ${4+"$4"}
    within "the liar listens" sh -c "ss -Hltn src $net.$2 | grep -q 7946"
}
incarnation() { # NAME: as the agent at 21 has it
    "$HEARSAY" inspect --format json "$net.21" | grep -A3 "\"name\": \"$1\"" | sed -n 's/.*"incarnation": \([0-9]*\).*/\1/p'
}
is_clean() { # no byte in $work/out steers a terminal, and no C1 control in UTF-8 either
    [ "$(LC_ALL=C tr -d '\011\012\040-\176\200-\377' <"$work/out" | wc -c)" -eq 0 ] && ! LC_ALL=C grep -q "$(printf '\302\233')" "$work/out"
}

# ---- two who mind, and one who minds nothing and is cut off from them, but not from here
for number in 1 2; do
    ours h$number $number --retry-join "$net.1" --retry-interval 1s --set gossip_to_the_dead_ms=3600000
done
ours h3 3 --retry-join "$net.1" --retry-interval 1s --set gossip_to_the_dead_ms=3600000 --set probe_interval_ms=0
for number in 1 2 3; do
    answers $number
    for name in h1 h2 h3; do
        within "$number sees $name" sees $number $name alive
    done
done
within "healthy" says 0 '^3 of 3 members reported their view in [0-9.]+ s: they agree, and all answer' "$net.1"

# this computer's clock is wrong, not theirs
printf '#!/bin/sh\nSHIFT_S=-3600 LD_PRELOAD=%s ASAN_OPTIONS=verify_asan_link_order=0 exec %s "$@"\n' "$shifted_clock" "$HEARSAY" >"$work/late"
chmod +x "$work/late"
right=$HEARSAY
HEARSAY=$work/late
notes own-clock "^note +this computer's own clock is (3599.9|3600.0) s behind the cluster's" "$net.1"
HEARSAY=$right

for near in 1 2; do
    drop ip daddr "$net.3" ip saddr "$net.$near"
    drop ip daddr "$net.$near" ip saddr "$net.3"
done
for number in 1 2; do
    within "$number buries h3" sees $number h3 failed
done
finds buried-alive '^problem +h3 answers, but 2 of 2 members consider it failed' "$net.1" "$net.3"
"$HEARSAY" force-leave -rpc-addr="$net.1:7373" h3 >/dev/null || fail "force-leave"
for number in 1 2; do
    within "$number takes it for left" sees $number h3 left
done
finds left-but-answers '^warning +h3 answers, but 2 of 2 members saw it leave' "$net.1" "$net.3"
mend

# ---- two halves that mind, and remember each other: a split brain, and no mere fragments
for number in 11 12; do
    ours h$number $number --retry-join "$net.11" --retry-interval 1s --set gossip_to_the_dead_ms=3600000
done
for number in 11 12; do
    answers $number
    within "$number sees h11" sees $number h11 alive
    within "$number sees h12" sees $number h12 alive
done
drop ip daddr "$net.11" ip saddr "$net.12"
drop ip daddr "$net.12" ip saddr "$net.11"
within "11 buries h12" sees 11 h12 failed
within "12 buries h11" sees 12 h11 failed
finds split-brain '^problem +split brain, 2 views: \{h1[12]\} \{h1[12]\}' "$net.11" "$net.12"
mend

# ---- one name in two clusters that have never met; nobody here probes, so incarnations stay
ours a1 21 --tag role=db --set probe_interval_ms=0
ours a2 22 --tag role=web --retry-join "$net.21" --retry-interval 1s --set probe_interval_ms=0
ours a2 23 --tag role=other --set probe_interval_ms=0
for number in 21 22 23; do
    answers $number
done
within "21 sees a2" sees 21 a2 alive
within "22 sees a1" sees 22 a1 alive
finds tags-differ '^problem +a2 has different tags in different views of the same incarnation' "$net.21" "$net.23"
grep -Eq '(a1|a2) and (a1|a2) contradict each other at incarnation [0-9]+' "$work/out" || fail "who contradicts whom? $(cat "$work/out")"

# an observer that is faulty, or lies
printf 'liar %s:7946 alive 1\na1 %s:7946 alive %s role=king\na2 %s:7946 alive %s role=web\n' "$net.31" "$net.21" "$(incarnation a1)" "$net.22" \
    "$(incarnation a2)" >"$work/view"
lies serve 31 "$work/view"
finds tags-differ '^problem +a1 has different tags in different views of the same incarnation' "$net.21" "$net.31"
grep -Eq '(a1|a2) and liar contradict each other at incarnation [0-9]+|liar and (a1|a2) contradict' "$work/out" || fail "who lies? $(cat "$work/out")"

# ---- names and tags that would steer a terminal, or break JSON
esc=$(printf '\033') csi=$(printf '\302\233')
printf "liar %s:7946 alive 1\n%s %s:7946 alive 1 %s=%s\n" "$net.32" "x${esc}]0;owned\\a${esc}[2J\"<b>$csi" "$net.33" "ro${esc}le\"" "<script>$csi${esc}[31m" >"$work/view"
lies serve 32 "$work/view"
is_named() { # COMMAND FORMAT
    "$HEARSAY" "$1" --timeout 1000 --format "$2" "$net.32" >"$work/out" 2>&1
    grep -q 'owned' "$work/out"
}
for format in text json; do
    for command in inspect doctor; do
        within "the name is shown by $command --format $format" is_named $command $format
        is_clean || fail "a name steers the terminal through $command --format $format: $(cat -v "$work/out")"
        [ $format = text ] || python3 -m json.tool "$work/out" >/dev/null || fail "$command: no JSON: $(cat "$work/out")"
    done
done

# the same told as a claim to an agent, and what its own commands show of it
: >"$work/view"
printf "%s %s:7946 alive 1 role=%s\n" "y${esc}[2J\"<b>$csi" "$net.33" "${esc}[31m$csi" >"$work/view"
act "the liar tells" "$liar" tell "$net.21:7946" "$work/view"
believes() {
    "$HEARSAY" members -rpc-addr="$net.21:7373" >"$work/out" 2>&1 && grep -q '2J' "$work/out"
}
within "the claim is heard" believes
is_clean || fail "members: $(cat -v "$work/out")"
for shown in 'members --format json' 'top --once' 'top --once --format json' 'why --local a1' 'info --format json' info 'rtt a2'; do
    # shellcheck disable=SC2086 # a command and its flags
    "$HEARSAY" $shown -rpc-addr="$net.21:7373" >"$work/out" 2>&1
    is_clean || fail "$shown: $(cat -v "$work/out")"
done

# ---- one member demands more than another can
printf 'liar %s:7946 alive 1\nold %s:7946 alive 1 versions=1.5.2.2.3.3\nnew %s:7946 alive 1 versions=1.5.2.4.5.5\n' "$net.38" "$net.39" "$net.40" >"$work/view"
lies serve 38 "$work/view"
clashes() {
    "$HEARSAY" inspect --timeout 1000 "$net.38" >"$work/out" 2>&1
    grep -Eq "^versions clash: new demands version 4 of the delegate's protocol, old speaks at most 3; state syncs and joins" "$work/out"
}
within "a clash of versions is explained" clashes
finds version-clash "^problem +versions clash: new demands version 4 of the delegate's protocol, old speaks at most 3" "$net.38"

# ---- members as of Loki, Mimir and Tempo, told by what dskit adds to an exchange: its length in four bytes, and protobuf with key, value and codec
printf '\000\000\000\037\012\017collectors/ring\022\002xx\032\010ringDesc' >"$work/one"
{ cat "$work/one" && printf '\000\000\000\031\012\011compactor\022\002yy\032\010ringDesc'; } >"$work/two"
printf 'ing1 %s:7946 alive 1 versions=1.5.2.0.0.0\ning2 %s:7946 alive 1 versions=1.5.2.0.0.0\n' "$net.41" "$net.42" >"$work/view"
lies serve 41 "$work/view" "$work/one"
lies serve 42 "$work/view" "$work/two"
is_dskit() {
    "$HEARSAY" inspect "$net.42" >"$work/out" 2>&1
    grep -q "^$net.42: dskit, as in Loki, Mimir and Tempo, NOT ENCRYPTED" "$work/out"
}
within "dskit is told by its state" is_dskit
grep -qx 'state of 64 bytes: collectors/ring (ringDesc, 2 bytes), compactor (ringDesc, 2 bytes)' "$work/out" || fail "its state: $(cat "$work/out")"
"$HEARSAY" inspect --personality consul "$net.41" | grep -q 'this is dskit, as in Loki, Mimir and Tempo, not Consul' || fail "dskit is not Consul"
finds state-differs '^warning +members agree on who is there, but not on which keys exist' "$net.41"
finds personality '^problem +(dskit, .* and Serf|Serf and dskit, .*) are mixed' "$net.41" "$net.21"

# ---- answers without end, by drops, and noise: each is done with in time, and says so in little
lies flood 34
lies drip 35 "$work/view"
lies garble 36
expect_of() { # NUMBER PATTERN
    "$HEARSAY" inspect --timeout 1500 "$net.$1" >"$work/out" 2>&1
    [ $? -eq 1 ] && grep -Eq "$2" "$work/out" && [ "$(wc -c <"$work/out")" -lt 4000 ]
}
within "a flood" expect_of 34 "not memberlist's protocol|did not answer in time"
within "drops" expect_of 35 'did not answer in time'
within "noise" expect_of 36 "not memberlist's protocol"
finds not-memberlist "^problem +what answers at $net.36:7946 is not memberlist's protocol" "$net.21" "$net.36"
within "who answers by drops is found busy" says 1 "^warning +$net.35:7946 answers pings but did not answer a state sync in time" "$net.21" "$net.35"

# ---- thousands who are not there
seq 1 2100 | while read -r each; do
    echo "m$each 127.9.$((each / 250)).$((each % 250 + 1)):7946 dead 1"
done >"$work/view"
echo "crowd $net.37:7946 alive 1" >>"$work/view"
lies serve 37 "$work/view"
finds down '^problem +m2100 does not answer' "$net.37"
exit 0
