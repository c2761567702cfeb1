#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# One folder holds the configuration and the data (src/agent/config/shared_folder.h). shared_folder.py PROGRAM [TEST…]
import base64
import json
import sys
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import Agent, Stage, call, play_side_by_side, throughout, within

OLD, NEW = (base64.b64encode(letter * 32).decode() for letter in (b"a", b"b"))
CHANGES = {"keyring.json": ["keys install", NEW], "runtime-tags.json": ["tags", "--set", "role=db"], "services.json": ["maint"]}


def write(folder: Path, name: str, **keys: object) -> str:
    folder.mkdir(exist_ok=True)
    (folder / name).write_text(json.dumps(keys))
    return json.dumps(keys)


def agent_in(stage: Stage, folder: Path, *flags: str) -> Agent:
    folder.mkdir(exist_ok=True)
    return Agent(stage, "a", 1, "--config-dir", str(folder), "--data-dir", str(folder), "--encrypt", OLD, *flags).start()


def expect_refusals(a: Agent) -> None:
    for name, words in CHANGES.items():
        done = a.call(*words)
        assert done.returncode == 1 and f"{name}, which is a configuration file" in done.stdout + done.stderr, done
    within("the problem is reported", lambda: "which is a configuration file" in a.call("status").stdout)


def the_agent_starts_again_with_its_own_files(stage: Stage) -> None:
    a = agent_in(stage, stage.work / "volume")
    a.run("keys rotate", NEW)
    a.run("tags", "--set", "role=db")
    a.register({"name": "web"})
    a.stop()
    assert all((stage.work / "volume" / name).exists() for name in CHANGES)

    a.start().run("reload")
    assert NEW in a.run("keys list") and "role=db" in a.run("members")
    within("the service is back", lambda: "web" in a.run("service list"))
    assert call([sys.argv[1], "validate", stage.work / "volume"]).returncode == 0


def the_files_of_the_operator_are_read_and_kept(stage: Stage) -> None:
    folder = stage.work / "volume"
    texts = {name: write(folder, name, tags={name: "read"}) for name in CHANGES}
    a = agent_in(stage, folder)

    for _ in range(2):
        assert all(f"{name}=read" in a.run("members") for name in CHANGES)
        expect_refusals(a)
        a.stop()
        assert texts == {name: (folder / name).read_text() for name in CHANGES}
        a.start()


def a_file_that_appears_later_is_kept(stage: Stage) -> None:
    folder = stage.work / "volume"
    a = agent_in(stage, folder)
    texts = {name: write(folder, name, log_level="info") for name in CHANGES}

    expect_refusals(a)
    a.stop()
    assert texts == {name: (folder / name).read_text() for name in CHANGES}


def validate_warns_of_the_conflict(stage: Stage) -> None:
    folder = stage.work / "volume"
    for name in CHANGES:
        write(folder, name, log_level="info")

    for data_dir in folder, stage.work:
        write(folder, "agent.json", data_dir=str(data_dir))
        done = call([sys.argv[1], "validate", folder])
        assert done.returncode == 0 and all((f"{name} is a configuration file" in done.stderr) == (data_dir == folder) for name in CHANGES), done


def a_misplaced_keyring_is_not_skipped(stage: Stage) -> None:
    folder = stage.work / "conf"
    write(folder, "agent.json", data_dir=str(stage.work / "data"))
    (folder / "keyring.json").write_text(json.dumps([OLD]))

    for words in ["validate", folder], ["agent", "--config-dir", folder, *Agent(stage, "a", 1).flags]:
        done = call([sys.argv[1], *words], timeout=60)
        assert done.returncode != 0 and "keyring.json is no configuration" in done.stdout + done.stderr, done


def the_agent_does_not_reload_for_its_own_writes(stage: Stage) -> None:
    folder = stage.work / "volume"
    write(folder, "agent.json", auto_reload=True)
    a = agent_in(stage, folder)
    a.run("tags", "--set", "role=db")
    write(folder, "more.json", tags={"rack": "a1"})
    within("it reloads", lambda: "rack=a1" in a.run("members"))
    within("the log says so", lambda: "Reloading" in a.log.read_text())
    throughout(4, "it reloads no more", lambda: a.log.read_text().count("Reloading") == 1)


def a_keyring_file_may_lie_among_the_configuration(stage: Stage) -> None:
    folder = stage.work / "conf"
    write(folder, "agent.json", keyring_file=str(folder / "keyring"))
    (folder / "keyring").write_text(json.dumps([OLD]))

    Agent(stage, "a", 1, "--config-dir", str(folder)).start().run("keys rotate", NEW)
    assert json.loads((folder / "keyring").read_text()) == [NEW]


play_side_by_side([the_agent_starts_again_with_its_own_files, the_files_of_the_operator_are_read_and_kept, a_file_that_appears_later_is_kept,
                   validate_warns_of_the_conflict, a_misplaced_keyring_is_not_skipped, a_keyring_file_may_lie_among_the_configuration,
                   the_agent_does_not_reload_for_its_own_writes])
