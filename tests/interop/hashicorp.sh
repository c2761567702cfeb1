#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Consul and Nomad contain Serf, Nomad the newest. hearsay looks at them from outside, joins them under their tags, and both sides tell each other of
# events, keys, crashes and leaves. Debian has neither; packaging/peers.sh installs them where it can.
HEARSAY=$1
. "$(dirname "$0")/../lib/stage.sh"
need curl
PATH=$PATH:$("$(dirname "$0")/../../packaging/peers.sh" where)/bin

command -v consul >/dev/null && command -v nomad >/dev/null || {
    echo "skipped: needs Consul and Nomad, which ./dev setup installs if it finds micromamba"
    exit 77
}
export CONSUL_HTTP_ADDR="$net.1:8500" NOMAD_ADDR="http://$net.2:4646" GOMAXPROCS=1
"$HEARSAY" keygen >"$work/key"

# Each learns its key from a file: the command line is for everybody to see.
cat >"$work/consul.hcl" <<END
disable_update_check = true
encrypt = "$(cat "$work/key")"
END
cat >"$work/nomad.hcl" <<END
name = "n1"
data_dir = "$work/nomad"
bind_addr = "$net.2"
disable_update_check = true
advertise {
  http = "$net.2"
  rpc = "$net.2"
  serf = "$net.2"
}
server {
  enabled = true
  bootstrap_expect = 1
  encrypt = "$(cat "$work/key")"
}
END
mkdir "$work/nomad"
spawn c1 consul agent -dev -node c1 -bind "$net.1" -client "$net.1" -config-file "$work/consul.hcl"
consul=$!
spawn n1 nomad agent -config "$work/nomad.hcl"
nomad=$!

# looks ADDRESS PATTERN
looks() {
    "$HEARSAY" inspect --encrypt "@$work/key" "$1" 2>&1 | grep -Eq -- "$2"
}
within "inspect recognises Consul" looks "$net.1:8301" '^datacenter dc1: 1 server, version 1\.'
within "inspect recognises Consul's other port" looks "$net.1:8302" '^between datacenters \(WAN\), datacenter dc1: 1 server'
within "inspect recognises Nomad" looks "$net.2:4648" ': Nomad, encrypted, compressed, 1 member$'

# member NAME NUMBER PORT FLAGS…: ours; each product accepts members only with its own tags
member() {
    name=$1 number=$2 port=$3
    shift 3
    spawn "$name" "$HEARSAY" agent --node "$name" --bind "$net.$number:$port" --rpc-addr "$net.$number:7373" --encrypt "@$work/key" --event-log "$work/$name.events" \
        "$@"
}
member h3 3 8301 --role node --tag dc=dc1 --retry-join "$net.1:8301"
member h4 4 8301 --role node --tag dc=dc1 --retry-join "$net.1:8301"
crashing=$pid
member h5.lab 5 4648 --role nomad --tag region=lab --tag dc=lab --tag vsn=1 --tag raft_vsn=3 --tag build=1.11.0 --tag port=4647 --retry-join "$net.2:4648"

# in_consul NAME STATUS, in_nomad NAME STATUS: as they say it
in_consul() {
    consul members | grep -Eq "^$1 +[^ ]+ +$2 "
}
in_nomad() {
    nomad server members 2>/dev/null | grep -Eq "^$1 +[^ ]+ +[0-9]+ +$2 "
}
healthy() {
    curl -s "http://$CONSUL_HTTP_ADDR/v1/health/node/$1" | grep -q '"Status": *"passing"'
}
ours_say() { # NUMBER NAME STATUS
    "$HEARSAY" members --rpc-addr "$net.$1:7373" | grep -Eq "^$2 +[^ ]+ +$3 "
}
within "Consul has h3" in_consul h3 alive
within "Consul has h4" in_consul h4 alive
within "Consul's catalog says that h3 is healthy" healthy h3
within "h3 sees Consul" ours_say 3 c1 alive
within "Nomad has h5" in_nomad h5.lab alive
within "h5 sees Nomad" ours_say 5 n1.global alive

consul event -name deploy v7 >/dev/null || fail "Consul sends an event"
within "h3 hears Consul's event" has_line "$work/h3.events" '"event":"user","name":"consul:event:deploy"'

new=$("$HEARSAY" keygen)
act "Consul installs a key on all members" consul keyring -install "$new"
keys() {
    "$HEARSAY" keys list --rpc-addr "$net.3:7373" | grep -qF "$new  [3/3]"
}
within "all have the new key" keys

kill -9 "$crashing"
within "Consul knows of our crash" in_consul h4 failed
kill -9 "$nomad"
within "h5 knows of Nomad's crash" ours_say 5 n1.global failed
"$HEARSAY" leave --rpc-addr "$net.3:7373" >/dev/null || fail "h3 leaves"
within "Consul knows that h3 left" in_consul h3 left
within "Consul lives" kill -0 "$consul"
