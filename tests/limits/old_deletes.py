# SPDX-License-Identifier: MIT
"""An absent member brings back a key whose deletion marker 0.7.0 has forgotten, although it returns before its own upgrade.

Run it in an empty folder: old_deletes.py BUILD BUILD_OF_0.7.0 AGE_S STAY_S
The key is written when the cluster is AGE_S old, and the member stops STAY_S later. Name 0.7.0 twice to see that release alone.
The key returns with "3600 0" and "0 20", but not with "3600 20". The script asserts nothing, and reports in lines of JSON.
"""
import sys
import time
from pathlib import Path

sys.path[1:1] = [f"{sys.path[0]}/../lib", f"{sys.path[0]}/../users"]
from aged_clock import AGENT_FLAGS, DAY, AgedClock
from scene import BUILD, LAST_RELEASE, Agent, need, note, play, soon, with_data

AGE_S, STAY_S = int(sys.argv[3]), int(sys.argv[4])
REPAIR_S = 12


def await_members(agents: list[Agent]) -> None:
    need("all see each other", lambda: all(agent.is_ready() and len(agent.alive()) == len(agents) for agent in agents))


def user() -> None:
    clock = AgedClock(Path.cwd())
    seeds = [f"--retry-join={Agent(number).ip}" for number in (1, 2)]
    agents = [Agent(number, *with_data(f"n{number}"), *seeds, *AGENT_FLAGS, inside=clock.boot(number)).start(LAST_RELEASE)
              for number in (1, 2, 3)]
    first, second, absent = agents
    await_members(agents)

    clock.skip(AGE_S)
    first.run("kv", "put", "--copies=3", "app/deleted", "old")
    time.sleep(STAY_S)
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
    note("the deleted key is back", soon(lambda: "app/deleted" in (first.values() or {}), REPAIR_S))


play(user)
