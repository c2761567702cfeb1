#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# A check keeps its state when the host lacks ports or processes, in a network of the test's own. shortages.py PROGRAM [TEST…]
import json
import socket
import sys
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from own_host import enter
from stage import Agent, Stage, play, within


def a_lack_of_ports_blames_no_service_over_ipv6(stage: Stage) -> None:
    ports = Path("/proc/sys/net/ipv4/ip_local_port_range")
    stage.enter_context(socket.create_server(("::1", 8080), family=socket.AF_INET6, backlog=4096))
    stage.enter_context(socket.create_server(("::", 20000), family=socket.AF_INET6, dualstack_ipv6=True))
    a = Agent(stage, "a", 1).start()
    a.register({"name": "web", "check": {"tcp": "[::1]:8080", "interval": "200ms", "timeout": "10m"}})
    within("it passes", lambda: "is passing" in a.log.read_text())

    stage.callback(ports.write_text, ports.read_text())
    ports.write_text("20000 20000")
    within("it says so", lambda: "checks-blocked" in a.log.read_text())
    assert "is critical" not in a.log.read_text()


def an_address_that_the_host_cannot_reach_is_critical(stage: Stage) -> None:
    switch = Path("/proc/sys/net/ipv6/conf/lo/disable_ipv6")
    stage.callback(switch.write_text, "0")
    switch.write_text("1")
    a = Agent(stage, "a", 1).start()
    a.register({"name": "web", "check": {"tcp": "[::1]:8080", "initial": "passing"}})
    within("it fails", lambda: "is critical" in a.log.read_text())


def a_script_file_that_cannot_fork_keeps_its_state(stage: Stage) -> None:
    """A limit of processes does not bind root, so the script says what dash would."""
    script, config = stage.work / "check", stage.work / "services.json"
    script.write_text('#!/bin/sh\n[ ! -e "$0.crowded" ] || { echo "$0: 2: Cannot fork"; exit 2; }\n')
    script.chmod(0o700)
    config.write_text(json.dumps({"service": {"name": "db", "check": {"args": [str(script)], "interval": "200ms", "timeout": "10m"}}}))
    a = Agent(stage, "a", 1, "--config-file", str(config)).start()
    within("it passes", lambda: "is passing" in a.log.read_text())

    (stage.work / "check.crowded").touch()
    within("it says so", lambda: "checks-blocked" in a.log.read_text())
    assert "is critical" not in a.log.read_text()


enter("ip link set lo up && ip -6 address show dev lo | grep -q ::1", needs_root=False)
play([a_lack_of_ports_blames_no_service_over_ipv6, an_address_that_the_host_cannot_reach_is_critical,
      a_script_file_that_cannot_fork_keeps_its_state])
