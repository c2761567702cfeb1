# SPDX-License-Identifier: MIT
"""A container runtime sends SIGTERM, and SIGKILL 10 s later. A handler that needs a minute is running."""
import signal

from scene import Agent, expect, lines_of, need, play, soon, timed

GRACE_S = 10


def user():
    seed = Agent(1, "--store").start()
    agent = Agent(2, "--store", "--data-dir", "data", "--join", seed.ip, "--event-handler", "member-join=echo run >>runs; sleep 60").start()
    need("the handler runs", lambda: agent.is_ready() and lines_of("runs"))
    expect("exit code of the image's health check", agent.code("info"), 0)
    agent.run("kv", "put", "app/mode", "fast")

    with timed("the stop"):
        expect("exit code of the agent", agent.stop(seconds=GRACE_S), 0)
    agent.stop(signal.SIGKILL)

    expect("the next container has the value", agent.starts() and soon(lambda: agent.values() == {"app/mode": "fast"}))


play(user)
