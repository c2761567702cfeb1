#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# kv import and kv restore with --copies succeed only when that many agents have every entry. import_copies.py PROGRAM [TEST…]
import base64
import json
import os
import signal
import subprocess
import sys
from contextlib import suppress
from typing import Any

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import PATIENCE_S, Agent, Stage, play, within

PATIENTLY = "--copies", "2", "--timeout", f"{PATIENCE_S}s"


def pair(stage: Stage, *flags: str) -> tuple[Agent, Agent]:
    a = Agent(stage, "a", 1, *flags).start()
    b = Agent(stage, "b", 2, "--join", a.ip).start()
    within("a knows b's store", lambda: b.name in [peer["name"] for peer in a.get("/v1/store")["peers"]])
    return a, b


def line(key: str, value: bytes = b"x", **more: Any) -> str:
    return json.dumps({"key": key, "value": base64.b64encode(value).decode(), **more}) + "\n"


def saved(stage: Stage, lines: list[str]) -> str:
    (stage.work / "lines").write_text("".join(lines))
    return str(stage.work / "lines")


def content_of(agent: Agent) -> dict[str, bytes]:
    entries = map(json.loads, agent.call("kv export").stdout.splitlines())
    return {entry["key"]: base64.b64decode(entry["value"]) for entry in entries}


def spawn_import(stage: Stage, agent: Agent, *words: str, **options: Any) -> "subprocess.Popen[Any]":
    return stage.spawn("import", [sys.argv[1], "kv", "import", "--rpc-addr", agent.ip, *words], **options)


def the_writer_may_crash_afterwards(stage: Stage) -> None:
    a, b = pair(stage, "--set", "store_eager=0")
    entries = [(f"k/{i}", os.urandom(size)) for i, size in enumerate([20] * 1200 + [3000, 100_000, 1 << 20, 0])]
    entries[5:5] = [("again", bytes([i])) for i in range(20)]
    file = saved(stage, [line(*entry) for entry in entries])

    assert a.run("kv import", *PATIENTLY, file) == f"{len(entries)} entries imported\n"
    a.stop(signal.SIGKILL)
    assert content_of(b) == dict(entries)


def a_restore_waits_for_its_deletes(stage: Stage) -> None:
    a, b = pair(stage, "--set", "store_eager=0")
    empty, full = str(stage.work / "empty"), str(stage.work / "full")
    a.run("kv backup", empty)
    a.run("kv put", "--copies", "2", "kept", "x")
    a.run("kv backup", full)

    for words in [full], ["--exact", empty]:
        done = a.call("kv restore", "--copies", "3", "--timeout", "200ms", *words)
        assert done.returncode == 1 and "no write has reached 3 agents for 0.2 s" in done.stderr, done

    a.run("kv import", *PATIENTLY, saved(stage, [line(f"later/{i}") for i in range(600)]))
    assert a.run("kv restore", *PATIENTLY, "--exact", full) == "1 entry restored\n600 other entries deleted\n"
    a.stop(signal.SIGKILL)
    assert content_of(b) == {"kept": b"x"}


def too_few_agents_end_the_import_early(stage: Stage) -> None:
    a = Agent(stage, "a", 1).start()
    file = saved(stage, [line(f"k/{i}") for i in range(1000)])
    done = a.call("kv import", "--copies", "2", "--timeout", "200ms", file)
    assert done.returncode == 1 and "line 1: not confirmed in time" in done.stderr and done.stdout == "", done
    assert 0 < len(content_of(a)) < 100

    assert a.call("kv import", "--copies", "0", file).returncode == 2
    assert a.run("kv import", "--timeout", "1ms", file) == "1000 entries imported\n"


def the_timeout_may_exceed_that_of_the_agent(stage: Stage) -> None:
    a = Agent(stage, "a", 1, "--set", "copies_timeout_ms=100").start()
    command = spawn_import(stage, a, *PATIENTLY, saved(stage, [line("k", ttl_s=3600)]))
    first = within("the key is written", lambda: a.call("kv get", "--format", "json", "k").stdout)
    within("it is written again", lambda: json.loads(a.run("kv get", "--format", "json", "k"))["version"] != json.loads(first)["version"])

    b = Agent(stage, "b", 2, "--join", a.ip).start()
    assert command.wait() == 0
    assert 3000 < json.loads(b.run("kv get", "--format", "json", "k"))["ttl_s"] < 3600


def an_entry_that_expires_meanwhile_needs_no_copies(stage: Stage) -> None:
    a = Agent(stage, "a", 1, "--set", "copies_timeout_ms=1000").start()
    a.run("kv import", *PATIENTLY, saved(stage, [line("k", ttl_s=0.05)]))


def await_repeat(agent: Agent, key: str) -> None:
    within(f"{key} is written", lambda: key in content_of(agent))
    before = agent.run("kv get", "--format", "json", key)
    within(f"{key} is written again", lambda: agent.run("kv get", "--format", "json", key) != before)


def a_replaced_write_is_not_repeated_and_fails_the_import_at_its_end(stage: Stage) -> None:
    a = Agent(stage, "a", 1, "--set", "copies_timeout_ms=2000").start()
    keys = [f"k/{i}" for i in range(1000)]
    command = spawn_import(stage, a, *PATIENTLY, saved(stage, [line(key) for key in keys]), stderr=subprocess.PIPE, text=True)
    await_repeat(a, "k/1")
    a.run("kv put", "k/0", "new")
    await_repeat(a, "k/1")
    await_repeat(a, "k/1")  # the replaced write has failed by now

    b = Agent(stage, "b", 2, "--join", a.ip).start()
    errors = command.communicate()[1]
    assert command.returncode == 1 and "others have overwritten 1 of the keys" in errors, errors
    within("b has all keys", lambda: content_of(b) == {**dict.fromkeys(keys, b"x"), "k/0": b"new"})


def read_to_the_end(screen: int) -> bytes:
    shown = b""
    with suppress(OSError):  # a terminal ends with EIO
        while more := os.read(screen, 4096):
            shown += more
    os.close(screen)
    return shown


def a_terminal_shows_the_progress(stage: Stage) -> None:
    a, _ = pair(stage)
    screen, device = os.openpty()
    command = spawn_import(stage, a, *PATIENTLY, saved(stage, [line(f"k/{i}") for i in range(200)]), stderr=device)
    os.close(device)

    shown = read_to_the_end(screen)
    assert command.wait() == 0 and b" 0 entries\r" in shown and shown.endswith(b"100%  200 entries\r\n"), shown


def a_terminal_counts_deletes_that_take_a_while(stage: Stage) -> None:
    a = Agent(stage, "a", 1).start()
    a.run("kv import", saved(stage, [line(f"k/{i}") for i in range(200)]))
    screen, device = os.openpty()
    command = stage.spawn("delete", [sys.argv[1], "kv", "delete", "--rpc-addr", a.ip, *PATIENTLY, "--prefix", "k/"], stderr=device)
    os.close(device)

    assert os.read(screen, 10) == b"\r0 deleted"  # no delete has a second copy yet
    Agent(stage, "b", 2, "--join", a.ip).start()
    shown = read_to_the_end(screen)
    assert command.wait() == 0 and shown.endswith(b"\r200 deleted\r\n"), shown


play([the_writer_may_crash_afterwards, a_restore_waits_for_its_deletes, too_few_agents_end_the_import_early,
      the_timeout_may_exceed_that_of_the_agent, an_entry_that_expires_meanwhile_needs_no_copies,
      a_replaced_write_is_not_repeated_and_fails_the_import_at_its_end, a_terminal_shows_the_progress,
      a_terminal_counts_deletes_that_take_a_while])
