# SPDX-License-Identifier: MIT
#
# Which address an agent advertises, as the table in own_address.h says, and how it waits for one. hosts.py runs these.
import signal
import sys
import time
from pathlib import Path

from lab import PROGRAM, Machine, expect_cluster, expect_no_departure, throughout, unseen_by, within

SAMPLES = Path(__file__).parent / "../samples"
BEYOND_PATIENCE_S = 10  # a node that nobody reaches moves after 6 s
FORWARDER = """
import asyncio, sys
async def copy(reader, writer):
    while data := await reader.read(65536):
        writer.write(data)
    writer.close()
async def serve(reader, writer):
    seed_reader, seed_writer = await asyncio.open_connection("192.168.1.1", 7946)
    await asyncio.gather(copy(reader, seed_writer), copy(seed_reader, writer))
async def main():
    await (await asyncio.start_server(serve, sys.argv[1], 17946)).serve_forever()
asyncio.run(main())
"""


def join(*seeds):
    return ("--retry-interval", "2s", *(word for seed in seeds for word in ("--retry-join", seed)))


def recipe(title):
    """The block that follows this title in doc/cluster.md."""
    page = (Path(__file__).parent / "../../../doc/cluster.md").read_text()
    return page.split(f"**{title}.**")[1].split("```")[1].partition("\n")[2]


def lan_witness(lab, *flags):
    return Machine(lab, "w", "eth0 lan 192.168.1.1/24").start_witness("192.168.1.1", *flags)


def in_both(lab, name, number):
    return Machine(lab, name, f"eth0 lan 192.168.1.{number}/24", f"wg0 overlay 100.64.0.{number}/10")


def at_home(lab, name, number, lan_address=None):
    machine = Machine(lab, name, f"eth0 home{number} {lan_address or f'192.168.{number}.10'}/16", f"wg0 overlay 100.64.0.{number}/10")
    machine.route_to_nowhere("192.168.0.1")
    return machine


def await_record(machine, address):
    record = machine.data / "own-address"
    within(f"{machine.name} records {address}", lambda: record.exists() and record.read_text().split()[1] == address)


def own_address(machine):
    return machine.members()[machine.name]


def expect_to_stay(witness, addresses):
    wanted = {machine.name: address for machine, address in addresses.items()}
    expect_cluster(addresses)
    throughout(BEYOND_PATIENCE_S, f"all stay at {wanted}", lambda: witness.members() == wanted and all(m.runs() for m in addresses))
    assert not any(machine.logged("moved from the address") for machine in addresses)


# ---- a restart keeps the address ----

def a_cable_beside_wifi_changes_nothing(lab):
    w, a = lan_witness(lab), Machine(lab, "a", "eth0 lan", "wlan0 lan 192.168.1.51/24")
    a.start_with_data(*join("192.168.1.1"))
    await_record(a, "192.168.1.51")
    a.shell("ip address add 192.168.1.50/24 dev eth0")
    with unseen_by(w):
        a.restart()
    assert a.logged("advertising 192.168.1.51 instead of 192.168.1.50")
    expect_to_stay(w, {w: "192.168.1.1", a: "192.168.1.51"})
    expect_no_departure(w)


def without_a_record_the_cluster_remembers(lab):
    """Nomad's bridge is private, so it is the default on a public host. An agent of 0.5.0 has left no record."""
    w = Machine(lab, "w", "eth0 lan 203.0.113.1/24").start_witness("203.0.113.1")
    a = Machine(lab, "a", "eth0 lan 203.0.113.2/24").start_with_data(*join("203.0.113.1"))
    await_record(a, "203.0.113.2")
    expect_to_stay(w, {w: "203.0.113.1", a: "203.0.113.2"})  # meanwhile the gossip about the join ends; see tests/limits/gossip_first.py
    a.plug("nomad", "jobs", "172.26.64.1/20")
    (a.data / "own-address").unlink()
    with unseen_by(w):
        a.restart()
    await_record(a, "203.0.113.2")
    within("it logs one move", lambda: a.logged("to 203.0.113.2, because the cluster lists its name there") == 1)
    throughout(BEYOND_PATIENCE_S, "it stays", lambda: a.runs() and w.members().get("a") == "203.0.113.2")
    expect_no_departure(w)


