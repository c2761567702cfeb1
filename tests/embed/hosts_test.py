#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Nodes on unusual hosts: without netlink, without free ports, and with a search list or a silent server for DNS.
# The test has a network and mounts of its own.
# Arguments: the example one_call, and no_netlink.
import contextlib
import os
import socket
import subprocess
import sys
import unittest
from pathlib import Path

import hearsay
from programs import PATIENCE_S, ProgramTest
from own_host import enter
from stage import freeze, throughout, within

enter("command -v dnsmasq")

ONE_CALL, NO_NETLINK = os.path.abspath(sys.argv.pop(1)), os.path.abspath(sys.argv.pop(1))

SHOW_ADDRESSES = """
import sys, hearsay
for bind in sys.argv[1:]:
    with hearsay.Node("web", bind=bind) as node:
        print(node.address)
"""

JOIN_ITSELF = """
import hearsay
with hearsay.Node("web", bind="0.0.0.0") as node:
    try:
        node.join("10.76.0.2")
    except hearsay.Error as error:
        print(error)
"""

FORK_AMID_LOOKUPS = """
import os, signal, socket, sys, warnings, hearsay
warnings.simplefilter("ignore")  # newer Pythons warn of a fork beside threads
LOOKUPS_AT_ONCE = 64

with socket.socket(type=socket.SOCK_DGRAM) as silent_server:
    silent_server.bind(("127.0.0.1", 53))
    seeds = [f"seed{number:02}.shop.test" for number in range(LOOKUPS_AT_ONCE)]
    with hearsay.Node("parent", bind="127.0.0.1:7951", seeds=seeds, leave_propagate_ms=0):
        asked = set()
        while len(asked) < LOOKUPS_AT_ONCE:
            asked.add(silent_server.recv(512)[13:19])  # the first label

        if os.fork() == 0:
            signal.alarm(int(sys.argv[1]))  # the timeout of the test ends only the parent
            with hearsay.Node("child", bind="127.0.0.1:7952", leave_propagate_ms=0) as node:
                print(node.join("localhost:7951"), flush=True)
            os._exit(0)
        os.wait()
"""


def shell(script):
    subprocess.run(["sh", "-ec", script], check=True)


