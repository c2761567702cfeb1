# SPDX-License-Identifier: MIT
#
# An agent restarts with another address while the old one still leads to it. It is not its own twin, but a clone is one (doc/reference/cluster.md).
# hosts.py runs these.
import shutil

from addresses import await_record, in_both, join
from firewall import add_rules
from lab import Machine, expect_cluster, expect_no_departure, throughout, unseen_by, within


def restart_at(machine, address, *flags):
    """The others must still list the old address as alive, or there would be no rival."""
    with unseen_by(*(other for other in machine.lab.machines if other.process and other is not machine)):
        machine.stop()
        machine.start("--advertise", address, *flags)


def expect_to_run(machine, witness, address):
    """A twin would exit within a few seconds."""
    within(f"it is at {address}", lambda: not machine.runs() or witness.members().get(machine.name) == address)
    throughout(6, "it runs there", lambda: machine.runs() and witness.members().get(machine.name) == address)


def a_corrected_address_costs_one_leave_and_one_join(lab):
    w = in_both(lab, "w", 1).start_witness("0.0.0.0", "-advertise", "192.168.1.1")
    other, a = in_both(lab, "other", 2).start(*join("192.168.1.1")), in_both(lab, "a", 3).start(*join("192.168.1.1"))
    expect_cluster({w: "192.168.1.1", other: "192.168.1.2", a: "192.168.1.3"})
    for count, address in enumerate(("100.64.0.3", "192.168.1.3"), 1):
        restart_at(a, address, *join("192.168.1.1"))
        # Until this join, Serf can alternate between the goodbye and an older claim to the new address.
        within("the log has the join", lambda: other.logged("EventMemberJoin: a ") > count)
        expect_to_run(a, w, address)
        expect_cluster({w: "192.168.1.1", other: "192.168.1.2", a: address})
        seen = {what: other.logged(f"EventMember{what}: a ") for what in ("Leave", "Join", "Failed")}
        assert seen == {"Leave": count, "Join": count + 1, "Failed": 0}, seen


def a_member_that_missed_the_move_catches_up(lab):
    """It has not heard the leave, and the old address still answers its pings."""
    w = in_both(lab, "w", 1).start_witness("0.0.0.0", "-advertise", "192.168.1.1")
    other, a = in_both(lab, "other", 2).start(*join("192.168.1.1")), in_both(lab, "a", 3).start(*join("192.168.1.1"))
    expect_cluster({w: "192.168.1.1", other: "192.168.1.2", a: "192.168.1.3"})
    other.drop("iifname != lo")
    restart_at(a, "100.64.0.3", *join("192.168.1.1"))
    within("it has moved", lambda: w.members().get("a") == "100.64.0.3")
    other.mend()
    expect_cluster({w: "192.168.1.1", other: "192.168.1.2", a: "100.64.0.3"})


def a_node_behind_nat_recognises_its_old_address(lab):
    """The router forwards both of its addresses, but only from outside."""
    w = Machine(lab, "w", "eth0 internet 203.0.113.1/24").start_witness("203.0.113.1")
    router = Machine(lab, "router", "eth0 internet 203.0.113.2/24 203.0.113.3/24", "eth1 home 192.168.1.1/24")
    router.shell("sysctl -q net.ipv4.ip_forward=1")
    add_rules("prerouting", "iifname eth0 dnat to 192.168.1.2", kind="nat", table="ip home", inside=router.inside)
    add_rules("postrouting", "oifname eth0 masquerade", kind="nat", table="ip home", inside=router.inside)
    router.drop("iifname eth1")
    a = Machine(lab, "a", "eth0 home 192.168.1.2/24")
    a.shell("ip route add default via 192.168.1.1")
    a.start("--advertise", "203.0.113.2", *join("203.0.113.1"))
    expect_cluster({w: "203.0.113.1", a: "203.0.113.2"})
    restart_at(a, "203.0.113.3", *join("203.0.113.1"))
    expect_to_run(a, w, "203.0.113.3")


def a_memberlist_node_recognises_its_old_address(lab):
    flags = ("--protocol-personality", "memberlist", *join("192.168.1.1"))
    w, a = in_both(lab, "w", 1).start(*flags), in_both(lab, "a", 2).start(*flags)
    expect_cluster({w: "192.168.1.1", a: "192.168.1.2"})
    restart_at(a, "100.64.0.2", *flags)
    expect_to_run(a, w, "100.64.0.2")


def a_clone_and_a_second_agent_on_the_host_still_exit(lab):
    w = in_both(lab, "w", 1).start_witness("192.168.1.1")
    a, clone = in_both(lab, "a", 2), in_both(lab, "clone", 3)
    for machine in (a, clone):
        machine.plug("docker0", f"guests-{machine.name}", "172.17.0.1/16")
    a.start_with_data(*join("192.168.1.1"))
    await_record(a, "192.168.1.2")
    with unseen_by(w):
        a.stop()
        shutil.copytree(a.data, clone.data)
        original = a.start(*a.flags).process
    expect_cluster({w: "192.168.1.1", a: "192.168.1.2"})

    for machine, flags in ((clone, ("--store", "--data-dir", str(clone.data))), (a, ("--bind", ":7947", "--rpc-addr", "127.0.0.1:7374"))):
        machine.launch(*flags, *join("192.168.1.1"), node="a")
        within("the twin exits", lambda: not machine.runs())
        assert machine.process.returncode == 1 and machine.logged("another node has the name a")
    assert original.poll() is None and w.members()["a"] == "192.168.1.2"
    expect_no_departure(w)


QUICK = [a_corrected_address_costs_one_leave_and_one_join, a_clone_and_a_second_agent_on_the_host_still_exit]
SLOW = [a_member_that_missed_the_move_catches_up, a_node_behind_nat_recognises_its_old_address, a_memberlist_node_recognises_its_old_address]
WITNESSED = [*QUICK, a_member_that_missed_the_move_catches_up, a_node_behind_nat_recognises_its_old_address]
