#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# An item of many pieces arrives intact between agents with a key: encrypted.py PROGRAM
import os
import sys

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import Agent, Stage, play, within

KEY = "A" * 22 + "=="


def a_large_item_arrives(stage: Stage) -> None:
    a = Agent(stage, "a", 1, "--encrypt", KEY, "--items-dir", str(stage.work / "a")).start()
    b = Agent(stage, "b", 2, "--encrypt", KEY, "--items-dir", str(stage.work / "b"), "--join", a.ip).start()
    within("a knows b", lambda: b.ip in a.run("members"))

    content = os.urandom(9 << 20)
    (stage.work / "app").write_bytes(content)
    a.run("send", str(stage.work / "app"))
    assert (stage.work / "b/app").read_bytes() == content


play([a_large_item_arrives])