class Hosts(ProgramTest):
    def start(self, name, **options):
        node = hearsay.Node(name, **options)
        self.addCleanup(node.close, timeout=0.05)
        return node

    def change(self, setting, value):
        path = Path("/proc/sys/net", setting)
        self.addCleanup(path.write_text, path.read_text())
        path.write_text(value)

    # ---- netlink ----

    def plug(self, *addresses):
        shell("ip link add eth0 type veth peer name far0; ip link set far0 up; ip link set eth0 up")
        self.addCleanup(shell, "ip link del eth0")
        for address in addresses:
            shell(f"ip address add {address} dev eth0 {'nodad' * (':' in address)}")
        within("the link has a carrier", lambda: b"state UP" in subprocess.check_output(["ip", "link", "show", "eth0"]))

    def run_without_netlink(self, program, *words):
        return subprocess.check_output([NO_NETLINK, sys.executable, "-B", "-c", program, *words], text=True, timeout=PATIENCE_S)

    def test_without_netlink_a_node_finds_its_ipv4_addresses(self):
        self.plug("10.75.0.2/24", "10.76.0.2/16")
        found = self.run_without_netlink(SHOW_ADDRESSES, "0.0.0.0", "10.76.0.0/16")
        self.assertEqual(found.split(), ["10.75.0.2:7946", "10.76.0.2:7946"])
        self.assertIn("no address but this node's own", self.run_without_netlink(JOIN_ITSELF))

    def test_without_netlink_a_node_finds_its_ipv6_address(self):
        self.plug("fd00:75::2/64")
        found = self.run_without_netlink(SHOW_ADDRESSES, "0.0.0.0", "fd00:75::/64")
        self.assertEqual(found.split(), ["[fd00:75::2]:7946"] * 2)

    # ---- ports ----

    def take_all_ports(self):
        self.change("ipv4/ip_local_port_range", "50000 50015")
        for port in range(50000, 50016):
            for kind in socket.SOCK_STREAM, socket.SOCK_DGRAM:
                taker = socket.socket(socket.AF_INET6, kind)
                self.addCleanup(taker.close)
                with contextlib.suppress(OSError):  # a connection has it already
                    taker.bind(("::", port))

    def expect_no_verdict_without_ports(self, host):
        self.change("ipv4/ip_local_port_range", "40000 49999")
        options = {"unreachable_ms": 300, "suspicion_mult": 100, "probe_interval_ms": 500, "probe_timeout_ms": 200}
        judges = [self.start(f"judge{port}", bind=f"{host}:{port}", seeds=f"{host}:7951", **options) for port in (7951, 7952)]
        paused = self.spawn(ONE_CALL, "paused", f"{host}:7953", f"{host}:7951", stdout=subprocess.DEVNULL)
        within("the three meet", lambda: all(len(judge.members()) == 3 for judge in judges))

        def statuses():
            return {member.status for judge in judges for member in judge.members() if member.name == "paused"}

        self.take_all_ports()
        freeze(paused.pid)
        within("the pause is noticed", lambda: hearsay.Status.ALIVE not in statuses())

        # A verdict by unreachable_ms takes about a second.
        throughout(3, "it is only suspected", lambda: statuses() == {hearsay.Status.SUSPECT}, pause_s=0.1)

    def test_a_host_without_free_ports_convicts_nobody(self):
        self.expect_no_verdict_without_ports("127.0.0.1")

    def test_a_host_without_free_ports_convicts_nobody_over_ipv6(self):
        self.expect_no_verdict_without_ports("[::1]")

    def test_a_host_without_an_ipv6_address_still_says_unreachable(self):
        shell("ip address del ::1/128 dev lo; ip route add fd00:75::/64 dev lo")
        self.addCleanup(shell, "ip route del fd00:75::/64 dev lo; ip address add ::1/128 dev lo")
        self.assertRaisesRegex(hearsay.Error, "unreachable|no route", self.start("a", bind="0.0.0.0").join, "[fd00:75::9]")

    def test_a_node_on_loopback_says_why_it_cannot_join_another_host(self):
        advice = "listens only on loopback.* set bind .* key"
        self.assertRaisesRegex(hearsay.Error, advice, self.start("a", bind=None).join, "10.99.0.9")

        with self.assertLogs("hearsay") as logs:
            node = self.start("b", bind="127.0.0.2", seeds="10.99.0.9")
            within("it warns", lambda: logs.output)
        self.assertRegex(logs.output[0], advice)

        # A program in C may see only the problems and the events.
        problems = within("it has a problem", node.problems)
        self.assertRegex(problems[0].text, "unreachable from loopback.* key .* bind")

    # ---- DNS ----

    def configure_resolver(self, settings):
        configuration, target = self.work / "resolv.conf", os.path.realpath("/etc/resolv.conf")
        configuration.write_text(f"nameserver 127.0.0.1\n{settings}\n")
        shell(f"mount --bind {configuration} {target}")
        self.addCleanup(shell, f"umount {target}")

    def serve_names(self, search_domain, *records, dots=5):
        """The server refuses all names outside shop.test."""
        self.configure_resolver(f"search {search_domain}\noptions ndots:{dots}")
        self.spawn("dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-hosts", "--no-resolv", "--listen-address=127.0.0.1",
                   "--bind-interfaces", "--local=/shop.test/", "--host-record=seed.a.b.c.shop.test,127.0.0.1",
                   "--srv-host=_gossip._tcp.web.shop.test,seed.a.b.c.shop.test,7951", *records, stderr=subprocess.DEVNULL)
        within("the name server listens", lambda: "0100007F:0035" in Path("/proc/net/udp").read_text())

    def test_a_short_srv_name_uses_the_search_list(self):
        self.serve_names("shop.test")
        self.start("seed", bind="127.0.0.1:7951")
        node = self.start("a")
        self.assertEqual(node.join("srv:_gossip._tcp.web"), 1)
        self.assertRaisesRegex(hearsay.Error, 'cannot resolve "srv:_gossip._tcp.none": .', node.join, "srv:_gossip._tcp.none")

    def test_a_short_srv_name_works_although_the_server_refuses_it_as_written(self):
        self.serve_names("shop.test", dots=1)
        self.start("seed", bind="127.0.0.1:7951")
        self.assertEqual(self.start("a").join("srv:_gossip._tcp.web"), 1)

    def test_an_srv_target_without_an_address_is_named(self):
        target = "seed-0." + "a-long-name-of-a-service." * 5 + "shop.test"
        self.serve_names("shop.test", f"--srv-host=_gossip._tcp.typo.shop.test,{target},7951")
        self.assertRaisesRegex(hearsay.Error, f'its target "{target}" has no address: .', self.start("a").join, "srv:_gossip._tcp.typo.shop.test")

    def test_a_full_srv_name_does_not_depend_on_the_search_list(self):
        self.serve_names("office.test")
        self.start("seed", bind="127.0.0.1:7951")
        node = self.start("a")
        self.assertEqual(node.join("srv:_gossip._tcp.web.shop.test"), 1)
        self.assertRaisesRegex(hearsay.Error, "not found", node.join, "srv:_gossip._tcp.none.shop.test")

    def test_a_forked_child_resolves_names_while_all_lookups_of_its_parent_hang(self):
        self.configure_resolver("options timeout:30 attempts:5")
        self.assertEqual(self.run_python(FORK_AMID_LOOKUPS, f"{PATIENCE_S:.0f}"), "1")


unittest.main()
