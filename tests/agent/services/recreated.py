#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# A single container that is recreated on its volume has a new name. Its store still has the services of its former names.
import json
import sys
import time

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import Agent, Stage, play, within

NAMES_KEPT = 16


def expect_first_run(stage: Stage, name: str) -> None:
    """With this interval, a wait for other nodes would last 65 s."""
    config, state = stage.work / "web.json", stage.work / f"{name}.state"
    config.write_text(json.dumps({"services": [{"name": "web", "port": 80}], "retry_interval": "60s"}))
    agent = Agent(stage, name, 1, "--data-dir", f"{stage.work}/data", "--config-file", str(config),
                  "--event-handler", f"service:web=cat >{state}").start()

    began = time.monotonic()
    within(f"the handler of {name} runs", state.exists)
    assert time.monotonic() - began < 50, f"{name} has waited for other nodes"

    agent.stop()
    assert [instance["node"] for instance in json.loads(state.read_text())["services"]] == [name]


def a_watch_handler_does_not_wait_for_former_names(stage: Stage) -> None:
    for name in "a", "b", "c":
        expect_first_run(stage, name)

    (stage.work / "data/names").write_text("".join(f"later-{number}\n" for number in range(NAMES_KEPT)))
    expect_first_run(stage, "d")


play([a_watch_handler_does_not_wait_for_former_names])
