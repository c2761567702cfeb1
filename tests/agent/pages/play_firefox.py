#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Each scene of `hearsay sim play` in Firefox, at a desk and on a phone: play_firefox.py PROGRAM. HEARSAY_SHOTS=FOLDER keeps screenshots.
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from firefox import Firefox
from play_client import Server
from stage import need, play, within


def settle(tab):
    within("the simulator has answered", lambda: tab.each("main", "e.ariaBusy") == ["false"])


def press(tab, *keys):
    for key in keys:
        tab.press(key)
        settle(tab)


def click(tab, selector):
    tab.mouse(*tab.each(selector, "e.getBoundingClientRect()).map((box) => [box.x + box.width / 2, box.y + box.height / 2]")[0])
    settle(tab)


def step_to(tab, words):
    for _ in range(200):
        if words in tab.text("#summary"):
            return
        press(tab, "ArrowRight")
    raise AssertionError(f"no step says '{words}': {tab.text('#summary')}")


def all_scenes_in_firefox(stage, url):
    """tests/packages/one_file_test.py does the same with the single file."""
    tab = Firefox(stage, url)
    tab.resize(1280, 760)
    tab.shows("#summary", "64 nodes")
    step_to(tab, "All 64 nodes knew")

    press(tab, "2", "Home")
    step_to(tab, "the verdict is that n3 has failed")
    press(tab, "n")
    tab.shows("#notice", " → ")

    press(tab, "3", "Home")
    click(tab, "#clear")
    press(tab, "Home")
    for control in ("#wall", "#sides-nodes [data-node='1']", "#sides-nodes [data-node='8']", "#wall"):
        click(tab, control)
    step_to(tab, "their roots are equal again")
    summary = tab.text("#summary")
    assert "moved 2 of" in summary

    press(tab, "4")
    tab.shows("#summary", "all 1,000 nodes know")
    tab.call("WebDriver:Refresh")
    tab.shows("#summary", "all 1,000 nodes know")
    tab.js("history.back()")
    tab.shows("#summary", summary)

    for width, height in ((1280, 760), (360, 740)):
        tab.resize(width, height)
        for key in "1234":
            press(tab, key)
            tab.shoot(f"play-firefox-{width}-{key}")
            assert tab.js("document.documentElement.scrollWidth") <= width, f"scene {key} is wider than {width} px"
    assert not tab.errors, tab.errors[:3]


def the_page(stage):
    all_scenes_in_firefox(stage, Server(stage).url)


if __name__ == "__main__":
    need("firefox-esr")
    play([the_page])
