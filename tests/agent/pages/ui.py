#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The agent's page in one real browser, used as an operator would: ui.py PROGRAM. HEARSAY_SHOTS=FOLDER keeps screenshots. Skipped where there is no
# Chromium; in CI that is a failure.
import os
import re
import shutil
import signal
import subprocess
import sys
import threading
import time
from functools import partial
from http.server import SimpleHTTPRequestHandler
from pathlib import Path
from socketserver import TCPServer, ThreadingMixIn

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from browser import Browser, Tab
from stage import NET, Agent, Stage, play, within

MARKUP, HEBREW = '<img src=x onerror=document.title="pwned">', "שרת-4"
TIMELINE = "#timeline-lines"


def loading(tab: Tab, n1: Agent) -> None:
    """The browser holds back all answers of the agent."""
    tab.call("Fetch.enable", patterns=[{"urlPattern": "*/v1/*"}])
    tab.open(f"{n1.web}/ui/#members/n2")
    tab.shows("#members-section", "Loading")
    tab.shoot("loading")
    for view in ("map", "timeline", "store", "services", "spread", "members"):
        tab.click(f"#tab-{view}")
        tab.shows(f"#{view}-section", "Loading …")
        text = re.sub(r"no answer|The agent does not answer", "", tab.text("body"))  # that is true once the page's patience has ended
        assert not re.search(r"\d|\b[Nn]ot?\b|healthy|--store", text), text
    tab.call("Fetch.disable")
    tab.shows("#detail", "n2", "alive")
    tab.click("#detail-close")
    tab.shows("#tile-health", "healthy")
    tab.shows("#tile-packets", " in ", " out")
    tab.shows("#tile-store-box", "4 of 4 replicas agree on")
    assert "Loading" not in tab.text("body")


def members_and_address(tab: Tab) -> None:
    tab.shows("#member-rows", "n2", "zone=eu", f"role={MARKUP}", HEBREW)
    tab.shows("#link", "live")
    tab.click(".column-name button")
    tab.click(".column-name button")
    tab.press("/", *"eu n", "ArrowDown", "Enter")
    assert tab.js("location.hash") == "#members/n3?q=eu+n&sort=-name", tab.js("location.hash")
    tab.js("document.body.hidden = true; location.reload()")
    tab.shows("#member-rows .name", "n3 n2")
    tab.shows("#counts", "all 2")
    tab.shows("#detail", "n3", "joined", "passing web")
    tab.js("history.go(-2)")
    tab.shows("#counts", "all 4")
    assert not tab.text("#detail")
    tab.shows("[data-name=n2] .health", "ok")


def services(tab: Tab, n2: Agent) -> None:
    n2.run("service fail", "web", "--note", f"out of memory {MARKUP}")
    n2.run("service warn", "queue", "--note", "3,000 jobs wait")
    tab.shows(TIMELINE, "web on n2 is critical", MARKUP)
    tab.shows("#tile-services", "1 unhealthy")
    tab.click("#tile-services-box")
    tab.counts("#tile-services.degraded, #service-names .status.degraded", 2)
    tab.shows("#service-names", "web 1 of 2 critical on n2 since", "check ttl: out of memory")
    tab.counts("#service-names .name", 1)
    tab.shows("#service-health", "all 62 unhealthy 1 warning 1 healthy 60")
    tab.click("#service-health :first-child")
    for name in ("svc-59", "web"):
        tab.click(f"#service-names tr:has([title={name}]) .status:only-child:not(.troubles *)")
        tab.shows("[aria-selected=true] + tr #instances", "n2", f"{n2.ip}:{80 if name == 'web' else 59}")
        assert tab.each("#instances", "(r => r.top > 0 && r.bottom <= innerHeight)(e.getBoundingClientRect())") == [True]
    tab.shows("#instances", "weight 1", "weight 99", "standby, in use")


def store(tab: Tab, n1: Agent, n2: Agent) -> None:
    tab.press("4")
    n2.run("kv put", "app/db/port", "5432")
    n2.run("kv put", "app/web/../port?#", "80")
    tab.shows("#peers", "n2")
    tab.counts("#keys tr", 2)
    tab.shows("#keys-hidden", "entries include those of services")
    tab.press("/", *"PORT web")
    tab.shows("#keys", "app/web/../port?# 2 B", "by n2")
    tab.counts("#keys tr", 1)
    tab.click("#keys .written")
    tab.shows("#value-box", "80 Written by n2 at 2")
    n1.run("kv put", "app/web/../port?#", MARKUP)
    tab.shows("#value-box", f"{MARKUP} Written by n1")
    tab.js(f"location.hash = location.hash.replace(/q=/, 'q={'x' * 101}')")
    tab.shows("#keys-warning", "The search failed: match has at most 100 bytes.")
    tab.counts("#keys tr", 0)
    tab.press("Escape", "Escape")


