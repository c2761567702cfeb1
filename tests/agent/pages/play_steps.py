#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# What a new user does on the page of `hearsay sim play`, step by step in Chromium: play_steps.py PROGRAM [TEST…]. Each of STEPS gets a
# fresh tab. tests/packages/one_file_test.py takes the same steps in the single file. HEARSAY_SHOTS=FOLDER keeps screenshots.
import functools
import itertools
import json
import re
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from browser import Browser
from play import SAMPLE
from play_client import Server
from play_page import Page, node
from stage import freeze, need, play, thaw, within

PHONE, SIDEWAYS = (360, 740), (750, 342)


def open_page(stage, url, scene, size=(1280, 760)):
    """With reduced motion the page stands still, so that the load of the machine does not decide when a click arrives."""
    return Page(Browser(stage), f"{url}?{scene}", size, reduced_motion="reduce")


def wait(page, seconds):
    page.look(f"player.seek(player.now + {seconds})")


def split_and_write(page, *writers, pause=2):
    page.start_empty()
    page.click("#wall")
    for writer in writers:
        wait(page, pause)
        page.click(node("sides", writer))


def tree(page):
    return page.each("#tree", "e.ariaLabel")[0]


def drawn(page, canvas, method):
    """The arguments with which one picture calls this method of the canvas's pen."""
    return page.look(f"""import('./ui/pen.js').then(({{$, Pen}}) => {{
        const pen = Pen.of($('{canvas}')), calls = [];
        pen.{method} = (...given) => (calls.push(given), Pen.prototype.{method}.apply(pen, given));
        player.draw();
        delete pen.{method};
        return calls;
    }})""")


def letters(page, canvas):
    return sorted(words for words, *_ in drawn(page, canvas, "text") if re.fullmatch("[A-Z]", str(words)))


def edges(page, selector):
    return page.each(selector, "e.getBoundingClientRect()).map((box) => [box.top, box.bottom]")


def is_in_view(page, selector):
    top, bottom = edges(page, selector)[0]
    return page.each("#summary", "e.getBoundingClientRect().bottom")[0] <= top + 1 and bottom - 1 <= page.each("footer", "e.getBoundingClientRect().top")[0]


def both_keys_go_through_the_tree(stage, url):
    page = open_page(stage, url, "split")
    split_and_write(page, 2, 9)
    wait(page, 4)
    page.click("#wall")
    page.shows("#summary", "The network heals, and the stores differ in 2 keys")
    for _ in range(5):
        page.click("#rewind")
        assert "moved 2 of 1,002 keys" in page.step_to("All 12 nodes had the keys")
        assert letters(page, "tree") == ["A"] * 4 + ["B"] * 4, "each key is at both nodes, below a leaf, and on an arrow"
        assert all(int(re.search(r"(\d+) by tree", line)[1]) >= 6 for line in page.each("#keys li", "e.textContent"))
        page.click("#again")

    arrivals = page.look("player.runs[0].keys.map(({key, node, t}, i, all) => [key - all[0].key, node, t])")
    assert len(arrivals) == 24
    for key, receiver, t in arrivals:
        page.look(f"player.seek({t})")
        labels = [words for words, *_ in drawn(page, "sides", "pill")]
        boxes = [(x, y, width) for (x, y), width, height, *_ in drawn(page, "sides", "box") if height == 20 < width]
        assert all(abs(a[0] - b[0]) >= (a[2] + b[2]) / 2 or abs(a[1] - b[1]) >= 20 for a, b in itertools.combinations(boxes, 2)), labels
        assert receiver == (1, 8)[key] or any(re.fullmatch(f".*{'AB'[key]}.* by (gossip|tree)", words) for words in labels), (key, receiver, labels)


