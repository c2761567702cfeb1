#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Where new hosts meet late, get the wrong advice, or never give up. tests/agent/hosts/meeting.py has the ordinary cases.
#
#     tests/limits/meeting.py build/hearsay [TEST]
# Runs without: curl serf
import sys

sys.path.insert(1, f"{sys.path[0]}/../lib")
from lab import Lab, Machine, expect_cluster, play, within


def in_lan(lab: Lab, number: int, *more_cards: str) -> Machine:
    return Machine(lab, f"n{number}", f"eth0 lan 192.168.1.{number}/24", *more_cards)


def a_partition_right_after_the_join_is_blamed_on_nat(lab: Lab) -> None:
    """Behind NAT, the join works and no probe is ever answered. That is all that is_unanswered of src/agent/peers/survey.c looks for, and
    a partition that begins before the first answer looks the same. After an answer, the same partition gets its right name."""
    seed, other, newcomer = (in_lan(lab, number) for number in (1, 2, 3))
    seed.start()
    other.start("--join", "192.168.1.1")

    def status() -> str:
        return " ".join(newcomer.ask("status").stdout.split())

    # Only the first connection gets through, which is the join.
    for rule in "udp dport 7946", "iifname eth0 tcp dport 7946", "tcp sport 7946 tcp flags & syn == syn numgen inc mod 1000000 != 0":
        newcomer.drop(rule)
    newcomer.start("--join", "192.168.1.1")
    within("both others have failed", lambda: len(newcomer.members("failed")) == 2)
    for said in status(), " ".join(newcomer.ask("why", "n1").stdout.split()):
        assert "behind NAT" in said and "partition" not in said, said

    newcomer.mend()
    newcomer.run("join", "192.168.1.1", "192.168.1.2")
    within("its probes are answered", lambda: all(newcomer.ask("rtt", name).returncode == 0 for name in ("n1", "n2")))
    expect_cluster({seed: "192.168.1.1", other: "192.168.1.2", newcomer: "192.168.1.3"})
    newcomer.drop("iifname eth0")
    within("status names the partition", lambda: "partition" in status())
    assert "behind NAT" not in status()


def boot_before_the_switch(lab: Lab, has_bind: bool) -> list[Machine]:
    """Two hosts with a second card, and with neither a default route nor IPv6. Their link to the LAN comes after the agent has started."""
    machines = [in_lan(lab, number, f"eth1 storage{number} 192.168.2.{number}/24") for number in (1, 2)]
    for number, machine in enumerate(machines, 1):
        machine.shell("echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6")
        machine.unplug("eth0")
        within("the link is down", lambda: "NO-CARRIER" in machine.shell("ip link show eth0"))
        machine.start("--discover", "home", "--log-level", "debug", *["--bind", f"192.168.1.{number}"] * has_bind)

    for machine in machines:
        lab.switch.shell(f"ip link set {machine.name}-eth0 up")
    return machines


def discovery_wastes_its_early_questions_on_a_host_with_two_cards(lab: Lab) -> None:
    """Without a default route, a question must be sent to a certain card. If that card had no link at the start and the host has a second
    one, ask_without_interface of src/agent/join/discovery.c does that only after the early questions, 63 s after the start. Until then
    the route might still come, and another cluster might have the same name on that card's network. The remedy is --bind."""
    machines = boot_before_the_switch(lab, has_bind=False)
    for machine in machines:
        within("the link is up", lambda: "state UP" in machine.shell("ip link show eth0"))

    failures = {machine: machine.logged("agent.mdns: cannot send") for machine in machines}
    within("two more questions fail on each host", lambda: all(m.logged("agent.mdns: cannot send") >= failures[m] + 2 for m in machines))
    assert all(len(machine.members()) == 1 for machine in machines)


def discovery_with_a_given_address_does_not_wait(lab: Lab) -> None:
    a, b = boot_before_the_switch(lab, has_bind=True)
    within("they meet", lambda: len(a.members()) == len(b.members()) == 2, 45)  # less than the 63 s


def a_visitor_that_stays_for_an_interval_ends_the_countdown_of_retry_max(lab: Lab) -> None:
    """has_lasting_company of src/agent/join/joining.c tells a peer from a visitor only by how long it has stayed. So an agent that has
    never reached its seed keeps trying for ever."""
    visitor = in_lan(lab, 2).start("--retry-join", "192.168.1.1", "--retry-interval", "200ms")
    a = in_lan(lab, 1).start("--retry-join", "192.168.1.2:1", "--retry-interval", "2s", "--retry-max", "4", "--log-level", "debug")
    within("three attempts find the visitor there", lambda: a.logged("nobody new to join") >= 3)

    visitor.run("leave")
    failures = a.logged("Join failed")
    within("it fails more often than it may", lambda: not a.runs() or a.logged("Join failed") > failures + 5)
    assert a.runs() and not a.logged("Join completed")


play([a_partition_right_after_the_join_is_blamed_on_nat, discovery_wastes_its_early_questions_on_a_host_with_two_cards,
      discovery_with_a_given_address_does_not_wait, a_visitor_that_stays_for_an_interval_ends_the_countdown_of_retry_max])
