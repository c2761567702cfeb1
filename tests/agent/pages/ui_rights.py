#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The page for readers who may not see everything: ui_rights.py PROGRAM [TEST…]. HEARSAY_SHOTS=FOLDER keeps screenshots.
import json
import os
import signal
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from browser import Browser, Tab
from stage import Agent, Stage, need, play, skip, within

NOBODY = 65534
FULL, SCOPED = "full-token-0123456789", "scoped-token-0123456789"


def sign_in(tab: Tab, token: str) -> None:
    tab.shows("#ask", "Token required")
    tab.press(*token, "Enter")


def requests(tab: Tab, path: str) -> list[int]:
    """The status of each request so far."""
    return tab.js(f"performance.getEntriesByType('resource').filter((e) => e.name.includes('{path}')).map((e) => e.responseStatus)")


def refuses_events(tab: Tab, *words: str) -> None:
    for view in ("timeline", "spread"):
        tab.click(f"#tab-{view}")
        tab.shows(f"#{view}-section", *words)
        assert "Loading" not in tab.text("body") and not tab.text("#failures")


def changing_the_token(stage: Stage) -> None:
    config = stage.work / "tokens.json"
    config.write_text(json.dumps({"http_token": FULL, "http_tokens": [{"token": SCOPED, "allow": ["read:app/", "write:config/web/"]}]}))
    n1 = Agent(stage, "n1", 1, "--config-file", str(config)).start()
    n1.run("kv put", "app/port", "5432")
    n1.run("kv put", "config/web/root", "/srv")
    n1.run("kv put", "vault/key", "hidden")
    n1.run("event", "deploy")
    tab = Tab(Browser(stage), n1.web)
    tab.resize(1280, 800)
    tab.shows("#ask", "Token required")
    tab.js("performance.setResourceTimingBufferSize(100000)")

    for error in ("Wrong token.", "Wrong token (attempt 2)."):
        sign_in(tab, "wrong")
        tab.shows("#token-error", error)
        assert tab.each("#token[aria-invalid=true], #token-error", "getComputedStyle(e).borderColor") == ["rgb(196, 36, 36)"] * 2
    tab.shoot("wrong-token")
    sign_in(tab, SCOPED)
    tab.shows("#member-rows", "n1")
    refuses_events(tab, "This token may not read", "http_read_token", "Change the token")
    tab.shoot("scoped")
    assert tab.each("header", "e.offsetHeight < 80") == [True], "the header needs a second line"
    tab.click("#tab-store")
    tab.shows("#keys-refusal", "Enter a prefix", "app/", "config/web/")
    tab.js("document.getElementById('key-prefix').focus()")
    for typed in ("c", "co", "con"):
        tab.press(typed[-1])
        asked = len(requests(tab, "/v1/token"))
        within("the page has looked at the prefix", lambda: len(requests(tab, "/v1/token")) > asked)
    tab.click("#keys-refusal .chips :last-child")
    tab.shows("#keys", "config/web/root")
    tab.js("location.hash = '#store?key=app/port'")
    tab.shows("#keys-refusal, #value-box", "Enter a prefix", "app/port 5432")
    tab.js("location.hash = '#store?prefix=app/&key=vault/key'")
    tab.shows("#keys", "app/port")
    tab.shows("#value-note", "lacks the right 'read:vault/key'")
    tab.resize(360, 740)
    tab.js("scrollTo(0, 0)")
    tab.shoot("phone-scoped")
    assert set(requests(tab, "/v1/kv/")) == {200} and 403 not in requests(tab, "/v1/"), "the page asks only for what the token allows"

    tab.click("#tab-timeline")
    tab.click("#timeline-refusal button")
    sign_in(tab, FULL)
    tab.shows("#timeline-lines", "event deploy")
    tab.click("#sign-out")
    tab.shows("#ask", "Token required")
    assert "deploy" not in tab.text("body") and not tab.text("#token-error") and tab.js("sessionStorage.length") == 0

    sign_in(tab, SCOPED)
    tab.shows("#timeline-refusal", "This token may not read")
    config.write_text(json.dumps({"http_token": FULL}))
    n1.process.send_signal(signal.SIGHUP)
    tab.shows("#token-error", "no longer accepts")
    sign_in(tab, FULL)
    tab.shows("#timeline-lines", "event deploy")
    assert not tab.errors, tab.errors


def another_local_user(stage: Stage) -> None:
    if os.geteuid() != 0:
        skip("only root can start a browser as another user")
    n1 = Agent(stage, "n1", 1).start()
    n1.register({"name": "web", "port": 80})
    home = stage.work / "profile"
    home.mkdir()
    os.chown(home, NOBODY, NOBODY)
    stage.work.chmod(0o711)
    tab = Tab(Browser(stage, "setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups", "env", f"HOME={home}"), n1.web)
    tab.resize(1280, 800)

    tab.shows("#member-rows, #link, #tile-services", "n1", "live", "1 healthy")
    refuses_events(tab, "Your user may not read", "trusted_users")
    tab.click("#tab-store")
    tab.shows("#keys-refusal", "Your user may not read keys", "trusted_users")
    tab.shoot("other-user")
    within("the rest of the view is there", lambda: tab.text("#store-facts"))
    assert not tab.text(".sign-out, #ask") and not tab.errors, tab.errors


need("chromium")
play([changing_the_token, another_local_user])
