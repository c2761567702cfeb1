# SPDX-License-Identifier: MIT
"""Finalizers can run on a node's own threads, where a wait for the node would never end. Log filters and handlers must not run there."""

from __future__ import annotations

import asyncio
import faulthandler
import gc
import logging
import queue
import socket
import threading
import unittest
from typing import Any, Callable
from unittest import mock

import hearsay
from hearsay import EventType
from hearsay.native import library
from test_hearsay import PATIENCE, until
from test_node import NodeTest
from test_repair import Flags

WHY = "cannot wait for the node; hand the call to another thread"


class OwnThreadTest(NodeTest):
    def setUp(self) -> None:
        faulthandler.dump_traceback_later(PATIENCE, exit=True)  # these faults are hangs
        self.addCleanup(faulthandler.cancel_dump_traceback_later)
        self.node = self.start("a", store=True)


class Finalizers(OwnThreadTest):
    def on_reader(self, function: Callable[[], object]) -> object:
        """Runs the function as a finalizer on the reader, and returns its result or its error."""
        outcomes: queue.SimpleQueue[object] = queue.SimpleQueue()

        class Garbage:
            def __init__(self) -> None:
                self.itself = self

            def __del__(self) -> None:
                try:
                    outcomes.put(function())
                except hearsay.Error as error:
                    outcomes.put(error)

        def collect(_: object) -> None:
            Garbage()
            gc.collect(0)

        self.node._channel.post("state", on_reply=collect)
        return outcomes.get()

    def setUp(self) -> None:
        super().setUp()
        gc.disable()  # no other thread may collect the garbage
        self.addCleanup(gc.enable)

    def test_every_wait_raises_on_both_threads(self) -> None:
        node, other = self.node, self.start("other")
        node.join(other.address)
        delivery = [node.send("other", bytes(1 << 16)) for _ in range(100)][-1]  # nobody reads them
        answers = node.query("nobody answers", timeout=PATIENCE)
        self.addCleanup(other.close, timeout=0)
        self.addCleanup(node.close, timeout=0)

        async def read_events() -> None:
            async for _ in node:
                pass

        waits: dict[str, Callable[[], object]] = {
            "members": node.members,
            "put": lambda: node.store.put("key", b""),
            "watch": lambda: node.store.watch().wait(0),
            "events": lambda: list(node),
            "answers": answers.take,
            "delivery": delivery.wait,
            "aio.put": lambda: asyncio.run(node.aio.put("key", b"")),
            "async for": lambda: asyncio.run(read_events()),
            "set": lambda: hearsay.ReplicatedSet(node, "flags", Flags({})),
        }
        for name, wait in waits.items():
            with self.subTest(name):
                self.assertIn(WHY, str(self.on_reader(wait)))
                self.assertRaisesRegex(hearsay.Error, WHY, node.call, lambda _: wait())
        self.assertRaisesRegex(hearsay.Error, WHY, node.call, lambda _: node.call(str))

    def test_a_wait_with_a_timeout_ends_as_if_its_time_were_up(self) -> None:
        node, watch = self.node, self.node.store.watch()

        def drain() -> None:
            while node.wait(1) is not None:
                pass

        def on_node_thread(function: Callable[[], object]) -> object:
            return node.call(lambda _: function())

        for run in self.on_reader, on_node_thread:
            self.assertIsNone(run(drain))
            self.assertIsNone(run(lambda: self.assertRaisesRegex(TimeoutError, WHY, watch.wait, 1)))

    def test_a_delete_takes_effect_although_it_raises(self) -> None:
        self.node.store["key"] = b""
        self.assertIn(WHY, str(self.on_reader(lambda: self.node.store.delete("key"))))
        self.assertNotIn("key", self.node.store)

    def test_a_set_closes_although_it_raises(self) -> None:
        flags = hearsay.ReplicatedSet(self.node, "flags", Flags({}))
        self.assertIn(WHY, str(self.on_reader(flags.close)))
        until(lambda: flags._is_closed)
        self.assertIsInstance(self.on_reader(flags.close), bytes)

    def test_calls_that_do_not_need_the_reader_work(self) -> None:
        other = self.start("other")
        self.assertEqual(self.on_reader(lambda: other.state), hearsay.State.ALONE)
        self.assertEqual(self.on_reader(lambda: self.node.call(lambda _: 7)), 7)
        self.assertNotIsInstance(self.on_reader(lambda: [self.node.wait(0) for _ in range(9)]), hearsay.Error)

        self.assertIsNone(self.on_reader(lambda: self.node.close(timeout=0)))
        self.assertTrue(self.node.closed)

    def test_the_reader_does_not_wait_for_a_thread_that_is_interrupted_in_a_call(self) -> None:
        call, outcomes = library.hearsay_thread_call, []

        def interrupt(*arguments: Any) -> object:
            if arguments[1].name == b"key_count":
                outcomes.append(self.on_reader(self.node.members))
            return call(*arguments)

        with mock.patch.object(library, "hearsay_thread_call", interrupt):
            self.assertEqual(len(self.node.store), 0)
        self.assertIn(WHY, str(outcomes))

    def test_close_is_a_complete_leave(self) -> None:
        keeper = self.start("keeper", store=True)
        self.node.join(keeper.address)
        self.node.store["key"] = bytes(100000)

        self.assertIsNone(self.on_reader(self.node.close))
        end = next(event.type for event in keeper if event.type in (EventType.MEMBER_LEAVE, EventType.MEMBER_FAILED))
        self.assertEqual((end, keeper.store["key"]), (EventType.MEMBER_LEAVE, bytes(100000)))
        until(lambda: self.node.closed)


