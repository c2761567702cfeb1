#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The packages on three booted hosts, run as doc/operations.md says: manual.sh ROOT [BUILD]. Its commands are taken from the pages: a comment before each block
# names the hosts. In between stands what must be true by then. HEARSAY_DEBS names a folder with packages that are built already.
. "$(dirname "$0")/hosts.sh"
hosts_alone "$0" "$@"
page=$work/pages.md
(cd "$1/doc" && cat operations.md deploys.md security.md cluster.md upgrades.md) >"$page"

debs=${HEARSAY_DEBS:-$work/debs}
[ -n "${HEARSAY_DEBS:-}" ] || CC=$1/tests/lib/reuse.sh HEARSAY_COMPILED=${2:-} DEB_BUILD_OPTIONS='noopt nostrip' DPKG_DEB_COMPRESSOR_TYPE=none \
    HEARSAY_DEB_BUILD=$debs "$1/packaging/package.sh" >"$work/package.log" 2>&1 || fail 'the packages cannot be built'
for package in hearsay libhearsay-dev; do
    dpkg-deb --extract "$debs/$package"_*.deb "$work/$package.files"
    "$1/tests/lint/links.sh" "$work/$package.files" >"$work/out" || fail "the manual in $package has broken links"
done

# manual HEADING NUMBER: runs that block of the section on its hosts; its output is in $work/out
manual() {
    awk -v heading="## $1" -v number="$2" -v hosts="$work/hosts" '
        /^## / { is_here = $0 == heading; count = 0 }
        is_here && /^<!-- run on / { count++; where = $0; next }
        is_here && /^```sh$/ && where != "" { is_block = count == number; if (is_block) print where >hosts; where = ""; next }
        /^```$/ { is_block = 0 }
        is_block' "$page" >"$work/block"
    [ -s "$work/block" ] || fail "block $2 of '$1' is not in the manual"
    : >"$work/out"
    step="$1, $2"
    echo "$(date +%T) $step"
    for host in $(sed 's/ when .*\| at .*//' "$work/hosts" | grep -o 'n[0-9]'); do
        on "${host#n}" sh -ec "cd /root; $(cat "$work/block")" >>"$work/out" 2>&1 || fail "on $host, of '$1': $(cat "$work/block")"
    done
}
says() {
    has_line "$work/out" "$1" || fail "there is no '$1' in what '$(head -n 1 "$work/block")' and so on say"
}
# The hosts reach each other with ssh, and so does this script, as "your computer" of the manual.
open_ssh() {
    ssh-keygen -q -t ed25519 -N '' -f "$work/id" || fail 'no key for ssh'
    printf 'StrictHostKeyChecking no\nUserKnownHostsFile /dev/null\nLogLevel ERROR\n' >"$work/ssh_config"
    for host; do
        mkdir -p "$work/over$host/root/root/.ssh"
        cp "$work/id" "$work/over$host/root/root/.ssh/id_ed25519"
        cp "$work/id.pub" "$work/over$host/root/root/.ssh/authorized_keys"
        cp "$work/ssh_config" "$work/over$host/root/root/.ssh/config"
        sed -i /pam_systemd/d "$work/over$host/root/etc/pam.d/common-session" # a login would wait for a host that never finishes booting
        echo 'KexAlgorithms curve25519-sha256' >>"$work/over$host/root/root/.ssh/config" # the default takes far more CPU
        on "$host" systemctl start ssh || fail "no ssh on n$host"
    done
}
copy_key() { # from n1, as the first block of the manual does
    for host; do
        cat "$work/over1/root/etc/hearsay/cluster.key" >"$work/over$host/root/etc/hearsay/cluster.key"
    done
}
bring_packages() { # N
    cp "$debs"/hearsay_*.deb "$debs"/hearsay-http_*.deb "$work/over$1/root/root/"
}
sees() { # N COUNT STATUS
    [ "$(on "$1" hearsay members --status "$3" | grep -c .)" -eq "$2" ]
}
all_see() { # COUNT
    for host in 1 2 3; do
        within "n$host sees $1 living members after '$step'" sees "$host" "$1" alive
    done
}
process() { # N
    on "$1" systemctl show -P MainPID hearsay
}