def a_hasty_healing_waits_for_the_tree_or_shows_the_gossip(stage, url):
    page = open_page(stage, url, "split")
    split_and_write(page, 2)
    page.click("#wall")
    page.shows("#summary", "heals as soon as A is in the Merkle trees")
    wait(page, 3)
    page.click(node("sides", 9))
    page.shows("#summary", "heals as soon as B is in the Merkle trees")
    assert "moved 2 of" in page.step_to("All 12 nodes had the keys")

    split_and_write(page, 2, 9, pause=3)
    page.click("#wall")
    assert page.text("#wall") == "Heal at once"
    page.click("#wall")
    for _ in range(20):
        if page.look("player.story.shown[0].leftOut.length > 0"):  # in other runs, gossip is faster than the first comparison
            break
        page.click("#again")
    page.click("#rewind")
    page.step_to("Gossip is still spreading the key B")
    page.step_to("moved 1 of")
    page.step_to("their roots are equal again")
    assert "Carried by gossip: B." in tree(page)
    page.shoot("play-split-gossip")
    page.shows("#keys", "B from n9 to 11 nodes by gossip, and to 0 by tree")


def the_example_ends_with_equal_roots_and_right_sums(stage, url):
    page = open_page(stage, url, "split")
    page.click("#rewind")
    page.step_to("root hashes differ")
    assert "The roots differ" in tree(page) and "≠" in [words for words, *_ in drawn(page, "tree", "text")]

    summary = page.step_to("their roots are equal again")
    assert "The roots are equal again" in tree(page) and "≠" not in [words for words, *_ in drawn(page, "tree", "text")]
    page.shoot("play-split-end")

    packets = page.look("player.story.focus.map((p) => p.bytes)")
    assert f"2 keys moved, with {sum(packets)} bytes in {len(packets)} packets" in tree(page) and f"with {sum(packets)} bytes" in summary


def six_keys_are_all_shown(stage, url):
    page = open_page(stage, url, "split")
    split_and_write(page, 1, 3, 5, 8, 10, 12, pause=1)
    page.click("#wall")
    page.step_to("moved 6 of")
    page.step_to("their roots are equal again")
    for size in ((1280, 760), PHONE):
        page.resize(*size)
        assert letters(page, "sides") == sorted("ABCDEF" * 12) and letters(page, "tree") == sorted("ABCDEF" * 4)
        boxes = [(x - width / 2, x + width / 2, y) for (x, y), width, _, fill, *_ in drawn(page, "tree", "box") if fill == "paper"]
        assert len(boxes) > 4 and not any(a[2] == b[2] and a[1] > b[0] for a, b in itertools.combinations(sorted(boxes), 2)), boxes
        page.shoot(f"play-split-six-{size[0]}")


def the_text_agrees_with_the_tree_after_a_quick_split(stage, url):
    page = open_page(stage, url, "split")
    for healed_for in (0.05, 0.5, 1, 1.5, 2):
        split_and_write(page, 2, 9)
        for seconds in (10, healed_for, 0.5):
            wait(page, seconds)
            page.click("#wall")

        moments = page.look("""player.story.lines.map(({t}) =>
            (player.seek(t), [document.getElementById('summary').textContent, document.getElementById('tree').ariaLabel]))""")
        for summary, label in moments:
            pair_moved = re.search(r"moved (\d) of .* with (\d+) bytes", summary)
            assert not pair_moved or re.search(f"{pair_moved[1]} keys? moved, with {pair_moved[2]} bytes", label), (summary, label)
        assert page.look("player.story.keys.every(({since, by, writer}) => since.every((t, node) => node === writer || by[node].arrives === t))")
        assert "compared their Merkle trees" in str(moments) and "Gossip is still" not in str(moments), moments
        summary, label = moments[-1]
        assert re.search("roots are equal again|stores do not differ", summary) and re.search("are equal again|the same root hash", label), moments[-3:]