class Filters(OwnThreadTest):
    def start_with_a_warning(self, on_record: Callable[[hearsay.Node], object]) -> hearsay.Node:
        started: list[hearsay.Node] = []

        def log_filter(_: logging.LogRecord) -> bool:
            until(lambda: bool(started))
            on_record(started[0])
            return True

        logging.getLogger("hearsay").addFilter(log_filter)
        self.addCleanup(logging.getLogger("hearsay").removeFilter, log_filter)
        started.append(self.start("b", seeds=self.node.address, keys=[bytes(16)]))  # the seed lacks this key
        self.addCleanup(started[0].close, timeout=0)
        return started[0]

    def test_a_warning_passes_a_filter_that_calls_the_node(self) -> None:
        with self.assertLogs("hearsay") as logs:
            node = self.start_with_a_warning(lambda node: node.members())
            until(lambda: bool(logs.records))

        self.assertEqual([record.threadName for record in logs.records], ["hearsay b"])
        self.assertIn("b has not reached a seed yet", logs.output[0])
        self.assertEqual(len(node.members()), 1)

    def test_a_broken_filter_is_reported_with_the_warning(self) -> None:
        with mock.patch.object(threading, "excepthook") as hook:
            node = self.start_with_a_warning(lambda _: 1 / 0)
            until(lambda: hook.called)

        error = hook.call_args.args[0].exc_value
        self.assertIn("b has not reached a seed yet", str(error))
        self.assertIsInstance(error.__cause__, ZeroDivisionError)
        self.assertEqual(len(node.members()), 1)


class Handlers(OwnThreadTest):
    def handle_with(self, emit: Callable[[logging.LogRecord], object]) -> None:
        handler = logging.Handler()
        setattr(handler, "emit", emit)
        logging.getLogger().addHandler(handler)
        self.addCleanup(logging.getLogger().removeHandler, handler)

    def test_a_handler_gets_its_reply_while_a_warning_waits_for_its_lock(self) -> None:
        has_warned = threading.Event()
        counts: list[tuple[str, int]] = []

        def note_warning(_: logging.LogRecord) -> bool:
            has_warned.set()
            return True

        def emit(record: logging.LogRecord) -> None:
            seed.close()
            has_warned.wait()
            counts.append((record.name, len(node.members())))

        seed = socket.create_server(("127.0.0.1", 0))
        node = self.start("b", seeds=f"127.0.0.1:{seed.getsockname()[1]}", stream_timeout_ms=600000)
        self.handle_with(emit)
        logging.getLogger("hearsay").addFilter(note_warning)
        self.addCleanup(logging.getLogger("hearsay").removeFilter, note_warning)

        logging.getLogger("program").warning("hello")
        until(lambda: counts == [("program", 1), ("hearsay", 1)])

    def start_with_an_unconfirmed_write(self) -> hearsay.Node:
        job = self.start("job", store=True, broadcast_timeout_ms=500)
        job.join(self.start("keeper", store=True, store_value_max=1).address)
        job.store["key"] = b"too large"
        return job

    def test_a_handler_may_call_the_node_about_the_warning_of_close(self) -> None:
        job, counts = self.start_with_an_unconfirmed_write(), []
        self.handle_with(lambda _: counts.append(len(job.members())))
        job.close()
        self.assertEqual(counts, [2])

    def test_a_handler_may_close_the_node(self) -> None:
        job, names = self.start_with_an_unconfirmed_write(), []

        def emit(record: logging.LogRecord) -> None:
            if record.name == "program":
                job.close()
            names.append(record.name)

        self.handle_with(emit)
        logging.getLogger("program").critical("the end")
        self.assertEqual(names, ["hearsay", "program"])


if __name__ == "__main__":
    unittest.main()