def a_private_card_is_taken_only_on_request(lab):
    w = Machine(lab, "w", "eth0 lan 203.0.113.1/24", "eth1 private 10.1.0.1/24").start_witness("203.0.113.1")
    a = Machine(lab, "a", "eth0 lan 203.0.113.2/24").start_with_data(*join("203.0.113.1"))
    await_record(a, "203.0.113.2")
    a.plug("eth1", "private", "10.1.0.2/24")
    with unseen_by(w):
        a.restart()
    assert own_address(a) == "203.0.113.2" and a.logged("--advertise NETWORK")
    expect_cluster({w: "203.0.113.1", a: "203.0.113.2"})
    a.stop(signal.SIGINT)
    a.start(*a.flags, "--advertise", "10.1.0.0/24")
    expect_cluster({w: "203.0.113.1", a: "10.1.0.2"})


def the_default_applies_without_the_flag_or_the_link(lab):
    w, a = in_both(lab, "w", 1).start_witness("192.168.1.1"), in_both(lab, "a", 2)
    a.start_with_data(*join("192.168.1.1"), "--advertise", "100.64.0.2")
    expect_cluster({w: "192.168.1.1", a: "100.64.0.2"})
    a.stop(signal.SIGINT)
    a.start_with_data(*join("192.168.1.1"))
    expect_cluster({w: "192.168.1.1", a: "192.168.1.2"})

    a.stop(signal.SIGINT)
    (a.data / "own-address").write_bytes((SAMPLES / "own-address").read_bytes())
    assert own_address(a.start(*a.flags)) == "100.64.0.2"
    a.stop(signal.SIGINT)
    a.unplug("wg0")
    within("the link is dead", lambda: "state UP" not in a.shell("ip link show wg0"))
    a.start(*a.flags)
    expect_cluster({w: "192.168.1.1", a: "192.168.1.2"})


# ---- a node that nobody reaches moves ----

def a_seed_returns_to_its_lan_after_a_visitor_on_the_overlay(lab, restarts=False):
    a = in_both(lab, "a", 1).start_with_data()
    visitor = at_home(lab, "v", 9).start("--bind", "100.64.0.9", *join("100.64.0.1"))
    await_record(a, "100.64.0.1")
    if restarts:
        with unseen_by(visitor):
            a.restart()
        expect_cluster({a: "100.64.0.1", visitor: "100.64.0.9"})
    visitor.stop(signal.SIGINT)
    within("the visitor has left", lambda: list(a.members()) == ["a"])

    b = Machine(lab, "b", "eth0 lan 192.168.1.2/24").start(*join("192.168.1.1"))
    await_record(a, "192.168.1.1")
    expect_cluster({a: "192.168.1.1", b: "192.168.1.2"})


def a_seed_returns_to_its_lan_after_a_restart_too(lab):
    a_seed_returns_to_its_lan_after_a_visitor_on_the_overlay(lab, restarts=True)


def a_visitor_that_stays_does_not_keep_the_seed_from_its_lan(lab):
    """The seed has borrowed its address in an earlier run, so one host on the LAN is enough."""
    a = in_both(lab, "a", 2)
    a.data.mkdir()
    (a.data / "own-address").write_bytes((SAMPLES / "own-address-borrowed").read_bytes())
    patient = ("--set", "suspicion_mult=30")  # the visitor cannot reach w; tests/limits/stranded_serf.py shows what a verdict does
    a.start_with_data(*patient)
    visitor = at_home(lab, "v", 9).start("--bind", "100.64.0.9", *patient, *join("100.64.0.2"))
    expect_cluster({a: "100.64.0.2", visitor: "100.64.0.9"})

    w = lan_witness(lab, "-join", "192.168.1.2")
    await_record(a, "192.168.1.2")
    within("the LAN has the seed", lambda: w.members().get("a") == "192.168.1.2")


def a_server_serves_a_container_and_then_returns(lab):
    a = Machine(lab, "a", "eth0 lan 192.168.1.1/24", "docker1 guests 172.18.0.1/16").start_with_data()
    job = Machine(lab, "job", "eth0 guests 172.18.0.2/16").start(*join("172.18.0.1"))
    await_record(a, "172.18.0.1")
    assert "borrowed" in (a.data / "own-address").read_text()

    job.stop(signal.SIGINT)
    within("it returns", lambda: own_address(a) == "192.168.1.1")
    assert own_address(a.restart()) == "192.168.1.1"


