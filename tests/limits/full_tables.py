#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# What an agent shows when it has reached a limit that was set far below its default.
#
#     tests/limits/full_tables.py build/hearsay [TEST]
import re
import sys

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import Agent, Stage, play_side_by_side, within


def a_full_store_repeats_a_repair_that_stores_nothing(stage: Stage) -> None:
    """Repair counts an entry as moved when it arrives, and the store refuses it only afterwards. So the trees never agree."""
    a = Agent(stage, "a", 1).start()
    for number in range(8):
        a.run("kv put", f"key{number}", "value")
    b = Agent(stage, "b", 2, "--join", a.ip, "--set", "store_entries_max=3").start()

    within("b logs repairs that moved entries", lambda: len(re.findall(r"repair with a: .* [1-9]\d* moved", b.log.read_text())) >= 4)
    assert b.get("/v1/status")["store"]["entries"] == 3
    within("the problem names the true cause", lambda: "store-full" in b.call("status", "--all").stdout)

    b.stop()
    b.flags[-1] = "store_entries_max=8"
    b.start()
    within("a higher limit helps", lambda: b.call("kv list").stdout.count("key") == 8)


def status_does_not_say_that_the_list_of_members_is_full(stage: Stage) -> None:
    """No rule for problems reads the counter drop_members_full, so only the metrics show it."""
    a = Agent(stage, "a", 1, "--set", "members_max=2").start()
    b = Agent(stage, "b", 2, "--join", a.ip).start()
    within("a knows b", lambda: b.ip in a.run("members"))
    c = Agent(stage, "c", 3, "--join", b.ip).start()

    within("a refuses c", lambda: a.get("/v1/status")["counters"]["drop_members_full"] > 0)
    assert c.ip not in a.run("members") and "members_max" not in a.call("status", "--all").stdout


play_side_by_side([a_full_store_repeats_a_repair_that_stores_nothing, status_does_not_say_that_the_list_of_members_is_full])
