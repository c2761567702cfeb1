# SPDX-License-Identifier: MIT
#
# New hosts find each other, or say why they cannot: --discover, equal names, NAT and --retry-max (doc/reference/cluster.md).
# hosts.py runs these.
import re
import sys

from firewall import add_rules
from lab import Machine, expect_cluster, throughout, within

DISCOVER = ("--discover", "home")
SOON_S = 40  # long enough for a loaded machine, and shorter than the minute between a member's questions


def in_lan(lab, number):
    machine = Machine(lab, f"n{number}", f"eth0 lan 192.168.1.{number}/24")
    machine.route_to_nowhere("192.168.1.254")
    return machine


def count_questions(machine, card="eth0"):
    """Returns a function that tells how many questions have left through this card over IPv4."""
    table = f"ip questions_{card}"
    add_rules("postrouting", f"oifname {card} udp dport 5353 udp sport != 5353 counter", table=table, inside=machine.inside)

    # Each question passes twice, because the host gets a copy of it.
    return lambda: int(re.search(r"packets (\d+)", machine.shell(f"nft list table {table}"))[1]) // 2


def plug_in_again(machine, card):
    machine.lab.switch.shell(f"ip link set {machine.name}-{card} up")


def unplug_before_boot(machine, card):
    machine.unplug(card)
    within("the link is down", lambda: "NO-CARRIER" in machine.shell(f"ip link show {card}"))


def status_of(machine):
    return " ".join(machine.ask("status").stdout.split())


def discovery_repeats_lost_questions_until_it_has_joined(lab):
    a, b = in_lan(lab, 1), in_lan(lab, 2)
    questions = count_questions(b)
    for machine in (a, b):
        machine.drop("udp dport 5353")
        machine.start(*DISCOVER)
    within("it asks again", lambda: questions() >= 3, SOON_S)

    a.mend()
    within("they meet", lambda: len(b.members()) == 2, SOON_S)
    asked = questions()
    assert asked <= 6, asked
    throughout(18, "a member does not ask early", lambda: questions() == asked)


def hosts_that_boot_before_their_switch_meet(lab):
    """One has no default route, and runs a container."""
    a, b = in_lan(lab, 1), Machine(lab, "n2", "eth0 lan 192.168.1.2/24")
    b.shell("ip link add docker0 up type bridge; ip address add 172.17.0.1/16 dev docker0;"
            "ip link add veth0 up master docker0 type veth peer veth1; ip link set veth1 up")
    a.drop("udp sport 5353")  # so only the questions of the other can succeed
    for machine in (a, b):
        machine.shell("echo 1 >/proc/sys/net/ipv6/conf/eth0/disable_ipv6")
        unplug_before_boot(machine, "eth0")
        machine.start(*DISCOVER)

    for machine in (a, b):
        plug_in_again(machine, "eth0")
    within("they meet", lambda: len(b.members()) == 2, SOON_S)
    expect_cluster({a: "192.168.1.1", b: "192.168.1.2"})


def early_questions_stay_off_a_management_network(lab):
    """The cards come up after the agent, so IPv6 cannot send for a while. Another cluster has the same name on that network."""
    other = Machine(lab, "other", "eth0 management 10.9.0.1/24").start(*DISCOVER, "--mdns-disable-ipv6")
    a = Machine(lab, "a", "eth0 staging 203.0.113.2/24", "eth1 management 10.9.0.2/24")
    a.route_to_nowhere("203.0.113.254")
    other.drop("udp sport 5353")
    for card in ("eth0", "eth1"):
        a.shell(f"echo 30 >/proc/sys/net/ipv6/conf/{card}/dad_transmits; ip -6 address flush dev {card}")
        unplug_before_boot(a, card)
    questions, stray = count_questions(a), count_questions(a, "eth1")
    a.start(*DISCOVER)
    assert a.members() == {"a": "10.9.0.2"}

    for card in ("eth0", "eth1"):
        plug_in_again(a, card)
    asked = questions()
    within("it asks twice more", lambda: stray() or questions() >= asked + 2, SOON_S)
    assert stray() == 0 and len(other.members()) == 1


def discovery_works_beside_a_vpn(lab):
    a, laptop = in_lan(lab, 1), in_lan(lab, 2)
    laptop.shell("echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6; ip tuntap add tun0 mode tun; ip address add 10.8.0.6/24 dev tun0;"
                 "ip link set tun0 up; ip route add 0.0.0.0/1 dev tun0; ip route add 128.0.0.0/1 dev tun0")
    a.drop("udp sport 5353")  # so only the laptop's questions can succeed
    a.start(*DISCOVER)
    laptop.start(*DISCOVER)

    within("they meet", lambda: len(laptop.members()) == 2, SOON_S)
    expect_cluster({a: "192.168.1.1", laptop: "192.168.1.2"})


def discovery_joins_a_member_only_once(lab):
    witness, a = in_lan(lab, 1), in_lan(lab, 2)
    witness.start_witness("0.0.0.0", "-discover", "home")  # Serf then gossips its address in 16 bytes
    within("it listens for questions", lambda: "224.0.0.251" in witness.shell("ip maddress show dev eth0"))
    witness.drop("udp sport 5353")  # so it does not join first
    questions = count_questions(a)
    a.start(*DISCOVER)
    within("it joins", lambda: a.logged("agent.mdns: Joined"))

    asked, joins = questions(), a.logged("agent.mdns: Joined")
    within("it asks again", lambda: questions() > asked)
    throughout(3, "it does not join again", lambda: a.logged("agent.mdns: Joined") == joins)


