#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# What becomes of scripts, events and answers when an agent stops: the table in doc/reference/handlers.md.
import os
import shlex
import shutil
import signal
import subprocess
import sys
from contextlib import suppress
from pathlib import Path

from scripted import GATE, MIXED, PROGRAM, SAY, SLOW, Host, expect, expect_only, is_alive, kill_all_in, play_all, test, words, write_program
from stage import Agent, within


@test
def exit_code_255_during_a_stop_is_an_end(stage):
    a = Host(stage, f"user={SLOW}; exit 255").start_slow_script()
    a.begin_stop()
    a.open_gate()
    assert a.process.wait() == 0 and "was killed" not in a.log.read_text()
    a.start().send("next")
    expect("slow", "end", "next")


@test
def exit_code_255_of_an_orphan_is_an_end(stage):
    a = Host(stage, f"user,events-missed={SLOW}; exit 255").start_slow_script()
    a.stop_at_once()
    a.open_gate()
    a.start().send("next")
    expect("slow", "end", "next")


def finish_after_a_reload(stage, stop) -> None:
    a = Host(stage, f"user,events-missed={SLOW}").start_slow_script()
    a.reload(f"user,events-missed={SLOW} #2")
    a.send("next")
    within("the reload is noted", lambda: "was" in words("data/handlers.lock"))
    stop(a)
    a.start().reload(f"user,events-missed={SLOW} #3")
    a.stop()
    a.open_gate()
    a.start()
    expect("slow", "end", "next")


@test
def an_orphan_finishes_after_a_reload_and_a_stop(stage):
    finish_after_a_reload(stage, Host.stop_at_once)


@test
def an_orphan_finishes_after_a_reload_and_a_crash(stage):
    finish_after_a_reload(stage, Host.crash)


play_all()