logged() { # N TAG PATTERN
    on "$1" journalctl -t "$2" -o cat | grep -Eq "$3"
}
warnings() { # N: those since the last call
    on "$1" journalctl -q -t hearsay -p warning -o cat --cursor-file=/root/cursor
}
busy='member-failed|cpu-starved|not running|paused|overloaded|accused|refuting' # true on a busy machine, where a restart takes seconds
hurried='has restarted [0-9]+ times' # true, since this test does all procedures within a minute
warned_only_of() { # PATTERN
    for host in 1 2 3; do
        warnings $host | grep -Eiv "$1|$busy|$hurried" >"$work/out" && fail "n$host has a warning that misleads: $(cat "$work/out")"
    done
}

hosts_boot 3
for n in 1 2 3; do bring_packages "$n"; done
open_ssh 1 2 3
manual 'Three hosts from scratch' 1
has_line "$work/out" 'hides this package' && fail 'the hosts are not free of hearsay'

# Each host has made a key of its own. n2 runs with it for a moment, as after a reboot, and must still join later.
[ "$(on 3 systemctl is-enabled hearsay) $(on 3 systemctl is-active hearsay)" = 'enabled inactive' ] || fail 'not enabled, or started at once'
[ "$(sort -u "$work"/over?/root/etc/hearsay/cluster.key | grep -c '^.\{44\}$')" -eq 3 ] || fail 'the hosts do not have three keys'
on 2 systemctl start hearsay || fail 'it does not start with its own key'
within 'n2 encrypts' logged 2 hearsay 'Encrypted: true'
on 2 systemctl stop hearsay

# Without a key it runs for its own host only, and the journal knows how serious that is.
on 3 truncate -s 0 /etc/hearsay/cluster.key
on 3 systemctl start hearsay || fail 'it does not start without a key'
on 3 ss -Hlntu >"$work/out"
grep hearsay "$work/out"
has_line "$work/out" '127\.0\.0\.1:7946' || fail 'it does not listen on its own host'
has_line "$work/out" '(0\.0\.0\.0|\*|\]):7946' && fail 'it listens to others without a key'
within 'the journal has the warning' logged 3 hearsay 'RUNNING WITHOUT ENCRYPTION'
on 3 journalctl -u hearsay -p warning -o cat >"$work/out"
says 'RUNNING WITHOUT ENCRYPTION.*/etc/hearsay/cluster.key'
on 3 systemctl stop hearsay
warnings 3 >/dev/null

manual 'Three hosts from scratch' 2
for n in 1 2 3; do
    readable=$(on "$n" find /etc/hearsay -type f ! -name '*.json' ! -name generated.sha256 ! -perm 600) || fail "n$n has no settings"
    [ -z "$readable" ] || fail "others can read a secret on n$n: $readable"
done
for n in 1 2 3; do # systemd needs seconds for a restart while other tests run
    echo '{"numbers": {"restart_grace_ms": 30000, "suspicion_mult": 12}}' | on "$n" tee /etc/hearsay/busy.json >/dev/null
done
manual 'Three hosts from scratch' 3
all_see 3
manual 'Three hosts from scratch' 4
says 'they agree, and all answer'
manual 'Three hosts from scratch' 5
within 'n3 knows the service' on 3 sh -c 'hearsay service list web --healthy | grep -q ^n1'
manual 'Three hosts from scratch' 6
says '^be kind'
says '^127\.0\.0\.1$'
says 'hearsay_members.status="alive". 3'
within 'the cluster is as healthy as the page promises' on 3 sh -c "hearsay status | grep -qx 'No problems.'"