def report_as_a_short_job(job, seed, number, *flags):
    job.start("--join", "100.64.0.1", *flags)
    job.run("event", "--coalesce=false", f"report-{number}")
    job.stop(signal.SIGINT)
    within("the event has arrived", (seed.data / f"report-{number}").exists)


def a_short_job_finds_the_seed_where_the_last_one_did(lab):
    """The first job finds the stored sample, and the second one what the seed has written itself."""
    secrets = ("--label", "shop", "--encrypt", "A" * 43 + "=")
    a, job = in_both(lab, "a", 1), Machine(lab, "job", "wg0 overlay 100.64.0.2/10")
    record, sample = a.data / "own-address", (SAMPLES / "own-address-visited").read_text()
    a.data.mkdir()
    record.write_text(sample)
    a.start_with_data(*secrets, "--event-handler", f"user=touch {a.data}/$SERF_USER_EVENT")

    assert job.call(PROGRAM, "inspect", *secrets, "100.64.0.1").returncode == 0
    assert job.call(PROGRAM, "agent", "--label", "shop", "--join", "100.64.0.1").returncode == 1
    assert not a.logged("moved from the address")

    for number in 1, 2:
        assert own_address(a) == "192.168.1.1"
        report_as_a_short_job(job, a, number, *secrets)
        within("the seed gives the address up", lambda: list(a.members()) == ["a"] and record.read_text() == sample)
        a.restart()


def a_job_that_never_stays_reaches_the_seed_from_its_second_run(lab):
    a, job = in_both(lab, "a", 1), Machine(lab, "job", "wg0 overlay 100.64.0.2/10")
    a.start_with_data("--event-handler", f"user=touch {a.data}/$SERF_USER_EVENT")
    job.start("--join", "100.64.0.1").stop(signal.SIGKILL)
    for number in 1, 2:
        within("the seed is back on its LAN", lambda: a.logged("to 192.168.1.1, because") == number)
        report_as_a_short_job(job, a, number)


def a_visitor_on_the_lan_leaves_an_overlay_alone(lab):
    homes = {at_home(lab, f"n{i}", i).start(*join("100.64.0.1")): f"100.64.0.{i}" for i in (1, 2, 3)}
    expect_cluster(homes)
    seed = next(iter(homes))
    Machine(lab, "v", "eth0 home1 192.168.1.77/16").start(*join("192.168.1.10"))
    within("the visitor has joined", lambda: "v" in seed.members())
    throughout(4 * BEYOND_PATIENCE_S, "the seed stays", lambda: own_address(seed) == "100.64.0.1")


def a_later_move_leaves_the_former_peer_alone(lab):
    """The peer's address has gone to a stranger by then. The new member accepts no connection, so the node dials no other peer."""
    a, visitor = in_both(lab, "a", 1).start(), at_home(lab, "v", 9).start("--bind", "100.64.0.9")
    a.run("join", "100.64.0.9")
    expect_cluster({a: "100.64.0.1", visitor: "100.64.0.9"})
    throughout(BEYOND_PATIENCE_S, "it stays while it repeats its join", lambda: own_address(a) == "100.64.0.1")
    visitor.stop(signal.SIGINT)
    within("the visitor has left", lambda: list(a.members()) == ["a"])
    visitor.start(*visitor.flags, node="stranger")

    b = Machine(lab, "b", "eth0 lan 192.168.1.2/24")
    b.drop("tcp dport 7946")
    b.start(*join("192.168.1.1"))
    expect_cluster({a: "192.168.1.1", b: "192.168.1.2"})
    throughout(4, "the stranger stays alone", lambda: list(visitor.members("any")) == ["stranger"])


