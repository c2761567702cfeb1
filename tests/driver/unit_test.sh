#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The systemd unit, booted: unit_test.sh BUILD. A systemd of its own, in a container over a copy-on-write view of this system, with what `meson install`
# installs: starts and says so, runs as nobody with nothing to gain, reloads, is caught by the watchdog when it freezes, leaves when stopped. Skips itself
# where no container can be booted.
. "$(dirname "$0")/container.sh"
build=$1

container_open
"$(dirname "$0")/../lib/install.sh" "$build" "$root" || fail 'meson install'
unit=$(cd "$root" && find usr/local/lib/systemd usr/lib/systemd lib/systemd -name hearsay.service 2>/dev/null | head -n 1)
[ -n "$unit" ] || fail 'no unit was installed'
mkdir -p "$root/etc/systemd/system/hearsay.service.d" # 30 s are too long for a test
printf '[Service]\nWatchdogSec=5s\nRestartSec=100ms\n' >"$root/etc/systemd/system/hearsay.service.d/test.conf"

container_boot
property() {
    inside systemctl show -P "$1" hearsay
}
is_active() {
    [ "$(property ActiveState)" = active ] && [ "$(property MainPID)" -gt 0 ]
}
show() {
    inside systemctl status --no-pager hearsay >"$work/status.log" 2>&1
    fail "$1"
}

# systemctl returns when the agent has said READY=1
inside systemctl start hearsay || show 'it does not start'
is_active || show 'it is not active'
inside hearsay members >"$work/out" 2>&1 || fail 'it does not answer'
[ "$(grep -c alive "$work/out")" -eq 1 ] || fail 'it is not a member of its own cluster'

# what it may do: nothing
process=$(property MainPID)
inside cat "/proc/$process/status" >"$work/out"
for line in 'CapEff:.0+$' 'CapBnd:.0+$' 'CapAmb:.0+$' 'NoNewPrivs:.1' 'Seccomp:.2'; do
    has_line "$work/out" "^$line" || fail "in its status is no $line"
done
has_line "$work/out" '^Uid:.0' && fail 'it runs as root'
inside sh -c 'test -d /var/lib/private/hearsay && test -s /var/lib/private/hearsay/snapshot || ls /var/lib/private/hearsay' >"$work/out" 2>&1 ||
    fail 'it keeps no state'

originals=$(sed -n 's/^originals=//p' "$root$(sed -n 's/^ExecStart=//p' "$root/$unit")")
settings=$originals/host.json
inside systemctl reload hearsay || show 'it does not reload'
inside sh -c "echo '{\"tags\": {\"rack\": \"a1\"},}' >$settings"
inside systemctl reload hearsay 2>/dev/null && show 'a reload of a wrong file succeeds'
inside sed -i 's/,}/}/' "$settings"
inside systemctl reload hearsay || show 'it does not reload after a reload that has failed'
inside hearsay members | grep -q rack=a1 || show 'the reload has returned too early'
is_active || show 'a reload ended it'
[ "$(property MainPID)" = "$process" ] || fail 'a reload started another one'

# frozen: the watchdog ends it, and another one is started
inside kill -STOP "$process"
restarted() {
    is_active && [ "$(property NRestarts)" -ge 1 ] && [ "$(property MainPID)" != "$process" ]
}
within 'the watchdog restarts it' restarted
within 'it answers again' inside hearsay members

# a token is renewed wherever systemd finds it
load_token_with() { # LINE…
    printf '%s\n' '[Service]' "$@" | inside tee /etc/systemd/system/hearsay.service.d/token.conf >/dev/null
    inside sh -c 'systemctl daemon-reload && systemctl reset-failed hearsay && systemctl restart hearsay' || show "it does not start with $*"
}
write_token() { # TOKEN FILE
    case $2 in
    *encrypted*) echo "$1" | inside systemd-creds encrypt --with-key=host --name=rpc.token - "$2" 2>"$work/out" || fail 'cannot encrypt' ;;
    *) echo "$1" | inside install -m 600 /dev/stdin "$2" ;;
    esac
}
renews_token() { # LINE FILE
    write_token first "$2"
    load_token_with "$1"
    write_token second "$2"
    inside systemctl reload hearsay || show "it does not reload with $1"
    inside hearsay members --rpc-auth second >"$work/out" 2>&1 || fail "the new token is refused with $1"
    inside rm "$2"
}
inside mkdir -p /etc/credstore /etc/credstore.encrypted /run/credstore
renews_token LoadCredentialEncrypted=rpc.token:/etc/rpc.encrypted /etc/rpc.encrypted
renews_token LoadCredentialEncrypted=rpc.token /etc/credstore.encrypted/rpc.token
renews_token LoadCredential=rpc.token /etc/credstore/rpc.token
renews_token '  LoadCredential = rpc.token:hearsay-rpc ' /run/credstore/hearsay-rpc

