#!/bin/sh
# SPDX-License-Identifier: MIT
#
# hearsay decode on datagrams captured between Go agents: every one is read, named as its notes name it, and opened with its key; and on captures
# and hex that are not what they should be.
HEARSAY=$1
AGENT="$HEARSAY agent"
vectors=$(dirname "$0")/../../wire/vectors
. "$(dirname "$0")/../../lib/stage.sh"

# decodes CODE PATTERN FLAGS… <INPUT
decodes() {
    code=$1 pattern=$2
    shift 2
    "$HEARSAY" decode "$@" >"$work/out" 2>&1
    got=$?
    [ $got -eq "$code" ] && grep -Eq -- "$pattern" "$work/out" && return
    : >"$work/failed" # in a pipe, fail ends only a subshell
    fail "exit code $got: $(head -c 1500 "$work/out") -- for: $*"
}

sed -n 's/.*"hex": "\([0-9a-f]*\)".*/\1/p' "$vectors/udp-plain.json" >"$work/plain"
[ "$(wc -l <"$work/plain")" -gt 20 ] || fail "the vectors could not be read"
decodes 0 "^$(wc -l <"$work/plain") datagrams, 0 unreadable" "$work/plain"
for word in ping indirect-ping ack nack suspect alive dead; do
    grep -q "^    $word " "$work/out" || fail "no $word among the captured datagrams"
done
grep -Eq '^    user-event +ltime=[0-9]+ name="' "$work/out" || fail "user events"
grep -Eq '^    query +ltime=[0-9]+ id=[0-9]+ name="' "$work/out" || fail "queries"
grep -q '^    unknown' "$work/out" && fail "an unknown message among the captured"
echo '02 82 a7:50 61796c6f6164c0a55365714e6f01' | decodes 0 '^    ack +sequence=1$'
echo '02 82 a7:50 61796c6f6164c0a55365714e6f01' | decodes 0 '"messages":\[\{"type":"ack","sequence":1\}\]' --format json -
# as it stands in source code
echo '0x02, 0x82, 0xa7, 0x50, 0x61, 0x79, 0x6c, 0x6f, 0x61, 0x64, 0xc0, 0xa5, 0x53, 0x65, 0x71, 0x4e, 0x6f, 0x01,' | decodes 0 '^    ack +sequence=1$'
printf '%s\n' '\x02\x82\xa7\x50\x61\x79\x6c\x6f\x61\x64\xc0\xa5\x53\x65\x71\x4e\x6f\x01' | decodes 0 '^    ack +sequence=1$'
echo '0x0282a75061796c6f6164c0a55365714e6f01' | decodes 0 '^    ack +sequence=1$'
echo '0x0010:  6f01' | decodes 1 'line 1 is not hex'
# the messages of repair, and the stamps of the events that they bring
sed -n 's/.*"hex": "\([0-9a-f]*\)".*/\1/p' "$vectors/udp-repair.json" | decodes 0 ' 0 unreadable'
for line in 'name="sketch" cells=36 ' 'name="want" facts=[1-9]' 'name="facts"$' 'positions=1 history="events" life=[0-9]+ sender="a" end=3 ' \
    'name="ask" history="events" life=[0-9]+ horizon_ms=[0-9]+ ranges=1 first=1 end=3 ' 'name="resent" history="notices" .* first=1 kept=1 gone_ms=' \
    'user-event .* sender="a" life=[0-9]+ number=2 age_ms=[1-9]'; do
    grep -Eq -- "$line" "$work/out" || fail "no line with $line: $(cat "$work/out")"
done
repair='03 81 a6 526570616972 da'
echo "$repair 0009 09 0000000000000001" | decodes 0 'name="fetch" '
echo "$repair 001e 04 02 0000000000000002 00000000 0000000000000001 0000000000000003" | decodes 0 'name="ask" history="large-events" '
echo '03 81 a7 4d657373616765 da 0006 0101 61 62 6869' | decodes 0 '^    message +from="a" to="b" payload='
# every message of the store has a name
for kind in 1 2 3 4 5 6 7 8 9 a b c; do
    echo "48 1$kind 0000018d 00000000 ffff ffff" | decodes 0 '^    store-[a-z0-9-]+ +hlc_ms='
done

# wrapped lines belong together, and half a datagram is not read
count=$(wc -l <"$work/plain")
for columns in 24 32 60 76; do
    fold -w $columns "$work/plain" | decodes 0 "^$count datagrams, 0 unreadable"
done
awk '{ print substr($0, 1, 2 * int(length($0) / 4)) "\n" }' "$work/plain" | decodes 1 "^$count datagrams, $count unreadable"

