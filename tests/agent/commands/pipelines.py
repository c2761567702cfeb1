#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Commands that follow a stream end when their reader has gone, although they have nothing more to print. pipelines.py PROGRAM [TEST…]
import os
import signal
import socket
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import PATIENCE_S, Agent, Stage, play, within

# Each command, and a word of the output that it prints at once.
FOLLOWERS = {"kv watch --after 0 motd": "listed", "service watch --format json": "services", "monitor": "agent starting",
             "query --timeout 1h --no-ack slow": "dispatched"}


def follow(stage: Stage, a: Agent, command: str, output, **options):
    return stage.spawn("follower", [sys.argv[1], *command.split()], {"HEARSAY_RPC_ADDR": f"{a.ip}:7373"}, stdout=output, **options)


def exit_codes(stage: Stage, make_ends, **options) -> set[int]:
    a = Agent(stage, "a", 1, "--event-handler", "query:slow=while kill -0 $PPID; do sleep 1; done").start()
    codes = set()
    for command, last_word in FOLLOWERS.items():
        reading, writing = make_ends()
        follower = follow(stage, a, command, writing, **options)
        os.close(writing)
        with open(reading) as lines:
            assert any(last_word in line for line in lines) and follower.poll() is None, command
        codes.add(follower.wait(PATIENCE_S))
    return codes


def they_end_when_their_pipe_closes(stage: Stage) -> None:
    assert exit_codes(stage, os.pipe) == {-signal.SIGPIPE}


def they_end_under_a_parent_that_uses_sockets_and_ignores_sigpipe(stage: Stage) -> None:
    assert exit_codes(stage, lambda: [end.detach() for end in socket.socketpair()], restore_signals=False) == {1}


def a_watch_goes_on_while_it_has_a_file_or_a_reader_that_only_reads(stage: Stage) -> None:
    a = Agent(stage, "a", 1).start()
    file = stage.work / "changes"
    ours, theirs = map(stage.enter_context, socket.socketpair())
    ours.shutdown(socket.SHUT_WR)
    ours.settimeout(PATIENCE_S)
    for output in stage.enter_context(file.open("w")), theirs:
        follow(stage, a, "kv watch --after 0", output)
    lines = stage.enter_context(ours.makefile())
    assert any("listed" in line for line in lines)
    within("the file has the list", lambda: "listed" in file.read_text())

    a.run("kv put", "motd", "later")
    assert any("put motd" in line for line in lines)
    within("the file has the change", lambda: "put motd" in file.read_text())


play([they_end_when_their_pipe_closes, they_end_under_a_parent_that_uses_sockets_and_ignores_sigpipe,
      a_watch_goes_on_while_it_has_a_file_or_a_reader_that_only_reads])
