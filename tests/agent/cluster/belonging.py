#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# What operators see of doc/cluster.md. tests/driver/belonging_test.c has the rules themselves.
# HEARSAY_OLD may name the program of an earlier release. Without it, this version plays that part.
import os
import shutil
import signal
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import DIRECT, NET, Agent, Stage, call, play, within

OLD = os.environ.get("HEARSAY_OLD", "")


def problems(agent: Agent) -> str:
    return agent.call("status").stdout


def member(stage: Stage, name: str, number: int, cluster: str, *flags: str, program: str = "") -> Agent:
    key = stage.work / cluster
    key.write_text(cluster.ljust(22, "A") + "==")
    key.chmod(0o600)
    return Agent(stage, name, number, "--data-dir", str(stage.work / f"d{number}"), "--encrypt", f"@{key}", *flags).start(program)


def a_moved_host_names_its_folder_and_brings_no_key(stage: Stage) -> None:
    prod, moved = member(stage, "prod", 1, "prod"), member(stage, "moved", 2, "test")
    moved.run("kv put", "from", "test")
    moved.stop()
    moved = member(stage, "moved", 2, "prod", "--join", prod.ip)
    within("it says why it stays out", lambda: "stays out" in problems(moved))
    cluster = prod.run("info").split("cluster = ")[1].split()[0]
    assert all(word in problems(moved) for word in (str(stage.work / "d2"), cluster, "`cluster`")), problems(moved)
    assert not moved.get("/v1/problems")["ready"]
    assert "test" not in (stage.work / "d2/keyring.json").read_text()
    assert prod.call("kv get", "from").returncode != 0


def registered_services_alone_keep_a_host_out(stage: Stage) -> None:
    prod, moved = member(stage, "prod", 1, "prod"), member(stage, "moved", 2, "test")
    moved.register({"name": "web", "port": 80})
    moved.stop()
    for file in [*(stage.work / "d2").glob("store.db*"), *(stage.work / "d2").glob("events.journal")]:
        file.unlink()
    moved = member(stage, "moved", 2, "prod", "--retry-join", prod.ip)
    within("it stays out", lambda: "stays out" in problems(moved))
    assert "moved" not in prod.run("members")


def a_backup_is_restored_after_all_disks_are_lost(stage: Stage) -> None:
    a = member(stage, "a", 1, "prod")
    a.run("kv put", "motd", "hello")
    a.run("kv backup", str(stage.work / "backup"))
    a.stop()
    shutil.rmtree(stage.work / "d1")
    a = member(stage, "a", 1, "next")
    b = member(stage, "b", 2, "next", "--join", a.ip)
    a.run("kv restore", str(stage.work / "backup"))
    within("the other has it", lambda: b.call("kv get", "motd").stdout.strip() == "hello")


def a_clone_says_that_it_takes_over_services(stage: Stage) -> None:
    original = member(stage, "original", 1, "prod")
    original.register({"name": "web", "port": 80})
    original.stop()
    shutil.copytree(stage.work / "d1", stage.work / "d2")
    clone = member(stage, "clone", 2, "prod")
    within("the warning", lambda: "belonged to original; this agent takes over" in clone.log.read_text())


def a_folder_without_the_file_starts_as_before(stage: Stage) -> None:
    prod, old = member(stage, "prod", 1, "prod"), member(stage, "old", 2, "test")
    old.run("kv put", "from", "test")
    old.stop()
    (stage.work / "d2/cluster").unlink()
    member(stage, "old", 2, "prod", "--join", prod.ip)
    within("its data is merged", lambda: prod.call("kv get", "from").returncode == 0)


def a_host_returns_from_a_rollback_during_which_the_label_changed(stage: Stage) -> None:
    a = member(stage, "a", 1, "prod")
    b = member(stage, "b", 2, "prod", "--join", a.ip)
    b.run("kv put", "before", "1")
    within("they have met", lambda: a.call("kv get", "before").returncode == 0)
    a.stop()
    b.stop()
    file = stage.work / "d2/cluster"
    written = file.read_text()
    if not OLD:  # an earlier release neither reads nor writes the file
        file.unlink()
    b = member(stage, "b", 2, "prod", "--label", "blue", program=OLD)
    assert b.run("kv get", "before").strip() == "1"
    b.run("kv put", "during", "2")
    b.stop()
    if not OLD:
        file.write_text(written)
    assert file.read_text() == written
    a = member(stage, "a", 1, "prod", "--label", "blue")
    member(stage, "b", 2, "prod", "--label", "blue", "--retry-join", a.ip)
    within("its write arrives", lambda: a.call("kv get", "during").returncode == 0)


def status_of(agent: Agent, name: str) -> str:
    return next((line.split()[2] for line in agent.run("members").splitlines() if line.split()[0] == name), "")


def await_meeting(seed: Agent, joiner: Agent) -> None:
    """The seed lists the joiner first, which ignores all queries from before it has read the seed's answer."""
    within("they meet", lambda: status_of(seed, joiner.name) == status_of(joiner, seed.name) == "alive")


