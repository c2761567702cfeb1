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


def long_values(stage: Stage, tab: Tab, n1: Agent) -> None:
    long = b"".join(b"line %d\n" % i for i in range(10000))
    put(n1, "key-000", long)
    put(n1, "a-file", long)
    tab.shows("#value-note", "the first 64 KiB of 97 KiB")
    tab.browser.call("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(stage.work))
    tab.click("#value-save")
    within("the whole value is saved", lambda: (stage.work / "a-file").exists() and (stage.work / "a-file").read_bytes() == long)

    assert tab.each("#value", "(e.scrollTop = 1e6, e.scrollTop > 0)") == [True]
    tab.click("#keys [title=key-000]")
    tab.shows("#value-box", "key-000", "line 1")
    assert tab.each("#value", "e.scrollTop") == [0]

    tab.js("location.hash = '#store?prefix=key-&q=file'")
    tab.shows("#keys-no-match", "No key with the prefix “key-” matches “file”")
    tab.js("location.hash = '#store?key=a-file'")
    tab.shows("#keys", "a-file")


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


def services_in_trouble(tab: Tab, n2: Agent) -> None:
    ttl = {"ttl": "1h", "initial": "passing"}
    n2.register({"name": "Worker", "checks": [ttl]}, {"name": "mail", "checks": [ttl]},
                *({"name": "api", "id": f"api-{i}", "checks": [{"name": "disk", "ttl": "1h"}, {"name": "queue", "ttl": "1h"}]} for i in (1, 2)))
    n2.run("service fail", "Worker", "--note", "out of memory")
    n2.run("service warn", "mail", "--note", "slow relay")
    for text, names in (("unhealthy", ["api", "worker"]), ("Healthy", ["db", "jobs", "web"]), ("warning", ["mail"]), ("unhealthy work", ["worker"])):
        search(tab, text)
        lists(tab, "#service-names .name", *names)

    tab.press("Escape")
    tab.shows("tr:has([title=worker]) .troubles", "critical on n2", "out of memory")
    tab.shows("tr:has([title=mail]) .troubles", "warning on n2", "slow relay")
    tab.shows("tr:has([title=api]) .troubles", "n2 api-1", "n2 api-2", "check disk", "check queue is critical")
    tab.shows("#timeline-lines", "api (api-1) on n2", "api (api-2) on n2")
    tab.shoot("service-troubles")
    tab.click("#timeline-lines [title=Worker]")
    tab.shows("#instances", "n2", "out of memory")


def is_uncovered(tab: Tab, selector: str) -> bool:
    return tab.each(selector, "(r => [r.top + 2, r.bottom - 2].every((y) => e.contains(document.elementFromPoint(r.left + 30, y))))(e.getBoundingClientRect())") == [True]


def the_ends_of_the_members(tab: Tab) -> None:
    tab.click("#tab-members")
    tab.resize(1280, 580)
    tab.js("document.querySelector('#member-rows tr').focus()")
    tab.press("End")
    assert is_uncovered(tab, "#member-rows tr:last-child:focus")
    tab.js("scrollBy(0, document.activeElement.previousSibling.getBoundingClientRect().top - 10)")
    tab.press("ArrowUp")
    assert is_uncovered(tab, "#member-rows tr:focus")
    tab.press("Home")
    assert is_uncovered(tab, "#member-rows tr:first-child:focus")
    tab.resize(1280, 800)


def a_search_on_a_phone(tab: Tab) -> None:
    tab.js("location.hash = '#members'; scrollTo(0, 0)")
    tab.shows("#problems", "n3")
    search(tab, "n2")
    lists(tab, "#member-rows .name", "n2")
    tab.shoot("phone-search")
    assert is_uncovered(tab, "#member-rows tr") and "problems" in tab.text("#problem-count")
    tab.press("Escape", "Escape")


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
    long_values(stage, tab, n1)
    from_a_key_to_its_value(tab)
    number_shortcuts(tab)
    searching_services(tab, n2)
    services_in_trouble(tab, n2)
    the_ends_of_the_members(tab)
    health_and_changing_counts(tab, n3)
    tab.resize(360, 740)
    a_search_on_a_phone(tab)
    tab.click("#tab-store")
    a_silent_agent(tab, n1)
    tab.shoot("phone-value")
    assert tab.each("#value", "(r => r.top > 0 && r.bottom <= innerHeight)(e.getBoundingClientRect())") == [True]
    assert not tab.errors, tab.errors


need("chromium")
play([finding])