def hosts_in_different_homes_move_to_their_overlay(lab):
    """Two of them even have the same address at home."""
    w = at_home(lab, "w", 9).start_witness("100.64.0.9", "-retry-join", "100.64.0.1", "-retry-interval", "2s")
    homes = {at_home(lab, f"n{i}", i, lan): f"100.64.0.{i}" for i, lan in ((1, "192.168.1.10"), (2, "192.168.1.10"), (3, None))}
    for machine in homes:
        machine.start_with_data(*join(*homes.values()))
    expect_cluster({w: "100.64.0.9", **homes})
    for machine, address in homes.items():
        await_record(machine, address)
        within("it logs one move", lambda: machine.logged(f"to {address}, because no member has reached the former one") == 1)

    assert own_address(machine.restart()) == address
    expect_cluster({w: "100.64.0.9", **homes})
    machine.run("kv", "put", "--copies", "3", "mode", "fast")


def a_first_node_without_seeds_moves_too(lab):
    a, b = at_home(lab, "a", 1).start(), at_home(lab, "b", 2).start("--join", "100.64.0.1")
    w = at_home(lab, "w", 9).start_witness("100.64.0.9", "-join", "100.64.0.1")
    expect_cluster({a: "100.64.0.1", b: "100.64.0.2", w: "100.64.0.9"})


def a_program_follows_the_same_table(lab):
    example = str(Path(PROGRAM).parent / "examples/one_call")
    w = at_home(lab, "w", 9).start_witness("100.64.0.9")
    at_home(lab, "a", 1).spawn(example, "a", "0.0.0.0", "100.64.0.9")
    at_home(lab, "b", 2).spawn(example, "b", "100.64.0.0/10", "100.64.0.9")
    within("both are in the overlay", lambda: w.members() == {"w": "100.64.0.9", "a": "100.64.0.1", "b": "100.64.0.2"})


def two_nodes_find_each_other_after_one_join(lab):
    a, b = at_home(lab, "a", 1).start(), at_home(lab, "b", 2).start()
    b.run("join", "100.64.0.1")
    expect_cluster({a: "100.64.0.1", b: "100.64.0.2"})


def tasks_of_a_swarm_leave_the_ingress_network(lab):
    def task(name, i):
        return Machine(lab, name, f"eth0 ingress{i} 10.0.0.{i}/24", f"eth1 service 10.0.1.{i}/24", f"eth2 gateway{i} 172.18.0.3/16")

    tasks = {task(f"t{i}", i).start(*join("10.0.1.1", "10.0.1.2")): f"10.0.1.{i}" for i in (1, 2)}
    w = task("w", 9).start_witness("10.0.1.9", "-join", "10.0.1.1")
    expect_cluster({w: "10.0.1.9", **tasks})


def hosts_that_only_ipv6_connects_move_there(lab):
    def host(name, i):
        return Machine(lab, name, f"eth0 home{i} 192.168.{i}.10/24", f"eth1 internet 2001:db8::{i}/64")

    hosts = {host(f"n{i}", i).start(*join("[2001:db8::1]", "[2001:db8::2]")): f"2001:db8::{i}" for i in (1, 2)}
    w = host("w", 9).start_witness("[2001:db8::9]:7946", "-join", "[2001:db8::1]:7946")
    expect_cluster({w: "2001:db8::9", **hosts})


def a_scanner_at_home_confirms_nothing(lab):
    w, a = at_home(lab, "w", 9).start_witness("100.64.0.9"), at_home(lab, "a", 1)
    Machine(lab, "scanner", "eth0 home1 192.168.1.77/16").spawn(
        "bash", "-c", "while :; do echo GET / >/dev/udp/192.168.1.10/7946; echo GET / >/dev/tcp/192.168.1.10/7946; sleep 1; done")
    a.start(*join("100.64.0.9"))
    expect_cluster({w: "100.64.0.9", a: "100.64.0.1"})


def only_a_record_outlasts_a_blocked_lan(lab):
    w = in_both(lab, "w", 1).start_witness("100.64.0.1")
    old, new = in_both(lab, "old", 2), in_both(lab, "new", 3)
    old.start_with_data(*join("100.64.0.1"))
    await_record(old, "192.168.1.2")
    old.stop(signal.SIGINT)
    for machine in (new, old):  # the patience of a record runs from the start
        machine.drop("iifname eth0")
        machine.start_with_data(*join("100.64.0.1"))
    throughout(20, "it keeps its address", lambda: "100.64.0.2" not in old.members("any").values())
    for machine in (old, new):
        machine.mend()
    expect_cluster({w: "100.64.0.1", old: "192.168.1.2", new: "100.64.0.3"})


