# SPDX-License-Identifier: MIT
"""Agents run with the memberlist personality. One crashes, and starts again at another address."""
import signal
import time

from scene import NET, Agent, cluster, expect, need, play, soon, timed

FLAGS = ("--protocol-personality", "memberlist")


def user():
    *others, victim = cluster(3, lambda name: FLAGS)
    victim.stop(signal.SIGKILL)
    need("it has failed", lambda: all("n3" not in a.run("members", "--status", "alive|suspect") for a in others))
    time.sleep(2)  # a name stays reserved for dead_reclaim_ms

    moved = Agent(3, *FLAGS, "--join", others[0].ip, bind=f"{NET}.9").start()
    with timed("the return"):
        expect("it is back within 15 s", soon(lambda: others[0].alive().get("n3") == f"{NET}.9", 15))
    expect("exit code of leave", moved.code("leave"), 0)


play(user)