def events(tab: Tab, n2: Agent) -> None:
    tab.shows(TIMELINE, time.strftime("%Y-"), "this agent started", "event earlier", "as n2 saw it")
    n2.run("event", "<b>deploy</b>", MARKUP)
    tab.click(f"{TIMELINE} [title='<b>deploy</b>']")
    tab.shows("#spread-section", "<b>deploy</b>: ", "Sent by n2 at", "sent here", "gossip", "Lamport time")
    within("the sentence and the plot give one time", lambda: (label := re.search(r"all ([\d.]+) ms", tab.text("#spread-picture")))
           and (told := re.search(r"all after ([\d.]+) ms", tab.text("#spread-word")))
           and abs(float(label[1]) - float(told[1])) < 0.11)  # C and JavaScript round 0.25 differently


def failure(tab: Tab, n1: Agent, n3: Agent) -> None:
    n3.stop(signal.SIGKILL)
    tab.click("#tab-services")
    tab.shows("#problems", "n3", "web")
    tab.shows("#problems li:first-child", "critical", "Service web")
    tab.counts("#tile-services.unhealthy", 1)
    tab.shows("#instances", "all 2 node failed 1 critical 1")
    tab.shows("[data-event=member-failed] .diagnosis", "n3")
    assert tab.text("[data-event=member-failed] .diagnosis")[:30] in " ".join(n1.call("why", "n3").stdout.split())
    tab.shows("[data-event=member-failed] .diagnosis code", "hearsay force-leave n3")
    ages: set[str] = set()  # the page asks only a few times
    within("the age grows", lambda: ages.update(re.findall(r"\d+ s ago", tab.text("[data-event=member-failed] .diagnosis"))) or len(ages) > 3)
    assert "n3" in n1.get("/v1/store")["failed_peers"]
    shapes = tab.each("#service-names td:nth-child(2) .status", "getComputedStyle(e, '::before').clipPath")
    assert len(set(shapes)) == 3, "states differ by more than their colour"
    tab.click("#tab-members")
    tab.shows("[data-name=n3]", "failed")
    assert tab.text("[data-name=n3] .rtt") == "–"
    tab.js("location.hash = '#members/n3'")
    tab.shows("#diagnosis code", "hearsay force-leave n3")
    assert "`" not in tab.text("#detail")
    tab.shoot("failed-member")
    tab.click("#detail-close")
    tab.click("#tab-store")
    tab.shows("#peers tr:has(.suspect)", "n3")
    tab.js("""void Promise.all([import("./draw.js"), import("./store.js")]).then(([{ troubles }, { inShort }]) => {
        troubles.set("far", { cause: "partition" });
        window.storeStatus = inShort({}, []).status;
        troubles.delete("far");
        window.withFailedReplica = inShort({}, [], ["gone"]);
    })""")
    within("the store is not green in a partition from unknown replicas", lambda: tab.js("window.storeStatus ?? ''") == "suspect")
    assert tab.js("`${withFailedReplica.equal} of ${withFailedReplica.up} ${withFailedReplica.status}`") == "0 of 1 suspect"


def screens(tab: Tab) -> None:
    for screen, width, height in (("phone", 360, 740), ("zoom", 720, 450), ("desk", 1440, 900)):
        tab.resize(width, height)
        for view in ("map", "timeline", "store", "spread", "services", "members"):
            tab.click(f"#tab-{view}")
            tab.js("scrollTo(0, 0)")
            tab.shoot(f"{screen}-{view}")
            assert tab.js("document.documentElement.scrollWidth") <= width, f"{view} is wider than the {screen}"
            if (screen, view) == ("phone", "members"):
                assert tab.each("#problems", "e.scrollHeight <= e.clientHeight") == [True], "the phone hides a problem"
    assert "pwned" not in tab.js("document.title")


def silence_and_many_tabs(tab: Tab, n1: Agent) -> None:
    others = [Tab(tab.browser, f"{n1.web}/ui/") for _ in range(6)]
    n1.run("event", "seven-tabs")
    for other in reversed(others):
        other.shows(TIMELINE, "seven-tabs")
        other.close()
    tab.call("Page.bringToFront")
    tab.shows("#link", "live")  # on a busy machine, the other tabs may have starved this one
    n1.freeze()
    tab.shows("#silence, #link, #tile-health", "no answer", "has not answered since 2", "unknown")
    assert set(tab.each(".tile", "getComputedStyle(e).filter")) == {"grayscale(1)"}
    tab.shoot("frozen")
    n1.thaw()
    tab.shows("#link", "live")