def the_remedy_names_the_network_where_a_lan_hides_the_overlay(lab):
    a, b = (in_both(lab, name, i).start(*join("100.64.0.1")) for name, i in (("a", 1), ("b", 2)))
    expect_cluster({a: "192.168.1.1", b: "192.168.1.2"})
    w = Machine(lab, "w", "wg0 overlay 100.64.0.9/10").start_witness("100.64.0.9", "-retry-join", "100.64.0.1", "-retry-interval", "2s")
    within("status names the network", lambda: "--advertise 100.64.0.0/10" in a.ask("status").stdout)
    for machine in (a, b):
        machine.stop(signal.SIGINT)
        machine.start(*machine.flags, "--advertise", "100.64.0.0/10")
    w.run("join", "100.64.0.1")
    expect_cluster({a: "100.64.0.1", b: "100.64.0.2", w: "100.64.0.9"})


# ---- a node that works stays ----

def the_route_to_a_seed_moves_nobody(lab):
    w = Machine(lab, "w", "eth0 lan 192.168.1.9/24").start_witness("192.168.1.9", "-retry-join", "192.168.1.1", "-retry-interval", "1s")
    seeds = {1: (), 2: join("100.64.0.1"), 3: join("[fd00::1]"), 4: join("10.9.0.100:17946"), 5: join("127.0.0.1:17946")}
    hosts = {i: in_both(lab, f"n{i}", i) for i in seeds}
    for i in (1, 3):
        hosts[i].shell(f"ip address add fd00::{i}/64 dev eth0 nodad")
    hosts[4].plug("eth1", "admin", "10.9.0.4/24")
    Machine(lab, "balancer", "eth0 lan 192.168.1.100/24", "eth1 admin 10.9.0.100/24").spawn(sys.executable, "-c", FORWARDER, "10.9.0.100")
    hosts[5].spawn(sys.executable, "-c", FORWARDER, "127.0.0.1")
    for i, flags in seeds.items():
        hosts[i].start(*flags)
    expect_to_stay(w, {w: "192.168.1.9", **{machine: f"192.168.1.{i}" for i, machine in hosts.items()}})
    expect_no_departure(w)


def keep_addresses_despite(lab, rule, seconds, *flags):
    w = in_both(lab, "w", 9)
    hosts = {in_both(lab, f"n{i}", i): f"192.168.1.{i}" for i in (1, 2, 3)}
    for machine in (w, *hosts):
        machine.drop(rule)
    w.start_witness("192.168.1.9", "-retry-join", "100.64.0.1", "-retry-interval", "1s", *flags)
    for machine in hosts:
        machine.start(*join("100.64.0.1"), *flags)
    for machine in hosts:
        within("it has joined", lambda: len(machine.members()) > 1)
    throughout(seconds, "all keep their addresses", lambda: all(own_address(m) == address for m, address in hosts.items()))


def blocked_udp_moves_nobody(lab):
    keep_addresses_despite(lab, "meta l4proto udp", 2 * BEYOND_PATIENCE_S)


def a_lossy_wan_moves_nobody(lab):
    keep_addresses_despite(lab, "meta l4proto udp numgen random mod 10 < 4", 40, "-profile", "wan")


def many_ipv6_addresses_cost_little(lab):
    """A node of Kubernetes has one for each service. Only one address of the card is not deprecated."""
    a = Machine(lab, "a", "eth0 lan 2001:db8::a1/64", "kube-ipvs0 services")
    a.shell("ip address add 2001:db8::b2/64 dev eth0 nodad preferred_lft 0;"
            "seq -f 'address add fd00::%g/128 dev kube-ipvs0 nodad' 400 | ip -batch -")
    assert own_address(a.start()) == "2001:db8::a1"
    bytes_read = int(Path(f"/proc/{a.process.pid}/io").read_text().split()[1])
    assert bytes_read < 5_000_000, "it reads the kernel's list once for each address"


# ---- networks, and addresses that come late ----

