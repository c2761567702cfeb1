#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# What followers of events get when their agent was cut off, or when they fall behind: outages.py PROGRAM [TEST…].
from contextlib import contextmanager
from itertools import takewhile
from pathlib import Path

from api import BACKLOG, Stream, call, fire_many, meet, start
from firewall import FIREWALL, mend, separate
from own_host import enter
from stage import play, within


def resident_mib(agent):
    return int(Path(f"/proc/{agent.process.pid}/status").read_text().split("RssAnon:")[1].split()[0]) / 1024


def start_pair(stage, *flags):
    """The second agent has had an event of the first, so it notices when later ones are missing."""
    a, b = start(stage, 1, *flags), start(stage, 2, *flags)
    meet(a, b)
    stream = Stream(b, "/v1/events/hello")
    call(a, "POST", "/v1/events/hello")
    stream.next_data()
    return a, b


@contextmanager
def outage(a, b):
    """Lasts for several seconds, until the first agent has given the second up."""
    separate([a.ip], [b.ip])
    yield
    within("the second agent has failed", lambda: "failed" in a.run("members"))
    mend()
    b.run("join", a.ip)


def connected_followers_get_a_whole_burst(stage):
    a, b = start_pair(stage)
    named, everything, other = Stream(b, "/v1/events/burst"), Stream(b, "/v1/events"), Stream(b, "/v1/events/other")
    with outage(a, b):
        fire_many(a, "burst", 3000)
        call(a, "POST", "/v1/events/other", "no alarm")

    numbers = list(range(2, 3002))
    assert [named.next_data()["number"] for _ in numbers] == numbers
    burst = (event for event in iter(everything.next_data, None) if event.get("name") == "burst")
    assert [next(burst)["number"] for _ in numbers] == numbers
    assert other.next_payload() == b"no alarm"


def followers_are_told_what_their_agent_has_missed(stage):
    a, b = start_pair(stage, "--set", "event_history_s=1")
    live, quiet = Stream(b, "/v1/events/deploy"), Stream(b, "/v1/events/quiet")
    before_gap = quiet.read_fields()["id"]
    with outage(a, b):
        fire_many(a, "deploy", 3)

    told = ("lost", {"lost": 3})
    call(a, "POST", "/v1/events/deploy", "next")
    assert live.next() == told and live.next_payload() == b"next"
    assert quiet.next() == told
    assert Stream(b, "/v1/events/quiet", last_id=before_gap).next() == told

    newcomer = Stream(b, "/v1/events/quiet")
    fire_many(b, "flood", BACKLOG + 10)
    late = Stream(b, "/v1/events/quiet", last_id=before_gap)
    assert late.next() == told, "although the gap has left the backlog"

    resumed = Stream(b, "/v1/events/quiet", last_id=late.last_id)
    call(b, "POST", "/v1/events/quiet", "no alarm")
    for stream in quiet, newcomer, late, resumed:
        assert stream.next_payload() == b"no alarm"


def memory_for_a_slow_follower_is_bounded_and_returns(stage):
    a = start(stage, 1, "--set", "event_history_mib=1", user_event_size_limit=9216)
    fire_many(a, "flood", 2000, bytes(9000))  # fills the node's own buffers
    before = resident_mib(a)

    slow, received = Stream(a, "/v1/events/flood"), []
    for _ in range(30):  # 72 MB, of which it reads enough not to be cut off
        fire_many(a, "flood", 200, bytes(9000))
        received += [slow.next() for _ in range(75)]
    grown = resident_mib(a) - before

    call(a, "POST", "/v1/events/flood")
    received += takewhile(lambda event: event[1].get("payload") != "", iter(slow.next, None))
    assert len(received) < 6000 <= sum(data.get("lost", 1) for _, data in received), "each event has come, or was reported as lost"

    if "libasan" not in Path(f"/proc/{a.process.pid}/maps").read_text():  # it keeps what was freed
        assert grown < 20, grown
        within("the memory returns without a further event", lambda: resident_mib(a) - before < 3)


enter(FIREWALL)
play([connected_followers_get_a_whole_burst, followers_are_told_what_their_agent_has_missed, memory_for_a_slow_follower_is_bounded_and_returns])
