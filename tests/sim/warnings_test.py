#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# `sim cluster` takes a real host's configuration, and warns where a run is not what its files say: warnings_test.py PROGRAM [TEST…]
import json
import re
import sys
from pathlib import Path
from typing import Any, Optional

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import Stage, call, play

Json = dict[str, Any]

SITES: Json = {"sites": [{"name": "europe"}, {"name": "america"}], "faults": [{"at": 1, "fault": "write", "rate": 5}]}
PROGRAM = Path(sys.argv[1]).resolve()
KEY = "A" * 22 + "=="


def run(stage: Stage, scenario: Json, config: Optional[Json] = None, *flags: str) -> tuple[Json, str]:
    """The report and the warnings."""
    (stage.work / "scenario.json").write_text(json.dumps({"nodes": 8, "duration": 5, "warm": True, **scenario}))
    if config is not None:
        (stage.work / "agent.json").write_text(json.dumps(config))
        flags += "--config-file", "agent.json"

    done = call([PROGRAM, "sim", "cluster", "--scenario", "scenario.json", "--format", "json", *flags], cwd=stage.work)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout), done.stderr


def digest(stage: Stage, scenario: Json, config: Json) -> str:
    report, warnings = run(stage, scenario, config)
    assert warnings == ""
    return str(report["digest"])


# ---- configurations ----

def settings_of_one_host_change_nothing(stage: Stage) -> None:
    common = {"encrypt_key": KEY, "label": "blue", "site_tag": "dc"}
    host = {"node_name": "web-7", "bind": "192.0.2.7", "interface": "absent0", "advertise": "192.0.2.7", "retry_join": ["192.0.2.1"],
            "allowed_networks": ["192.0.2.0/24"], "skip_label_check": True, "rpc_auth": "@absent", "http_token": "@absent",
            "http_tokens": [{"token": "@absent", "allow": ["follow:deploy"]}]}
    roles = {"hearsay_hub": "1", "hearsay_segment": "office"}

    for scenario in SITES, {**SITES, "topology": "sites"}:
        assert digest(stage, scenario, {**common, **host, "tags": {"dc": "eu", "site": "eu", **roles}}) == digest(stage, scenario, common)
    for topology in "mesh", "nat", "clients":
        scenario = {"topology": topology, "warm": False}
        assert digest(stage, scenario, {**common, **host, "tags": roles}) == digest(stage, scenario, common)


def ordinary_tags_go_beside_those_of_the_scenario(stage: Stage) -> None:
    def report(scenario: Json, **tags: str) -> Json:
        return run(stage, scenario, {"site_tag": "dc", "enable_compression": False, "tags": tags})[0]

    sites = {**SITES, "nodes": 24}
    crossing = [report(sites, **tags)["between_sites"]["bytes_per_s"] for tags in ({}, {"dc": "eu", "role": "web"})]
    assert crossing[1] < 1.1 * crossing[0], crossing

    restart = {"topology": "nat", "warm": False, "duration": 20, "faults": [{"at": 1, "fault": "crash", "nodes": "8-8", "for": 1}]}
    short, long = report(restart, role="web"), report(restart, role="web" * 130)
    assert short["converged_s"] >= 0 and long["converged_s"] >= 0
    assert long["busiest_node"]["bytes_per_s"] > 1.3 * short["busiest_node"]["bytes_per_s"]


def tags_that_leave_no_room_are_dropped(stage: Stage) -> None:
    _, warnings = run(stage, SITES, {"site_tag": "dc", "tags": {"filler": "x" * 495}})
    assert warnings.count("some tags of agent.json are left out") == 1, warnings


def differences_from_real_agents_are_named(stage: Stage) -> None:
    assert "agent.json has no site_tag" in run(stage, SITES, {})[1]
    assert run(stage, SITES)[1] == run(stage, {}, {})[1] == ""

    restart = {"faults": [{"at": 1, "fault": "crash", "nodes": 1, "for": 1, "keeps_disk": True}]}
    config = {"store": True, "data_dir": "absent"}
    assert "--set store_durable=1" in run(stage, restart, config)[1]
    assert run(stage, restart, config, "--set", "store_durable=1")[1] == run(stage, {}, config)[1] == ""


# ---- faults ----

def warnings_of(stage: Stage, *faults: Json, **scenario: Any) -> str:
    return run(stage, {"faults": [{"at": 2, **fault} for fault in faults], **scenario})[1]


