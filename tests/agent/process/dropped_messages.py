#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# An agent confirms direct messages, and warns that it drops them. dropped_messages.py PROGRAM [TEST…]
import re
import sys
import time

sys.path.insert(1, f"{sys.path[0]}/../../lib")
sys.path.insert(1, f"{sys.path[0]}/../../../bindings/python")
import hearsay
from stage import NET, PATIENCE_S, Agent, Stage, play, within

WARNING = re.compile(r"\[WARN\] agent: dropped (\d+) direct messages?(?:, the last)? from (.*), because")
EVERY_S = 10


def each_dropped_message_is_counted_in_few_warnings(stage: Stage) -> None:
    agent = Agent(stage, "a", 1).start()
    worker = stage.enter_context(hearsay.Node("worker\x1b[2J\n", bind=f"{NET}.2", seeds=[agent.ip]))
    worker.wait_ready(PATIENCE_S)
    within("the agent knows the worker", lambda: "worker" in agent.run("members"))

    def send(count: int) -> None:
        assert all([delivery.wait() for delivery in [worker.send("a", b"job") for _ in range(count)]])

    def counts() -> list[int]:
        return [int(count) for count, _ in WARNING.findall(agent.log.read_text())]

    began = time.monotonic()
    send(200)
    within("later warnings count the rest", lambda: sum(counts()) == 200)
    assert counts()[0] == 1 and len(counts()) <= 2 + (time.monotonic() - began) / EVERY_S, counts()

    send(3)
    agent.stop()
    assert sum(counts()) == 203, "a stop tells of the last ones"
    assert {sender for _, sender in WARNING.findall(agent.log.read_text())} == {"worker?[2J?"}


play([each_dropped_message_is_counted_in_few_warnings])
