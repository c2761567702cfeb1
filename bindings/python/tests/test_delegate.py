# SPDX-License-Identifier: MIT
"""Broadcasts, meta and state with memberlist's protocol."""

from __future__ import annotations

import concurrent.futures
import dataclasses
import json
import os
import unittest
from typing import Any
from unittest import mock

import hearsay
from hearsay import EventType
from hearsay.inbox import Inbox
from test_hearsay import next_event, until

NET = f"127.{os.getpid() // 250 % 250 + 1}.{os.getpid() % 250 + 1}"


class Delegate(unittest.TestCase):
    choice = "protocol"

    def start(self, number: int, protocol: str = "memberlist") -> hearsay.Node:
        options: dict[str, Any] = {self.choice: protocol}
        node = hearsay.Node(f"n{number}", bind=f"{NET}.{number}", push_pull_interval_ms=500, **options)
        self.addCleanup(node.close)
        return node

    def test_broadcasts_and_meta_spread(self) -> None:
        a, b = self.start(1), self.start(2)
        a.set_meta(b"\0first")
        b.join(a.address)
        self.assertEqual([next_event(b, EventType.MEMBER_JOIN).meta for _ in "ba"], [b"", b"\0first"])

        a.set_meta(b"\xffsecond")
        until(lambda: {member.meta for member in b.members()} == {b"", b"\xffsecond"})
        self.assertIn("n2", json.dumps([dataclasses.asdict(member) for member in b.members()]))

        b.broadcast(b"drop\0key")
        self.assertEqual(next_event(a, EventType.MESSAGE).payload, b"drop\0key")

    def test_state_travels_with_the_join_and_with_later_exchanges(self) -> None:
        a, b = self.start(1), self.start(2)
        a.set_local_state(b"of a")
        b.set_local_state(b"")
        b.join(a.address)
        while not (joined := next_event(b, EventType.REMOTE_STATE)).is_ok:
            pass
        self.assertEqual((joined.payload, joined.address), (b"of a", a.address))

        b.set_local_state(large := os.urandom(300000))
        later = next_event(a, EventType.REMOTE_STATE)
        self.assertEqual((later.payload, later.is_ok), (large, False))

    def test_errors_name_their_cause(self) -> None:
        node, serf = self.start(1), self.start(2, "serf")
        self.assertRaisesRegex(hearsay.Error, "packet_bytes_max", node.broadcast, bytes(2000))
        self.assertRaisesRegex(hearsay.Error, "512", node.set_meta, bytes(513))
        self.assertRaisesRegex(hearsay.Error, "16777216", node.set_local_state, bytes((16 << 20) + 1))
        for call in serf.broadcast, serf.set_meta, serf.set_local_state:
            self.assertRaisesRegex(hearsay.Error, 'protocol="memberlist"', call, b"x")
        self.assertRaises(TypeError, node.broadcast, 5)

    def test_the_states_of_departing_workers_wait_for_a_busy_member(self) -> None:
        collector = self.start(1)
        collector.set_local_state(b"")

        def hand_over(worker: hearsay.Node) -> bytes:
            with worker:
                worker.join(collector.address)
                worker.set_local_state(worker.name.encode())
                worker.join(collector.address)
            return worker.name.encode()

        with concurrent.futures.ThreadPoolExecutor(30) as pool:
            awaited = set(pool.map(hand_over, map(self.start, range(2, 32))))
        while awaited:
            awaited.discard(next_event(collector, EventType.REMOTE_STATE).payload)


class Imitation(Delegate):
    choice = "personality"


class UnreadStates(unittest.TestCase):
    def test_the_newest_are_kept_within_a_limit_in_bytes(self) -> None:
        with hearsay.Node("n1", bind=f"{NET}.1") as node:
            inbox, event = Inbox(), next_event(node, EventType.MEMBER_JOIN)
        small, large = (dataclasses.replace(event, type=EventType.REMOTE_STATE, is_ok=True, payload=bytes(size))
                        for size in (1000, 16 << 20))

        self.assertEqual(sum(map(inbox.put, [event] + [small] * 1000 + [large] * 15)), 0)
        self.assertEqual([inbox.put(large), inbox.put(large)], [1000, 1])
        self.assertEqual([len(inbox.take(0).payload) for _ in range(17)], [0] + [16 << 20] * 16)
        self.assertEqual(sum(map(inbox.put, [small] * 65537)), 1)

    def test_large_events_have_the_same_limit_and_displace_no_small_ones(self) -> None:
        with hearsay.Node("n1", bind=f"{NET}.1", leave_propagate_ms=0) as node, mock.patch("hearsay.inbox._BYTES_KEPT", 30000):
            node.send_event("small")
            for number in range(8):
                node.items.send(f"large {number}", bytes(10000))
            until(lambda: node.missed == 5)

        names = [event.name for event in node if event.type in (EventType.USER_EVENT, EventType.LARGE_EVENT)]
        self.assertEqual((names, node.missed), (["small", "large 5", "large 6", "large 7"], 5))

    def test_routine_states_are_not_hoarded_and_displace_no_handed_over_state(self) -> None:
        with hearsay.Node("n1", bind=f"{NET}.1") as node:
            inbox, event = Inbox(), next_event(node, EventType.MEMBER_JOIN)
        state = dataclasses.replace(event, type=EventType.REMOTE_STATE, is_ok=False)

        inbox.put(dataclasses.replace(state, is_ok=True, payload=b"handed over"))
        for number in range(100):
            inbox.put(dataclasses.replace(state, payload=b"%d" % number))

        kept = [inbox.take(0).payload for _ in range(17)]
        self.assertEqual(kept, [b"handed over"] + [b"%d" % number for number in range(84, 100)])


if __name__ == "__main__":
    unittest.main()