def an_agent_waits_for_its_network_and_follows_it(lab):
    w = Machine(lab, "w", "wg0 overlay 100.64.0.1/10").start_witness("100.64.0.1")
    settings = (("--bind", "100.64.0.0/10", "--join", "100.64.0.1"), ("--advertise", "100.64.0.0/10", "--join", "100.64.0.1"),
                ("--iface", "wg0", "--join", "100.64.0.1"), ("--bind", "100.64.0.5", *join("100.64.0.1")),
                ("--advertise", "100.64.0.6", "--dns-addr", "100.64.0.6:8600", *join("100.64.0.1")))
    hosts = {i: Machine(lab, f"n{i}", f"eth0 home{i} 192.168.1.10/24", "wg0 overlay").launch(*flags) for i, flags in enumerate(settings, 2)}
    for i, machine in hosts.items():
        within(f"{machine.name} waits", lambda: machine.logged("waiting for up to 60 s"))
        machine.process.send_signal(signal.SIGHUP)
        machine.process.send_signal(signal.SIGUSR1)
        machine.shell(f"ip address add 100.64.0.{i}/10 dev wg0")
    for machine in hosts.values():
        machine.await_start()
    expect_cluster({w: "100.64.0.1", **{machine: f"100.64.0.{i}" for i, machine in hosts.items()}})

    for i in (2, 3, 4):
        hosts[i].shell(f"ip address flush dev wg0; ip address add 100.64.1.{i}/10 dev wg0")
        within("it has moved", lambda: w.members().get(f"n{i}") == f"100.64.1.{i}")
        within("it says so", lambda: hosts[i].logged(f"moved from the address 100.64.0.{i} to 100.64.1.{i}"))


def the_recipe_for_an_overlay_works(lab):
    settings = lab.work / "network.json"
    settings.write_text(recipe("WireGuard or Tailscale"))
    hosts = {Machine(lab, f"n{i}", f"eth0 home{i} 192.168.1.10/24", "tailscale0 overlay"): f"100.64.0.{i}" for i in (1, 2)}
    for machine, address in hosts.items():
        machine.launch("--config-file", str(settings))
        within("it waits", lambda: machine.logged("waiting for up to"))
        machine.shell(f"ip address add {address}/32 dev tailscale0; ip route add 100.64.0.0/10 dev tailscale0")
        assert "192.168" not in machine.await_start().shell("ss -ltun")
    expect_cluster(hosts)


def a_network_keeps_its_address_and_takes_a_port(lab):
    a = Machine(lab, "a", "docker0 guests 10.88.0.1/16", "eth0 lan", "wlan0 lan 10.1.0.51/24 fd00::51/64")
    a.start_with_data("--bind", "10.0.0.0/8:7000")
    assert "10.1.0.51:7000" in a.run("members")
    await_record(a, "10.1.0.51")
    a.shell("ip address add 10.1.0.50/24 dev eth0")
    assert own_address(a.restart()) == "10.1.0.51"
    for flags, wanted in ((("--bind", "10.1.0.50/24"), "10.1.0.50:7946"), (("--bind", "10.0.0.0/8", "--iface", "wlan0"), "10.1.0.51:7946"),
                          (("--iface", "eth0", "--advertise", "10.0.0.0/8"), "10.1.0.50:7946"),
                          (("--iface", "docker0", "--bind", "10.64.0.0/10"), "10.88.0.1:7946"),
                          (("--bind", ":7001", "--advertise", "fd00::/8"), "[fd00::51]:7001")):
        a.stop()
        assert wanted in a.start_with_data(*flags).run("members")
    assert not a.logged("waiting for up to")


def an_advertised_address_has_the_bound_port_except_under_the_name_serf(lab):
    a, serf, file = Machine(lab, "a", "eth0 lan 10.1.0.5/24 fd00::5/64"), lab.work / "serf", lab.work / "advertise.json"
    serf.symlink_to(PROGRAM)
    file.write_text('{"advertise": "10.1.0.5"}')
    for flags, ours, serfs in (("--advertise 10.1.0.5", "10.1.0.5:7950", "10.1.0.5:7946"),
                               (f"--config-file {file}", "10.1.0.5:7950", "10.1.0.5:7946"),
                               ("--advertise fd00::5", "[fd00::5]:7950", "[fd00::5]:7946"),
                               ("--advertise [fd00::5]:7946", "[fd00::5]:7946", "[fd00::5]:7946"),
                               ("--advertise 10.1.0.0/24", "10.1.0.5:7950", "10.1.0.5:7950"),
                               ("--advertise=", ":7950", ":7950")):
        for program, wanted in (PROGRAM, ours), (serf, serfs):
            a.process = a.spawn(program, "agent", "--node", "a", "--bind", "[::]:7950", *flags.split())
            a.await_start()
            assert wanted in a.run("members"), (program, flags)
            a.stop(signal.SIGKILL)


