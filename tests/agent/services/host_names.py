#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Checks of hosts with names: one with several addresses, and more of them at once than the agent has threads for lookups.
import socket
import sys
from contextlib import suppress
from typing import Any

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from firewall import FIREWALL, drop, mend
from own_host import enter, mount
from stage import Agent, Stage, play, throughout, within

THREADS = 64
A_RECORD = b"\xc0\x0c\0\1\0\1\0\0\0\0\0\4" + socket.inet_aton("127.0.0.1")


def replace(stage: Stage, name: str, text: str) -> None:
    (stage.work / name).write_text(text)
    mount(stage, f"/etc/{name}", "--bind", stage.work / name)


def check(agent: Agent, *places: str) -> None:
    agent.register(*({"name": "web", "id": f"web{i}", "port": 80, "check": {"tcp": place, "interval": "1h", "timeout": "5m"}}
                     for i, place in enumerate(places)))


def count_healthy(agent: Agent) -> int:
    return len(agent.get("/v1/services/web?healthy")["services"])


def a_silent_address_does_not_hold_up_the_next(stage: Stage) -> None:
    replace(stage, "nsswitch.conf", "hosts: files\n")
    replace(stage, "hosts", "".join(f"127.0.0.{i} web.test\n" for i in (2, 3, 4)))
    silent, _, open_ = (found[4][0] for found in socket.getaddrinfo("web.test", 8080, type=socket.SOCK_STREAM))
    stage.enter_context(socket.create_server((open_, 8080)))
    stage.callback(mend)
    drop(f"ip daddr {silent} tcp dport 8080")

    a = Agent(stage, "a", 1).start()
    check(a, "web.test:8080")
    within("the check passes long before its timeout", lambda: count_healthy(a) == 1)


def lookups_beyond_the_limit_wait_for_their_turn(stage: Stage) -> None:
    replace(stage, "nsswitch.conf", "hosts: files dns\n")
    replace(stage, "resolv.conf", "nameserver 127.0.0.1\noptions timeout:30 attempts:5\n")
    stage.enter_context(socket.create_server(("127.0.0.1", 8080), backlog=200))
    dns = stage.enter_context(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
    dns.bind(("127.0.0.1", 53))
    questions: list[tuple[bytes, Any]] = []

    def count_asked_names() -> int:
        with suppress(BlockingIOError):
            while True:
                questions.append(dns.recvfrom(512, socket.MSG_DONTWAIT))
        return len({question[12:-4] for question, _ in questions})

    def answer_and_count_healthy() -> int:
        count_asked_names()
        while questions:
            question, asker = questions.pop()
            is_a = question[-4:-2] == b"\0\1"
            dns.sendto(question[:2] + b"\x81\x80\0\1\0" + bytes([is_a]) + bytes(4) + question[12:] + A_RECORD * is_a, asker)
        return count_healthy(a)

    a = Agent(stage, "a", 1).start()
    check(a, *(f"web{i}.test:8080" for i in range(THREADS + 10)))
    within("each thread has asked", lambda: count_asked_names() >= THREADS)
    throughout(1, "the other lookups wait", lambda: count_asked_names() == THREADS)
    within("all checks pass", lambda: answer_and_count_healthy() == THREADS + 10)


enter(FIREWALL)
play([a_silent_address_does_not_hold_up_the_next, lookups_beyond_the_limit_wait_for_their_turn])
