#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Warnings at the start and the end of an agent. log_warnings.py PROGRAM [TEST…]
import resource
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import NET, Agent, Stage, play, within


def the_first_host_learns_what_to_do(stage: Stage) -> None:
    seeds = "--retry-join", f"{NET}.1", "--retry-join", f"{NET}.2"
    a = Agent(stage, "a", 1, *seeds).start()
    within("the advice", lambda: "If this is the first host, start the others" in a.log.read_text())

    Agent(stage, "b", 2, *seeds).start()
    within("the advice works", lambda: a.call("status", "--ready").returncode == 0)


def a_failed_last_write_of_the_tape_is_reported(stage: Stage) -> None:
    tape, room = stage.work / "tape", 50_000
    a = Agent(stage, "a", 1, "--record", str(tape))
    a.start().stop()
    assert "cannot write the tape" not in a.log.read_text()

    a.start().run("kv put", "key", "x" * room)
    within("the tape is longer than the log will be", lambda: tape.stat().st_size > room)
    resource.prlimit(a.process.pid, resource.RLIMIT_FSIZE, (room, room))
    a.run("kv put", "key", "last")
    a.stop()
    assert f"cannot write the tape {tape}: File too large; it is incomplete" in a.log.read_text()


play([the_first_host_learns_what_to_do, a_failed_last_write_of_the_tape_is_reported])
