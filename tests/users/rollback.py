# SPDX-License-Identifier: MIT
"""A single host is upgraded, drained and rolled back. No other member can repair what a version fails to read."""
from pathlib import Path

from scene import BUILD, LAST_RELEASE, Agent, expect, lines_of, need, play, soon, with_data


def change(agent, step):
    need("it is ready", agent.is_ready)
    agent.run("kv", "put", f"app/{step}", "1")
    agent.run("service", "register", step, "--port", "80")
    agent.run("tags", "--set", f"{step}=1")
    agent.run("event", "--coalesce=false", step)
    Path(f"{step}.conf").write_text(step)
    agent.run("send", "--keep", f"{step}.conf")
    need("the handler runs", lambda: step in lines_of("n1.events"))


def check(agent, when, steps):
    expect(f"values {when}", soon(lambda: agent.values() == {f"app/{step}": "1" for step in steps}))
    expect(f"services {when}", soon(lambda: all(agent.providers(step) == ["n1"] for step in steps)))
    expect(f"tags {when}", all(f"{step}=1" in agent.run("members") for step in steps))
    expect(f"items {when}", soon(lambda: all(f"{step}.conf" in agent.run("items") for step in steps)))
    expect(f"events {when}", lines_of("n1.events"), steps)


def user():
    agent = Agent(1, *with_data("n1")).start(LAST_RELEASE)
    change(agent, "old")
    agent.stop()

    agent.start(BUILD)
    check(agent, "after the upgrade", ["old"])
    change(agent, "new")
    agent.run("maint")
    agent.stop()

    agent.start(LAST_RELEASE)
    need("it is ready", lambda: agent.values() is not None)
    expect("it stays drained", agent.providers("old"), [])
    agent.stop()
    agent.start(BUILD).run("maint", "--off")
    agent.stop()

    agent.start(LAST_RELEASE)
    check(agent, "after the rollback", ["old", "new"])


play(user)
