# SPDX-License-Identifier: MIT
#
# Members that come and go, as doc/cluster.md says. hosts.py runs these.
import json
import re
import shutil
import signal

from addresses import SAMPLES, join, lan_witness, recipe
from lab import Machine, expect_cluster, expect_no_departure, throughout, unseen_by, within


def with_service(lab):
    file = lab.work / "web.json"
    file.write_text(json.dumps({"services": [{"name": "web", "port": 80}]}))
    return "--config-file", str(file)


def await_name_on_disk(machine, name):
    file = machine.data / "cluster"
    within("the data directory has the name", lambda: file.exists() and f"node={name}\n" in file.read_text())


def recreated_containers_leave_no_trace(lab):
    """One is back at once, and the other after the cluster has declared it failed."""
    w = lan_witness(lab)
    a, b = (Machine(lab, name, f"eth0 lan 192.168.1.{i}/24") for name, i in (("a", 2), ("b", 3)))
    for machine in (a, b):
        machine.start_with_data(*join("192.168.1.1"), *with_service(lab))
        await_name_on_disk(machine, machine.name)
    expect_cluster({w: "192.168.1.1", a: "192.168.1.2", b: "192.168.1.3"})

    a.stop()
    a.start(*a.flags, node="a2")
    within("a has left", lambda: "a" in w.members("left"))
    b.stop()
    within("b has failed", lambda: "b" in w.members("failed") and "b" in a.members("failed"))
    b.start(*b.flags, node="b2")

    for machine in (w, a, b):
        within("nobody is failed", lambda: set(machine.members()) == {"w", "a2", "b2"} and not machine.members("failed"))
    within("no instance is dead", lambda: "2 of 2" in a.run("service", "list"))
    within("there is no problem", lambda: a.ask("status").returncode == 0)


def names_on_disk(machine):
    return (machine.data / "names").read_text().split()


def a_container_that_is_recreated_again_and_again_leaves_no_trace(lab):
    """a2 joins and ends before a has failed. a3 reaches nobody, and a4 cannot open its port."""
    w = lan_witness(lab)
    a, b = (Machine(lab, name, f"eth0 lan 192.168.1.{i}/24") for name, i in (("a", 2), ("b", 3)))
    flags = a.start_with_data(*join("192.168.1.1"), *with_service(lab)).flags
    b.start("--store", *join("192.168.1.1"))
    expect_cluster({w: "192.168.1.1", a: "192.168.1.2", b: "192.168.1.3"})
    within("its service is known", lambda: "_service/a/" in b.ask("kv", "list").stdout)

    with unseen_by(w, b):
        a.stop()
        a.start(*flags, node="a2")
    within("a2 has joined", lambda: "a2" in w.members() and "a2" in b.members())
    a.stop()
    a.drop("iifname eth0")
    a.start(*flags, node="a3")
    await_name_on_disk(a, "a3")
    a.stop()
    assert a.launch(*flags, "--rpc-addr", "127.0.0.1:7946", node="a4").process.wait() == 1
    a.mend()
    a.start(*flags, node="a5")

    for machine in (w, a, b):
        within("nobody is failed", lambda: set(machine.members()) == {"w", "a5", "b"} and not machine.members("failed"))
    within("no instance is dead", lambda: "1 of 1" in b.run("service", "list"))


def stored_names_are_bounded_and_spare_the_living(lab):
    """The sample names a and w. Damage follows it: b stands only in broken lines."""
    w = lan_witness(lab)
    a, b, c = (Machine(lab, name, f"eth0 lan 192.168.1.{i}/24").start(*join("192.168.1.1")) for i, name in enumerate("abc", 2))
    expect_cluster({w: "192.168.1.1", a: "192.168.1.2", b: "192.168.1.3", c: "192.168.1.4"})
    for machine in (a, b):
        machine.stop()
    within("both have failed", lambda: all(set(machine.members("failed")) == {"a", "b"} for machine in (w, c)))

    a.data.mkdir()
    crash_loop = "".join(f"x{i}\n" for i in range(100)).encode()
    (a.data / "names").write_bytes((SAMPLES / "names").read_bytes() + crash_loop + b"\n" + b"y" * 999 + b"\nb\0\nb")
    a.start_with_data(*join("192.168.1.4"), node="a2")
    within("a has left", lambda: "a" in w.members("left") and "a" not in names_on_disk(a))
    assert names_on_disk(a) == ["w", *(f"x{i}" for i in (*range(6), *range(93, 100))), "a2"]
    within("it logs one leave", lambda: a.logged("now counts as left") == 1)
    assert "w" in a.members() and "b" in w.members("failed")


def former_names_are_dropped_after_two_minutes(lab):
    w, a = lan_witness(lab), Machine(lab, "a", "eth0 lan 192.168.1.2/24")
    a.data.mkdir()
    shutil.copy(SAMPLES / "names", a.data)
    a.start_with_data(*join("192.168.1.1"))
    throughout(60, "it keeps the name", lambda: names_on_disk(a) == ["a", "w"])
    within("only its own is left", lambda: names_on_disk(a) == ["a"])
    expect_no_departure(w, a)


