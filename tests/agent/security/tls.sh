#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Certificates and keys that are not what they should be: the agent does not start, and names the file and the cause.
AGENT="$1 agent"
# shellcheck source=tests/lib/stage.sh
. "$(dirname "$0")/../../lib/stage.sh"
. "$(dirname "$0")/../http_lib.sh"
need_http "$1"
need openssl
. "$(dirname "$0")/../../lib/wrong_clock.sh"

certify() {
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout "$work/$1.key" -out "$work/$1.crt" -days 2 -subj "/CN=$1" -addext "subjectAltName=IP:$net.1" 2>/dev/null
}

# refuses PATTERN CERTIFICATE KEY
refuses() {
    # shellcheck disable=SC2086 # a program and its command
    timeout 90 $AGENT --bind "$net.9" --rpc-addr "$net.9:7373" --http-addr "$net.9:7380" --http-tls-cert "$work/$2" --http-tls-key "$work/$3" >"$work/out" 2>&1 &&
        fail "started with $2 and $3"
    grep -Eq -- "$1" "$work/out" || fail "$(tail -n 1 "$work/out") -- for $2 and $3"
}

certify a
certify b
openssl x509 -in "$work/a.crt" -outform der -out "$work/a.der"
openssl pkey -in "$work/a.key" -aes128 -passout pass:x -out "$work/locked.key"
tr '\n' '\r' <"$work/a.key" | sed 's/^/  /' >"$work/mac.key"
{ printf '\377\376'; iconv -t UTF-16LE "$work/a.crt"; } >"$work/wide.crt"
head -c 300 "$work/a.crt" >"$work/cut.crt"
: >"$work/empty"

refuses 'the TLS key .*/b.key does not belong to the certificate .*/a.crt' a.crt b.key
refuses 'the TLS certificate: cannot read .*/none.crt: No such file' none.crt a.key
refuses 'the TLS key: cannot read .*/none.key: No such file' a.crt none.key
refuses 'the TLS certificate .*/a.der is in DER format' a.der a.key
refuses 'the TLS key .*/locked.key needs a passphrase' a.crt locked.key
refuses 'the TLS certificate .*/a.key has none; are certificate and key swapped' a.key a.crt
refuses 'the TLS certificate .*/cut.crt is damaged' cut.crt a.key
refuses 'the TLS certificate .*/empty is empty' empty a.key

start t1 1 --http-addr "$net.1:7380" --http-tls-cert "$work/wide.crt" --http-tls-key "$work/mac.key" # as editors save them
within 'HTTPS answers' curl -sf --cacert "$work/a.crt" -o "$work/health" "https://$net.1:7380/healthz"

# A renewal: the old certificate serves until the new pair is complete.
problems() { # CERTIFICATE
    curl -sf --cacert "$work/$1" "https://$net.1:7380/v1/problems"
}
lists() { # CERTIFICATE PROBLEM
    problems "$1" | grep -q "\"$2\""
}
curl -sN --cacert "$work/a.crt" "https://$net.1:7380/v1/events?since=0" >"$work/events" &
within 'a stream is open' test -s "$work/events"
cp "$work/b.crt" "$work/wide.crt"
within 'the changed file is noticed' lists a.crt certificate-not-loaded
kill -HUP "$pid"
within 'half a renewal is refused' has_line "$work/t1.log" 'does not belong to the certificate'
problems a.crt >/dev/null || fail 'the old certificate is gone'
cp "$work/b.key" "$work/mac.key"
kill -HUP "$pid"
within 'the new certificate is served' problems b.crt
"$1" event --rpc-addr "$net.1" --coalesce=false renewed >/dev/null
within 'the stream goes on' has_line "$work/events" '"renewed"'

# RFC 8996
for version in tls1:1 tls1_1:1 tls1_2:0 tls1_3:0; do
    openssl s_client -connect "$net.1:7380" "-${version%:*}" -cipher 'ALL:@SECLEVEL=0' </dev/null >"$work/out" 2>&1
    [ $? = "${version#*:}" ] || fail "the handshake with ${version%:*}"
done

for age in 85d:expires 91d:expired; do
    $faked FAKETIME="-${age%:*}" openssl req -x509 -key "$work/mac.key" -out "$work/wide.crt" -days 90 -subj /CN=old
    kill -HUP "$pid"
    within "a certificate of $age" has_line "$work/t1.log" "wide.crt ${age#*:} at"
done
kill "$pid"
exits "$pid" 0
exit 0
