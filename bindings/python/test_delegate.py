# SPDX-License-Identifier: MIT
"""Broadcasts, meta and state with the memberlist personality."""

from __future__ import annotations

import dataclasses
import json
import os
import unittest

import hearsay
from hearsay import EventType
from hearsay.inbox import Inbox
from test_hearsay import next_event, until

NET = f"127.{os.getpid() // 250 % 250 + 1}.{os.getpid() % 250 + 1}"


class Delegate(unittest.TestCase):
    def start(self, number: int, personality: str = "memberlist") -> hearsay.Node:
        node = hearsay.Node(f"n{number}", bind=f"{NET}.{number}", personality=personality, push_pull_interval_ms=500)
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
            self.assertRaisesRegex(hearsay.Error, 'personality="memberlist"', call, b"x")
        self.assertRaises(TypeError, node.broadcast, 5)

    def test_only_the_newest_unread_states_are_kept(self) -> None:
        inbox, event = Inbox(), next_event(self.start(1), EventType.MEMBER_JOIN)
        for number in range(100):
            inbox.put(dataclasses.replace(event, type=EventType.REMOTE_STATE if number else EventType.MESSAGE, number=number))
        inbox.end()
        self.assertEqual([kept.number for kept in inbox], [0, *range(84, 100)])


if __name__ == "__main__":
    unittest.main()