def the_recipe_for_compose_works(lab):
    """`docker compose up` replaces all containers at once, and they swap their addresses."""
    def start(machine, command, name):
        command = re.sub(r"\bn(\d)\b", r"172.18.0.\1", command).replace("/var/lib/hearsay", str(machine.data))
        machine.start(*command.split(), *with_service(lab) * ("--store" in command), node=name)

    kept, worker = re.findall("command: agent (.*)", recipe("Docker Compose"))
    agents = [Machine(lab, f"n{i}", f"eth0 compose 172.18.0.{i}/16") for i in (1, 2, 3)]
    for generation in ("old", "new"):
        names = {f"{generation}-{machine.name}" for machine in agents}
        for machine in agents:
            start(machine, kept, f"{generation}-{machine.name}")
        for machine in agents:
            await_name_on_disk(machine, f"{generation}-{machine.name}")
            within("only the new ones are there", lambda: set(machine.members()) == names and not machine.members("failed"))
            within("each has one instance", lambda: "3 of 3" in machine.run("service", "list"))
            within("there is no problem", lambda: machine.ask("status").returncode == 0)
        if generation == "old":
            for machine in agents:
                machine.process.terminate()
            for i, machine in enumerate(agents, 1):
                machine.process.wait()
                machine.shell(f"ip address flush dev eth0; ip address add 172.18.0.{i % 3 + 1}/16 dev eth0; ip neighbour flush all")

    machine = Machine(lab, "worker", "eth0 compose 172.18.0.4/16")
    start(machine, worker, "worker")
    within("the worker is there", lambda: "worker" in agents[0].members())
    machine.stop()
    within("it has left", lambda: "worker" in agents[0].members("left"))


def the_original_of_a_clone_keeps_its_place(lab):
    w = lan_witness(lab)
    a, b = (Machine(lab, name, f"eth0 lan 192.168.1.{i}/24") for name, i in (("a", 2), ("b", 3)))
    a.start_with_data(*join("192.168.1.1"), *with_service(lab))
    await_name_on_disk(a, "a")
    a.stop()
    shutil.copytree(a.data, b.data)
    a.start(*a.flags)
    b.start_with_data(*join("192.168.1.1"))
    everybody = {w: "192.168.1.1", a: "192.168.1.2", b: "192.168.1.3"}
    expect_cluster(everybody)
    throughout(4, "the original stays", lambda: "a" in w.members())

    a.stop()
    within("the stopped original shows as left", lambda: "a" in w.members("left"))
    within("its service is removed", lambda: b.logged("removed 1 service of a"))
    a.start(*a.flags)
    expect_cluster(everybody)
    within("its service is back", lambda: "1 of 1" in b.run("service", "list"))


def the_tag_without_repeated_seeds_gets_a_warning(lab):
    a, b, c = (Machine(lab, name) for name in "abc")
    a.start("--tag", "hearsay_forget_s=10")
    b.start("--tag", "hearsay_forget_s=10", *join("127.0.0.1:1"))
    assert c.start().logged("hearsay_forget_s") == 0
    c.run("tags", "--set", "hearsay_forget_s=10")
    for machine in (a, c):
        within("it warns", lambda: machine.logged("give it --retry-join") == 1)
    assert b.logged("give it --retry-join") == 0
    b.run("tags", "--set", "hearsay_forget_s=10s")
    within("it warns of the value", lambda: b.logged("give a whole number of seconds"))


def a_tagged_member_is_forgotten_soon(lab):
    w = lan_witness(lab)
    a, spot, plain = (Machine(lab, name, f"eth0 lan 192.168.1.{i}/24") for name, i in (("a", 2), ("spot", 3), ("plain", 4)))
    a.start("--store", *join("192.168.1.1"))
    spot.start("--store", "--tag", "hearsay_forget_s=5", *join("192.168.1.1"), *with_service(lab))
    plain.start(*join("192.168.1.1"))
    expect_cluster({w: "192.168.1.1", a: "192.168.1.2", spot: "192.168.1.3", plain: "192.168.1.4"})
    within("its service is known", lambda: "_service/spot" in a.ask("kv", "list").stdout)

    for machine in (spot, plain):
        machine.stop(signal.SIGKILL)
    within("only the one without the tag stays", lambda: "spot" not in a.members("any") and "plain" in a.members("failed"))
    within("its instance is gone", lambda: "web" not in a.run("service", "list"))
    within("only Serf keeps its own timeout", lambda: set(w.members("failed")) == {"plain", *["spot"] * lab.has_serf})
    throughout(6, "it stays forgotten", lambda: "spot" not in a.members("any"))


def tagged_halves_meet_again_through_their_seeds(lab):
    """The seed has the tag too, or b would remember it."""
    w = lan_witness(lab, "-tag", "hearsay_forget_s=2")
    a, b = (Machine(lab, name, f"eth0 lan 192.168.1.{i}/24") for name, i in (("a", 2), ("b", 3)))
    for machine in (a, b):
        machine.start("--tag", "hearsay_forget_s=2", *join("192.168.1.1"))
    everybody = {w: "192.168.1.1", a: "192.168.1.2", b: "192.168.1.3"}
    expect_cluster(everybody)

    for machine in (w, a):
        machine.drop("ip saddr 192.168.1.3")
    b.drop("iifname eth0")
    within("they have forgotten each other", lambda: "b" not in a.members("any") and set(b.members("any")) == {"b"})
    within("only Serf remembers b", lambda: "b" in w.members("failed") if lab.has_serf else "b" not in w.members("any"))
    for machine in everybody:
        machine.mend()
    expect_cluster(everybody)


QUICK = [a_tagged_member_is_forgotten_soon, recreated_containers_leave_no_trace, the_tag_without_repeated_seeds_gets_a_warning,
         a_container_that_is_recreated_again_and_again_leaves_no_trace, stored_names_are_bounded_and_spare_the_living]
SLOW = [tagged_halves_meet_again_through_their_seeds, the_recipe_for_compose_works, the_original_of_a_clone_keeps_its_place,
        former_names_are_dropped_after_two_minutes]
WITNESSED = [a_tagged_member_is_forgotten_soon, recreated_containers_leave_no_trace, the_original_of_a_clone_keeps_its_place,
             a_container_that_is_recreated_again_and_again_leaves_no_trace, tagged_halves_meet_again_through_their_seeds]
