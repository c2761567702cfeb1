#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Nodes in Python whose process is paused, or whose peer is. Argument: the program. The package comes from PYTHONPATH and HEARSAY_LIBRARY.
import subprocess
import sys
import time

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import NET, Agent, Member, play_side_by_side
from wrong_clock import clock_in

PROGRAM = """
import logging
import os
import select
import sys
import time
import hearsay
from test_reads import await_direct_reads

time.sleep = lambda seconds: select.select([], [], [], seconds)  # Python's own fails with a faked clock
logging.basicConfig()
node = hearsay.Node("python", bind=sys.argv[1], store=True, reconnect_timeout_ms=5000, leave_propagate_ms=0)
for line in sys.stdin:
    try:
        print(eval(line), flush=True)
    except (KeyError, hearsay.Incomplete) as error:
        print(type(error).__name__, flush=True)
"""


class Interpreter(Member):
    """A program that evaluates each line that it gets."""

    def __init__(self, stage, **variables):
        self.name, self.log = "python", stage.work / "python.log"
        words = [sys.executable, "-B", "-c", PROGRAM, f"{NET}.1"]
        self.process = stage.spawn(self.log, words, variables, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def ask(self, expression):
        """A frozen program finds the question as soon as it wakes."""
        print(expression, file=self.process.stdin, flush=True)
        self.thaw()
        answer = self.process.stdout.readline().strip()
        assert answer, f"the program ended at {expression}"
        return answer


def cluster(stage, peer_count):
    program = Interpreter(stage)
    peers = [Agent(stage, f"peer{number}", 2 + number).start() for number in range(peer_count)]
    for peer in peers:
        program.ask(f"node.join('{peer.ip}'), node.store.wait_complete()")
    return program, peers


def a_key_expires_during_a_pause(stage):
    program = Interpreter(stage)
    for _ in range(5):
        program.ask("node.store.put('lease', b'mine', ttl=0.5), await_direct_reads(node)")
        program.freeze()
        time.sleep(1.6)
        assert program.ask("node.store['lease']") == "KeyError"


def the_store_is_incomplete_after_a_long_pause(stage):
    program, peers = cluster(stage, 2)
    assert program.ask("await_direct_reads(node), node.store['none']") == "KeyError"

    for member in program, *peers:
        member.freeze()
    time.sleep(12)  # after more than 10 s, a node distrusts what it knew
    assert program.ask("node.store['none']") == "Incomplete"

    for peer in peers:
        peer.thaw()
    assert program.ask("node.store.wait_complete(), node.store['none']") == "KeyError"


def a_read_lets_the_node_notice_that_the_clock_has_jumped(stage):
    """After a suspension of the machine, only the wall clock has advanced, so no timer is due."""
    offset, later = stage.work / "offset", stage.work / "later"
    offset.write_text("+0")
    later.write_text("+2h")
    program = Interpreter(stage, **clock_in(offset))

    program.ask("node.store.put('lease', b'mine', ttl=3600), await_direct_reads(node)")
    assert program.ask(f"os.rename('{later}', '{offset}'), node.store.get('lease'), node.store['lease']") == "KeyError"


def a_leave_warns_of_events_that_nobody_has_confirmed(stage):
    program, (peer,) = cluster(stage, 1)

    peer.freeze()
    program.ask("node.send_event('done'), node.close()")
    assert "WARNING:hearsay:no member has confirmed" in program.log.read_text()


play_side_by_side([a_key_expires_during_a_pause, the_store_is_incomplete_after_a_long_pause,
                   a_read_lets_the_node_notice_that_the_clock_has_jumped, a_leave_warns_of_events_that_nobody_has_confirmed])
