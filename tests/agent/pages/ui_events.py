#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The page's Spread and Timeline stay true through failures and restarts: ui_events.py PROGRAM [TEST…]. HEARSAY_SHOTS=FOLDER keeps screenshots.
import re
import signal
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from browser import Browser, Tab
from stage import NET, Agent, Stage, need, play, within

TIMELINE = "#timeline-lines"


def cluster(stage: Stage, size: int) -> list[Agent]:
    """n1, whose page is used, is the youngest."""
    agents = [Agent(stage, f"n{i}", i, "--retry-join", f"{NET}.{size}").start() for i in range(size, 0, -1)]
    within("all met", lambda: all(len(each.get("/v1/members")) == size for each in agents))
    return agents[::-1]


def page(stage: Stage, agent: Agent, view: str) -> Tab:
    tab = Tab(Browser(stage), f"{agent.web}/ui/#{view}")
    tab.resize(1280, 800)
    return tab


def click_event(tab: Tab, payload: str) -> None:
    tab.click("#tab-timeline")
    link = f"[...document.querySelectorAll('[data-event=user]')].find((e) => e.textContent.includes('“{payload}”'))?.querySelector('button')"
    within(f"the timeline has {payload}", lambda: tab.js(f"Boolean({link})"))
    tab.js(f"{link}.click()")


def shows_forgotten(tab: Tab) -> None:
    tab.shows("#spread-warning", "has forgotten the event deploy")
    assert not tab.text("#spread-detail, #spread-events [aria-selected=true]")


def spread_shows_the_clicked_event(stage: Stage) -> None:
    n1, n2 = cluster(stage, 2)
    tab = page(stage, n1, "timeline")
    n2.run("event --coalesce=false", "deploy", "first")
    tab.shows(TIMELINE, "first")
    within("gossip has ended", lambda: not any(n2.get("/v1/status")["queues"].values()))
    n1.stop(signal.SIGKILL)
    within("n1 has failed", lambda: "n1" in n2.run("members", "--status", "failed"))
    n1.start()
    within("n1 is back", lambda: len(n1.get("/v1/members")) == 2)
    n1.run("event --coalesce=false", "deploy", "second")

    click_event(tab, "second")
    tab.shows("#spread-detail", "2 of 2", "Sent by n1")
    click_event(tab, "first")
    shows_forgotten(tab)
    tab.shoot("forgotten")

    for i in range(100):
        n2.run("event --coalesce=false", f"later-{i}")
    within("the list has only later events", lambda: all(event["name"] != "deploy" for event in n1.get("/v1/spread")))
    click_event(tab, "second")
    tab.shows("#spread-events", "later-99")
    tab.shows("#spread-detail", "deploy: 2 of 2", "Sent by n1")
    assert not tab.errors, tab.errors


def spread_tells_apart_events_with_one_lamport_time(stage: Stage) -> None:
    """A lone agent counts from 1 after each start, and so does an agent that has not joined yet."""
    n1, n2 = Agent(stage, "n1", 1).start(), Agent(stage, "n2", 2).start()
    tab = page(stage, n1, "timeline")
    n1.run("event --coalesce=false", "deploy", "same")
    tab.shows(TIMELINE, "same")
    n1.stop(signal.SIGKILL)
    n1.start().run("event --coalesce=false", "deploy", "same")
    tab.counts("[data-event=user]", 2)
    tab.js("[...document.querySelectorAll('[data-event=user] button')].at(-1).click()")
    shows_forgotten(tab)

    n2.run("event --coalesce=false", "deploy", "other")
    n1.run("join --replay", n2.ip)
    within("n1 has both", lambda: [event["ltime"] for event in n1.get("/v1/spread")] == [1, 1])
    for payload, sender in (("other", "n2"), ("same", "n1")):
        click_event(tab, payload)
        tab.shows("#spread-note", f"Sent by {sender}")
        tab.counts("#spread-events [aria-selected=true]", 1)
    assert not tab.errors, tab.errors


