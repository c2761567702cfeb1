#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# An outage swallows a write, and ends just before the event that follows it. If the member was silent for less than one and a quarter probe
# intervals, it cannot tell that from a healthy link. So it runs the handler at once, while the write waits for the next round of the
# store's gossip. With --copies for all members, the handler finds the write.
#
#     tests/limits/short_outage.py build/hearsay [TEST]
import sys
import threading
from collections.abc import Iterator

sys.path.insert(1, f"{sys.path[0]}/../lib")
from firewall import FIREWALL, mend, separate
from own_host import enter
from stage import NET, Agent, Stage, play, throughout, within

OUTAGE_S = 0.9  # the event follows the write after a second


def deploys(stage: Stage, rounds: int, *put_flags: str) -> Iterator[bool]:
    """Yields for each round whether the handler has found the new value."""
    got = stage.work / "got"
    got.touch()
    sender = Agent(stage, "sender", 1).start()
    handler = f"user=echo $({sys.argv[1]} kv get --rpc-addr {NET}.2 release) >>{got}"
    host = Agent(stage, "host", 2, "--join", sender.ip, "--event-handler", handler).start()
    within("both are ready", lambda: all(agent.call("status", "--ready").returncode == 0 for agent in (sender, host)))

    for count in range(rounds):
        throughout(1.3, "no handler runs", lambda: len(got.read_text().splitlines()) == count)  # so the outage meets other phases of the probes
        separate([sender.ip], [host.ip])
        outage = threading.Timer(OUTAGE_S, mend)
        outage.start()
        sender.run("kv put", *put_flags, "release", f"v{count}")
        sender.run("event", "deploy")
        outage.join()
        yield within("the handler has run", lambda: got.read_text().splitlines()[count:]) == [f"v{count}"]


def a_handler_may_read_the_old_value(stage: Stage) -> None:
    assert not all(deploys(stage, 60))


def with_copies_it_reads_the_new_one(stage: Stage) -> None:
    assert all(deploys(stage, 10, "--copies", "2"))


enter(FIREWALL)
play([a_handler_may_read_the_old_value, with_copies_it_reads_the_new_one])