def a_network_skips_a_floating_address(lab):
    a = Machine(lab, "a", "eth0 lan 10.0.0.100/32").start_with_data("--bind", "10.0.0.0/24")
    await_record(a, "10.0.0.100")
    a.shell("ip address add 10.0.0.1/24 dev eth0")
    within("it takes its lease", lambda: own_address(a) == "10.0.0.1")
    for flag in "--bind", "--advertise":
        for network, wanted in ("10.0.0.100/24", "10.0.0.100"), ("10.0.0.0/24", "10.0.0.1"):
            a.stop()
            assert own_address(a.start_with_data(flag, network)) == wanted


def a_bound_node_never_advertises_its_other_card(lab):
    a = Machine(lab, "a", "eth0 lan 10.0.0.5/24", "eth1 overlay 10.1.0.5/24").start("--iface", "eth1", "--advertise", "10.0.0.0/8")
    a.shell("ip address flush dev eth1; ip address add 10.1.0.6/24 dev eth1")
    within("it has moved", lambda: own_address(a) != "10.1.0.5")
    assert own_address(a) == "10.1.0.6"


def mistakes_fail_at_once_and_a_signal_ends_the_wait(lab):
    a = Machine(lab, "a", "eth0 lan 192.168.1.2/24")
    for flags, message in ((("--iface", "eht0"), "192.168.1.2/24 (eth0)"), (("--bind", "10.0.0.1"), "cannot listen"),
                           (("--iface", "eht0", "--bind", "192.168.0.0/16"), "192.168.1.2/24 (eth0)"),
                           (("--bind", "10.0.0.0/33"), "write a network as"), (("--advertise", "10.0.0/8"), "write a network as")):
        failed = a.call(PROGRAM, "agent", *flags)
        assert failed.returncode == 1 and message in failed.stdout + failed.stderr and "waiting" not in failed.stdout, failed

    a.launch("--bind", "10.0.0.0/8")
    within("it waits", lambda: a.logged("waiting for up to"))
    a.stop()

    a.shell("sysctl -q net.ipv4.ip_nonlocal_bind=1")
    a.start("--bind", "10.0.0.1", *join("192.168.1.1"))
    assert a.logged("waiting for up to") == 1


def the_wait_names_the_card_that_lacks_the_network(lab):
    a = Machine(lab, "a", "eth0 lan 192.168.1.2/24", "eth1 overlay 10.1.0.5/24").launch("--iface", "eth0", "--bind", "10.0.0.0/8")
    within("it names the card", lambda: a.logged('interface "eth0" has no address in 10.0.0.0/8 yet'))
    a.shell("ip address add 10.2.0.2/24 dev eth0")
    assert own_address(a.await_start()) == "10.2.0.2"


def the_wait_ends_after_a_minute(lab):
    began = time.monotonic()
    a = Machine(lab, "a", "eth0 lan 192.168.1.2/24").launch("--advertise", "100.64.0.0/10")
    b = Machine(lab, "b", "eth0 lan 192.168.1.3/24").launch("--iface", "eht0", *join("192.168.1.1"))
    assert a.process.wait() == 1 and b.process.wait() == 1 and time.monotonic() - began >= 60
    assert a.logged("correct --advertise") and a.logged("192.168.1.2/24 (eth0)") and b.logged("192.168.1.3/24 (eth0)")


