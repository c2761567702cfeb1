# SPDX-License-Identifier: MIT
"""A script runs `hearsay leave`, sleeps for a second, and starts the agent again. A handler that needs a minute is running."""
import time

from scene import Agent, exit_code, expect, lines_of, need, play, soon, timed


def user():
    seed = Agent(1).start()
    agent = Agent(2, "--join", seed.ip, "--event-handler", "user=echo run >>runs; sleep 60").start()
    need("it joins", lambda: len(seed.alive()) == 2 and agent.is_ready())
    seed.run("event", "--coalesce=false", "backup")
    need("the handler runs", lambda: lines_of("runs"))

    with timed("hearsay leave"):
        expect("exit code of leave", agent.code("leave"), 0)
    time.sleep(1)
    first = agent.process
    agent.launch()

    expect("exit code of the first agent", exit_code(first), 0)
    soon(lambda: agent.process.poll() is not None or agent.answers() and len(seed.alive()) == 2)
    expect("the new agent runs", agent.process.poll() is None and agent.answers())


play(user)
