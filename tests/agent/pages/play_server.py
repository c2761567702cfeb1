#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The server of `hearsay sim play`, without a browser: play_server.py PROGRAM. Films, their replay, their limits, and the README's picture.
import json
import re
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from play_client import SMALL, Server, odd_scenarios, replay, spread, version
from stage import call, play

ROOT = Path(__file__).resolve().parents[3]


def a_film_is_the_run_of_sim_cluster(stage):
    server = Server(stage)
    film = server.film(SMALL)
    assert film["digest"] == replay(stage, SMALL)
    assert film["digest"] != replay(stage, SMALL, "--seed", "4") == server.film({**SMALL, "seed": 4})["digest"], "a flag wins over the file"
    assert replay(stage, SMALL, "--set", "store_mode=1") == server.film({**SMALL, "options": {"store": 1, "store_mode": 1}})["digest"]

    records = film["records"]
    assert [r["t"] for r in records] == sorted(r["t"] for r in records)
    assert {r["node"] for r in records if r["is"] == "key"} == set(range(8))
    assert {r["node"] for r in records if r["is"] == "view" and (r["of"], r["view"]) == (2, "failed")} == set(range(8)) - {2}
    assert not any("arrives" in r for r in records if r["is"] == "packet" and r["to"] == 2 and r["t"] > 2e6)
    assert {"ping", "ack", "indirect-ping", "nack", "suspect", "dead", "entry"} <= {m["is"] for r in records for m in r.get("messages", [])}
    assert server.film({**SMALL, "duration": 5})["records"] + server.film(SMALL, 5000000)["records"] == records, "parts make the whole"


def a_film_shows_how_repair_descends_the_tree(stage):
    faults = [{"at": 1, "fault": "write", "rate": 200, "for": 3, "bytes": 1}, {"at": 15, "fault": "partition", "nodes": "3-3", "for": 35},
              {"at": 16, "fault": "write", "nodes": "1-1"}]
    records = Server(stage).film({**SMALL, "nodes": 3, "duration": 70, "faults": faults}, 50000000)["records"]
    steps = [m for r in records for m in r.get("messages", []) if m["is"] in ("children", "keys")]

    assert steps[0] == {"is": "children", "depth": 0, "index": 0}, steps
    leaf = next(step for step in steps if step["is"] == "keys")
    assert leaf["depth"] > 0 and leaf["index"] < 16 ** leaf["depth"] and 0 < leaf["count"] < 100, "only a part of the 600 keys is listed"
    (key,) = (r for r in records if r["is"] == "key")
    assert key["node"] == 2 and key["place"] >> 32 - 4 * leaf["depth"] == leaf["index"], "the key lies below that leaf"


def a_film_tells_when_a_write_enters_each_tree(stage):
    records = Server(stage).film({**SMALL, "faults": SMALL["faults"][:1]})["records"]
    roots = [r for r in records if r["is"] == "root"]
    assert sorted(r["node"] for r in roots) == list(range(8)) and len({(r["hash"], r["count"]) for r in roots}) == 1, roots
    assert min(r["t"] for r in roots) > max(r["t"] for r in records if r["is"] == "key")


def options_take_the_words_of_the_agent(stage):
    digest = replay(stage, SMALL, "--set", "store_mode=1", "--set", "store_eager=0")
    assert digest != replay(stage, SMALL)
    assert digest == replay(stage, SMALL, "--set", "store_mode=push", "--set", "store_eager=false")
    assert digest == replay(stage, {**SMALL, "options": {"store": True, "store_mode": "push", "store_eager": False}})


def a_restarted_node_learns_who_has_failed_meanwhile(stage):
    faults = [{"at": 1, "fault": "switch_off", "nodes": "3-3", "for": 40}, {"at": 15, "fault": "switch_off", "nodes": "4-4"}]
    records = Server(stage).film({**SMALL, "duration": 100, "faults": faults})["records"]
    views = [(r["of"], r["view"]) for r in records if r["is"] == "view" and r["node"] == 2 and r["of"] != 2]
    others = set(range(8)) - {2}
    assert dict(views[:7]) == dict.fromkeys(others, "unknown"), views
    assert dict(views) == {**dict.fromkeys(others, "alive"), 3: "failed"}, views


