#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Names stay text in every kind of output. Members, tags, keys and events have names with escape codes, quotes and bytes that are not UTF-8.
# Text has nothing that steers a terminal, JSON parses, a shell reads the names in remedies back, and bash completes the right key.
# Runs without: iproute2
from __future__ import annotations

import json
import os
import pty
import re
import select
import subprocess
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import NET, Stage, call, play, within

PROGRAM = os.path.abspath(sys.argv[1])
NAMES = [b"op\x1b[31m\xc2\x9b\xe2\x80\xae", b"caf\xe9\x9b", b"-it's $(a) `b` NAME`"]
STEERING = re.compile("[\0-\x08\x0b-\x1f\x7f-\x9f\u202a-\u202e]")
os.environ["HEARSAY_RPC_ADDR"] = f"{NET}.1:7373"
failures: list[str] = []


def run(*words: str | bytes) -> subprocess.CompletedProcess[bytes]:
    return call([PROGRAM, *words], text=False, timeout=60)


def check_text(what: object, output: bytes) -> None:
    text = output.decode(errors="surrogateescape")
    for line in text.split("\n"):
        if STEERING.search(line) or re.search("[\udc80-\udcff]", line):
            failures.append(f"{what} prints {line!a}")


def check_command(command: str, *arguments: str | bytes, has_json: bool = True) -> None:
    result = run(*command.split(), "--", *arguments)
    check_text([command, *arguments], result.stdout + result.stderr)
    if has_json:
        result = run(*command.split(), "--format", "json", "--", *arguments)
        try:
            json.loads(result.stdout.decode())
        except ValueError:
            failures.append(f"{[command, *arguments]} prints no JSON: {result.stdout[:200]} {result.stderr[:200]}")


def check_commands() -> None:
    for name in NAMES:
        for command in ["why", "why --local", "rtt", "kv get --detailed", "spread"]:
            if command != "spread" or name == NAMES[0]:
                check_command(command, name, has_json=command != "rtt")
        for command in ["why --local", "kv get", "rtt", "spread", "repair", "service deregister"]:
            check_command(command, name + b"-unknown", has_json=False)
    for command in ["members", "members --detailed", "top --once", "status", "kv list", "kv status", "service list"]:
        check_command(command)
    check_command("service list", "web")
    check_command("query --timeout 1s", "anybody")
    check_command("inspect", f"{NET}.2")
    for number in range(2, 2 + len(NAMES)):
        check_command(f"info --rpc-addr {NET}.{number}:7373")


def failed_members() -> list[dict[str, str]]:
    return [p for p in json.loads(run("status", "--format", "json").stdout)["problems"] if p["id"] == "member-failed"]


def check_remedies() -> None:
    check_command("status")
    check_command("doctor", f"{NET}.1")
    commands = [re.findall("`(hearsay force-leave [^`]*)`", problem["remedy"])[0] for problem in failed_members()]
    advice = run("doctor", "--all", f"{NET}.1").stdout.decode()
    failures.extend(f"doctor does not advise {command}" for command in commands if command not in advice)
    for command in commands:
        subprocess.run(["bash", "-c", command], check=True, capture_output=True)
    within(f"{commands} remove all", lambda: not failed_members())


def check_completion(work: str) -> None:
    cases = {"bob@h": "bob@host/x", "w/a\\:": "w/a:b", "w/a:": "w/a:b", "'my k": "my key's $x", '"my k': "my key's $x", "my\\ k": "my key's $x"}
    for key in cases.values():
        run("kv", "put", key, "v")
    child, terminal = pty.fork()
    if child == 0:
        os.execvpe("bash", ["bash", "--norc", "-i"], {**os.environ, "HOME": work})
    script = f'. <(hearsay completion bash); hearsay() {{ if [ $1 = completion ]; then command hearsay "$@"; else echo "$3" >>{work}/got; fi; }}\r'
    os.write(terminal, (script + "".join(f"hearsay kv get {typed}\t\r" for typed in cases) + "exit\r").encode())
    try:
        while select.select([terminal], [], [], 60)[0] and os.read(terminal, 4096):
            pass
    except OSError:  # the shell has ended
        pass
    os.kill(child, 9)
    os.waitpid(child, 0)
    with open(f"{work}/got", encoding="utf-8") as file:
        got = file.read().splitlines()
    if got != list(cases.values()):
        failures.append(f"bash completes {list(cases)} to {got}")


def names_stay_text(stage: Stage) -> None:
    work, agents = str(stage.work), []
    stage.callback(lambda: print(*failures, sep="\n"))
    os.symlink(PROGRAM, f"{work}/hearsay")
    os.environ["PATH"] = f"{work}:{os.environ['PATH']}"
    for number, name in enumerate([b"plain", *NAMES], 1):
        flags = f"--bind {NET}.{number} --rpc-addr {NET}.{number}:7373 --profile local --store --retry-join {NET}.1 --retry-interval 1s"
        agents.append(stage.spawn("agents", [PROGRAM, "agent", b"--node=" + name, b"--tag=t=" + name, *flags.split()]))
    within("all meet", lambda: run("members").stdout.count(b" alive ") == len(agents))
    for number, name in enumerate(NAMES, 2):
        rpc = f"--rpc-addr={NET}.{number}:7373"
        assert run("kv", "put", rpc, "--", name, "v").returncode == 0, "a write"
        within("it spreads", lambda: run("kv", "get", "--", name).returncode == 0)
        run("service", "register", rpc, "web", "--port", "80")
        run("event", rpc, "--", name)
    check_commands()
    check_completion(work)
    for count, agent in enumerate(agents[1:], 1):
        agent.kill()
        within("it fails", lambda: len(failed_members()) == count)
    check_remedies()
    check_text("the log", (stage.work / "agents.log").read_bytes())
    assert not failures


play([names_stay_text])
