# SPDX-License-Identifier: MIT
"""The devices are upgraded before their hub. One of them hangs, and later returns."""
import base64
import os
from pathlib import Path

from scene import LAST_RELEASE, Agent, expect, need, play, soon, timed


def user():
    Path("key").touch(0o600)
    Path("key").write_bytes(base64.b64encode(os.urandom(32)))
    hub = Agent(1, "--encrypt", "@key", "--tag", "hearsay_hub=1").start(LAST_RELEASE)
    devices = [Agent(number, "--encrypt", "@key", "--advertise", "none", "--retry-join", hub.ip).start() for number in (2, 3, 4)]
    victim, *others = everybody = [*devices, hub]
    need("all have met", lambda: all(len(agent.alive()) == 4 for agent in everybody))

    victim.freeze()
    with timed("the detection of a device"):
        expect("all notice the failure", soon(lambda: all(victim.name not in agent.alive() for agent in others)))
    expect("nobody else has failed", all(len(agent.alive()) == 3 for agent in others))

    victim.thaw()
    expect("the device returns", soon(lambda: all(len(agent.alive()) == 4 for agent in everybody)))


play(user)