def again_works_after_the_longest_race(stage, url):
    page = open_page(stage, url, "rumour")
    page.choose("#nodes", "End")
    page.choose("#loss", "End")
    page.click("#again")
    while page.look("player.canGoOn"):
        page.slide(1000)
        page.click("#step")
        assert page.text("#notice") == ""
    assert page.look("player.scenario.duration") > 20, "playing has lengthened the run"

    seed = page.look("player.scenario.seed")
    for presses in (1, 2):
        page.click("#again")
        assert page.text("#notice") == "" and page.look("[player.scenario.seed, player.scenario.duration]") == [seed + presses, 20]


def work(page):
    return page.look("[location.search, player.scenario, player.runs.map((run) => run.digest), player.now, player.isPaused]")


def go(page, steps, scene):
    page.js(f"history.go({steps})")
    page.counts(f"#{scene}", 1)
    page.settle()


def tabs_history_and_reloads_keep_the_work(stage, url):
    page = open_page(stage, url, "rumour")
    page.choose("#nodes", "Home")
    page.choose("#speed", "End")
    page.slide(2)
    race = work(page)
    page.click("[data-scene=rumour]")
    assert work(page) == race

    page.click("[data-scene=failure]")
    page.slide(3)
    page.click("[value=freeze]")
    page.click(node("ring", 2))
    failure = work(page)
    page.click("[data-scene=why]")
    page.choose("#why-nodes", "Home")

    page.reload()
    page.shows("#summary", "all 100 nodes know")
    go(page, -1, "failure")
    assert work(page) == failure and page.each("[name=tool]:checked", "e.value") == ["freeze"]
    go(page, -1, "rumour")
    assert work(page) == race and page.each("#nodes, #speed", "e.value") == ["16", "4"]
    go(page, 1, "failure")
    page.reload()
    assert work(page) == failure

    page.click("#example")
    assert page.look("player.scenario.faults.length") == 3
    page.click("[data-scene=rumour]")
    assert work(page) == race


def keys_reach_the_packets(stage, url):
    page = open_page(stage, url, "rumour")
    for scene, words in (("1", "a pull"), ("2", "a ping"), ("3", "a ping")):
        page.press(scene, "Home")
        told = []
        for _ in range(4):
            page.press("n")
            told.append(page.text("#notice"))
            marks = [line for canvas in page.each("canvas", "e.id") for line in drawn(page, canvas, "line") if line[1:] == ["warn", 9]]
            assert marks, "the packet is marked in the picture"
        assert len(set(told)) == 4 and all(" → " in text for text in told) and words in str(told), told
        page.press("p")
        assert page.text("#notice") == told[-2]

    page.step_to("root hashes differ")
    page.choose("#speed", "Tab", "Tab", "Enter")
    page.shows("#notice", "a question of a Merkle comparison")
    page.shoot("play-packet")


def a_phone_shows_what_a_tap_changes(stage, url):
    page = open_page(stage, url, "rumour", PHONE)
    assert is_in_view(page, "#chart") and is_in_view(page, "#rumour .tools"), "the result and the settings share the first screen"
    page.shoot("play-phone-first")

    page.tap("#rewind")
    scenario, place = page.look("player.scenario"), page.look("import('./ui/rumour.js').then(({places}) => places.push[20])")
    page.slide(4)
    page.tap("#packet-after")
    for x, y in page.look("import('./ui/pen.js').then(({$, Pen}) => Pen.of($('push-pull')).flights.slice(0, 3).map((flight) => flight.from))"):
        page.look("player.view.tell('')")
        page.tap("#push-pull", (x + 5, y + 5))
        page.shows("#notice", " → ")
    page.tap("#rewind")
    page.tap("#push", place)
    assert page.look("player.scenario") == scenario, "no tap has restarted the race"
    page.tap("#notice button")
    page.shows("#summary", "All 64 nodes knew")
    assert page.each("#origin", "e.value") == ["20"]

    page.tap("[data-scene=split]")
    page.slide(10)
    page.js("scrollTo(0, 0)")
    page.shoot_view("play-phone-split-first")
    assert is_in_view(page, "#wall"), "the button is on the first screen"
    page.tap("#wall")
    within("the trees are in view", lambda: is_in_view(page, "#tree"))
    assert page.js("document.getElementById('summary').getBoundingClientRect().top") >= 0
    page.step_to("moved 2 of")
    page.shoot_view("play-phone-heal")
    assert is_in_view(page, "#tree") and page.js("document.documentElement.scrollWidth") <= PHONE[0]