# a credential wins over the file, and a reload keeps it
keeps_token() { # LINE…
    load_token_with "$@"
    inside grep -qx kept /run/hearsay/rpc.token || fail "the start loses the token with $*"
    inside systemctl reload hearsay || show "it does not reload with $*"
    inside grep -qx kept /run/hearsay/rpc.token || fail "a reload loses the token with $*"
}
write_token kept /etc/hearsay.token
write_token older "$originals/rpc.token"
keeps_token SetCredential=rpc.token:kept
keeps_token "$(echo kept | inside systemd-creds encrypt --with-key=host --pretty --name=rpc.token - - 2>"$work/out")"
keeps_token LoadCredential=rpc.token:/etc/hearsay.token LoadCredential= # as under Incus
keeps_token LoadCredential=rpc.token:system.token # container_boot has given it to the system
keeps_token LoadCredential=rpc.token:/run/credentials/@system/system.token

# a reload that cannot renew a token fails, but applies the rest
load_token_with LoadCredential=rpc.token:/etc/%N.token
inside sed -i s/a1/b2/ "$settings"
inside systemctl reload hearsay 2>/dev/null && show 'a reload succeeds although it cannot follow a specifier'
inside hearsay members --rpc-auth kept | grep -q rack=b2 || show 'the reload has lost the token, or has not applied the tag'

# so does one after a token in the environment has changed, also with an ExecStart= of the administrator's
write_token HEARSAY_RPC_AUTH=first /etc/hearsay.env
load_token_with EnvironmentFile=/etc/hearsay.env ExecStart= 'ExecStart=hearsay agent --bind 127.0.0.1 --data-dir /var/lib/hearsay'
inside systemctl reload hearsay || show 'it does not reload with an unchanged environment'
write_token HEARSAY_RPC_AUTH=second /etc/hearsay.env
inside systemctl reload hearsay 2>/dev/null && show 'a reload succeeds although the old token of the environment still works'

# the file counts under Incus, and if systemd keeps the runtime directory in another place
for line in LoadCredential= RuntimeDirectoryPreserve=yes; do
    renews_token "$line" "$originals/rpc.token"
done

# a drop-in may cancel the unit's ExecStartPre=, and fetch a secret into a place that only root can see
inside mkdir -m 700 /etc/vault
inside ln -sf /etc/vault/fetched.token "$originals/rpc.token"
inside ln -s /dev/null "$originals/http-read.token"
load_token_with ExecStartPre= 'ExecStartPre=+/usr/bin/install -m 600 /etc/hearsay.token /etc/vault/fetched.token'
inside grep -qx kept /run/hearsay/rpc.token || fail 'the start lacks the fetched token'

# the link may lead nowhere until then, as after a boot
inside rm /etc/vault/fetched.token
load_token_with 'ExecStartPre=+/usr/bin/install -m 600 /etc/hearsay.token /etc/vault/fetched.token'
inside grep -qx kept /run/hearsay/rpc.token || fail 'the start lacks the token whose link was broken'

# a drop-in may be removed without a daemon-reload
inside sh -c 'rm /etc/systemd/system/hearsay.service.d/token.conf && systemctl restart hearsay' 2>"$work/out" || show 'it does not start without the drop-in'
inside rm "$originals/rpc.token"

# a token that is removed from its store ends
write_token removed /etc/credstore/rpc.token
load_token_with LoadCredential=rpc.token
inside rm /etc/credstore/rpc.token
inside systemctl reload hearsay 2>/dev/null # it fails, because only a restart opens RPC
inside hearsay members --rpc-auth removed >"$work/out" 2>&1 && fail 'a removed token still works'

inside systemctl stop hearsay || show 'it does not stop'
[ "$(property ActiveState)" = inactive ] && [ "$(property Result)" = success ] || show "it did not stop well: $(property Result)"
inside systemd-analyze verify "/$unit" >"$work/out" 2>&1 || fail "systemd-analyze verify: $(cat "$work/out")"
inside systemd-analyze security --offline=true --threshold=20 "/$unit" >"$work/out" 2>&1 || fail "exposure beyond 2.0: $(tail -n 2 "$work/out")"
exit 0
