#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# An agent with a key loads OpenSSL for a large item, and only then: encrypted.py PROGRAM
import os
import sys
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import Agent, Stage, play, within

KEY = "A" * 22 + "=="


def has_openssl(agent: Agent) -> bool:
    return "libcrypto" in Path(f"/proc/{agent.process.pid}/maps").read_text()


def a_large_item_arrives_with_the_fast_cipher(stage: Stage) -> None:
    a = Agent(stage, "a", 1, "--encrypt", KEY, "--items-dir", str(stage.work / "a")).start()
    b = Agent(stage, "b", 2, "--encrypt", KEY, "--items-dir", str(stage.work / "b"), "--join", a.ip).start()
    within("a knows b", lambda: b.ip in a.run("members"))

    def send(size: int) -> None:
        content = os.urandom(size)
        (stage.work / "app").write_bytes(content)
        a.run("send", str(stage.work / "app"))
        assert (stage.work / "b/app").read_bytes() == content

    send(1 << 20)
    assert not has_openssl(a) and not has_openssl(b)

    send(9 << 20)
    within("both have loaded OpenSSL", lambda: has_openssl(a) and has_openssl(b))
    send(9 << 20)


play([a_large_item_arrives_with_the_fast_cipher])
