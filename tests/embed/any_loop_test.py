#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Runs examples/any_loop.c in an encrypted cluster: a late seed, a leave and a crash. Argument: that example.
# Runs without: iproute2
import base64
import os
import subprocess
import sys
from typing import Any

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import NET, PATIENCE_S, Stage, play, within

KEY = base64.b64encode(os.urandom(32)).decode()


def start(stage: Stage, number: int) -> "subprocess.Popen[Any]":
    member = stage.spawn(f"n{number}", [sys.argv[1], f"n{number}", f"{NET}.{number}", f"{NET}.3"], {"CLUSTER_KEY": KEY})
    within(f"n{number} runs", lambda: f"member-join n{number}" in lines(stage, number))
    return member


def lines(stage: Stage, number: int) -> list[str]:
    return (stage.work / f"n{number}.log").read_text().splitlines()


def members_meet_leave_and_fail(stage: Stage) -> None:
    first, second, seed = (start(stage, number) for number in (1, 2, 3))
    joins = {f"member-join n{number}" for number in (1, 2, 3)}
    within("all meet through the seed that came last", lambda: all(set(lines(stage, number)) == joins for number in (1, 2, 3)))

    second.terminate()
    assert second.wait(PATIENCE_S) == 0
    within("n2 has left", lambda: "member-leave n2" in lines(stage, 1))

    seed.kill()
    within("n3 has failed", lambda: "member-failed n3" in lines(stage, 1))

    first.terminate()
    assert first.wait(PATIENCE_S) == 0


play([members_meet_leave_and_fail])
