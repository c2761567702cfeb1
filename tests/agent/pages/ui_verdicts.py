#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The page shows no green for what is not well, and accuses no member wrongly: ui_verdicts.py PROGRAM [TEST…]. HEARSAY_SHOTS=FOLDER keeps
# screenshots.
import signal
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from browser import Browser, Tab
from stage import NET, Agent, need, play, within

TIMELINE = "#timeline-lines"


def cluster(stage, size):
    agents = [Agent(stage, f"n{i}", i, "--retry-join", f"{NET}.{size}", "--data-dir", str(stage.work / f"data-{i}")).start()
              for i in range(size, 0, -1)]
    within("all met", lambda: all(len(each.get("/v1/store")["peers"]) == size - 1 for each in agents))
    return agents[::-1]


def spread_follows_the_newest_event(tab, n2, n4):
    n2.run("event", "deploy", "v1")
    tab.shows("#spread-word.alive", "deploy: 4 of 4")
    n4.freeze()
    n2.run("event", "deploy", "v2")
    tab.shows("#spread-word.suspect", "deploy: 3 of 3 nodes that answered", "Failed, so they have not confirmed it: n4.")

    tab.click("#spread-events tr:nth-child(2) button")
    tab.shows("#spread-newer", "A newer event has arrived: deploy")
    tab.shows("#spread-word", "deploy: ")
    assert not tab.text("#spread-word.alive")


def the_store_remembers_a_frozen_replica(tab, n1, n4):
    n1.stop(signal.SIGKILL)
    n1.start().run("kv put", "key", "value")
    tab.open(f"{n1.web}/ui/?again#store")
    tab.shows("#tile-store.suspect", "3 of 4")
    tab.shows("#store-word.suspect", "2 of 3 other replicas")
    tab.shows("#peers tr:has(.suspect)", "n4")
    assert tab.each(".tile .note:not(#tile-unwell)", "e.scrollWidth <= e.clientWidth") == [True] * 5, "a tile cuts its note"
    n4.thaw()
    tab.shows("#tile-store.alive", "4 of 4")


def nothing_old_or_partial_is_green(stage):
    n1, n2, _, n4 = cluster(stage, 4)
    tab = Tab(Browser(stage), f"{n1.web}/ui/#spread")
    tab.resize(1280, 800)
    n2.run("event", "--large", "release", __file__)
    tab.shows("#spread-newer", "release at", "Large events cannot be traced")
    assert not tab.text("#spread-none")
    n2.run("event", "..")
    tab.shows("#spread-word.alive", "..: 4 of 4")
    n2.run("event", "--large", "release", __file__)
    tab.shows("#spread-newer", "This is an earlier event")
    assert not tab.text("#spread-word.alive")

    spread_follows_the_newest_event(tab, n2, n4)
    the_store_remembers_a_frozen_replica(tab, n1, n4)
    assert not tab.errors, tab.errors


def a_newcomer_gives_no_exact_age(stage, tab):
    """An agent without HTTP has no timeline to offer."""
    elder, newcomer = Agent(stage, "elder", 7), Agent(stage, "newcomer", 8).start()
    elder.flags = [flag for flag in elder.flags if flag not in ("--http-addr", f"{elder.ip}:7380")]
    elder.start()
    within("it has been alone for a while", lambda: newcomer.get("/v1/status")["unix_ms"] - newcomer.get("/v1/timeline")["started_ms"] > 1500)
    newcomer.run("join", elder.ip)
    tab.open(f"{newcomer.web}/ui/")
    tab.shows("[data-name=elder] .since", "≥")


def nobody_is_accused_wrongly(stage):
    n1, n2, n3, n4 = agents = cluster(stage, 4)
    n2.run("event", "deploy")
    within("all have it", lambda: all(each.get("/v1/spread") for each in agents))
    within("gossip has ended", lambda: not any(each.get("/v1/status")["queues"]["events"] for each in agents))
    n2.stop(signal.SIGKILL)
    n2.start()
    n3.run("leave")
    n5 = Agent(stage, "n5", 5, "--join", n1.ip).start()

    tab = Tab(Browser(stage), f"{n1.web}/ui/#spread")
    tab.shows("#spread-word", "deploy: 2 of 2", "Restarted since, so they cannot tell: n2.", "Joined later: n5.")
    assert "issing" not in tab.text("#spread-detail") and not tab.text("#spread-word:is(.alive, .suspect)")
    tab.shows(TIMELINE, "n2 restarted")
    tab.shoot("restarted-since")

    n6 = Agent(stage, "n6", 6, "--join", n5.ip).start()
    tab.open(f"{n6.web}/ui/#members/n3")
    tab.shows("#why", "had left before this node met it")
    tab.shows(TIMELINE, "n3 left")
    assert not tab.text("#why .failed") and not any("n3" in text for text in tab.each(f"{TIMELINE} .failed", "e.innerText"))

    a_newcomer_gives_no_exact_age(stage, tab)
    assert not tab.errors, tab.errors


need("chromium")
play([nothing_old_or_partial_is_green, nobody_is_accused_wrongly])
