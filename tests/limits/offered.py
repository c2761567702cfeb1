#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# src/agent/services/offered.c tests the offered address from the service's own host. So it reports a service that its clients can reach,
# if the firewall treats that host differently: it forwards only packets from outside to loopback, or rejects all but a proxy's connections.
# Such a host needs a rule for its own connections.
#
#     tests/limits/offered.py build/hearsay [TEST]
import sys

sys.path.insert(1, f"{sys.path[0]}/../lib")
from firewall import add_rules
from lab import Machine, play
from stage import within

SERVER = "import socket, sys\nserver = socket.create_server((sys.argv[1], 8000))\nwhile True: server.accept()[0].close()"
CLIENT = "import socket; socket.create_connection(('10.0.0.1', 8000), 5)"


def hosts(lab):
    return Machine(lab, "server", "eth0 lan 10.0.0.1/24"), Machine(lab, "proxy", "eth0 lan 10.0.0.2/24")


def expect_false_alarm(server, proxy, listens_on):
    server.spawn(sys.executable, "-c", SERVER, listens_on)
    server.start("--store", "--bind", "10.0.0.1").run("service", "register", "shop", "--port", "8000", "--tcp", "127.0.0.1:8000", "--interval", "1s")

    within("the service is reported", lambda: "setting-ineffective" in server.ask("status").stdout)
    assert proxy.call(sys.executable, "-c", CLIENT).returncode == 0


def expect_remedy(server):
    within("the problem ends", lambda: server.ask("status").returncode == 0)


def a_port_that_is_forwarded_to_loopback_counts_as_refused(lab):
    server, proxy = hosts(lab)
    forward = "ip daddr 10.0.0.1 tcp dport 8000 dnat ip to 127.0.0.1"
    server.shell("echo 1 >/proc/sys/net/ipv4/conf/eth0/route_localnet")
    add_rules("prerouting", forward, kind="nat", inside=server.inside)
    expect_false_alarm(server, proxy, "127.0.0.1")

    add_rules("output", forward, kind="nat", inside=server.inside)
    expect_remedy(server)


def a_port_that_admits_only_a_proxy_counts_as_refused(lab):
    server, proxy = hosts(lab)
    add_rules("input", "ip saddr != 10.0.0.2 ip daddr 10.0.0.1 tcp dport 8000 reject", inside=server.inside)
    expect_false_alarm(server, proxy, "0.0.0.0")

    server.shell("nft insert rule inet broken filter_input iif lo accept")
    expect_remedy(server)


play([a_port_that_is_forwarded_to_loopback_counts_as_refused, a_port_that_admits_only_a_proxy_counts_as_refused])
