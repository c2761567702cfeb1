# SPDX-License-Identifier: MIT
"""Two nodes on loopback, as a program would use them. Run by tests/embed/python_test.sh with the installed package."""

from __future__ import annotations

import asyncio
import tempfile
import time
import unittest
from typing import Callable

import hearsay
from hearsay import EventType

PATIENCE = 60.0


def until(is_true: Callable[[], bool]) -> None:
    end = time.monotonic() + PATIENCE
    while not is_true():
        assert time.monotonic() < end, "it did not become true"
        time.sleep(0.02)


def next_event(node: hearsay.Node, kind: EventType) -> hearsay.Event:
    while (event := node.wait(PATIENCE)) is not None:
        if event.type == kind:
            return event
    raise AssertionError(f"no {kind.name}")


class TwoNodes(unittest.TestCase):
    def setUp(self) -> None:
        self.a = hearsay.Node("a", bind="127.0.0.1:17946", profile="local", tags={"role": "web"}, keys=[b"0123456789abcdef"], store=True)
        self.addCleanup(self.a.close)
        self.b = hearsay.Node("b", bind="127.0.0.2:17946", profile="local", keys=[b"0123456789abcdef"], store=True)
        self.addCleanup(self.b.close)
        self.assertEqual(self.b.join("127.0.0.1:17946"), 1)

    def test_members_and_events(self) -> None:
        until(lambda: len(self.a.members()) == 2)
        web = next(member for member in self.b.members() if member.name == "a")
        self.assertEqual((web.address, web.tags, web.status, web.is_self), ("127.0.0.1:17946", {"role": "web"}, hearsay.Status.ALIVE, False))
        self.a.send_event("deploy", b"v7")
        event = next_event(self.b, EventType.USER_EVENT)
        self.assertEqual((event.name, event.payload), ("deploy", b"v7"))
        self.a.set_tags({"role": "db"})
        until(lambda: any(member.tags.get("role") == "db" for member in self.b.members()))
        self.a.close()
        self.assertEqual(next_event(self.b, EventType.MEMBER_LEAVE).member, "a")

    def test_the_store_is_a_mapping(self) -> None:
        self.a.store["greeting"] = b"hello"
        self.a.store.put("short", b"", ttl=0.2)
        until(lambda: self.b.store.get("greeting") == b"hello")
        until(lambda: "short" not in self.a.store)
        self.b.store.update({f"k/{i:04}": b"%d" % i for i in range(1500)})  # more than a page
        self.assertEqual(len(self.b.store), 1501)
        self.assertEqual(list(self.b.store.keys_from("k/"))[-1], "k/1499")
        del self.b.store["greeting"]
        until(lambda: "greeting" not in self.a.store)
        with self.assertRaises(KeyError):
            self.a.store["greeting"]

    def test_a_query_by_tag_is_answered(self) -> None:
        until(lambda: len(self.a.members()) == 2)
        answers = self.b.query("load", b"?", tags={"role": "^w.b$"}, timeout=PATIENCE)
        query = next_event(self.a, EventType.QUERY)
        self.assertEqual((query.name, query.payload, query.sender), ("load", b"?", "b"))
        self.a.respond(query, b"0.3")
        answer = next(iter(answers))
        self.assertEqual((answer.sender, answer.payload), ("a", b"0.3"))
        self.assertEqual(list(self.b.query("load", nodes=["nobody"], timeout=0.05)), [])

    def test_a_write_waits_for_its_copies(self) -> None:
        self.a.store.put("mode", b"fast", copies=2)
        self.assertEqual(self.b.store["mode"], b"fast")
        self.a.store.delete("mode", copies=2)
        self.assertNotIn("mode", self.b.store)

    def test_iteration_ends_with_the_node(self) -> None:
        self.a.close()
        self.assertIn(EventType.MEMBER_JOIN, [event.type for event in self.a])
        with self.assertRaisesRegex(hearsay.Error, "closed"):
            self.a.send_event("late")


class OneNode(unittest.TestCase):
    def setUp(self) -> None:
        self.node = hearsay.Node("a", bind="127.0.0.1:0", store=True, copies_timeout_ms=100, leave_propagate_ms=0)
        self.addCleanup(self.node.close)

    def test_a_timeout_differs_from_a_closed_node(self) -> None:
        with self.assertRaises(TimeoutError):
            while True:
                self.node.wait(0.01, strict=True)
        self.assertFalse(self.node.closed)
        self.node.close()
        with self.assertRaises(hearsay.Closed):
            while True:
                self.node.wait(PATIENCE, strict=True)
        self.assertEqual((self.node.wait(), self.node.closed), (None, True))

    def test_a_cancelled_task_loses_no_event(self) -> None:
        async def names() -> list[object]:
            return [event.name async for event in self.node if event.type == EventType.USER_EVENT]

        async def run() -> list[object]:
            async with self.node:
                with self.assertRaises(asyncio.TimeoutError):
                    await asyncio.wait_for(names(), 0.05)
                reader = asyncio.create_task(names())
                self.node.send_event("deploy")
            return await reader

        self.assertEqual(asyncio.run(run()), ["deploy"])

    def test_errors_name_the_limit(self) -> None:
        with self.assertRaisesRegex(hearsay.Error, "event_bytes_max allows 512 bytes"):
            self.node.send_event("deploy", bytes(600))
        with self.assertRaisesRegex(hearsay.Error, "confirmed copies: 1"):
            self.node.store.put("mode", b"fast", copies=2)


class Disk(unittest.TestCase):
    def test_the_store_outlives_its_node(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            with hearsay.Node("a", bind="127.0.0.1:0", data_dir=folder + "/new") as node:
                node.store.update(kept=b"1", gone=b"2")
                del node.store["gone"]
                with self.assertRaisesRegex(hearsay.Error, "is using it"):
                    hearsay.Node("b", bind="127.0.0.1:0", data_dir=folder + "/new")
            with hearsay.Node("a", bind="127.0.0.1:0", data_dir=folder + "/new") as node:
                self.assertEqual(dict(node.store), {"kept": b"1"})


class Mistakes(unittest.TestCase):
    def test_errors_name_the_cause(self) -> None:
        for options, message in (
            ({"bind": "nowhere:1:2"}, "nowhere"),
            ({"colour": "red"}, 'no option "colour"'),
            ({"probe_interval_ms": "fast"}, "choose 0 to 3600000 ms"),
            ({"keys": [b"short"]}, "16, 24 or 32 bytes"),
        ):
            with self.assertRaisesRegex(hearsay.Error, message):
                hearsay.Node("a", **options)  # type: ignore[arg-type]
        with hearsay.Node("a", bind="127.0.0.1:17946") as node:
            with self.assertRaises(hearsay.Error):
                node.store["key"] = b"the store is off"
            with self.assertRaisesRegex(hearsay.Error, "cannot"):
                node.join("127.0.0.9:1")


if __name__ == "__main__":
    unittest.main()