# The page, through the tunnel.
ip address add 10.0.0.254/24 dev hosts
# shellcheck disable=SC2046 # a command and its flags
$(grep '^ssh -N' "$page") -F "$work/ssh_config" -i "$work/id" >"$work/tunnel.log" 2>&1 &
tunnel=$!
within 'the page of n1 is here' sh -c "curl -s http://127.0.0.1:7380/ui/ | grep -q '<title>hearsay'"
kill $tunnel

# The page of the simulator, from the packages.
on 1 sh -ec 'timeout 60 hearsay sim play --port 7381 >/root/play.log & trap "kill $!" EXIT
    curl -sf --retry 30 --retry-connrefused --retry-delay 1 http://127.0.0.1:7381/ | grep -q "<canvas"
    curl -sf -d "{\"nodes\": 3, \"duration\": 2, \"warm\": true}" http://127.0.0.1:7381/film | grep -q digest' || fail 'sim play does not work'

# The key is root's, over RPC too.
key=$(cat "$work/over1/root/etc/hearsay/cluster.key")
on 2 env SERF_RPC_AUTH="$(cat "$work/over2/root/etc/hearsay/rpc.token")" serf keys -list >"$work/out" 2>&1
grep -qF "$key" "$work/out" || fail 'root cannot list the keys with serf'
on 2 setpriv --reuid=65534 --regid=65534 --clear-groups hearsay keys list >"$work/out" 2>&1 && fail 'nobody may list the keys'
grep -qF "$key" "$work/out" && fail 'nobody reads the key'

# RPC is closed to others. Root needs no flag, and neither do handlers and checks.
as_nobody() { # N GROUP COMMAND…
    host=$1 group=$2
    shift 2
    on "$host" setpriv --reuid=65534 --regid="$group" --clear-groups "$@"
}
as_nobody 2 65534 hearsay event deploy v0 >"$work/out" 2>&1 && fail 'nobody fires an event'
has_line "$work/out" 'sudo, or let a group of yours read /etc/hearsay/rpc.token' || fail 'nobody is not told what to do'
on 2 install -m 640 -g adm /etc/hearsay/rpc.token /etc/hearsay/rpc.new
on 2 mv /etc/hearsay/rpc.new /etc/hearsay/rpc.token
as_nobody 2 4 hearsay members >"$work/out" 2>&1 || fail 'a group that may read the token cannot use it'
on 2 sh -c 'cat >/etc/hearsay/asking.json && systemctl reload hearsay' <<END || fail 'n2 does not reload'
{"event_handlers": ["user:ask=hearsay kv put asked yes"],
 "services": [{"name": "asking", "port": 1, "checks": [{"script": "hearsay members", "interval": "1s"}]}]}
END
within 'a check reaches its agent' on 2 sh -c 'hearsay service checks | grep -q "^asking *passing"'
on 1 hearsay event --coalesce=false ask >/dev/null
within 'a handler reaches its agent' on 1 hearsay kv get asked
on 2 sh -c 'rm /etc/hearsay/asking.json && systemctl reload hearsay'

# This agent would accept the token, but it has another address, and an ordinary user runs it.
on 2 sh -ec 'HEARSAY_RPC_AUTH=$(cat /etc/hearsay/rpc.token) timeout 100 setpriv --reuid=65534 --regid=65534 --clear-groups \
        hearsay agent --node other --bind 127.0.0.1:7000 --rpc-addr 127.0.0.1:7001 >/dev/null 2>&1 & trap "kill $!" EXIT
    export HEARSAY_RPC_ADDR=127.0.0.1:7001
    until hearsay members --rpc-auth @/etc/hearsay/rpc.token >/dev/null 2>&1; do kill -0 $! && sleep 0.1 || exit 1; done
    hearsay members 2>&1 | grep -q "Authentication required"
    HEARSAY_SELF_RPC_ADDR=127.0.0.1:7001 HEARSAY_SELF_TOKEN_FILE=/etc/hearsay/rpc.token hearsay members 2>&1 | grep -q "Authentication required"' ||
    fail 'a command sends the token to another agent'

