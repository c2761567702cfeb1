#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# In a cluster with memberlist's protocol, each command works or says what that protocol lacks. plain_memberlist.py PROGRAM [TEST…]
import json
import os
import re
import signal
import sys
import tarfile

sys.argv[1] = os.path.abspath(sys.argv[1])
sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import NET, Agent, Stage, call, play_side_by_side, within

KEY = "AAECAwQFBgcICQoLDA0ODw=="
LACK = "memberlist's protocol has no "
REFUSED_REMEDY = re.compile(r"`hearsay\s+(force-leave|evict|keys|spread|items\s+retry)")

# With a part of the output. They run in this order.
WORKING = {
    "members": "b ", "info": "personality = memberlist", "status --ready": "a, ready", "why b": "joined", "top --once": "2 alive",
    "kv put --copies 2 key value": "", "kv get key": "value", "kv list": "key", "kv status": "entries = 1", "repair b": "member = b",
    "service register --port 80 web": "", "service list": "web", "maint": "", "maint --off": "", "reload": "reloaded",
    "send --no-wait file": "", "items": "kept", "items withdraw --no-wait file": "", "send --no-wait other": "", "doctor": "they agree",
    "event --large deploy file": "dispatched", "counter add hits 2": "2", "gauge set load 3": "3",
}
LACKING = {
    "event deploy": "user events", "query load": "queries", "tags --set a=b": "tags",
    "send other": "queries", "items retry other": "queries", "items withdraw other": "queries", "spread other": "queries",
    "keys list": "queries", "keys rotate": "queries", f"keys install {KEY}": "queries", "force-leave b": "force-leave",
    "evict b": "queries", "reachability": "queries", "rtt b": "coordinates",
}
OF_THE_TEST = {"agent", "join", "leave", "monitor", "inspect", "debug"}
WITHOUT_CLUSTER = {"validate", "keygen", "decode", "sim", "migrate-check", "completion", "version"}


def start(stage: Stage, name: str, number: int) -> Agent:
    flags = "--protocol-personality", "memberlist", "--set", "announce_abilities=1", "--encrypt", KEY
    return Agent(stage, name, number, *flags, "--items-dir", str(stage.work / name)).start()


def start_pair(stage: Stage) -> tuple[Agent, Agent]:
    a, b = start(stage, "a", 1), start(stage, "b", 2)
    b.run("join", a.ip)
    within("a knows b", lambda: b.ip in a.run("members"))
    return a, b


def each_command_works_or_names_what_it_lacks(stage: Stage) -> None:
    commands = set(re.findall(r"^  ([a-z-]+)  ", call([sys.argv[1], "--help"]).stdout, re.M))
    assert commands == {line.split()[0] for line in [*WORKING, *LACKING]} | OF_THE_TEST | WITHOUT_CLUSTER

    a, b = start_pair(stage)
    os.chdir(stage.work)
    os.environ["HEARSAY_RPC_ADDR"] = f"{a.ip}:7373"
    stage.spawn("monitor", [sys.argv[1], "monitor"])
    for name in "file", "other":
        (stage.work / name).write_text(name)
    within("b has shown its store", lambda: a.call("repair", "b").returncode == 0)

    for line, wanted in WORKING.items():
        done = call([sys.argv[1], *line.split()])
        assert done.returncode == 0 and wanted in done.stdout, done
    for line, lacking in LACKING.items():
        done = call([sys.argv[1], *line.split()])
        assert done.returncode == 1 and LACK + lacking in done.stderr, done

    assert "plain memberlist" in call([sys.argv[1], "inspect", "--encrypt", KEY, f"{b.ip}:7946"]).stdout
    a.run("debug", "bundle.tar.gz")
    with tarfile.open("bundle.tar.gz") as bundle:
        missing = bundle.extractfile("hearsay-debug/missing.txt")
        assert missing and f"members/b/status.json: {LACK}queries" in missing.read().decode()

    b.run("leave")
    within("the monitor shows the leave", lambda: "Event=member-leave members b" in (stage.work / "monitor.log").read_text())


def members_that_were_not_asked_are_not_silent(stage: Stage) -> None:
    a, _ = start_pair(stage)
    within("b has shown its abilities", lambda: a.call("repair", "b").returncode == 0)
    began_ms = a.get("/v1/problems?all")["time_ms"]

    def is_past_patience() -> bool:
        answer = json.loads(a.call("status", "--format", "json").stdout)
        assert answer["local_only"] and not answer["silent"], answer
        return bool(answer["time_ms"] > began_ms + 3000)

    within("several rounds have passed", is_past_patience)
    status = within("status succeeds", lambda: (done := a.call("status")).returncode == 0 and done.stdout)
    assert f"not asked for their problems, because {LACK}queries" in " ".join(status.split())
    assert "does not answer" not in a.run("top", "--once")


def a_crash_is_explained_with_remedies_that_work(stage: Stage) -> None:
    a, b = start_pair(stage)
    b.stop(signal.SIGKILL)
    within("a reports the failure", lambda: "problem member-failed" in a.log.read_text())

    why = a.call("why", "b")
    assert why.returncode == 0 and "The process of b is gone" in why.stdout and "only this agent's record" in why.stderr, why

    http = json.dumps([a.get("/v1/problems"), a.get("/v1/problems?all")])
    for advice in why.stdout, a.call("status", "--all").stdout, a.call("doctor", "--all").stdout, http, a.log.read_text():
        assert "forgotten after reconnect_timeout" in " ".join(advice.split()) and not REFUSED_REMEDY.search(advice), advice


def a_leave_that_reaches_nobody_names_no_refused_remedy(stage: Stage) -> None:
    a = Agent(stage, "a", 1, "--protocol-personality", "memberlist", "--retry-join", f"{NET}.2").start()
    left = a.call("leave")
    within("the log warns", lambda: "nobody was told" in a.log.read_text())
    assert "nobody was told" in left.stderr and not REFUSED_REMEDY.search(left.stderr + a.log.read_text()), left


play_side_by_side([each_command_works_or_names_what_it_lacks, members_that_were_not_asked_are_not_silent,
                   a_crash_is_explained_with_remedies_that_work, a_leave_that_reaches_nobody_names_no_refused_remedy])
