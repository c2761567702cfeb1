#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# What `status` tells scripts and people. status.py PROGRAM [TEST…]
import json
import signal
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import NET, Agent, Stage, play_side_by_side, within


def ready_is_about_this_agent_only(stage: Stage) -> None:
    def readiness() -> tuple[int, str]:
        done = b.call("status", "--ready")
        assert json.loads(b.call("status", "--ready", "--format", "json").stdout) == {"node": "b", "ready": done.returncode == 0}
        return done.returncode, done.stdout.splitlines()[0]

    b = Agent(stage, "b", 2, "--retry-join", f"{NET}.1", "--retry-interval", "200ms").start()
    assert readiness() == (1, "agent     b, not ready")
    within("it says why", lambda: "has not joined" in b.call("status", "--ready").stdout)

    a = Agent(stage, "a", 1).start()
    c = Agent(stage, "c", 3, "--join", a.ip).start()
    within("b is ready", lambda: b.call("status", "--ready").returncode == 0 and "c " in b.run("members"))
    c.stop(signal.SIGKILL)
    within("plain status fails", lambda: b.call("status").returncode == 1)
    assert readiness() == (0, "agent     b, ready")

    b.stop()
    assert b.call("status", "--ready").returncode == 1


def one_failed_event_handler_is_a_note(stage: Stage) -> None:
    def notes() -> list:
        status = json.loads(b.run("status", "--format", "json"))
        return [(one["cause"], one["severity"], one["members"], one["proof"]) for one in status["incidents"]]

    a = Agent(stage, "a", 1, "--coalesce-period", "0", "--event-handler", "user:deploy=echo secret; exit $(cat)",
              "--event-handler", "query:ask=exit 1").start()
    b = Agent(stage, "b", 2, "--join", a.ip).start()
    within("they have met", lambda: "a " in b.run("members") and "b " in a.run("members"))
    b.run("query", "--timeout", "200ms", "ask")  # a query handler may say no
    b.run("event", "deploy", "3")
    proof = "a reports: A run of the handler for user:deploy has failed: the handler ended with exit status 3."
    within("another member shows it", lambda: notes() == [("handler-failed", "note", ["a"], proof)])
    assert "An event handler has failed on a." in b.run("why", "a")

    b.run("event", "deploy", "0")
    within("the note ends", lambda: not notes())


def a_problem_of_another_member_names_it(stage: Stage) -> None:
    a = Agent(stage, "a", 1).start()
    Agent(stage, "b", 2, "--join", a.ip, "--tag", "hearsay_hub=1").start()  # a hub needs a key
    within("the report has come", lambda: "b has the tag hearsay_hub" in a.call("status").stdout)

    Agent(stage, "c", 3, "--label", "other", "--retry-join", a.ip, "--retry-interval", "200ms").start()
    within("a names itself", lambda: "a refused traffic from" in json.dumps(a.get("/v1/problems")))


def info_keeps_long_tags_apart(stage: Stage) -> None:
    tags = {"k" * 150 + ending: ending for ending in "ab"}
    a = Agent(stage, "a", 1, *(f"--tag={key}={value}" for key, value in tags.items())).start()
    assert json.loads(a.run("info", "--format", "json"))["tags"] == tags


play_side_by_side([ready_is_about_this_agent_only, one_failed_event_handler_is_a_note, a_problem_of_another_member_names_it,
                   info_keeps_long_tags_apart])