def small_phones_have_room(stage, url):
    page = open_page(stage, url, "failure", SIDEWAYS)
    for size in (SIDEWAYS, (844, 390), (568, 320)):
        page.resize(*size)
        for scene in ("why", "rumour", "split", "failure"):
            page.click(f"[data-scene={scene}]")
            page.shoot(f"play-sideways-{size[0]}-{scene}")
            assert page.js("document.documentElement.scrollWidth") <= size[0], (size, scene)

        page.step_to("the verdict is that")
        page.shoot(f"play-sideways-{size[0]}-verdict")
        footer = page.box("footer")
        assert footer["height"] <= 50 and all(0 <= top and bottom <= footer["top"] for top, bottom in edges(page, "#summary, #ring")), size
        assert page.each("#summary", "e.scrollHeight <= e.clientHeight") == [True]
        page.click("#rewind")

    page.resize(320, 640)
    page.shoot("play-narrow")
    rows = set(map(tuple, edges(page, "header .row button")))
    assert len(rows) == 1 and all(bottom - top >= 40 for top, bottom in rows), rows


def keys_work_wherever_the_focus_is(stage, url):
    page = open_page(stage, url, "rumour")
    page.choose("#eager", "2")
    page.counts("#ring", 1)
    page.choose("[value=cut]", " ")
    page.click(node("ring", 1))
    page.shows("#failure-hint", "the other end")
    page.press("Escape")
    page.shows("#failure-hint", "both ends")

    page.resize(1280, 500)
    page.choose("#time", "4")
    page.counts("#growth", 1)
    page.js("document.activeElement.blur(); scrollTo(0, 100)")
    page.press("Home")
    within("Home scrolls", lambda: page.js("scrollY") == 0)
    page.press(" ")
    within("Space scrolls", lambda: page.js("scrollY") > 0)


def an_action_names_the_later_ones_that_it_drops(stage, url):
    page = open_page(stage, url, "failure")
    page.click("#rewind")
    wait(page, 3)
    example = work(page)
    page.click(node("ring", 2))
    page.shows("#notice", "without its 2 later actions")
    page.click("#notice button")
    assert work(page) == example and page.text("#notice") == ""


STEPS = [both_keys_go_through_the_tree, a_hasty_healing_waits_for_the_tree_or_shows_the_gossip, the_example_ends_with_equal_roots_and_right_sums,
         six_keys_are_all_shown, the_text_agrees_with_the_tree_after_a_quick_split, again_works_after_the_longest_race,
         tabs_history_and_reloads_keep_the_work, keys_reach_the_packets, a_phone_shows_what_a_tap_changes, small_phones_have_room,
         keys_work_wherever_the_focus_is, an_action_names_the_later_ones_that_it_drops]


def steps_at(address_of):
    """The steps as tests of the page whose address this function gives for a stage."""
    return [functools.wraps(step)(lambda stage, step=step: step(stage, address_of(stage))) for step in STEPS]


def a_reload_keeps_the_run_of_the_command_line(stage):
    server = Server(stage, "--scenario", str(SAMPLE))
    page = Page(Browser(stage), server.url, reduced_motion="reduce")
    opened = work(page)
    page.reload()
    assert work(page) == opened and opened[1]["faults"] == json.loads(SAMPLE.read_text())["faults"]

    page.click("#again")
    changed = work(page)
    page.reload()
    assert work(page) == changed != opened

    page.click("[data-scene=split]")
    server.stop()
    (stage.work / "other.json").write_text(json.dumps({**json.loads(SAMPLE.read_text()), "seed": 77}))
    Server(stage, "--port", server.url.split(":")[2].strip("/"), "--scenario", str(stage.work / "other.json"))
    page.reload()
    assert page.look("[location.search, player.scenario.seed]") == ["?failure", 77], "another file is shown at once"