def each_mode_has_one_colour(stage):
    """In the light and in the dark scheme."""
    style, race, file = Server(stage).ask("ui/style.css")[1], (ROOT / "doc/race.svg").read_text(), stage.work / "plot.svg"
    for mode in ("push", "pull", "push-pull"):
        subprocess.check_output([sys.argv[1], "sim", "spread", "--nodes", "10,20", "--mode", mode, "--fanout", "1,3", "--plot", file])
        plot, colours = file.read_text(), re.findall(rf"--{mode}: (#\w+)", style)
        (name,) = set(re.findall(r'class="[a-z ]*(c\d)"', plot))
        assert len(colours) == 2
        assert colours == re.findall(rf"\.{name} {{ stroke: (#\w+)", plot) == re.findall(rf"\.{mode}{{color:(#\w+)", race)


def the_heaviest_choice_of_the_menus_is_within_the_limits(stage):
    """Loss raises false suspicions, whose packets would fill the film of the longest race."""
    server = Server(stage)
    menus = dict(re.findall(r'<select id="(\w+)">(.*)</select>', server.ask("")[1]))
    race = {"nodes": int(menus["nodes"].split(">")[-1]), "loss": float(menus["loss"].split('"')[-2]), "duration": 60, "jitter": 0.02,
            "options": {"store": 1, "store_eager": 0}, "faults": [{"at": 5.5, "fault": "write", "nodes": "1-1"}]}
    status, text = server.ask("film?from=5000000", {**SMALL, **race})
    assert status == 200, text
    assert {r["is"] for r in json.loads(text)["records"]} == {"packet", "key", "root"}


def each_limit_has_its_refusal(stage):
    server = Server(stage)
    for change, words in [
        ({"nodes": 257}, "at most 256 nodes"), ({"duration": 601}, "ends after 600 s"), ({"nodes": 256, "duration": 61}, "ends after 60 s"),
        ({"warm": False}, '"warm": true'), ({"seed": -1}, '"seed" must be a whole number'),
        ({"options": {"probe_interval_ms": 10}}, "the option probe_interval_ms"), ({"options": {"store_mode": 4}}, '"store_mode" is refused'),
        ({"options": {"store_mode": "fast"}}, "push, pull or push-pull"), ({"options": {"store_fanout": True}}, "whole number"),
        ({"options": {"store_interval_ms": 249}}, "at least 250"),
        ({"faults": [{"fault": "join", "nodes": 100000}]}, "shows only"), ({"faults": [{"fault": "write", "every": 0.001}]}, '"every"'),
        ({"faults": [{"fault": "write", "rate": 1e6}]}, "at most 3750 keys"), ({"faults": [{"fault": "write", "bytes": 1001}]}, "1000 bytes"),
        ({"faults": [{"fault": "freeze"}] * 65}, "at most 64 faults"), ({"faults": [{"fault": "freeze", "nodes": "9-9"}]}, "only 8"),
    ]:
        status, text = server.ask("film", {**SMALL, **change})
        assert status == 400 and words in text, (change, status, text)

    for expected, path, body, headers in [
        (400, "film", b"", {}), (400, "film?from=x", SMALL, {}), (400, "film?until=1", SMALL, {}), (413, "film", b" " * 65537, {}),
        (405, "film", None, {}), (405, "", b"x", {}), (404, "ui/nothing.js", None, {}),
        (403, "", None, {"Host": "gossip.example"}), (403, "film", SMALL, {"Origin": "http://gossip.example"}),
        (200, "", None, {"Host": "localhost:8080"}),
    ]:
        status, text = server.ask(path, body, **headers)
        assert status == expected and text, (path, headers, status, text)


