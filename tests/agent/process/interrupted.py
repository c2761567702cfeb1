#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Stops that do not go as planned. interrupted.py PROGRAM [TEST…]
import signal
import sys
import time

from scripted import MIXED, SLOW, Host, expect
from stage import PATIENCE_S, Agent, Stage, call, play_side_by_side, within

LEAVE_LIMIT_S = 8.5


def begin_a_slow_leave(stage: Stage, *flags: str) -> Agent:
    a = Agent(stage, "a", 1, *flags).start()
    b = Agent(stage, "b", 2, "--join", a.ip).start()
    within("a knows b", lambda: b.ip in a.run("members"))

    b.freeze()
    a.process.send_signal(signal.SIGINT)
    within("the leave has begun", lambda: "requesting graceful leave" in a.log.read_text(), pause_s=0.01)
    return a


def a_second_interrupt_ends_the_leave_at_once(stage: Stage) -> None:
    a = begin_a_slow_leave(stage, "--set", "leave_propagate_ms=600000")
    a.process.send_signal(signal.SIGINT)
    assert a.process.wait(PATIENCE_S) == 1 and "interrupted again while leaving" in a.log.read_text()
    a.start()


def a_leave_that_a_pause_has_delayed_ends_with_a_warning(stage: Stage) -> None:
    a = begin_a_slow_leave(stage)
    a.freeze()
    time.sleep(LEAVE_LIMIT_S)
    a.thaw()
    assert a.process.wait(PATIENCE_S) == 0 and "nobody has confirmed the leave in time" in a.log.read_text()


def a_sleeping_script_is_not_blamed_for_a_signal_whose_sender_is_gone(stage: Stage) -> None:
    """So its event runs again. The agent is frozen until the sender and its session have ended."""
    a = Host(stage, f"user={SLOW}").start_slow_script(**MIXED)
    within("the script waits", lambda: "->" in call(["grep", f":{(stage.work / 'gate').stat().st_ino} ", "/proc/locks"]).stdout)

    a.freeze()
    call(["sh", "-c", f"kill {a.process.pid}"], start_new_session=True)
    a.thaw()
    assert a.process.wait(PATIENCE_S) == 0

    a.open_gate()
    a.start()
    expect("slow", "slow", "end")


play_side_by_side([a_second_interrupt_ends_the_leave_at_once, a_leave_that_a_pause_has_delayed_ends_with_a_warning,
                   a_sleeping_script_is_not_blamed_for_a_signal_whose_sender_is_gone])