def token(tab: Tab, stage: Stage) -> None:
    tab.open(Agent(stage, "n5", 5, "--http-token", "secret").start().web)
    tab.shows("#ask, #node", "hearsay", "Token required")
    tab.press(*"secret", "Enter")
    tab.shows("#member-rows", "n5")


class Server(ThreadingMixIn, TCPServer):  # HTTPServer would ask DNS for its own name
    daemon_threads = allow_reuse_address = True


class QuietHandler(SimpleHTTPRequestHandler):
    def log_message(self, format: str, *args: object) -> None:
        pass


def a_thousand_members(tab: Tab, stage: Stage) -> None:
    subprocess.run(["sh", Path(__file__).with_name("ui_feed.sh"), "1000", stage.work / "feed"], check=True)
    server = Server((f"{NET}.9", 8000), partial(QuietHandler, directory=str(stage.work / "feed")))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    tab.open(f"http://{NET}.9:8000/ui/#map/cache-7")
    tab.shows("#map-title, #detail", "988 of 1000 are placed", "db-2 accuses it")
    tab.counts(".dot.suspect[aria-selected=true]", 1)
    tab.shoot("1000-map")
    tab.press("6")
    tab.shows("#spread-word", "deploy: 860 of 890 nodes that answered")
    tab.shows("#spread-nodes", "missing", "no answer")
    tab.counts("[data-node]", 860)
    tab.press("1")
    tab.counts("#member-rows tr", 1000)
    tab.counts("#members-cut", 0)

    subprocess.run(["sh", Path(__file__).with_name("ui_feed.sh"), "1500", stage.work / "feed"], check=True)
    tab.shows("#members-title, #members-cut", "Members (1500)", "the first 1,000 members")
    tab.counts("#member-rows tr", 1000)
    tab.open(f"http://{NET}.9:8000/ui/#members?q=cache-1499")
    tab.shows("#member-rows", "cache-1499")


def sites(tab: Tab, stage: Stage) -> None:
    agents = [Agent(stage, f"s{i}", 10 + i, "--site-tag", "zone", "--tag", f"zone={zone}", "--retry-join", f"{NET}.10").start()
              for i, zone in enumerate(("fra", "ams", "fra", "ams"))]
    within("all met", lambda: all(len(each.get("/v1/members")) == 4 for each in agents))
    tab.open(f"{agents[0].web}/ui/#map")
    tab.shows(".site-box text", "fra 2 of 2 alive · here", "ams 2 of 2 alive")
    for lost in agents[1::2]:
        lost.stop(signal.SIGKILL)
    tab.counts(".dot.failed", 2)
    tab.shows(".site-box:first-child text", "ams 0 of 2 alive")
    inside = "(b => e.cx.baseVal.value < b.x + b.width && e.cy.baseVal.value < b.y + b.height)(document.querySelector('.site.failed').getBBox())"
    assert (tab.each(".dot.failed", inside), tab.each(".dot.alive", inside)) == ([True] * 2, [False] * 2)
    tab.shoot("sites")
    tab.resize(360, 740)
    tab.shoot("phone-sites")
    tab.resize(1440, 900)


def the_page(stage: Stage) -> None:
    browser = Browser(stage)
    n2 = Agent(stage, "n2", 2, "--tag", "zone=eu").start()
    n2.run("event", "earlier")
    n3 = Agent(stage, "n3", 3, "--join", n2.ip, "--tag", "zone=eu").start()
    Agent(stage, HEBREW, 4, "--join", n2.ip).start().register({"name": "svc-0"})
    n1 = Agent(stage, "n1", 1, "--join", n2.ip, "--tag", f"role={MARKUP}").start()
    checks = [{"ttl": "1h", "initial": "passing"}]
    within("all met", lambda: len(n1.get("/v1/members")) == 4)
    n2.register({"name": "web", "port": 80, "checks": checks}, {"name": "queue", "checks": checks}, *({"name": f"svc-{i}", "port": i} for i in range(60)))
    n3.register({"name": "web", "port": 80, "tags": ["v1"], "weights": {"passing": 99}, "standby": True})
    tab = Tab(browser, "about:blank")
    loading(tab, n1)
    members_and_address(tab)
    services(tab, n2)
    store(tab, n1, n2)
    events(tab, n2)
    failure(tab, n1, n3)
    screens(tab)
    tab.shows(TIMELINE, "more events", "service-passing, within 10 s")
    silence_and_many_tabs(tab, n1)
    token(tab, stage)
    sites(tab, stage)
    a_thousand_members(tab, stage)
    assert not browser.errors, browser.errors[:3]


if shutil.which("chromium") is None:
    print("skipped: chromium is not installed: run ./dev setup")
    sys.exit(1 if "CI" in os.environ else 77)
play([the_page])
