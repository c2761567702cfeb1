#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
#
# What operators see of doc/cluster.md. tests/driver/belonging_test.c has the rules themselves.
import shutil

from stage import Agent, Stage, play, within


def problems(agent: Agent) -> str:
    return agent.call("status").stdout


def member(stage: Stage, name: str, number: int, cluster: str, *flags: str) -> Agent:
    key = stage.work / cluster
    key.write_text(cluster.ljust(22, "A") + "==")
    key.chmod(0o600)
    return Agent(stage, name, number, "--data-dir", str(stage.work / f"d{number}"), "--encrypt", f"@{key}", *flags).start()


def a_moved_host_names_its_folder_and_brings_no_key(stage: Stage) -> None:
    prod, moved = member(stage, "prod", 1, "prod"), member(stage, "moved", 2, "test")
    moved.run("kv put", "from", "test")
    moved.run("kv backup", str(stage.work / "backup"))
    moved.stop()
    moved = member(stage, "moved", 2, "prod", "--join", prod.ip)
    within("it says why it stays out", lambda: "stays out" in problems(moved))
    cluster = prod.run("info").split("cluster = ")[1].split()[0]
    assert all(word in problems(moved) for word in (str(stage.work / "d2"), cluster, "`cluster`")), problems(moved)
    assert not moved.get("/v1/problems")["ready"]
    assert "test" not in (stage.work / "d2/keyring.json").read_text()
    assert prod.call("kv get", "from").returncode != 0
    prod.run("kv restore", str(stage.work / "backup"))  # a backup has no id
    assert prod.run("kv get", "from").strip() == "test"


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


play([a_moved_host_names_its_folder_and_brings_no_key, a_clone_says_that_it_takes_over_services, a_folder_without_the_file_starts_as_before])
