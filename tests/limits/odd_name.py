#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# `doctor` counts a failed member twice if its name is not UTF-8. Reports are JSON, in which put_json_text of src/core/diagnosis/diagnosis.c
# writes such bytes as Latin-1. So the name in a report differs from the name in a view, and doctor takes them for two members.
#
#     tests/limits/odd_name.py build/hearsay [TEST]
import os
import signal
import sys

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import Agent, Stage, call, play, within


def doctor_counts_a_failed_member_twice(stage: Stage) -> None:
    a = Agent(stage, "a", 1).start()
    odd = Agent(stage, os.fsdecode(b"n\xff"), 2, "--join", a.ip).start()

    def first_words() -> str:
        return " ".join(call([sys.argv[1], "doctor", a.ip], errors="replace").stdout.split()[:4])

    within("doctor counts both members", lambda: first_words() == "2 of 2 members")
    odd.stop(signal.SIGKILL)
    within("doctor counts a third member", lambda: first_words() == "1 of 3 members")


play([doctor_counts_a_failed_member_twice])
