#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Each command that changes the cluster runs on five agents at once, and then again, as under Ansible or cron. all_at_once.py PROGRAM
import base64
import json
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from typing import Callable

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import NET, Agent, Stage, play, within

Done = subprocess.CompletedProcess[str]


def key_of(name: str) -> str:
    return base64.b64encode(name.encode().ljust(32)).decode()


def encoded(value: str) -> str:
    return base64.b64encode(value.encode()).decode()


class Fleet:
    def __init__(self, stage: Stage) -> None:
        self.stage = stage
        self.agents = [self.start(number) for number in range(1, 6)]

    def start(self, number: int, *flags: str) -> Agent:
        folder, name = self.stage.work, f"n{number}"
        return Agent(self.stage, name, number, "--encrypt", key_of("first"), "--data-dir", str(folder / f"data-{name}"),
                     "--items-dir", str(folder / f"items-{name}"), "--event-handler", f"user:deploy=cat >>{folder}/events-{name}",
                     "--event-handler", "query:name=echo ok", *flags).start()

    def once(self, command: str, *words: str) -> list[Done]:
        """In the words, % stands for the name of the agent."""
        def run_at(a: Agent) -> Done:
            return a.call(command, *(word.replace("%", a.name) for word in words))

        with ThreadPoolExecutor(len(self.agents)) as pool:
            return list(pool.map(run_at, self.agents))

    def twice(self, command: str, *words: str, excuse: str = "") -> list[Done]:
        """All must succeed, or give the excuse. Returns the results of the second round."""
        for _ in range(2):
            results = self.once(command, *words)
            failures = [done for done in results if done.returncode != 0 and not (excuse and excuse in done.stdout + done.stderr)]
            assert not failures, failures
        return results

    def agree(self, what: str, view: Callable[[Agent], object], is_right: Callable[[str], bool]) -> None:
        views: set[str] = set()

        def do_agree() -> bool:
            views.clear()
            views.update(str(view(a)) for a in self.agents)
            return len(views) == 1 and is_right(min(views))

        try:
            within(what, do_agree)
        except AssertionError:
            print(*views, sep="\n")
            raise

    def agree_on_members(self, what: str, is_right: Callable[[str], bool]) -> None:
        self.agree(what, lambda a: sorted(a.run("members").splitlines()), is_right)

    def agree_on_entries(self, prefix: str, count: int, values: list[str]) -> None:
        def is_right(export: str) -> bool:
            entries = [json.loads(line) for line in export.splitlines()]
            return len(entries) == count and all(entry["value"] in map(encoded, values) for entry in entries)

        self.agree(f"{count} keys hold a confirmed write", lambda a: a.run("kv export", prefix), is_right)

    def agree_on_services(self, count: int, *flags: str) -> None:
        def instances(a: Agent) -> list[str]:
            return sorted(one["node"] for one in json.loads(a.run("service list", "web", "--format", "json", *flags))["services"])

        self.agree(f"{count} instances", instances, lambda names: names.count("n") == count)


def change_members(fleet: Fleet) -> None:
    fleet.twice("join", *(a.ip for a in fleet.agents))
    fleet.agree_on_members("all are alive", lambda members: members.count("alive") == 5)
    for a in fleet.agents:
        within(f"{a.name} is ready", lambda: a.call("status", "--ready").returncode == 0)

    fleet.twice("tags", "--set", "own=%", "--set", "draining=yes")
    fleet.twice("tags", "--delete", "draining")
    fleet.twice("reload")
    fleet.agree_on_members("all have their tags", lambda members: members.count("own=n") == 5 and "draining" not in members)


def remove_members(fleet: Fleet) -> None:
    crashed, evicted = (fleet.start(number, "--join", f"{NET}.1") for number in (6, 7))
    crashed.register({"name": "web"})
    fleet.agree_on_members("they have joined", lambda members: members.count("alive") == 7)
    fleet.agree_on_services(1)

    fleet.twice("evict", evicted.name, excuse="left")
    crashed.stop(signal.SIGKILL)
    fleet.agree_on_members("one has failed, and one has left", lambda members: "failed" in members and "left" in members)

    fleet.twice("service prune", crashed.name)
    fleet.agree_on_services(0)
    fleet.twice("force-leave", crashed.name)
    fleet.agree_on_members("both have left", lambda members: members.count("left") == 2)
    for gone in crashed, evicted:
        fleet.twice("force-leave", "--prune", gone.name)
    fleet.agree_on_members("both are forgotten", lambda members: members.count("alive") == 5 and "left" not in members)


