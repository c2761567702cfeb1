# SPDX-License-Identifier: MIT
#
# An agent restarts and reaches nobody: what it serves after 30 s, as doc/reference/store.md says, and who still serves nothing.
import json
import shutil
import signal
import time
from pathlib import Path

from lab import Machine, expect_cluster, within

FLAGS = ("--consul-addr", "127.0.0.1:8500", "--retry-join", "10.0.0.1", "--retry-join", "10.0.0.2")
INSTANCES, KEYS = "health/service/web?stale", "kv/app/?recurse&stale"


def consul(machine, path):
    return machine.get(f"127.0.0.1:8500/v1/{path}")


def pair_with_data(lab):
    web = lab.work / "web.json"
    web.write_text(json.dumps({"services": [{"name": "web", "port": 80}]}))
    a, b = (Machine(lab, name, f"eth0 lan 10.0.0.{i}/24") for i, name in ((1, "a"), (2, "b")))
    a.start_with_data(*FLAGS, "--config-file", str(web))
    b.start_with_data(*FLAGS)
    expect_cluster({a: "10.0.0.1", b: "10.0.0.2"})
    a.run("kv", "put", "--copies", "2", "app/mode", "fast")
    within("the store is marked as complete", (a.data / "store.complete").exists)
    return a, b


def expect_no_stale_answers(machine):
    """The backup waits longer than a survivor would."""
    backup = machine.ask("kv", "backup", "--stale", "--timeout", "32s", "-")
    assert backup.returncode == 1 and backup.stdout == "", backup
    assert [consul(machine, path)[0] for path in (INSTANCES, KEYS)] == [503, 503]
    assert machine.ask("kv", "list", "--stale").returncode == 1


def a_survivor_serves_what_it_has(lab):
    a, b = pair_with_data(lab)
    b.stop(signal.SIGKILL)
    b.unplug("eth0")
    began = time.monotonic()
    a.restart()
    early = consul(a, INSTANCES)[0], consul(a, KEYS)[0], a.ask("kv", "list", "--stale").returncode
    assert early == (503, 503, 1) or time.monotonic() - began > 30, early

    backup = lab.work / "backup"
    a.run("kv", "backup", "--stale", "--timeout", "60s", str(backup))
    assert time.monotonic() - began >= 30
    assert json.loads(backup.read_text().splitlines()[0])["stale"] is True

    for path, content in ((INSTANCES, '"web"'), ("catalog/service/web?stale", '"web"'), (KEYS, "app/mode"), ("kv/app/?keys&stale", "app/mode")):
        status, answer = consul(a, path)
        assert status == 200 and content in answer and "x-consul-knownleader: false" in answer.lower(), answer
    for path in ("health/service/web", "kv/app/?recurse", "health/service/other?stale", "health/service/web?stale&tag=other", "kv/other?stale",
                 "kv/other/?recurse&stale", "catalog/services?stale", "catalog/nodes?stale", "health/state/any?stale", "catalog/node/a?stale"):
        assert consul(a, path)[0] == 503, path

    listed = a.ask("kv", "list", "--stale", "app/")
    assert listed.returncode == 0 and "app/mode" in listed.stdout and "stale" in listed.stderr, listed
    assert "app/mode" in a.run("kv", "export", "--stale")
    assert a.ask("kv", "list", "--stale", "other/").returncode == 1
    for command in (("list",), ("backup", "--timeout", "1ms", "-")):
        refused = a.ask("kv", *command)
        assert refused.returncode == 1 and "--stale" in refused.stderr, refused

    lab.switch.shell("ip link set b-eth0 up")
    b.start(*b.flags)
    within("the answers are fresh again", lambda: "x-consul-knownleader: true" in consul(a, KEYS)[1].lower())
    for file, key in ((backup, "app/mode"), (Path(__file__).parent / "../samples/stale.backup", "sample")):
        restored = a.ask("kv", "restore", str(file))
        assert restored.returncode == 0 and "--stale" in restored.stderr, restored
        assert a.run("kv", "get", key).strip() == "fast"


def a_stored_mark_lets_a_survivor_serve(lab):
    a = Machine(lab, "a", "eth0 lan 10.0.0.1/24")
    shutil.copytree(Path(__file__).parent / "../samples/services-6", a.data)
    a.start_with_data(*FLAGS)
    assert "app/mode" in a.run("kv", "backup", "--stale", "--timeout", "60s", "-")
    assert "x-consul-knownleader: false" in consul(a, KEYS)[1].lower()


def a_survivor_that_meets_a_member_without_a_store_serves(lab):
    a, b = pair_with_data(lab)
    w = Machine(lab, "w", "eth0 lan 10.0.0.3/24").start_witness("10.0.0.3", "-join", "10.0.0.1")
    expect_cluster({a: "10.0.0.1", b: "10.0.0.2", w: "10.0.0.3"})
    b.stop(signal.SIGKILL)
    a.stop()
    a.start(*a.flags, "--retry-join", "10.0.0.3")
    for path, content in ((INSTANCES, '"web"'), (KEYS, "app/mode")):
        within(f"it serves {path}", lambda: content in consul(a, path)[1])
    assert "app/mode" in a.run("kv", "list", "--stale")


def a_new_store_is_not_served(lab):
    a, b = pair_with_data(lab)
    b.stop(signal.SIGKILL)
    a.stop()
    for file in a.data.glob("store.db*"):
        file.unlink()
    a.start(*a.flags)
    a.run("kv", "put", "app/mode", "default")
    expect_no_stale_answers(a.restart())


def an_evicted_agent_serves_nothing_after_a_restart(lab):
    a, b = pair_with_data(lab)
    b.run("evict", "a")
    b.stop(signal.SIGKILL)
    a.stop()
    a.start(*a.flags)
    expect_no_stale_answers(a)


def data_on_trial_is_not_served(lab):
    a, b = pair_with_data(lab)
    b.stop(signal.SIGKILL)
    a.stop()
    a.start(*a.flags, "--label", "other")
    expect_no_stale_answers(a)


def a_refused_agent_serves_nothing(lab):
    """It brings its data to another cluster."""
    a, b = pair_with_data(lab)
    for machine in (a, b):
        machine.stop()
    stranger = Machine(lab, "c", "eth0 lan 10.0.0.3/24").start_with_data("--label", "other")
    Machine(lab, "d", "eth0 lan 10.0.0.4/24").start_with_data("--label", "other", "--join", "10.0.0.3")
    within("they have met", lambda: "d" in stranger.members())
    stranger.run("kv", "put", "--copies", "2", "app/mode", "slow")

    a.start_with_data("--consul-addr", "127.0.0.1:8500", "--label", "other", "--retry-join", "10.0.0.3")
    within("it is refused", lambda: a.logged("problem other-cluster"))
    expect_no_stale_answers(a)


WITNESSED = [a_survivor_that_meets_a_member_without_a_store_serves]
SLOW = [a_refused_agent_serves_nothing, *WITNESSED]
QUICK = [a_survivor_serves_what_it_has, a_stored_mark_lets_a_survivor_serve, a_new_store_is_not_served,
         an_evicted_agent_serves_nothing_after_a_restart, data_on_trial_is_not_served]
