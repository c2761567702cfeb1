#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Runs examples/poll.c on the small core, in an encrypted cluster with an agent: poll_test.py PROGRAM. All its writes to TCP are short.
# Runs without: iproute2
import base64
import os
import socket
import subprocess
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import NET, PATIENCE_S, Agent, call, play, within

ROOT = Path(__file__).resolve().parents[2]


def new_key(size):
    return base64.b64encode(os.urandom(size)).decode()


def build(folder):
    subprocess.run([ROOT / "dev", "amalgamate", "--small", folder], check=True)
    subprocess.run(["cc", "-std=gnu23", "-I.", ROOT / "examples/poll.c", "hearsay.c", ROOT / "tests/embed/short_writes.c",
                    "-Wl,--wrap=send", "-lnettle", "-lm", "-o", "poll"], cwd=folder, check=True)
    return f"{folder}/poll"


def start(stage, number, key, *seeds):
    return stage.spawn(f"n{number}", [HOST, f"n{number}", f"{NET}.{number}", *(f"{NET}.{seed}" for seed in seeds)], {"CLUSTER_KEY": key})


def expect(stage, number, text):
    within(f"n{number} prints '{text}'", lambda: text in (stage.work / f"n{number}.log").read_text())


def members_meet_talk_leave_and_fail(stage):
    key = new_key(32)
    first, second = start(stage, 1, key, 1, 3), start(stage, 2, key, 3)
    expect(stage, 1, "refused")
    expect(stage, 2, "refused")

    agent = Agent(stage, "agent", 3, "--encrypt", key).start()  # only a repeated join can find it
    for number, other in (1, "agent"), (2, "agent"), (1, "n2"), (2, "n1"):
        expect(stage, number, f"member-join {other}")

    agent.run("event", "deploy")
    expect(stage, 1, "user deploy")
    expect(stage, 2, "user deploy")
    assert agent.run("query", "--timeout", "3s", "ping").count("pong") == 2

    second.terminate()
    assert second.wait(PATIENCE_S) == 0
    expect(stage, 1, "member-leave n2")
    within("the agent sees the leave", lambda: "n2" in agent.run("members", "--status", "left"))

    agent.process.kill()
    expect(stage, 1, "member-failed agent")
    first.terminate()
    assert first.wait(PATIENCE_S) == 0


def it_admits_members_with_its_key_only(stage):
    for size, number in (16, 10), (24, 20):
        key = new_key(size)
        start(stage, number, key, number)
        expect(stage, number, f"member-join n{number}")

        stranger = Agent(stage, "stranger", number + 1, "--encrypt", new_key(size)).start()
        assert stranger.call("join", f"{NET}.{number}").returncode != 0

        Agent(stage, "friend", number + 2, "--encrypt", key).start().run("join", f"{NET}.{number}")
        expect(stage, number, "member-join friend")
        assert "stranger" not in (stage.work / f"n{number}.log").read_text()


def it_recovers_from_more_connections_than_it_has_slots(stage):
    key = new_key(32)
    host = start(stage, 1, key, 1)
    expect(stage, 1, "member-join n1")
    descriptors = Path(f"/proc/{host.pid}/fd")
    idle = len(list(descriptors.iterdir()))

    with ExitStack() as crowd:
        peers = [crowd.enter_context(socket.create_connection((f"{NET}.1", 7946), PATIENCE_S)) for _ in range(50)]
        while peers[-1].recv(100):  # until the host has closed the last one
            pass
    within("the host has closed them all", lambda: len(list(descriptors.iterdir())) == idle)

    start(stage, 2, key, 1)
    expect(stage, 1, "member-join n2")


def bad_arguments_are_named(stage):
    key, own = new_key(32), f"{NET}.1"
    for given_key, words, named in [("", ["n", own, own], "CLUSTER_KEY"), (new_key(33), ["n", own, own], "CLUSTER_KEY"),
                                    (key, ["", own, own], "name"), (key, ["n", "::1", own], "::1"), (key, ["n", own, "seed"], "seed")]:
        done = call([HOST, *words], env={"CLUSTER_KEY": given_key}, timeout=PATIENCE_S)
        assert done.returncode == 1 and named in done.stderr, done

    start(stage, 1, key, 1)
    expect(stage, 1, "member-join n1")
    assert f"{own}: Address already in use" in call([HOST, "n", own, own], env={"CLUSTER_KEY": key}, timeout=PATIENCE_S).stderr


with tempfile.TemporaryDirectory() as built:
    HOST = build(built)
    play([members_meet_talk_leave_and_fail, it_admits_members_with_its_key_only, it_recovers_from_more_connections_than_it_has_slots,
          bad_arguments_are_named])