def change_the_store(fleet: Fleet) -> None:
    names, folder = [a.name for a in fleet.agents], fleet.stage.work
    fleet.twice("kv tune", "--fanout", "2")
    for copies in "1", "3":
        fleet.twice("kv put", "--copies", copies, f"one/{copies}", "%")
    fleet.twice("kv put", "--copies", "3", "one/same", "n1")
    fleet.agree_on_entries("one/", 3, names)

    for name in names:
        (folder / f"import-{name}").write_text("".join(json.dumps({"key": f"many/{i}", "value": encoded(name)}) + "\n" for i in range(200)))
    fleet.twice("kv import", "--copies", "3", f"{folder}/import-%")
    fleet.agree_on_entries("many/", 200, names)

    fleet.twice("kv backup", f"{folder}/backup-%")
    fleet.twice("kv delete", "--copies", "3", "one/1")
    fleet.twice("kv put", "later", "%")
    fleet.agree_on_entries("one/", 2, names)
    fleet.agree_on_entries("later", 1, names)

    fleet.twice("kv restore", "--exact", "--copies", "3", f"{folder}/backup-%")
    fleet.twice("repair")
    fleet.agree_on_entries("", 203, names)


def change_services(fleet: Fleet) -> None:
    fleet.twice("service register", "web", "--port", "80", "--ttl", "1h")
    for words, healthy in [(["service pass", "web"], 5), (["service fail", "web"], 0), (["service warn", "web"], 5),
                           (["service maint", "web"], 0), (["service maint", "web", "--off"], 5), (["maint"], 0), (["maint", "--off"], 5)]:
        fleet.twice(*words)
        fleet.agree_on_services(healthy, "--healthy")

    fleet.twice("service deregister", "web", excuse="no service")
    fleet.agree_on_services(0)


def send_news(fleet: Fleet) -> None:
    folder = fleet.stage.work
    fleet.twice("event", "--coalesce=false", "deploy", "%")
    expected = str(sorted(2 * [a.name for a in fleet.agents]))
    fleet.agree("each event ran once", lambda a: sorted("".join(log.read_text() for log in folder.glob(f"events-{a.name}")).split()), expected.__eq__)

    assert all(done.stdout.count(": ok") == 5 for done in fleet.twice("query", "name"))


def send_files(fleet: Fleet) -> None:
    folder, names = fleet.stage.work, [a.name for a in fleet.agents]

    def installed(a: Agent) -> str:
        return "".join(file.read_text() for file in (folder / f"items-{a.name}").glob("*.conf"))

    for name in names:
        (folder / f"file-{name}").write_text(name)
    fleet.twice("send", "--name", "app.conf", f"{folder}/file-n1", excuse="replaced")
    fleet.agree("all have the file", installed, "n1".__eq__)

    results = fleet.twice("send", "--name", "app.conf", f"{folder}/file-%", excuse="replaced")
    fleet.agree("all have a confirmed version", installed, [name for name, done in zip(names, results) if done.returncode == 0].__contains__)

    fleet.twice("items", "retry", "app.conf")
    fleet.twice("items", "withdraw", "app.conf")
    fleet.agree("the file is gone", installed, "".__eq__)


def change_keys(fleet: Fleet) -> None:
    def keys(a: Agent) -> dict[str, int]:
        return dict(json.loads(a.run("keys list", "--format", "json"))["keys"])

    for verb, name in ("install", "second"), ("use", "second"), ("remove", "first"), ("rotate", "third"):
        fleet.twice("keys", verb, key_of(name))
    fleet.agree("one key is left", keys, str({key_of("third"): 5}).__eq__)

    for a in fleet.agents:
        (fleet.stage.work / f"key-{a.name}").write_text(key_of(a.name))
    fleet.twice("keys rotate", f"@{fleet.stage.work}/key-%", excuse="stopped")
    assert any(done.returncode == 0 for done in fleet.twice("keys rotate", excuse="stopped"))

    fleet.agents[0].run("keys rotate", key_of("last"))
    fleet.agree("all can talk", keys, str({key_of("last"): 5}).__eq__)


def every_command_runs_everywhere_twice(stage: Stage) -> None:
    fleet = Fleet(stage)
    for step in change_members, remove_members, change_the_store, change_services, send_news, send_files, change_keys:
        print(step.__name__, flush=True)
        step(fleet)
    fleet.agree_on_members("all are still alive", lambda members: members.count("alive") == 5)

    assert all(done.returncode == 0 for done in fleet.once("leave"))
    within("all have ended", lambda: not any(a.runs() for a in fleet.agents))


play([every_command_runs_everywhere_twice])