def other_networks_are_refused_and_counted(stage: Stage) -> None:
    a = Agent(stage, "a", 1, "--allowed-network", "fd00::/8", "--allowed-network", f"{NET}.0/30").start()
    b, c = Agent(stage, "b", 2, "--retry-join", a.ip).start(), Agent(stage, "c", 4).start()
    within("b is inside", lambda: status_of(a, "b") == "alive")
    assert "allowed_networks" in c.call("join", a.ip).stderr and "allowed_networks" in a.call("join", c.ip).stderr
    c.run("join", b.ip)
    b.run("tags", "--set", "after=c")
    within("later news arrives", lambda: "after=c" in a.run("members"))
    assert status_of(a, "c") == ""
    with DIRECT.open(a.web + "/metrics") as answer:
        assert any(b"network" in line and line[:1] != b"#" and int(line.split()[-1]) >= 2 for line in answer)
    for wrong in ("10.0.0.0/33", "host", ""):
        words = ["agent", "--bind", f"{NET}.9", "--rpc-addr", f"{NET}.9:7373", "--allowed-network", wrong]
        done = call([sys.argv[1], *words], timeout=60)
        assert done.returncode == 1 and f"but is {wrong}" in done.stdout + done.stderr, done


def too_few_members_refuse_writes_until_a_reload(stage: Stage) -> None:
    settings, override = stage.work / "settings.json", stage.work / "override.json"
    settings.write_text('{"min_members": 2}')
    override.write_text("{}")
    a = Agent(stage, "a", 1, "--config-file", str(settings), "--config-file", str(override)).start()
    Agent(stage, "sidecar", 2, "--store=false", "--join", a.ip).start()
    within("the sidecar does not count", lambda: status_of(a, "sidecar") == "alive" and "1 of at least 2" in problems(a))
    assert not a.get("/v1/problems")["ready"]
    assert "min_members" in a.call("kv put", "k", "v").stderr and "min_members" in a.call("kv get", "k").stderr
    assert "min_members" in a.call("kv backup", "--timeout", "100ms", str(stage.work / "backup")).stderr and not (stage.work / "backup").exists()
    a.register({"name": "web", "port": 80})
    b = Agent(stage, "b", 3, "--join", a.ip).start()
    within("two are enough", lambda: a.get("/v1/problems")["ready"])
    a.run("kv put", "k", "v")
    b.stop(signal.SIGINT)
    within("one is too few again", lambda: "1 of at least 2" in problems(a))
    override.write_text('{"min_members": 0}')
    a.run("reload")
    a.run("kv put", "k", "w")
    within("nothing waits for a restart", lambda: "min_members" not in problems(a))


def each_of_a_group_names_its_silent_seeds(stage: Stage) -> None:
    seeds = [word for number in (1, 2, 3, 4) for word in ("--join", f"{NET}.{number}")]
    group = [Agent(stage, f"n{number}", number, *seeds).start() for number in (1, 2)]
    for agent in group:
        within("the warning", lambda: f"2 of 4 addresses to join have never answered, such as {NET}.3" in problems(agent))
    Agent(stage, "n3", 3, "--join", group[0].ip).start()
    for agent in group:
        within("it ends", lambda: "never answered" not in problems(agent))


def an_evicted_member_stays_out_until_it_restarts(stage: Stage) -> None:
    a = Agent(stage, "a", 1).start()
    b = Agent(stage, "b", 2, "--data-dir", str(stage.work / "d"), "--retry-join", a.ip).start()
    b.register({"name": "web", "port": 80})
    within("its service is known", lambda: "passing" in a.call("service list", "web").stdout)
    a.run("evict", "b")
    assert status_of(a, "b") == "left" and "passing" not in a.call("service list", "web").stdout
    within("it says why", lambda: "a has removed this node" in problems(b))
    assert "evicted" in b.call("kv get", "missing").stderr
    assert not b.get("/v1/problems")["ready"] and b.call("join", a.ip).returncode != 0
    a.run("evict", "b")  # it has left already
    b.stop(signal.SIGINT)
    b.start()
    within("it is back with its service", lambda: status_of(a, "b") == "alive" and "passing" in a.call("service list", "web").stdout)


def an_evicted_member_is_replaced_under_its_name(stage: Stage) -> None:
    a = Agent(stage, "a", 1).start()
    old = Agent(stage, "b", 2, "--retry-join", a.ip, "--retry-interval", "200ms").start()
    await_meeting(a, old)
    a.run("evict", "b")
    new = Agent(stage, "b", 3, "--retry-join", a.ip).start()
    within("the new one has the name", lambda: f"{new.ip}:7946" in a.run("members", "--status", "alive"))
    within("it is ready", lambda: new.get("/v1/problems")["ready"])
    new.run("kv put", "from", "new")
    within("its write arrives", lambda: a.call("kv get", "from").returncode == 0)
    assert "has removed this node" not in problems(new)
    within("the old one runs, and stays out", lambda: "has removed this node" in problems(old))


def evict_says_why_it_cannot(stage: Stage) -> None:
    a = Agent(stage, "a", 1).start()
    b = Agent(stage, "b", 2, "--join", a.ip, *([] if OLD else ["--set", "evictable=0"])).start(OLD)
    await_meeting(a, b)
    for name, reason in (("c", "no member is called c"), ("b", "b cannot be evicted; stop it on its host")):
        refused = a.call("evict", name)
        assert refused.returncode == 1 and reason in refused.stderr, refused
    b.stop(signal.SIGKILL)
    refused = a.call("evict", "b")
    assert refused.returncode == 1 and "force-leave" in refused.stderr, refused


play([a_moved_host_names_its_folder_and_brings_no_key, registered_services_alone_keep_a_host_out, a_backup_is_restored_after_all_disks_are_lost,
      a_clone_says_that_it_takes_over_services, a_folder_without_the_file_starts_as_before,
      a_host_returns_from_a_rollback_during_which_the_label_changed,
      other_networks_are_refused_and_counted,
      too_few_members_refuse_writes_until_a_reload, each_of_a_group_names_its_silent_seeds,
      an_evicted_member_stays_out_until_it_restarts, an_evicted_member_is_replaced_under_its_name, evict_says_why_it_cannot])