def discovery_follows_bind(lab):
    """The last one has its multicast on one network and its gossip on another."""
    hosts = {}
    for i, where in enumerate(("192.168.5.1", "192.168.5.0/24"), 1):
        machine = Machine(lab, f"n{i}", f"eth0 nat{i} 10.0.2.15/24", f"eth1 lan 192.168.5.{i}/24")
        machine.route_to_nowhere("10.0.2.2")
        hosts[machine.start("--discover", "lab", "--bind", where)] = f"192.168.5.{i}"
        within("it listens for questions", lambda: "224.0.0.251" in machine.shell("ip maddress show dev eth1"))
    expect_cluster(hosts)

    apart = Machine(lab, "apart", "eth0 nat2 10.0.2.16/24", "eth1 other 192.168.6.3/24")
    apart.shell("ip route add default via 10.0.2.15")
    machine.shell("ip route add 192.168.6.0/24 via 10.0.2.16")
    apart.start("--discover", "lab", "--bind", "192.168.6.3")
    within("the default route still serves", lambda: "n2" in apart.members())


def discovery_needs_no_default_route(lab):
    """One host lacks IPv6, so the questions that leave through it without a route do not help."""
    hosts = {}
    for i in 1, 2:
        machine = Machine(lab, f"n{i}", f"eth0 lan 192.168.5.{i}/24")
        machine.shell(f"echo {2 - i} >/proc/sys/net/ipv6/conf/eth0/disable_ipv6")
        hosts[machine.start("--discover", "lab")] = f"192.168.5.{i}"
        within("it listens for questions", lambda: "224.0.0.251" in machine.shell("ip maddress show dev eth0"))
    expect_cluster(hosts)


QUICK = [a_server_serves_a_container_and_then_returns, a_visitor_that_stays_does_not_keep_the_seed_from_its_lan,
         a_cable_beside_wifi_changes_nothing, without_a_record_the_cluster_remembers,
         hosts_in_different_homes_move_to_their_overlay,
         the_route_to_a_seed_moves_nobody, an_agent_waits_for_its_network_and_follows_it, a_network_keeps_its_address_and_takes_a_port,
         mistakes_fail_at_once_and_a_signal_ends_the_wait, discovery_follows_bind, the_default_applies_without_the_flag_or_the_link,
         many_ipv6_addresses_cost_little, a_bound_node_never_advertises_its_other_card, the_wait_names_the_card_that_lacks_the_network,
         a_network_skips_a_floating_address, a_short_job_finds_the_seed_where_the_last_one_did, discovery_needs_no_default_route,
         an_advertised_address_has_the_bound_port_except_under_the_name_serf]
SLOW = [the_recipe_for_an_overlay_works, the_wait_ends_after_a_minute, a_lossy_wan_moves_nobody, only_a_record_outlasts_a_blocked_lan,
        blocked_udp_moves_nobody, a_seed_returns_to_its_lan_after_a_visitor_on_the_overlay, a_seed_returns_to_its_lan_after_a_restart_too,
        a_private_card_is_taken_only_on_request, a_first_node_without_seeds_moves_too, a_program_follows_the_same_table,
        two_nodes_find_each_other_after_one_join,
        tasks_of_a_swarm_leave_the_ingress_network, hosts_that_only_ipv6_connects_move_there, a_scanner_at_home_confirms_nothing,
        the_remedy_names_the_network_where_a_lan_hides_the_overlay, a_later_move_leaves_the_former_peer_alone,
        a_visitor_on_the_lan_leaves_an_overlay_alone, a_job_that_never_stays_reaches_the_seed_from_its_second_run]
WITHOUT_WITNESS = [the_recipe_for_an_overlay_works, a_seed_returns_to_its_lan_after_a_visitor_on_the_overlay,
                   a_network_keeps_its_address_and_takes_a_port, mistakes_fail_at_once_and_a_signal_ends_the_wait, discovery_follows_bind,
                   the_wait_ends_after_a_minute, two_nodes_find_each_other_after_one_join, a_seed_returns_to_its_lan_after_a_restart_too,
                   many_ipv6_addresses_cost_little, a_later_move_leaves_the_former_peer_alone, a_bound_node_never_advertises_its_other_card,
                   the_wait_names_the_card_that_lacks_the_network, a_network_skips_a_floating_address,
                   a_server_serves_a_container_and_then_returns, a_visitor_on_the_lan_leaves_an_overlay_alone,
                   a_short_job_finds_the_seed_where_the_last_one_did, a_job_that_never_stays_reaches_the_seed_from_its_second_run,
                   discovery_needs_no_default_route, an_advertised_address_has_the_bound_port_except_under_the_name_serf]
WITNESSED = [test for test in QUICK + SLOW if test not in WITHOUT_WITNESS]
