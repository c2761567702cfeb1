#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Runs without: iproute2
"""Real nodes that must wait for each other: a slow reader, a handover after a leave, and a join that gets no answer.

patience_test.py PROGRAM LIBRARY
"""
import ctypes
import os
import socket
import sys
import time
import unittest
import urllib.request
from pathlib import Path

PROGRAM = sys.argv[1]
os.environ['HEARSAY_LIBRARY'] = sys.argv[2]
sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / 'bindings/python'))

import hearsay  # noqa: E402
from hearsay.native import library  # noqa: E402
from programs import NET, ProgramTest, within  # noqa: E402

PATIENCE = 60


def next_event(node, kind):
    while (event := node.wait(PATIENCE, strict=True)).type != kind:
        pass
    return event


def is_ready(address):
    try:
        return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f'http://{address}/readyz', timeout=PATIENCE).status == 200
    except OSError:
        return False


class Patience(ProgramTest):
    def start(self, count, first):
        nodes = [hearsay.Node(f'n{i}', bind=f'{NET}.{first + i}', leave_propagate_ms=0) for i in range(count)]
        for node in nodes:
            self.addCleanup(node.close)
        for node in nodes[1:]:
            node.join(f'{NET}.{first}')
        within('all meet', lambda: all(len(node.members()) == count for node in nodes))
        return nodes

    def test_a_steady_reader_loses_nothing(self):
        worker, *senders = self.start(5, 1)
        jobs = [sender.send('n0', bytes(10000)) for _ in range(300) for sender in senders]

        for _ in range(20):  # longer than a sender waits for a reader that takes nothing
            next_event(worker, hearsay.EventType.DIRECT_MESSAGE)
            time.sleep(2)
        self.assertTrue(any(job.arrived is None for job in jobs), 'the senders had to wait')
        self.assertEqual([job.reason for job in jobs if job.arrived is False], [])

        for _ in range(len(jobs) - 20):
            next_event(worker, hearsay.EventType.DIRECT_MESSAGE)
        self.assertTrue(all(job.wait(PATIENCE) for job in jobs))

    def test_a_node_that_has_left_hands_over(self):
        heir, shard = self.start(2, 11)
        shard.call(lambda uv: library.hearsay_uv_leave(ctypes.c_void_p(uv)))
        next_event(shard, hearsay.EventType.LEAVE_DONE)
        next_event(heir, hearsay.EventType.MEMBER_LEAVE)

        self.assertTrue(shard.send(shard.owners('key')[0], b'entries').wait(PATIENCE))
        self.assertEqual(next_event(heir, hearsay.EventType.DIRECT_MESSAGE).payload, b'entries')

    def test_an_agent_stays_ready_during_a_join(self):
        host, rpc = f'{NET}.21', ['--rpc-addr', f'{NET}.21:7373']
        agent = self.run_beside('agent', '--node', 'lone', '--bind', host, '--http-addr', f'{host}:7380', *rpc)
        within('the agent is ready', lambda: is_ready(f'{host}:7380') or agent.poll() is not None)

        with socket.create_server((f'{NET}.22', 7946)) as silent:
            silent.settimeout(PATIENCE)
            self.run_beside('join', *rpc, f'{NET}.22')
            with silent.accept()[0]:
                self.assertTrue(is_ready(f'{host}:7380'))

    def run_beside(self, *words):
        return self.stage.spawn(words[0], [PROGRAM, *words])


unittest.main(argv=sys.argv[:1])