def faults_without_an_effect_are_named(stage: Stage) -> None:
    crash = {"at": 1, "fault": "crash", "nodes": "1-1"}
    idle: list[tuple[Json, str]] = [
        ({"fault": "switch_off", "at": 300}, "--duration"),
        ({"fault": "join", "nodes": 1, "at": 5}, "--duration"),
        ({"fault": "partition"}, "one side"),
        ({"fault": "partition", "nodes": 8}, "one side"),
        ({"fault": "cut", "nodes": "100%"}, "no such traffic"),
        ({"fault": "reject", "nodes": "2-2", "others": "2-2"}, "no such traffic"),
        ({"fault": "link", "nodes": 2}, "link stays"),
        ({"fault": "link", "burst_loss": 1}, "link stays"),
        ({"fault": "skew", "nodes": 2}, "clock stays"),
        ({"fault": "partial_dns"}, "names all"),
        *(({"fault": kind, "nodes": "1-1"}, "was running") for kind in ("crash", "leave", "freeze", "event", "tags", "write"))]

    for fault, cause in idle:
        warnings = warnings_of(stage, crash, fault)
        assert re.fullmatch(rf"warning: fault 2 \({fault['fault']} at \d+ s\) has no effect, because .*{cause}.*\n", warnings), (fault, warnings)

    assert "no such traffic" in warnings_of(stage, {"fault": "cut", "nodes": "2-2", "others": "3-3"}, topology="clients")


def faults_with_an_effect_are_quiet(stage: Stage) -> None:
    first = {"nodes": "1-1"}
    for faults in ([{"fault": "cut", "for": 600}],
                   [{"fault": "crash", "spacing": 2}],
                   [{"fault": "partition"}, {"fault": "join", "nodes": 2, "at": 3}],
                   [{"fault": "link", "loss": 0.5}, {"fault": "link", "at": 3}],
                   [{"fault": "crash", **first}, {"fault": "switch_off", "at": 3, **first}],
                   [{"fault": "crash", "for": 1, **first}, {"fault": "event", "at": 2.5, "every": 1, **first}]):
        assert warnings_of(stage, *faults) == "", faults


def refusals_have_their_true_cause(stage: Stage) -> None:
    write = {"fault": "write", "nodes": 3}
    assert re.search("refused 3 writes: .* min_members", warnings_of(stage, write, options={"min_members": 9}))
    assert re.search("refused 3 writes: .* store_value_max, which is 50", warnings_of(stage, write, options={"store_value_max": 50}))
    assert re.search("refused 3 writes: .* no store", run(stage, {"faults": [write]}, None, "--set", "store=0")[1])

    both = warnings_of(stage, {"fault": "write", "rate": 5}, {**write, "bytes": 300}, options={"store_entries_max": 2, "store_value_max": 200})
    assert "refused 3 writes: their values" in both and "Each store holds at most 2 keys" in both, both

    _, warnings = run(stage, {"faults": [{"fault": "event", "nodes": 2}, {"fault": "tags"}]}, {"protocol_personality": "memberlist"})
    assert "refused 2 events: " in warnings and "refused 8 changes of tags: " in warnings, warnings


def options_that_cannot_show_their_effect_are_named(stage: Stage) -> None:
    writes, idle = {"faults": SITES["faults"]}, {"faults": [{"fault": "event"}]}
    for scenario, option, remedy in [(writes, "store_mode", "add --set store_eager=0"), (idle, "store_fanout", "--scenario three-sites"),
                                     (idle, "gossip_nodes", "add --set eager=0")]:
        for _, warnings in (run(stage, scenario, None, "--set", f"{option}=2"), run(stage, {**scenario, "options": {option: 2}}),
                            run(stage, scenario, {option: 2})):
            assert f"warning: {option} " in warnings and remedy in warnings, warnings

    push, pull = (run(stage, writes, None, "--set", f"store_mode={mode}", "--set", "store_eager=0") for mode in ("push", "pull"))
    assert push[0]["digest"] != pull[0]["digest"] and push[1] == pull[1] == ""


play([settings_of_one_host_change_nothing, ordinary_tags_go_beside_those_of_the_scenario, tags_that_leave_no_room_are_dropped,
      differences_from_real_agents_are_named, faults_without_an_effect_are_named, faults_with_an_effect_are_quiet,
      refusals_have_their_true_cause, options_that_cannot_show_their_effect_are_named])
