# SPDX-License-Identifier: MIT
"""Two nodes on loopback, as a program would use them. Run by tests/embed/python_test.sh with the installed package."""

from __future__ import annotations

import asyncio
import ctypes
import os
import signal
import socket
import subprocess
import sys
import tempfile
import threading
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


ASKER = """
import sys, hearsay
with hearsay.Node("asker", bind="127.0.0.1:0", store=True, copies_timeout_ms=60000, leave_propagate_ms=0) as node:
    node.join(sys.argv[1])
    print(flush=True)
    sys.stdin.readline()
    for number in range(20):
        node.send_event("deploy", b"%d" % number)
        node.store.put("version", b"%d" % number, copies=2)
    print("confirmed", flush=True)
"""

INTERRUPTED = """
import random, signal, sys, hearsay
def interrupt(*_):
    if is_calling:
        raise KeyboardInterrupt
random.seed(1)
signal.signal(signal.SIGALRM, interrupt)
sys.unraisablehook = lambda _: None  # some interruptions hit finalizers
with hearsay.Node("a", bind="127.0.0.1:0", store=True, leave_propagate_ms=0) as node:
    calls = [node.members, lambda: node.store.put("k", bytes(999)), lambda: node.store.get("k"), lambda: node.wait(0.001)]
    for _ in range(5000):
        try:
            is_calling = True
            signal.setitimer(signal.ITIMER_REAL, random.uniform(0.00001, 0.0002))
            random.choice(calls)()
            is_calling = False
        except KeyboardInterrupt:
            is_calling = False
    signal.setitimer(signal.ITIMER_REAL, 0)
    print(len(node.members()))
"""


class Interpreter(unittest.TestCase):
    def setUp(self) -> None:
        self.node = hearsay.Node("a", bind="127.0.0.1:0", store=True, leave_propagate_ms=0)
        self.addCleanup(self.node.close)
        self.address = self.node.members()[0].address

    def test_the_node_works_while_the_gil_is_held(self) -> None:
        def poll() -> None:
            while not is_over.is_set():
                self.node.members()

        is_over = threading.Event()
        with subprocess.Popen([sys.executable, "-c", ASKER, self.address], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as asker:
            assert asker.stdin and asker.stdout
            asker.stdout.readline()
            poller = threading.Thread(target=poll)
            poller.start()
            libc, answer = ctypes.PyDLL(None), ctypes.create_string_buffer(9)  # these calls keep the GIL
            libc.write(asker.stdin.fileno(), b"\n", 1)
            libc.read(asker.stdout.fileno(), answer, 9)
            is_over.set()
            poller.join()
        self.assertEqual((answer.raw, self.node.store["version"]), (b"confirmed", b"19"))
        self.assertEqual(next_event(self.node, EventType.USER_EVENT).name, "deploy")

    def test_a_join_can_be_interrupted(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as silent:
            accepted: list[socket.socket] = []

            def interrupt() -> None:
                accepted.append(silent.accept()[0])
                os.kill(os.getpid(), signal.SIGINT)

            self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.default_int_handler))
            with self.assertRaises(KeyboardInterrupt):
                threading.Thread(target=interrupt).start()
                self.node.join(f"127.0.0.1:{silent.getsockname()[1]}")
            accepted[0].close()
        self.assertIsNotNone(next_event(self.node, EventType.JOIN_RESULT).text)
        self.assertEqual(len(self.node.members()), 1)

    def test_every_call_can_be_interrupted_at_any_time(self) -> None:
        self.assertEqual(subprocess.run([sys.executable, "-c", INTERRUPTED], timeout=PATIENCE, stdout=subprocess.PIPE).stdout, b"1\n")

    def test_a_forked_child_neither_hangs_nor_keeps_the_ports(self) -> None:
        answers = self.node.query("load", timeout=PATIENCE)
        here, there = socket.socketpair()
        with here, there:
            child = os.fork()
            if child == 0:
                try:
                    signal.alarm(int(PATIENCE))
                    self.assertRaisesRegex(hearsay.Closed, "fork", self.node.members)
                    self.assertEqual((list(self.node), list(answers), self.node.wait(), self.node.closed), ([], [], None, True))
                    self.node.close()
                    with hearsay.Node("child", bind="127.0.0.1:0", leave_propagate_ms=0) as own:
                        own.join(self.address)
                    there.send(b"!")
                    there.recv(1)
                finally:
                    os._exit(0)
            there.close()
            self.assertEqual(here.recv(1), b"!")
            self.assertEqual(len(self.node.members()), 2)
            self.node.close()
            hearsay.Node("again", bind=self.address).close()
            here.send(b"!")
            os.waitpid(child, 0)

    def test_a_member_is_forced_to_leave(self) -> None:
        with subprocess.Popen([sys.executable, "-c", ASKER, self.address], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as asker:
            assert asker.stdout
            asker.stdout.readline()
            until(lambda: len(self.node.members()) == 2)
            asker.kill()
        next_event(self.node, EventType.MEMBER_FAILED)
        self.node.force_leave("asker")
        self.assertEqual([member.status for member in self.node.members() if not member.is_self], [hearsay.Status.LEFT])
        self.node.force_leave("asker", prune=True)
        until(lambda: len(self.node.members()) == 1)

    def test_a_missing_key_differs_from_an_incomplete_store(self) -> None:
        self.node.store.update({f"k{i}": b"old" for i in range(200)})
        with hearsay.Node("full", bind="127.0.0.1:0", store=True, store_value_max=1, leave_propagate_ms=0) as lacking:
            lacking.join(self.address)
            self.assertRaisesRegex(hearsay.Incomplete, "wait_complete", lacking.store.get, "k1")
            self.assertRaises(TimeoutError, lacking.store.wait_complete, 0.1)
        with hearsay.Node("new", bind="127.0.0.1:0", store=True, leave_propagate_ms=0) as new:
            new.join(self.address)
            new.store.wait_complete(PATIENCE)
            self.assertEqual((len(new.store), new.store.setdefault("k1", b"new")), (200, b"old"))
            with self.assertRaises(KeyError) as raised:
                new.store["none"]
            self.assertNotIsInstance(raised.exception, hearsay.Incomplete)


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

    def test_events_that_were_not_taken_come_after_a_restart(self) -> None:
        taken = []
        with tempfile.TemporaryDirectory() as folder:
            for names in ("abc", "", "d", ""):
                with hearsay.Node("a", bind="127.0.0.1:0", events_dir=folder) as node:
                    for name in names:
                        node.send_event(name)
                    taken.append(next(event.name for event in iter(lambda: node.wait(PATIENCE), None) if event.life != 0))
        self.assertEqual(taken, list("abcd"))


class Mistakes(unittest.TestCase):
    def test_errors_name_the_cause(self) -> None:
        for options, message in (
            ({"bind": "nowhere:1:2"}, "nowhere"),
            ({"colour": "red"}, 'no option "colour"'),
            ({"probe_interval_ms": "fast"}, "choose 0 to 3600000 ms"),
            ({"unreachable_ms": 60001}, "choose 0 to 60000 ms"),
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