def expect_name_conflict(*twins):
    """The problem takes 8 s. Old rumours about an agent's own name are ignored for 30 s."""
    within("both are told", lambda: all("name-conflict" in status_of(twin) for twin in twins), 25)
    for twin in twins:
        assert twin.ask("status").returncode == 1 and "not-joined" not in status_of(twin), status_of(twin)


def two_hosts_with_one_name_are_told_so(lab):
    a, b = in_lan(lab, 1), in_lan(lab, 2)
    a.start(node="ubuntu")
    b.start("--join", "192.168.1.1", node="ubuntu")
    expect_name_conflict(a, b)

    a.stop()
    within("the successor has no problem", lambda: "name-conflict" not in status_of(b), SOON_S)


def discovery_tells_two_hosts_with_one_name_so(lab):
    a, b = in_lan(lab, 1), in_lan(lab, 2)
    for machine in (a, b):
        machine.start(*DISCOVER, node="ubuntu")

    expect_name_conflict(a, b)
    assert not b.logged("firewall")


def start_behind_nat(lab, count):
    """Each host has a network of its own, and its public address leads to its private one."""
    router, machines = lab.switch, []
    router.shell("echo 1 >/proc/sys/net/ipv4/ip_forward")
    rules = ["ip daddr 172.31.0.0/16 drop"]
    for i in range(1, count + 1):
        machines.append(Machine(lab, f"n{i}", f"eth0 cloud{i} 172.31.{i}.10/24"))
        router.shell(f"ip address add 172.31.{i}.1/24 dev cloud{i}")
        machines[-1].shell(f"ip route add default via 172.31.{i}.1")
        rules += [f"ip saddr 172.31.{i}.10 ip saddr set 203.0.113.{i}", f"ip daddr 203.0.113.{i} ip daddr set 172.31.{i}.10"]
    add_rules("prerouting", *rules, inside=router.inside)

    return [machine.start("--retry-join", "203.0.113.1") for machine in machines]


def status_suggests_advertise_behind_nat(lab):
    machines = start_behind_nat(lab, 3)
    for machine in machines:
        within("status names the flag", lambda: "--advertise" in status_of(machine) and not machine.members().keys() - {machine.name})
        assert "partition" not in status_of(machine), status_of(machine)

    for machine in machines:
        machine.stop()
    for i, machine in enumerate(machines, 1):
        machine.start(*machine.flags, "--advertise", f"203.0.113.{i}")
    expect_cluster({machine: f"203.0.113.{i}" for i, machine in enumerate(machines, 1)})
    within("the advice has helped", lambda: machines[1].ask("status").returncode == 0)


def a_pair_behind_nat_keeps_the_advice_after_a_stray_datagram(lab):
    _, b = start_behind_nat(lab, 2)
    b.call(sys.executable, "-c", "import socket; socket.socket(type=socket.SOCK_DGRAM).sendto(b'hello', ('172.31.2.10', 7946))")
    within("status names the flag", lambda: b.members("failed") and "--advertise" in status_of(b))

    def is_explained_while_revived():
        b.run("join", "203.0.113.1")
        return "--advertise" in status_of(b) and not b.members("failed")
    within("a join brings the other back, and the advice stays", is_explained_while_revived)


def a_real_partition_is_not_blamed_on_nat(lab):
    machines = {in_lan(lab, i).start("--retry-join", "192.168.1.1"): f"192.168.1.{i}" for i in (1, 2, 3)}
    expect_cluster(machines)
    a, *others = machines
    within("a probe was answered", lambda: all(a.ask("rtt", other.name).returncode == 0 for other in others))

    a.drop("iifname eth0")
    within("status names the partition", lambda: "partition" in status_of(a))
    assert "--advertise" not in status_of(a)


def start_with_few_retries(machine, seed):
    machine.start("--retry-join", seed, "--retry-interval", "3s", "--retry-max", "3")
    within("its first attempt fails", lambda: machine.logged("Join failed"))
    return machine


def retry_max_spares_a_host_that_its_seed_has_joined(lab):
    a, b = in_lan(lab, 1), in_lan(lab, 2)
    add_rules("output", "tcp dport 7946 reject with tcp reset", inside=a.inside)  # so no attempt of its own can succeed
    start_with_few_retries(a, "192.168.1.2")
    b.start("--join", "192.168.1.1")
    throughout(8, "they are a cluster", lambda: len(a.members()) == 2)

    b.run("leave")
    failures = a.logged("Join failed")
    within("it fails more often than it may", lambda: not a.runs() or a.logged("Join failed") > failures + 4)
    assert a.runs() and not a.logged("Join completed")


def retry_max_ends_a_host_that_had_only_a_visitor(lab):
    a, visitor = in_lan(lab, 1), in_lan(lab, 2)
    a.start("--retry-join", "192.168.1.2:1", "--retry-interval", "10s", "--retry-max", "2")
    visitor.start("--join", "192.168.1.1")
    within("the visitor is there", lambda: len(a.members()) == 2)

    visitor.run("leave")
    within("it gives up", lambda: not a.runs())
    assert a.process.returncode == 1 and a.logged("failed to join after 3 attempts")


QUICK = [discovery_repeats_lost_questions_until_it_has_joined, hosts_that_boot_before_their_switch_meet,
         early_questions_stay_off_a_management_network, discovery_works_beside_a_vpn, two_hosts_with_one_name_are_told_so,
         discovery_tells_two_hosts_with_one_name_so, status_suggests_advertise_behind_nat,
         a_pair_behind_nat_keeps_the_advice_after_a_stray_datagram, a_real_partition_is_not_blamed_on_nat,
         retry_max_spares_a_host_that_its_seed_has_joined, retry_max_ends_a_host_that_had_only_a_visitor]
SLOW = [discovery_joins_a_member_only_once]
WITNESSED = [discovery_joins_a_member_only_once]
