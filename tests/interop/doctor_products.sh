#!/bin/sh
# SPDX-License-Identifier: MIT
#
# hearsay doctor on real Alertmanagers behind two headless services, and on real Consul servers.
# shellcheck disable=SC2034,SC2154 # lib.sh's variables
HEARSAY=$1
if [ -z "${HEARSAY_OWN_MOUNTS:-}" ]; then
    unshare -m true 2>/dev/null || { echo 'skipped: no mount namespaces here' && exit 77; }
    exec unshare -m env HEARSAY_OWN_MOUNTS=1 sh "$0" "$@"
fi
# shellcheck source=tests/lib/own_net.sh
. "$(dirname "$0")/../lib/own_net.sh"
# shellcheck source=tests/interop/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/interop/doctor_lib.sh
. "$(dirname "$0")/doctor_lib.sh"
PATH=$PATH:$("$(dirname "$0")/../../packaging/peers.sh" where)/bin
command -v prometheus-alertmanager >/dev/null || skip "Debian's prometheus-alertmanager is not installed"
command -v consul >/dev/null || skip 'needs Consul, which ./dev setup installs if it finds micromamba'

net=10.42.0
for number in 1 2 3 11 12 13 14; do
    ip address add $net.$number/24 dev lo
done
echo 'multi on' >"$work/host.conf"
export RESOLV_HOST_CONF="$work/host.conf" GOMAXPROCS=1
mkdir "$work/etc"
: >"$work/etc/hosts"
if [ -e /etc/hosts ]; then
    mount --bind "$work/etc/hosts" /etc/hosts
else # a minimal system
    mount -t overlay -o "lowerdir=$work/etc:/etc" overlay /etc
fi || skip 'cannot replace /etc/hosts'

publish() { # NAMESPACE...: of the pods 1, 2 and 3. Both namespaces call their service am.
    number=0
    for namespace; do
        number=$((number + 1))
        echo "$net.$number am-$number.am.$namespace.svc.test am.$namespace.svc.test"
    done >"$work/etc/hosts"
}

alertmanager() { # NUMBER FLAGS...
    number=$1
    shift
    spawn "am$number" prometheus-alertmanager --config.file="$work/am.yml" --storage.path="$(mktemp -d "$work/am.XXXXXX")" --web.listen-address="$net.$number:9093" \
        --cluster.listen-address="$net.$number:9094" --cluster.pushpull-interval=5s "$@"
    within "Alertmanager $number listens" "$HEARSAY" inspect "$net.$number:9094"
}

publish prod prod
printf 'route: {receiver: none}\nreceivers: [{name: none}]\n' >"$work/am.yml"
alertmanager 1
alertmanager 2
finds split-brain '^problem +each of 2 members is alone: am-., am-.\. They have never joined, or cannot reach' am.prod.svc.test:9094
has_line "$work/out" 'check that --cluster.peer leads' || fail "the remedy is not Alertmanager's"
! has_line "$work/out" 'hearsay join|A partition separates' || fail 'a guess or a foreign command'

alertmanager 3 --cluster.peer="$net.1:9094" --cluster.peer="$net.2:9094"
publish prod prod prod
expect 0 '^3 of 3 members .* they agree' am.prod.svc.test:9094
expect 0 '^3 of 3 members .* they agree' am-1.am.prod.svc.test:9094
publish prod prod # a new pod is not in DNS yet
notes outsiders '^note +[0-9A-Z]+ is a member, but not behind the name am.prod.svc.test' am.prod.svc.test:9094
publish prod prod staging
finds outsiders '^warning +two clusters seem to have merged: am-3 is a member, but not behind' am.prod.svc.test:9094
has_line "$work/out" 'its own label \(--cluster.label\)' || fail "the remedy is not Alertmanager's"
expect 0 'they agree' am.prod.svc.test:9094 am.staging.svc.test:9094
kill -9 "$pid"
expect 1 'The process of am-3 is gone' "$net.1:9094"
! has_line "$work/out" 'force-leave' || fail 'Alertmanager has no force-leave'

server() { # NUMBER FLAGS...
    number=$1
    shift
    spawn "c$number" consul agent -server -node "c$number" -bind "$net.$number" -client "$net.$number" -data-dir "$work/c$number" \
        -hcl 'disable_update_check = true' "$@"
    within "Consul $number listens" "$HEARSAY" inspect "$net.$number:8301"
}

server 11 -bootstrap-expect 3
finds few-servers '^warning +no member sees more than 1 living server, so Consul may have no leader' "$net.11:8301"
server 12 -bootstrap-expect 3 -retry-join "$net.11"
finds few-servers '^warning +no member sees more than 2 living servers, so Consul survives fewer failures' "$net.11:8301"
kill -9 "$pid"
expect 1 'The process of c12 is gone' "$net.11:8301"
has_line "$work/out" '.consul force-leave c12' || fail "the remedy is not Consul's"
"$HEARSAY" doctor --format json "$net.11:8301" >"$work/out"
! has_line "$work/out" '[^ ]hearsay [a-z]' || fail "programs get hearsay's commands"

server 13 -bootstrap
server 14 -bootstrap -retry-join "$net.13"
finds founders '^problem +2 servers run with -bootstrap' "$net.13:8301"