def a_frozen_member_is_unconfirmed_until_it_returns(stage: Stage) -> None:
    n1, n2, n3, *_ = cluster(stage, 5)
    tab = page(stage, n1, "spread")
    n3.freeze()
    tab.shows("[data-event=member-failed] .diagnosis", "n3")
    n2.run("event", "deploy")
    tab.shows("#spread-word.suspect", "4 of 4 nodes that answered", "had 5 members", "Failed, so they have not confirmed it: n3.")
    tab.shows("#spread-nodes tr:first-child", "n3", "not confirmed")
    assert not re.search(r"\ball\b", tab.text("#spread-word, #spread-picture"))
    tab.shoot("missing")

    n3.thaw()
    tab.shows("#spread-word.alive", "5 of 5 nodes", "all after")
    tab.counts(f"{TIMELINE} .diagnosis", 0)
    assert "This began" not in tab.text(TIMELINE)
    assert not tab.errors, tab.errors


def the_timeline_goes_on_after_a_restart(stage: Stage) -> None:
    n1, n2, n3 = cluster(stage, 3)
    n1.register({"name": "web"})
    tab = page(stage, n1, "members")
    n2.run("event --coalesce=false", "before")
    tab.shows(TIMELINE, "event before")
    n1.stop(signal.SIGKILL)
    n2.run("event --coalesce=false", "meanwhile")
    within("n1's failure is a problem", lambda: all(any(p["about"] == "n1" for p in each.get("/v1/problems")["problems"]) for each in (n2, n3)))
    joined_ms = next(m["since_ms"] for m in n3.get("/v1/members") if m["name"] == "n2")
    within("n2 has some age", lambda: n3.get("/v1/status")["unix_ms"] - joined_ms > 10000)
    n1.flags += ["--replay"]
    n1.start()
    within("n1 hears both events again", lambda: sum(event["event"] == "user" for event in n1.get("/v1/timeline")["events"]) == 2)

    for _ in ("the page was open", "the page is opened afterwards"):
        tab.shows(TIMELINE, "n1 is back", "n1 failed", "meanwhile")
        about_n1 = lambda: [event for event, text in tab.each("[data-event^=problem]", "[e.dataset.event, e.innerText]") if "Member n1" in text]
        within("the problem is over", lambda: about_n1() == ["problem-end", "problem-begin"])
        assert tab.each("[data-event=user] button", "e.innerText") == ["meanwhile", "before"]
        seconds = lambda name: int(re.search(r"\d+", tab.text(f"[data-name={name}] .since"))[0])
        within("the others are older than n1", lambda: min(seconds("n2"), seconds("n3")) >= seconds("n1") + 8)
        tab.shoot("restarted")
        tab.js("document.body.hidden = true; location.reload()")
    assert not tab.errors, tab.errors


def the_failure_of_its_services_ends_too(stage: Stage) -> None:
    """An agent that has kept a service on disk records no change of it."""
    n2 = Agent(stage, "n2", 2).start()
    n1 = Agent(stage, "n1", 1, "--join", n2.ip, "--data-dir", str(stage.work / "data")).start()
    n1.register({"name": "web"})
    within("n2 knows web", lambda: n2.get("/v1/services")["services"])
    n1.stop()
    within("web is down", lambda: any(problem["id"].startswith("service") for problem in n2.get("/v1/problems")["problems"]))
    tab = page(stage, n1.start(), "timeline")

    newest = lambda kind: "".join(tab.each(f"[data-event^={kind}]", "e.innerText.includes('web') ? e.dataset.event + ' ' : ''")).split()[:1]
    tab.shows(TIMELINE, "web on n1 is down")
    within("the service and its problem have an end", lambda: newest("service") in (["service-back"], ["service-passing"]) and newest("problem") == ["problem-end"])
    assert not tab.errors, tab.errors


need("chromium")
play([spread_shows_the_clicked_event, spread_tells_apart_events_with_one_lamport_time, a_frozen_member_is_unconfirmed_until_it_returns,
      the_timeline_goes_on_after_a_restart, the_failure_of_its_services_ends_too])
