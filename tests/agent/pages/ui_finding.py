#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Finding and reading things on the page, by search and by keyboard: ui_finding.py PROGRAM. HEARSAY_SHOTS=FOLDER keeps screenshots.
import sys
import urllib.parse
import urllib.request

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from browser import Browser, Tab
from stage import DIRECT, Agent, Stage, need, play, within

CLOUD = "ip-10-120-33-147.eu-central-1.compute.internal"
JSON = '{"größe": 1}'


def put(agent: Agent, key: str, value: bytes) -> None:
    DIRECT.open(urllib.request.Request(f"{agent.web}/v1/kv/{urllib.parse.quote(key)}", value, method="PUT")).close()


def search(tab: Tab, text: str) -> None:
    tab.js("document.getElementById('search').select(); document.getElementById('search').focus()")
    tab.call("Input.insertText", text=text)


def lists(tab: Tab, selector: str, *texts: str) -> None:
    within(f"{selector} lists {texts}", lambda: tab.each(selector, "e.innerText") == list(texts))


def focus(tab: Tab) -> str:
    return tab.js("document.activeElement.id || document.activeElement.closest('button')?.innerText || document.activeElement.tagName")


def long_names(tab: Tab) -> None:
    tab.shows("#member-rows", CLOUD, "version=2.4.1")
    tab.shoot("long-name")
    is_whole = "e.scrollWidth <= e.clientWidth && e.scrollHeight <= e.clientHeight"
    assert set(tab.each("#member-rows .name > *, #member-rows .tags div, #member-rows .tag, #members-section .scroll", is_whole)) == {True}


def searching_keys(tab: Tab) -> None:
    tab.click("#tab-store")
    for text, key in (("übung", "Größe/Übung"), ("москва", "МОСКВА"), ("GRÖSSE", "Größe/Übung"), ("ΟΔΟΣ", "οδος"), ("istanbul", "İstanbul")):
        search(tab, text)
        lists(tab, "#keys .link", key)
    tab.shows("#peers-no-match", "No replica matches “istanbul”")

    tab.click("#tab-members")
    tab.counts("#member-rows tr", 4)
    assert tab.js("document.getElementById('search').value") == ""
    tab.js("history.back()")
    lists(tab, "#keys .link", "İstanbul")
    search(tab, "nothing")
    tab.click("#keys-no-match button")
    tab.shows("#keys", "key-099")


def values(tab: Tab, n1: Agent) -> None:
    tab.click("#keys [title=a-file]")
    for value, form, text in ((JSON.encode("utf-8-sig"), "UTF-8 with a byte-order mark", JSON), (b"caf\xe9", "hexadecimal", "63 61 66 e9"),
                              (JSON.encode("utf-16"), "UTF-16", JSON), (b"\xff\xfe\0", "hexadecimal", "ff fe 00"), ("\ufffd".encode(), "", "\ufffd")):
        put(n1, "a-file", value)
        lists(tab, "#value", text)
        assert form in tab.text("#value-form") and bool(form) == bool(tab.text("#value-form"))


def a_silent_agent(tab: Tab, n1: Agent) -> None:
    tab.click("#keys [title=key-001]")
    tab.shows("#value", "value 1")
    n1.freeze()
    tab.click("#keys [title=key-002]")
    assert (tab.text("#value-title"), tab.text("#value"), tab.text("#keys [aria-selected=true] .link")) == ("key-002", "", "key-002")
    tab.shows("#value-note", "The agent does not answer")
    n1.thaw()
    tab.shows("#value", "value 2")


def from_a_key_to_its_value(tab: Tab) -> None:
    tab.press("Escape", "/", "ArrowDown", "Home", "ArrowDown", "ArrowDown", "ArrowDown", "ArrowDown", "Enter")
    tab.shows("#value-box", "key-002", "value 2")
    tab.press("ArrowDown", "Enter")
    tab.shows("#value-box", "key-003", "value 3")
    tab.shoot("keyboard")
    tab.press("Tab", "Tab")
    assert focus(tab) == "value", focus(tab)
    for _ in range(2):
        tab.call("Input.dispatchKeyEvent", type="keyDown", key="Tab", modifiers=8)  # with Shift
    assert focus(tab) == "key-003", focus(tab)

    tab.press("Tab", "Enter")  # More, which then goes
    tab.counts("#keys-more", 0)
    assert focus(tab) == "store-section", focus(tab)


def number_shortcuts(tab: Tab) -> None:
    for number, view in enumerate(("members", "map", "timeline", "store", "services", "spread"), 1):
        tab.press(str(number))
        assert focus(tab) == f"{view}-section", focus(tab)
        tab.each(f"#{view}-section button", "e.focus()")  # the next shortcut hides or moves it


def searching_services(tab: Tab, n2: Agent) -> None:
    tab.click("#tab-services")
    for text, names in (("canary", ["web"]), ("5432", ["db"]), ("n2", ["db", "web"]), ("team=shop", ["db"]), ("n3 8080", ["web"])):
        search(tab, text)
        lists(tab, "#service-names .name", *names)
    tab.shows("#service-names .troubles", "on n3", ":8080", "canary")
    tab.shoot("service-search")
    search(tab, "queue")
    tab.shows("#services-no-match", "No service matches")
    n2.register({"name": "jobs", "tags": ["queue"]})
    lists(tab, "#service-names .name", "jobs")


def health_and_changing_counts(tab: Tab, n3: Agent) -> None:
    tab.click("#tab-members")
    tab.shows("#counts", "alive 4")
    tab.js("document.querySelector('#counts .alive').focus()")
    n3.freeze()
    tab.shows("#counts", "failed 1 alive 3")
    assert focus(tab) == "alive 3", focus(tab)

    tab.shows("[data-name=n3] .health", "frozen")
    tab.click(".column-health button")
    within("the cause comes first", lambda: tab.each("#member-rows tr", "e.dataset.name")[0] == "n3")
    tab.click(".column-health button")
    within("the cause comes last", lambda: tab.each("#member-rows tr", "e.dataset.name")[-1] == "n3")
    search(tab, "frozen")
    lists(tab, "#member-rows .name", "n3")


def finding(stage: Stage) -> None:
    tags = ["--tag", "role=web", "--tag", "zone=eu-central-1a", "--tag", "version=2.4.1"]
    n1 = Agent(stage, "n1", 1, *tags).start()
    n2, n3, _ = (Agent(stage, name, i, "--join", n1.ip, *tags).start() for i, name in enumerate(("n2", "n3", CLOUD), 2))
    n2.register({"name": "web", "port": 8080}, {"name": "db", "port": 5432, "meta": {"team": "shop"}})
    n3.register({"name": "web", "port": 8080, "tags": ["canary"]})
    for key in ("Größe/Übung", "МОСКВА", "οδος", "İstanbul", "a-file"):
        put(n1, key, b"x")
    for i in range(250):
        put(n1, f"key-{i:03}", b"value %d" % i)

    tab = Tab(Browser(stage), n1.web)
    tab.resize(1280, 800)
    long_names(tab)
    searching_keys(tab)
    values(tab, n1)
    from_a_key_to_its_value(tab)
    number_shortcuts(tab)
    searching_services(tab, n2)
    health_and_changing_counts(tab, n3)
    tab.resize(360, 740)
    tab.click("#tab-store")
    a_silent_agent(tab, n1)
    tab.shoot("phone-value")
    assert tab.each("#value", "(r => r.top > 0 && r.bottom <= innerHeight)(e.getBoundingClientRect())") == [True]
    assert not tab.errors, tab.errors


need("chromium")
play([finding])