def odd_scenarios_get_a_film_or_a_refusal(stage):
    server = Server(stage)
    for scenario in odd_scenarios(150):
        status, text = server.ask("film", scenario)
        assert (status == 400 and text.count("\n") == 1) or (status == 200 and json.loads(text)["digest"]), (scenario, status, text)


def a_measurement_is_the_run_of_sim_spread(stage):
    server, setting = Server(stage), {"mode": "pull", "nodes": 100, "fanout": 3}
    assert json.loads(server.ask("version")[1]) == version()
    for mode in ("push", "pull", "push-pull", "central", "all-to-all"):
        assert json.loads(server.ask("measurement", {**setting, "mode": mode})[1]) == spread(mode, 100, 3)

    for change, words in [({"mode": "shout"}, '"mode" must be'), ({"nodes": 100001}, "from 2 to 100000"), ({"nodes": 10.5}, "whole number"),
                          ({"fanout": 9}, "from 1 to 8"), ({"fanout": "3"}, '"fanout" must be'), ({"nodes": 3}, "smaller than the number")]:
        status, text = server.ask("measurement", {**setting, **change})
        assert status == 400 and words in text, (change, status, text)
    assert [server.ask("measurement", body)[0] for body in (b"{", b"[]", None)] == [400, 400, 405]
    assert server.ask("measurement", setting, Origin="http://gossip.example")[0] == 403


def a_run_that_0_6_0_has_saved_opens(stage):
    sample = ROOT / "tests/sim/samples/play-failure.json"
    server, saved = Server(stage, "--scenario", str(sample)), json.loads(sample.read_text())
    assert json.loads(server.ask("opening")[1]) == saved
    assert server.film(saved)["digest"] == replay(stage, saved)


def the_commands_name_what_is_wrong(stage):
    (stage.work / "large.json").write_text(json.dumps({**SMALL, "nodes": 1000}))
    taken = Server(stage).url.split(":")[2].strip("/")
    for code, flags, words in [(2, ["play", "--scenario", str(stage.work / "large.json")], "at most 256 nodes"),
                               (2, ["play", "--scenario", "nowhere.json"], "nowhere.json"), (2, ["play", "--port", "70000"], "--port"),
                               (1, ["play", "--port", taken], "cannot listen"), (2, ["cluster", "--set", "store_mode"], "store_fanout=1"),
                               (2, ["cluster", "--set", "store_mode=9"], "--set store_mode=9")]:
        done = call([sys.argv[1], "sim", *flags])
        assert (done.returncode, done.stdout) == (code, "") and words in done.stderr, (flags, done)


def the_picture_of_the_readme_can_be_made_again(stage):
    first, second = (subprocess.check_output([ROOT / "doc/pictures/race.py", sys.argv[1], "1"], text=True) for _ in range(2))
    assert first == second
    for svg in (first, (ROOT / "doc/race.svg").read_text()):
        races = ElementTree.fromstring(svg).findall("{*}g")
        assert [race.get("class") for race in races] == ["push", "pull", "push-pull"]
        assert all(len(race.findall("{*}path")) == 63 and len(race.findall("{*}circle[@cx]")) == 64 for race in races)
        assert "@keyframes" in svg


play([a_film_is_the_run_of_sim_cluster, the_heaviest_choice_of_the_menus_is_within_the_limits, each_limit_has_its_refusal,
      options_take_the_words_of_the_agent, a_restarted_node_learns_who_has_failed_meanwhile, each_mode_has_one_colour,
      odd_scenarios_get_a_film_or_a_refusal, a_measurement_is_the_run_of_sim_spread, a_run_that_0_6_0_has_saved_opens,
      the_commands_name_what_is_wrong, the_picture_of_the_readme_can_be_made_again, a_film_shows_how_repair_descends_the_tree,
      a_film_tells_when_a_write_enters_each_tree])