manual 'Rotate the key' 1
says '\[3/3\]'
grep -qF "$key" "$work/out" && fail 'the old key is still there'
on 3 systemctl restart hearsay
all_see 3

manual 'Change settings' 1
says '^n1 .*rack=a1'

manual 'Event handlers and checks' 1
on 2 sh -c 'cat >/etc/hearsay/checked.json && systemctl start dbus && systemctl reload hearsay' <<END || fail 'n2 does not reload'
{"services": [{"name": "checked", "port": 1,
  "checks": [{"script": "uptime && free && pgrep -u root systemd && renice -n 19 \$\$ && systemctl is-active ssh", "interval": "1s"}]}]}
END
within 'usual checks pass in the sandbox' on 2 sh -c 'hearsay service checks | grep -q "^checked *passing"'
within 'the handler has run' logged 1 deploy '^v42$'

# A restart lets a running script finish, and runs it once.
on 2 sh -c 'cat >/etc/hearsay/slow.json && systemctl reload hearsay' <<END || fail 'n2 does not reload'
{"event_handlers": ["user:slow=echo began >>/var/lib/hearsay/slow; until [ -e /var/lib/hearsay/gate ]; do sleep 0.1; done; echo ended >>/var/lib/hearsay/slow"],
 "tags": {"slow": "yes"}}
END
within 'n2 has the handler' on 1 sh -c 'hearsay members | grep -q slow=yes'
on 1 hearsay event --coalesce=false slow >/dev/null
within 'the script runs' on 2 test -e /var/lib/hearsay/slow
process=$(process 2)
on 2 systemctl restart --no-block hearsay
within 'the agent stops' on 2 sh -c 'systemctl is-active hearsay | grep -q deactivating'
on 1 hearsay query --node n2 --timeout 2s still-there | grep -q "Ack from 'n2'" || fail 'n2 does not answer while its script finishes'
on 2 touch /var/lib/hearsay/gate
within 'the agent is back' on 2 sh -c "systemctl is-active -q hearsay && [ \$(systemctl show -P MainPID hearsay) != $process ]"
all_see 3
[ "$(on 2 xargs -a /var/lib/hearsay/slow)" = 'began ended' ] || fail 'the restart killed or repeated the script'

. "$(dirname "$0")/recipes.sh"

# An upgrade goes unnoticed.
changes() {
    on 1 journalctl -u hearsay -o cat | grep -c 'EventMember\(Join\|Failed\|Leave\): n2'
}
before=$(changes) process=$(process 2)
echo 'APT::Get::ReInstall "true";' | on 2 tee /etc/apt/apt.conf.d/again >/dev/null # the "newer" packages have the same version
manual 'Upgrade and roll back' 1
on 2 rm /etc/apt/apt.conf.d/again
all_see 3
[ "$(process 2)" -gt 0 ] && [ "$(process 2)" != "$process" ] || fail 'the upgrade did not restart the agent'
[ "$(changes)" -eq "$before" ] || fail "n1 noticed the upgrade of n2: $(on 1 journalctl -u hearsay -o cat | tail -n 5)"

# An older version: the same packages under a lower number.
bring_older_packages() { # N VERSION
    mkdir "$work/over$1/root/root/older"
    for deb in "$debs"/hearsay_*.deb "$debs"/hearsay-http_*.deb; do
        rm -rf "$work/older"
        dpkg-deb -R "$deb" "$work/older" && sed -i "s/^Version: .*/Version: $2/; s/(= [0-9.]*)/(= $2)/g" "$work/older/DEBIAN/control" &&
            dpkg-deb -Znone --root-owner-group -b "$work/older" "$work/over$1/root/root/older/$(basename "$deb")" >/dev/null || fail "no older $deb"
    done
}
bring_older_packages 2 0.1.99
manual 'Upgrade and roll back' 2
has_line "$work/over2/root/var/lib/dpkg/status" 'Version: 0\.1\.99' || fail 'the older version is not there'
all_see 3

