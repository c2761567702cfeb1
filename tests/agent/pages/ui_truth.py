#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The page says what the commands say, and stays true when its agent is gone: ui_truth.py PROGRAM [TEST…]. HEARSAY_SHOTS=FOLDER keeps
# screenshots.
import signal
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from browser import Browser, Tab
from stage import NET, PATIENCE_S, Agent, need, play, within

PHONE = (360, 740)
TTL = [{"ttl": "1h", "initial": "passing"}]


def cluster(stage, *roles):
    agents = [Agent(stage, f"n{i}", i, "--retry-join", f"{NET}.1", "--data-dir", str(stage.work / f"data-{i}"), "--tag", f"role={role}").start()
              for i, role in enumerate(roles, 1)]
    within("all met", lambda: all(len(each.get("/v1/store")["peers"]) == len(roles) - 1 for each in agents))
    return agents


def page(stage, agent, place, size=(1280, 800)):
    tab = Tab(Browser(stage), f"{agent.web}/ui/#{place}")
    tab.resize(*size)
    return tab


def go(tab, place):
    tab.js(f"location.hash = '#{place}'")


def is_on_top(tab, selector):
    corners = "(r => [[r.left + 9, r.top + 3], [r.right - 9, r.bottom - 3]])(e.getBoundingClientRect())"
    return tab.each(selector, f"{corners}.every((point) => document.elementFromPoint(...point) === e)") == [True]


def a_member_that_dies_after_an_event_is_not_missing(stage):
    n1, n2, n3 = cluster(stage, "web", "webproxy", "db")
    n2.run("event", "deploy")
    within("all have it", lambda: n1.get("/v1/spread") and n3.get("/v1/spread"))
    n2.stop(signal.SIGKILL)

    tab = page(stage, n1, "timeline")
    tab.shows("#timeline-lines", "n2 failed")
    tab.click("[data-event=user] button")
    verdict = "Failed, so they have not confirmed it: n2."
    tab.shows("#spread-word", "2 of 2 nodes that answered", verdict)
    assert verdict in n1.run("spread") and "issing" not in tab.text("#spread-detail") and "sender is unknown" not in tab.text("#spread-note")
    tab.resize(*PHONE)
    tab.shoot("phone-spread")
    assert tab.each("#spread-list", "e.scrollWidth <= e.clientWidth") == [True] and "Last relay" in tab.text("#spread-list")

    tab.resize(1280, 800)
    for search, names in (("role=web", "n1"), ("ROLE=webproxy", "n2"), ("role= n3", "n3"), ("webp", "n2")):
        go(tab, f"members?q={search}")
        within(f"{search} finds {names}", lambda: tab.each("#member-rows tr", "e.dataset.name") == [names])
    go(tab, "members/n2")
    tab.shows("#why", "failed")
    tab.shoot("member-open")
    assert tab.each("#timeline-lines", "e.clientHeight")[0] >= 150

    n1.stop()
    n1.start()
    go(tab, "spread")
    tab.shows("#spread-none", "no event since it started")
    assert not tab.errors, tab.errors


def the_top_has_the_first_line_of_status(stage):
    n1, n2 = cluster(stage, "web", "cache")
    n2.register({"name": "cache"})
    tab = page(stage, n1, "timeline?kind=failures")
    tab.shows("#problem-count.good", "no problems")

    n2.run("service maint", "cache", "--reason", "repair")
    tab.shows("#problems", "Worth a look: no healthy instance of cache")
    assert tab.text("#problems") == n1.run("status").splitlines()[0] and tab.text("#problem-count.warn") == "worth a look"
    tab.shoot("worth-a-look")

    n2.run("service maint", "cache", "--off")
    n2.run("service drain", "cache", "--delay", "1s", "--", "true")
    tab.shows("#problem-count.good", "no problems")
    assert "cache" not in tab.text("#timeline-lines"), "a good drain is no failure"

    assert n2.call("service drain", "cache", "--delay", "1s", "--", "false").returncode != 0
    tab.shows("#timeline-lines", "cache on n2 is critical", "drain")
    tab.shows("#problem-count.bad", "1 problem")
    tab.shows("#problems", "cache")
    assert n1.call("status").returncode == 1
    tab.shoot("failed-drain")
    assert not tab.errors, tab.errors


