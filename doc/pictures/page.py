#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Takes the picture of the agent's page: page.py PROGRAM. Seven real agents meet, and one is killed. It uses the helpers of tests/lib, and
# writes page.png into the folder that HEARSAY_SHOTS names.
import signal
import subprocess
import sys

from browser import Browser, Tab
from stage import NET, Agent, Stage, within

NAMES = ["web-1", "web-2", "web-3", "db-1", "db-2", "cache-1", "cache-2"]
PROBES = 30  # until the map and the small charts have something to show

with Stage() as stage:
    key = stage.work / "key"
    key.touch(0o600)
    agents = []
    for number, name in enumerate(NAMES, 1):
        role, zone = name.split("-")[0], ["ams", "fra"][number % 2]
        agents.append(Agent(stage, name, number, "--tag", f"role={role}", "--tag", f"zone={zone}", "--retry-join", f"{NET}.1",
                            "--encrypt", f"@{key}"))
    key.write_text(subprocess.check_output([sys.argv[1], "keygen"], text=True))
    for agent in agents:
        agent.start().register({"name": agent.name.split("-")[0], "port": 8080})

    tab = Tab(Browser(stage), f"{agents[0].web}/ui/")
    tab.resize(1440, 1100)  # with room for the map
    tab.shows("#counts", f"all {len(NAMES)}")
    agents[1].run("event", "deploy", "v2")
    within("some probes", lambda: any(int(word) >= PROBES for word in tab.text("#tile-probes").split() if word.isdigit()))

    agents[-1].stop(signal.SIGKILL)
    tab.shows("#timeline-lines", "cache-2 failed", "is gone")
    tab.shows("#timeline-lines .diagnosis", "cache-2")
    tab.shows("#tile-services", "1 unhealthy")
    tab.shows("#tile-store-box", "6 of 7")
    tab.shows("body", "force-leave cache-2")
    tab.shoot("page")
