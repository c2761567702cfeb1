# SPDX-License-Identifier: MIT
"""An absent member brings back a key whose deletion marker 0.7.0 has forgotten, although it returns before its own upgrade.

The member stops right after the key was written. Run this in an empty folder: old_deletes.py BUILD BUILD_OF_0.7.0
Name 0.7.0 twice to see that it does the same alone. Like the scripts in tests/users/, it prints its results as lines of JSON.
"""
import sys
from pathlib import Path

sys.path[1:1] = [f"{sys.path[0]}/../lib", f"{sys.path[0]}/../users"]
from aged_clock import AGENT_FLAGS, DAY, AgedClock
from scene import BUILD, LAST_RELEASE, Agent, expect, need, play, soon, with_data


def await_members(agents: list[Agent]) -> None:
    need("all see each other", lambda: all(agent.is_ready() and len(agent.alive()) == len(agents) for agent in agents))


def user() -> None:
    clock = AgedClock(Path.cwd())
    seeds = [f"--retry-join={Agent(number).ip}" for number in (1, 2)]
    agents = [Agent(number, *with_data(f"n{number}"), *seeds, *AGENT_FLAGS, inside=clock.boot(number)).start(LAST_RELEASE)
              for number in (1, 2, 3)]
    first, second, absent = agents
    await_members(agents)

    first.run("kv", "put", "--copies=3", "app/deleted", "old")
    absent.stop()
    await_members([first, second])

    first.run("kv", "delete", "app/deleted")
    for _ in range(3):
        clock.skip(6 * DAY, steps=5)
        first.run("kv", "put", "app/other", "lets the disks drop old markers")

    for agent in first, second:
        agent.stop()
        agent.start(BUILD)
        await_members([first, second])

    absent.start(LAST_RELEASE)
    await_members(agents)
    expect("the deleted key is back", soon(lambda: "app/deleted" in (first.values() or {})))


play(user)