def a_stale_page_shows_its_last_state(stage):
    n1, n2 = cluster(stage, "web", "db")
    n2.register({"name": "shop", "checks": TTL}, {"name": "postgres", "checks": TTL})
    n2.run("kv put", "old", "value")
    n2.run("service fail", "shop", "--note", "out of memory")
    tab = page(stage, n1, "store?key=old", PHONE)
    tab.shows("#value", "value")
    go(tab, "services")
    tab.shows("#service-names", "out of memory")

    go(tab, "members")
    n2.run("kv delete", "old")
    n2.run("event", "deploy")
    n2.run("service pass", "shop")
    n2.run("service fail", "postgres", "--note", "disk is full")
    within("the tile names only postgres", lambda: tab.text("#tile-unwell") == "postgres")
    tab.js("performance.clearResourceTimings()")
    within("the page has asked for all again", lambda: all(
        tab.js(f"performance.getEntriesByName('{n1.web}/v1/{path}').length") >= 2 for path in ("store", "spread/")))
    n1.stop(signal.SIGKILL)
    tab.shows("#silence", "has not answered since")

    go(tab, "services")
    tab.shows("#service-names", "postgres 0 of 1", "disk is full", "shop 1 of 1")
    assert "out of memory" not in tab.text("#service-names")
    go(tab, "spread")
    tab.shows("#spread-events", "deploy")
    go(tab, "store?key=old")
    tab.shows("#keys-none, #value-note", "the keys are unknown", "the value is unknown")

    for size in (PHONE, (750, 342), (1280, 800)):
        tab.resize(*size)
        for place, y in (("members/n2", 0), ("store", 0), ("store", 400), ("store", 9999)):
            go(tab, place)
            tab.js(f"scrollTo(0, {y})")
            assert is_on_top(tab, "#silence"), (size, place, y)
        tab.shoot(f"stale-{size[0]}")
    assert not tab.errors, tab.errors


def the_store_shows_the_keys_of_the_user(stage):
    n1, n2 = cluster(stage, "web", "web")
    for i in range(55):
        for each in n1, n2:
            each.run("gauge set", f"load-{i}", "1")
    n1.run("counter add", "visits", "1")
    n1.run("kv put", "größe", "1")
    tab = page(stage, n1, "store", PHONE)
    tab.shows("#keys-hidden", "counters and gauges", "_counter/ or _gauge/")
    assert tab.each("#keys .link", "e.innerText") == ["größe"]
    tab.js("document.getElementById('keys-part').scrollIntoView()")
    tab.shoot("phone-store")
    assert min(tab.each("#keys .link, .chip", "e.offsetHeight")) >= 40

    tab.click("#keys .link")
    tab.shows("#value", "1")
    n1.run("kv delete", "größe")
    tab.shows("#value-box", "größe This key does not exist")
    go(tab, "store?prefix=_gauge/")
    tab.shows("#keys", "_gauge/load-0/")
    assert not tab.errors, tab.errors


def a_member_that_stays_down_is_counted(stage):
    agents = cluster(stage, "web", "web", "web")
    within("all have noted n3", lambda: all(book.exists() and "n3" in book.read_text() for book in (stage.work / f"data-{i}/addresses" for i in (1, 2))))
    for each in agents:
        each.freeze()
    for each in agents:
        each.stop(signal.SIGKILL)
    n1, _ = (each.start() for each in agents[:2])
    within("status misses n3", lambda: "member-missing" in n1.call("status").stdout, 2 * PATIENCE_S, pause_s=1)

    tab = page(stage, n1, "members/n3")
    tab.shows("#tile-alive, #tile-all", "2 alive of 3")
    tab.shows("[data-name=n3]", "missing")
    tab.shows("#detail", "n3", "missing", "force-leave")
    tab.shoot("missing-member")
    agents[2].start()
    tab.shows("#tile-alive, #tile-all", "3 alive of 3")
    assert not tab.errors, tab.errors


need("chromium")
play([a_member_that_dies_after_an_event_is_not_missing, the_top_has_the_first_line_of_status, a_stale_page_shows_its_last_state,
      the_store_shows_the_keys_of_the_user, a_member_that_stays_down_is_counted])