manual 'Back up and restore' 1
manual 'Logs, metrics and alerts' 1
manual 'Logs, metrics and alerts' 2

# Tokens, and a certificate that is renewed without a restart.
certify() { # NAME KEY CERTIFICATE
    on 3 openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 90 -subj "/CN=$1" -keyout "$2" -out "$3" 2>/dev/null
}
logged_twice() {
    [ "$(on 1 journalctl -t deploy -o cat | grep -c '^v42$')" -ge 2 ]
}
serves() { # NAME
    on 3 curl -skv https://127.0.0.1:7380/healthz 2>&1 | grep -q "subject: CN=$1"
}
manual 'Local users' 1
as_nobody 3 65534 hearsay members --rpc-auth @/etc/hearsay/rpc.token 2>/dev/null && fail 'nobody reads the token'
manual 'Scoped tokens' 1
all_see 3
manual 'Scoped tokens' 2
within 'the event of the CI system has run the handler again' logged_twice
certify first /root/privkey.pem /root/fullchain.pem
manual 'HTTPS' 1
serves first || fail 'no HTTPS'
certify second /etc/hearsay/http.key /etc/hearsay/http.crt
on 3 systemctl reload hearsay
within 'the renewed certificate is served' serves second
on 3 curl -skf -H "Authorization: Bearer $(on 1 cat /etc/hearsay/http-read.token)" https://127.0.0.1:7380/metrics >/dev/null || fail 'no metrics'
web_gets() { # PATH STATUS
    [ "$(on 3 curl -sk -o /dev/null -w '%{http_code}' -H "Authorization: Bearer $(on 3 cat /etc/hearsay/web.token)" "https://127.0.0.1:7380$1")" = "$2" ]
}
within 'the narrow token reads its prefix' web_gets '/v1/kv/config/web/?keys' 200
web_gets /v1/kv/motd 403 || fail 'the narrow token reads another key'
all_see 3
within 'the journal names the missing right' logged 3 hearsay "lacks the right 'read:motd'"
warned_only_of 'Join failed.*nobody listens|certificate-not-loaded|gate.* slow,|right .read:motd|GET /v1/kv/: unknown token' # true: n2 or the reload may be late, and a script waited

# The disk of n1 is full for a while.
mount -o "remount,size=$(df -k --output=used "$work/over1" | tail -n 1 | tr -d ' ')k" "$work/over1" || fail 'cannot fill the disk'
put_large() {
    head -c 1000000 /dev/urandom | on 1 hearsay kv put --file - large
}
! put_large || fail 'a full disk takes a write'
within 'the journal names the cause' logged 1 hearsay 'problem disk-full: '
mount -o remount,size=50% "$work/over1"
within 'the agent finds room again' logged 1 hearsay 'problem disk-full is over'
put_large || fail 'writing does not resume'
warned_only_of 'disk|no space'

# n3 burns; a new host takes its place, and has the data.
host_lose 3
within 'n3 is missed' sees 1 1 failed
manual 'Add, replace and remove hosts' 1
says 'n3 .*failed'
within 'nobody waits for n3' sees 1 0 failed
ip link set v3 up
host_open 3
bring_packages 3
host_boot 3
within 'the new n3 has booted' has_booted 3
from_source=/usr/local/lib/systemd/system/hearsay.service # as `meson install` leaves it
printf '[Service]\nExecStart=/bin/false\n' | on 3 install -D -m 644 /dev/stdin $from_source
on 3 sh -c 'dpkg -i /root/*.deb' >"$work/out" 2>&1 || fail 'the packages cannot be installed'
has_line "$work/out" "warning: $from_source hides" || fail 'the package does not say that another unit hides its own'
on 3 sh -c "rm $from_source && systemctl daemon-reload"
copy_key 3
cp "$work/over1/root/etc/hearsay/join.json" "$work/over1/root/etc/hearsay/settings.json" "$work/over3/root/etc/hearsay/"
on 3 systemctl start hearsay || fail 'the new n3 does not start'
all_see 3
has_data() {
    [ "$(on 3 hearsay kv get motd)" = 'be kind' ]
}
within 'the new n3 has the data' has_data
warned_only_of 'disk|n3'

# The key is lost. tests/agent/security/shut_out.sh replaces it while all agents are stopped.
on 1 sh -c 'hearsay keygen >/etc/hearsay/cluster.key'
copy_key 2 3
for n in 1 2 3; do
    on "$n" sh -c 'rm -f /var/lib/hearsay/keyring.json && systemctl restart hearsay' || fail "n$n does not start with the new key"
done
all_see 3
[ "$(on 1 hearsay keys list | grep -c '\[[0-9]/3\]')" -eq 1 ] || fail 'an old key is still accepted'

manual 'Networks' 1
all_see 3

manual 'Add, replace and remove hosts' 2
within 'n3 has left' sees 1 1 left
on 3 pgrep -x hearsay && fail 'it runs without its package'
for path in etc/hearsay var/lib/hearsay var/lib/private/hearsay; do
    [ ! -e "$work/over3/root/$path" ] || fail "$path is still there: $(ls -la "$work/over3/root/$path")"
done

purge() {
    on 3 dpkg --purge hearsay >"$work/out" 2>&1 || fail 'the package cannot be purged'
}

# A host without a key gets none from an upgrade, and keeps the consent that the package of 0.14.0 has left on it.
consent=/etc/systemd/system/hearsay.service.d/gossip-open.conf
printf '[Service]\nEnvironment=HEARSAY_GOSSIP_OPEN=1\n' | on 3 install -D -m 644 /dev/stdin $consent
echo '{"bind": "10.0.0.3"}' | on 3 install -D -m 644 /dev/stdin /etc/hearsay/settings.json
bring_older_packages 3 0.14.0~
on 3 sh -c 'dpkg -i ~root/older/hearsay_*.deb && systemctl start hearsay' >"$work/out" 2>&1 || fail 'the older agent does not start'
process=$(process 3)
on 3 sh -c 'dpkg -i ~root/hearsay_*.deb' >"$work/out" 2>&1 || fail 'the upgrade fails without a key'
on 3 systemctl is-active -q hearsay && [ "$(process 3)" != "$process" ] || fail 'the agent without a key does not run after the upgrade'
on 3 test -s /etc/hearsay/cluster.key && fail 'the upgrade made a key'
purge
on 3 test -e $consent && fail 'the consent outlives the package'

# A first installation leaves the choice of a prepared configuration alone.
for settings in '{"keyring_file": "/var/lib/hearsay/ring"}' '{"gossip_open": true}'; do
    echo "$settings" | on 3 install -D -m 644 /dev/stdin /etc/hearsay/settings.json
    on 3 sh -c 'dpkg -i /root/hearsay_*.deb' >"$work/out" 2>&1 || fail "the package cannot be installed beside $settings"
    on 3 test -s /etc/hearsay/cluster.key && fail "the package made a key in spite of $settings"
    purge
done

# A key that comes after the installation wins over the one that it has made.
on 3 sh -c 'dpkg -i ~root/hearsay_*.deb' >"$work/out" 2>&1 || fail 'the package cannot be installed again'
echo "{\"encrypt_key\": \"$key\"}" | on 3 install -m 644 /dev/stdin /etc/hearsay/settings.json
on 3 systemctl start hearsay || fail 'it does not start with a key in the settings'
on 3 hearsay keys list | grep -qF "$key" || fail 'the key in the settings is ignored'
exit 0