def choose_at_once(page, control, value):
    """It does not wait for the run."""
    page.js(f"Object.assign(document.getElementById('{control}'), {{value: '{value}'}}).dispatchEvent(new Event('change'))")


def no_choice_is_lost_while_the_simulator_works(stage):
    server = Server(stage)
    page = open_page(stage, server.url, "rumour")
    freeze(server.process.pid)
    choose_at_once(page, "nodes", 16)
    choose_at_once(page, "fanout", 3)
    page.shows("#working", "Simulating")
    page.shoot("play-working")

    # The third choice comes between the first run and the second.
    page.look("""(player.scene.read = new Proxy(player.scene.read, {apply(read, scene, runs) {
        scene.read = read;
        setTimeout(() => Object.assign(document.getElementById('loss'), {value: 0.1}).dispatchEvent(new Event('change')));
        return read.apply(scene, runs);
    }}), 0)""")
    thaw(server.process.pid)
    page.shows("#summary", "All 16 nodes knew", "10 % of the packets were lost", "Chance plays a part")
    page.settle()
    assert page.look("[player.scenario.nodes, player.scenario.options.store_fanout, player.scenario.loss]") == [16, 3, 0.1]
    assert page.each("#fanout, #nodes, #loss", "e.value") == ["3", "16", "0.1"] and not page.text("#working")


def no_press_is_lost_while_the_simulator_hangs(stage):
    server = Server(stage)
    page = open_page(stage, server.url, "rumour")
    page.choose("#nodes", "Home")
    freeze(server.process.pid)
    page.each("#example", "e.click()")
    choose_at_once(page, "fanout", 2)
    page.each("[data-scene=failure], #clear", "e.click()")
    choose_at_once(page, "loss", 0.05)
    page.shows("#overdue", f"hearsay sim play --port {server.url.split(':')[2].strip('/')}")

    thaw(server.process.pid)
    page.settle()
    page.counts("#overdue", 0)
    assert page.look("[location.search, player.scenario.faults]") == ["?failure", []]
    page.click("[data-scene=rumour]")
    assert page.each("#fanout, #nodes, #loss", "e.value") == ["2", "64", "0.05"]


def the_page_goes_on_when_the_simulator_is_back(stage):
    server = Server(stage)
    port = server.url.split(":")[2].strip("/")
    page = open_page(stage, server.url, "failure")
    server.stop()
    page.click("[data-scene=split]")
    page.shows("#notice.error", "does not answer")
    assert page.js("location.search") == "?failure"

    server = Server(stage, "--port", port)
    page.click("#notice button")
    assert page.js("location.search") == "?split" and page.each("#sides", "0")

    server.stop()
    page.click("[data-scene=why]")
    page.shows("#notice.error", "does not answer", "Try again")
    Server(stage, "--port", port)
    page.shows("#summary", "all 1,000 nodes know")
    assert page.text("#notice") == ""


def the_advice_after_a_stop_keeps_the_runs(stage):
    server = Server(stage)
    page = open_page(stage, server.url, "failure")
    page.click(node("ring", 2))
    before = work(page)
    server.stop()
    page.click("#again")
    assert "`" not in page.text("#notice")

    Server(stage, *page.text("#notice.error code").removeprefix("hearsay sim play").split())
    page.reload()
    assert work(page) == before


if __name__ == "__main__":
    need("chromium")
    play([*steps_at(lambda stage: Server(stage).url), a_reload_keeps_the_run_of_the_command_line,
          no_choice_is_lost_while_the_simulator_works, no_press_is_lost_while_the_simulator_hangs,
          the_page_goes_on_when_the_simulator_is_back, the_advice_after_a_stop_keeps_the_runs])
