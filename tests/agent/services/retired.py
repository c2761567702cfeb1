#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# What the configuration has replaced or dropped does not return from the data directory. retired.py PROGRAM [TEST…]
import json
import signal
import sys
from typing import Any, Iterator

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import Agent, Stage, play

WEB = {"name": "web", "port": 81}


def configure(stage: Stage, *services: dict[str, Any]) -> None:
    (stage.work / "settings.json").write_text(json.dumps({"services": services}))


def agent_in(stage: Stage, folder: str) -> Agent:
    return Agent(stage, "a", 1, "--data-dir", str(stage.work / folder), "--config-file", str(stage.work / "settings.json"))


def restarts(stage: Stage, before: list[dict[str, Any]], between: list[dict[str, Any]], *commands: list[str]) -> Iterator[str]:
    """Runs the commands, changes the configuration, and changes it back while the agent is down. Yields its services then."""
    for way in "reload", "restart":
        configure(stage, *before)
        a = agent_in(stage, way).start()
        for command in commands:
            a.run(*command)
        a.stop()  # which leaves no journal behind

        if way == "reload":
            a.start()
            configure(stage, *between)
            a.run("reload")
            a.stop(signal.SIGKILL)
        else:
            configure(stage, *between)
            a.start().stop()

        configure(stage, *before)
        yield a.start().run("service checks", "--format", "json")
        a.stop()


def a_registration_ends_when_the_configuration_takes_over(stage: Stage) -> None:
    for services in restarts(stage, [], [WEB], ["service register", "web"], ["service register", "other"]):
        assert '"web"' not in services and '"other"' in services, services


def maintenance_ends_with_its_service(stage: Stage) -> None:
    for services in restarts(stage, [WEB], [], ["service maint", "web"]):
        assert '"passing"' in services and "maintenance" not in services, services


def a_heartbeat_ends_with_its_service(stage: Stage) -> None:
    for services in restarts(stage, [{**WEB, "checks": [{"ttl": "1h"}]}], [], ["service pass", "web"]):
        assert '"critical"' in services and '"passing"' not in services, services


def only_a_living_service_takes_its_maintenance_into_the_configuration(stage: Stage) -> None:
    configure(stage)
    a = agent_in(stage, "data").start()
    for name in "kept", "retired":
        a.run("service register", name)
        a.run("service maint", name, "--reason", f"reason of {name}")
    a.run("service deregister", "retired")

    configure(stage, {"name": "kept"}, {"name": "retired"})
    for how in signal.SIGKILL, signal.SIGTERM:
        a.stop(how)
        services = a.start().run("service checks", "--format", "json")
        assert "reason of kept" in services and "reason of retired" not in services, services


play([a_registration_ends_when_the_configuration_takes_over, maintenance_ends_with_its_service, a_heartbeat_ends_with_its_service,
      only_a_living_service_takes_its_maintenance_into_the_configuration])
