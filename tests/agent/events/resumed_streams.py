#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# An RPC stream that resumes with After gets each event once. resumed_streams.py PROGRAM [TEST…]
import re
import socket
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from clients import HANDSHAKE, RPC, read_until, rpc, send
from stage import Agent, Stage, play_side_by_side, within


def connect(stage: Stage) -> socket.socket:
    client = send(stage, RPC, HANDSHAKE)
    read_until(client, b"Seq")
    return client


def resume(stage: Stage, *after: dict[str, int]) -> socket.socket:
    stream = connect(stage)
    stream.sendall(rpc("stream", Type="user", After=list(after)))
    stream.recv(1, socket.MSG_PEEK)
    return stream


def names_until_last(a: Agent, stream: socket.socket) -> list[str]:
    a.run("event", "last")
    return re.findall(r"job-\d+|events-missed", read_until(stream, b"last").decode("latin-1"))


def events_that_are_sent_at_that_moment_come_once(stage: Stage) -> None:
    a = Agent(stage, "a", 1).start()
    sender, stream = connect(stage), connect(stage)

    a.freeze()  # so it reads all requests in one turn of its loop
    sender.sendall(b"".join(rpc("event", Name=f"job-{number}") for number in (1, 2, 3)))
    stream.sendall(rpc("stream", Type="user", After=[]))
    a.thaw()
    assert names_until_last(a, stream) == ["job-1", "job-2", "job-3"]


def events_that_the_agent_holds_back_come_once_and_wait_on_for_handlers(stage: Stage) -> None:
    got = stage.work / "got"
    a = Agent(stage, "a", 1, "--coalesce-quiet", "1h", "--coalesce-period", "1h", "--event-handler", f"user=cat >>{got}").start()
    a.run("event", "--coalesce", "job-1", "old")
    stream = resume(stage)
    a.run("event", "--coalesce", "job-2")
    late_stream = resume(stage)
    a.run("event", "--coalesce", "job-1", "new")

    assert names_until_last(a, stream) == names_until_last(a, late_stream) == ["job-1", "job-2", "job-1"]
    within("the handler has only the newer event", lambda: got.exists() and got.read_text().split() == ["new"])


def an_event_that_after_covers_never_comes(stage: Stage) -> None:
    """A client is ahead of its agent if that has crashed, or if the client has come from another agent."""
    got = stage.work / "life"
    a = Agent(stage, "a", 1, "--event-handler", f"user=echo $HEARSAY_EVENT_LIFE >>{got}").start()
    a.run("event", "job-1")
    life = int(within("the handler has run", lambda: got.exists() and got.read_text()))

    stream = resume(stage, {"Life": life + 2, "Number": 9}, {"Life": life, "Number": 3}, {"Life": life, "Number": 2})
    for number in 2, 3, 4:
        a.run("event", f"job-{number}")
    assert names_until_last(a, stream) == ["job-4"]


play_side_by_side([
    events_that_are_sent_at_that_moment_come_once, events_that_the_agent_holds_back_come_once_and_wait_on_for_handlers,
    an_event_that_after_covers_never_comes])
