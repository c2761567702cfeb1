#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Each view of the agent's page in Firefox, at a desk and on a phone: ui_firefox.py PROGRAM. HEARSAY_SHOTS=FOLDER keeps screenshots.
# Runs without: chromium
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from firefox import Firefox
from stage import Agent, Stage, need, play

VIEWS = {"members": "zone=eu", "map": "Distance from this node", "timeline": "event deploy", "store": "app/port", "services": "web 1 of 1",
         "spread": "deploy: 2 of 2 nodes"}


def every_view(stage: Stage) -> None:
    n1 = Agent(stage, "n1", 1, "--http-token", "secret").start()
    n2 = Agent(stage, "n2", 2, "--join", n1.ip, "--tag", "zone=eu").start()
    n2.register({"name": "web", "port": 80})
    n2.run("kv put", "app/port", "5432")
    n2.run("kv put", "app/portal", "on")
    n2.run("event", "deploy")

    tab = Firefox(stage, n1.web)
    tab.shows("#ask", "Token required")
    tab.press(*"wrong", "Enter")
    tab.shows("#token-error", "Wrong token")
    tab.press(*"secret", "Enter")
    tab.shows("#link", "live")
    for width, height in ((360, 740), (1280, 800)):
        tab.resize(width, height)
        for number, (view, text) in enumerate(VIEWS.items(), 1):
            tab.press(str(number))
            tab.shows(f"#{view}-section", "n2" if view == "members" and width < 640 else text)
            tab.shoot(f"firefox-{width}-{view}")
            assert tab.js("document.documentElement.scrollWidth") <= width, f"{view} is wider than {width} px"

    tab.press("4", "/", *"PORT")
    tab.counts("#keys tr", 2)
    tab.press("ArrowDown", "Enter")
    tab.shows("#value-box", "5432", "Written by n2")
    tab.press("Tab")
    assert tab.js("document.activeElement.id") == "value"
    assert not tab.errors, tab.errors[:3]


need("firefox-esr")
play([every_view])