# keys
key=AAECAwQFBgcICQoLDA0ODw==
sed -n 's/.*"hex": "\([0-9a-f]*\)".*/\1/p' "$vectors/udp-encrypted.json" | head -n 1 >"$work/sealed"
decodes 1 'cannot be read: not understood: encrypted, perhaps' "$work/sealed"
decodes 1 'cannot be read: not understood: encrypted, perhaps, with another key' --encrypt "$("$HEARSAY" keygen)" "$work/sealed"
decodes 0 ', encrypted' --encrypt "$key" "$work/sealed"
for secret in "$key" "[\"$key\"]"; do # from a pipe, which can be read once
    echo "$secret" | decodes 0 ', encrypted' --encrypt @/dev/stdin "$work/sealed"
    echo "$secret" | decodes 0 ', encrypted' --encrypt @- "$work/sealed"
done

# a capture made by hand: one UDP packet on Ethernet, little endian, microseconds; and one of TCP
pcap() { printf '\324\303\262\241\002\000\004\000\000\000\000\000\000\000\000\000\000\000\004\000\001\000\000\000'; }
udp() { printf '\001\000\000\000\002\000\000\000\074\000\000\000\074\000\000\000\001\002\003\004\005\006\001\002\003\004\005\007\010\000E\000\000\056\000\000\000\000\100\021\000\000\177\000\000\001\177\000\000\002\037\012\037\012\000\032\000\000\002\202\247Payload\300\245SeqNo\001'; }
tcp() { printf '\001\000\000\000\002\000\000\000\042\000\000\000\042\000\000\000\001\002\003\004\005\006\001\002\003\004\005\007\010\000E\000\000\024\000\000\000\000\100\006\000\000\177\000\000\001\177\000\000\002'; }
{ pcap; udp; tcp; } >"$work/pcap"
decodes 0 '^[0-9:]+\.000002  127\.0\.0\.1:7946 > 127\.0\.0\.2:7946: 18 bytes$' "$work/pcap"
grep -q '^1 datagram, 0 unreadable; skipped: 1 of TCP' "$work/out" || fail "$(cat "$work/out")"
decodes 1 'no gossip was found on this port' --port 9 "$work/pcap"
head -c 70 "$work/pcap" | decodes 1 'cut short or damaged at offset 24'
head -c 20 "$work/pcap" | decodes 1 'ends within its header, at offset 20'
{ head -c 20 "$work/pcap"; printf '\377\000\000\000'; udp; } | decodes 1 'link type 255 are not supported'

# gzipped, in the format of Wireshark, and as the tools here print it
gzip -c "$work/pcap" | decodes 0 '^1 datagram, 0 unreadable; skipped: 1 of TCP'
gzip -c "$work/pcap" | head -c 60 | decodes 1 'the gzipped file is cut short'
# a section, an interface with times in ns, a packet
pcapng() {
    printf '\n\r\r\n\034\000\000\000\115\074\053\032\001\000\000\000\377\377\377\377\377\377\377\377\034\000\000\000'
    printf '\001\000\000\000\034\000\000\000\001\000\000\000\000\000\004\000\011\000\001\000\011\000\000\000\034\000\000\000'
    printf '\006\000\000\000\134\000\000\000\000\000\000\000\000\000\000\000\320\007\000\000\074\000\000\000\074\000\000\000'
    udp | tail -c +17
    printf '\134\000\000\000'
}
pcapng | decodes 0 '^[0-9:]+\.000002  127\.0\.0\.1:7946 > 127\.0\.0\.2:7946: 18 bytes$'
pcapng | head -c 100 | decodes 1 'cut short or damaged at offset 56'
udp | tail -c +17 >"$work/frame"
tail -c 18 "$work/frame" >"$work/datagram"
for file in frame datagram; do
    for tool in xxd 'xxd -c 8 -g 1' 'xxd -p' 'od -An -v -t x1' 'xxd -p -c 256' 'hexdump -C' hexdump 'od -A x -t x1z' 'od -t x1' 'od -x'; do
        command -v "${tool%% *}" >/dev/null || continue
        $tool "$work/$file" | decodes 0 '^    ack +sequence=1$'
    done
done
od -t x1 "$work/datagram" | iconv -t UTF-16 | decodes 0 '^    ack +sequence=1$'

# a large capture takes no more memory than a small one
{ pcap; udp; } >"$work/many"
tail -c +25 "$work/many" >"$work/record"
for _ in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18; do cat "$work/record" "$work/record" >"$work/twice" && mv "$work/twice" "$work/record"; done
{ pcap; cat "$work/record"; } >"$work/many"
(is_sanitized || ulimit -v 120000 && "$HEARSAY" decode --port 9 "$work/many") | grep -q '^0 datagrams' || fail "a capture of $(wc -c <"$work/many") bytes"

# what is no gossip
echo 0 | decodes 1 'line 1 is not hex'
printf '# a comment\n\nff\nzz\n' | decodes 1 'line 4 is not hex'
echo ff | decodes 1 'unknown +type_not_understood=255'
decodes 1 'cannot read .*/none' "$work/none"
decodes 2 'it must be from 1 to 65535' --port 0 "$work/pcap"
: | decodes 1 'no gossip was found'
[ ! -e "$work/failed" ]
