#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# `service prune` should refuse a running node that has a store. But with announce_abilities=0 a node's acks show no store, so
# arrival_learn_abilities of src/core/detector/arrival.c takes it for one without. Its services vanish until it publishes them again.
#
#     tests/limits/services.py build/hearsay [TEST]
import signal
import sys

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import Agent, Stage, play, within


def prune_accepts_a_node_that_does_not_announce_its_store(stage: Stage) -> None:
    a = Agent(stage, "a", 1).start()
    b = Agent(stage, "b", 2, "--retry-join", a.ip, "--data-dir", str(stage.work / "b")).start()
    b.register({"name": "web"})
    within("a has the service", lambda: a.get("/v1/services/web")["services"])
    assert "is running" in a.call("service prune", "b").stderr

    b.stop(signal.SIGKILL)
    within("b has failed", lambda: b.ip in a.run("members", "--status", "failed"))
    b.flags += ["--set", "announce_abilities=0"]
    b.start()
    within("b is back", lambda: b.ip in a.run("members", "--status", "alive"))

    # Each comparison that b begins shows its store again, until its next ping or ack. So only some attempts are accepted.
    within("prune accepts b", lambda: a.call("service prune", "b").stdout == "Removed 1 service.\n")
    within("the service returns", lambda: a.get("/v1/services/web")["services"])


play([prune_accepts_a_node_that_does_not_announce_its_store])
