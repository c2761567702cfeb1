#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The systemd unit of doc/install.md, on two booted hosts: own_unit.sh ROOT PROGRAM
. "$(dirname "$0")/hosts.sh"
hosts_alone "$0" "$@"
commands=$(awk '/^<!-- test: unit -->$/ { is_here = 1; getline; next } /^```$/ { is_here = 0 } is_here' "$1/doc/install.md")
[ -n "$commands" ] || fail 'doc/install.md has no unit'

# In a container, systemd may be unable to kill a control group, so the hosts below cannot show that these lines are needed.
grep -E '^[A-Za-z]*Kill[A-Za-z]*=|KILL_MODE=' "$1/packaging/hearsay.service.in" | grep -vxF "$commands" >"$work/out" &&
    fail 'the unit lacks these lines of the packaged one'

shows() { # PATTERN
    on 1 hearsay members | grep -Eq "$1"
}
start_handler() { # EVENT
    on 1 hearsay event "$1" >"$work/out" 2>&1 || fail 'n1 sends no event'
    within "the handler of $1 runs" on 2 grep -qx "began $1" /var/lib/hearsay/runs
}

hosts_boot 2
key=$("$2" keygen)
for n in 1 2; do
    install "$2" "$work/over$n/root/usr/local/bin/hearsay"
    echo "$key" >"$work/over$n/root/root/cluster.key"
    on "$n" sh -ec "cd /root; $commands" >"$work/out" 2>&1 || fail "the commands fail on n$n"
done
within 'the hosts meet' shows '^n2 .* alive'

on 2 sh -c 'cat >/etc/hearsay/more.json && systemctl reload hearsay' <<'END' || fail 'n2 does not reload'
{"tags": {"role": "db"},
 "event_handlers": ["user=cd /var/lib/hearsay; echo began $SERF_USER_EVENT >>runs; sleep 2; echo ended $SERF_USER_EVENT >>runs"]}
END
within 'a reload sets the tag' shows '^n2 .*role=db'

start_handler restart
on 2 systemctl restart hearsay || fail 'n2 does not restart'
on 2 grep -qx 'ended restart' /var/lib/hearsay/runs || fail 'a restart has killed the handler'
within 'n2 is ready again' on 2 hearsay status --ready

start_handler stop
on 2 systemctl stop hearsay || fail 'n2 does not stop'
on 2 grep -qx 'ended stop' /var/lib/hearsay/runs || fail 'a stop has killed the handler'
within 'a stop leaves the cluster' shows '^n2 .* left'

on 2 systemctl start hearsay || fail 'n2 does not start again'
within 'n2 returns' shows '^n2 .* alive'
