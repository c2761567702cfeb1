#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# A leave hands the last writes over, or warns. STORE_EXAMPLE names the example program. The stories have the other situations.
import os
import signal
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import NET, PATIENCE_S, Agent, Stage, play_side_by_side, within

WARNING = "no member has confirmed"


def start_pair(stage: Stage, *flags: str) -> tuple[Agent, Agent]:
    a, b = (Agent(stage, f"n{i}", i, "--retry-join", f"{NET}.1", *flags).start() for i in (1, 2))
    within("both are ready", lambda: all(x.call("status", "--ready").returncode == 0 and x.run("members").count("alive") == 2 for x in (a, b)))
    return a, b


def a_write_without_eager_copies_survives_the_leave(stage: Stage) -> None:
    a, b = start_pair(stage, "--set", "store_eager=0", "--set", "store_interval_ms=10000")
    b.run("kv put", "job", "done")
    left = b.call("leave")
    assert left.returncode == 0 and left.stderr == "", left
    assert a.run("kv get", "job").strip() == "done"


def the_command_and_the_log_warn_of_an_unconfirmed_write(stage: Stage) -> None:
    a, b = start_pair(stage, "--set", "suspicion_mult=60")
    a.freeze()
    b.run("kv put", "job", "done")
    left = b.call("leave")
    assert left.returncode == 0 and f"{WARNING} its last writes" in left.stderr, left
    within("the log warns", lambda: f"{WARNING} the last writes" in b.log.read_text())


def a_program_warns_if_no_member_has_a_store(stage: Stage) -> None:
    seed = Agent(stage, "seed", 1)
    seed.flags.remove("--store")
    seed.start()
    log = stage.work / "program.log"
    program = stage.spawn(log, [os.environ["STORE_EXAMPLE"], "program", f"{NET}.2:7946", f"{seed.ip}:7946"])
    within("it has joined and written", lambda: "program " in seed.run("members") and "hello" in log.read_text())

    program.send_signal(signal.SIGINT)
    assert program.wait(PATIENCE_S) == 0
    assert f"{WARNING} the last writes" in log.read_text()


play_side_by_side(
    [
        a_write_without_eager_copies_survives_the_leave,
        the_command_and_the_log_warn_of_an_unconfirmed_write,
        a_program_warns_if_no_member_has_a_store,
    ]
)
