#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# What an agent shows when it has reached a limit that was set far below its default.
#
#     tests/limits/full_tables.py build/hearsay [TEST]
import sys

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import Agent, Stage, play_side_by_side, within


def status_does_not_say_that_the_list_of_members_is_full(stage: Stage) -> None:
    """No rule for problems reads the counter drop_members_full, so only the metrics show it."""
    a = Agent(stage, "a", 1, "--set", "members_max=2").start()
    b = Agent(stage, "b", 2, "--join", a.ip).start()
    within("a knows b", lambda: b.ip in a.run("members"))
    c = Agent(stage, "c", 3, "--join", b.ip).start()

    within("a refuses c", lambda: a.get("/v1/status")["counters"]["drop_members_full"] > 0)
    assert c.ip not in a.run("members") and "members_max" not in a.call("status", "--all").stdout


play_side_by_side([status_does_not_say_that_the_list_of_members_is_full])
