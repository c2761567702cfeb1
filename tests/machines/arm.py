#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The whole product on 32-bit ARM under QEMU: arm.py PROGRAM [TEST…]. It builds for ARMv6 into the folder `arm` beside PROGRAM.
# An emulated agent then works in an encrypted cluster with PROGRAM, and the fuzz targets get their seeds and stored findings.
import json
import os
import signal
import subprocess
import sys
import urllib.request
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import DIRECT, Agent, Stage, call, play, within

BUILD = Path(sys.argv[1]).resolve().parent / "arm"
KEY = "A" * 22 + "=="
CPU_LIMIT_S = 60  # for one fuzz target with all its inputs


def build(*targets: str) -> None:
    done = call([os.path.dirname(__file__) + "/arm_build.sh", BUILD, *targets], stderr=subprocess.STDOUT)
    if done.returncode != 0:
        print(done.stdout[-4000:])
        sys.exit(done.returncode)


def emulated(stage: Stage) -> str:
    program = stage.work / "hearsay-arm"
    program.write_text(f'#!/bin/sh\nexec "{BUILD}/emulate" "{BUILD}/hearsay" "$@"\n')
    program.chmod(0o755)
    return str(program)


def member(stage: Stage, name: str, number: int) -> Agent:
    folder = stage.work / name
    folder.mkdir()
    agent = Agent(stage, name, number, "--encrypt", KEY, "--data-dir", f"{folder}/data", "--items-dir", f"{folder}/items",
                  "--event-handler", f"user=cat >>{stage.work}/{name}.events")
    agent.flags += ["--dns-addr", f"{agent.ip}:8600"]
    return agent


def events(agent: Agent) -> list[str]:
    file = agent.stage.work / f"{agent.name}.events"
    return file.read_text().split() if file.exists() else []


def address_in_dns(agent: Agent, service: str) -> str:
    return str(call(["dig", "+short", f"@{agent.ip}", "-p", "8600", f"{service}.service.hearsay"]).stdout.strip())


def share_everything(sender: Agent, receiver: Agent) -> None:
    name, work = sender.name, sender.stage.work

    sender.run("event", "--coalesce=false", "greeting", f"from-{name}")
    within(f"the event of {name} has run", lambda: f"from-{name}" in events(receiver))

    sender.run("kv put", "--copies", "2", f"command/{name}", "by RPC")
    DIRECT.open(urllib.request.Request(f"{sender.web}/v1/kv/web/{name}", b"by HTTP", method="PUT")).close()
    within(f"the key of {name} arrives", lambda: "by HTTP" in receiver.call("kv get", f"web/{name}").stdout)

    item = work / f"firmware-{name}"
    item.write_bytes(os.urandom(3_000_000))
    sender.run("send", str(item))
    assert (work / receiver.name / "items" / item.name).read_bytes() == item.read_bytes()

    sender.register({"name": f"web-{name}", "port": 80, "checks": [{"http": f"{sender.web}/v1/status", "interval": "1s"}]},
                    {"name": f"job-{name}", "checks": [{"ttl": "1h"}]})
    sender.run("service pass", f"job-{name}")
    for service in f"web-{name}", f"job-{name}":
        within(f"{service} is in DNS", lambda: address_in_dns(receiver, service) == sender.ip)
    assert [one["state"] for one in receiver.get(f"/v1/services?node={name}")["services"]] == ["passing", "passing"]


def expect_all_from_disk(agent: Agent) -> None:
    for name in "board", "server":
        assert "by RPC" in agent.run("kv get", f"command/{name}")
        assert "by HTTP" in agent.run("kv get", f"web/{name}")
        assert f"firmware-{name}" in agent.run("items")

    services = json.loads(agent.run("service checks", "--format", "json"))["services"]
    assert {one["id"]: one["checks"][0]["state"] for one in services}[f"job-{agent.name}"] == "passing", services


def arm_and_x86_form_a_cluster_and_swap_their_disks(stage: Stage) -> None:
    build("binaries")
    arm = emulated(stage)
    board, server = member(stage, "board", 1).start(arm), member(stage, "server", 2).start()
    assert call([arm, "join", "--rpc-addr", f"{board.ip}:7373", server.ip]).returncode == 0
    share_everything(board, server)
    share_everything(server, board)

    for agent in board, server:
        within("all is on disk", lambda: agent.get("/v1/status")["store"]["pending"] == 0)
    for agent in board, server:
        agent.stop()

    # Each runs alone first, so that it has nothing but the files that the other processor wrote.
    expect_all_from_disk(board.start())
    board.stop()
    expect_all_from_disk(server.start(arm))

    board.start().run("join", server.ip)
    board.run("event", "--coalesce=false", "greeting", "after-the-swap")
    within("the new event has run", lambda: "after-the-swap" in events(server))
    assert sorted(events(server)) == ["after-the-swap", "from-board", "from-server"]


def no_seed_or_finding_hangs_a_parser(_: Stage) -> None:
    fuzz = Path(__file__).resolve().parents[1] / "fuzz"
    names = sorted(file.stem.removeprefix("fuzz_") for file in fuzz.glob("fuzz_*.c"))
    build("tests/fuzz/seeds", *(f"tests/fuzz/fuzz_{name}" for name in names))

    for name in names:
        inputs = [BUILD / "tests/fuzz/seeds" / name, *fuzz.glob(f"found/{name}")]
        done = call(["prlimit", f"--cpu={CPU_LIMIT_S}", BUILD / "emulate", BUILD / f"tests/fuzz/fuzz_{name}", *inputs], errors="replace")
        assert done.returncode != -signal.SIGKILL, f"fuzz_{name} has not ended after {CPU_LIMIT_S} s of CPU time"
        assert done.returncode == 0, f"fuzz_{name}: {done.stderr}"


play([arm_and_x86_form_a_cluster_and_swap_their_disks, no_seed_or_finding_hangs_a_parser])
