# SPDX-License-Identifier: MIT
"""close() beside another close(), in a signal handler, and after the end of the main thread."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import signal
import subprocess
import sys
import threading
import time
import unittest
from types import FrameType
from typing import Any, Optional
from unittest import mock

import hearsay
from hearsay import EventType, State
from hearsay.channel import Channel
from test_hearsay import PATIENCE, next_event, until
from test_node import NodeTest

SERVICE_ON_A_THREAD = """
import asyncio, sys, threading, hearsay

async def serve():
    async with hearsay.Node("service", bind="127.0.0.1:0", leave_propagate_ms=0) as node:
        await node.aio.join(sys.argv[1])
        has_joined.set()
        threading.main_thread().join()
        if sys.argv[2] == "aio.close":
            await node.aio.close()
    assert node.closed

has_joined = threading.Event()
threading.Thread(target=asyncio.run, args=(serve(),)).start()
has_joined.wait()
"""


class SecondClose(NodeTest):
    """The sender cannot finish its leave until the receiver reads its messages."""

    def setUp(self) -> None:
        self.receiver = self.start("receiver", store=True, store_value_max=1)
        self.sender = self.start("sender", store=True)
        self.addCleanup(self.receiver.close, timeout=0)
        self.sender.join(self.receiver.address)
        self.deliveries = [self.sender.send("receiver", bytes(1 << 16)) for _ in range(100)]

    def close_on_a_thread(self, timeout: Optional[float] = PATIENCE) -> threading.Thread:
        thread = threading.Thread(target=self.sender.close, kwargs={"timeout": timeout})
        thread.start()
        self.addCleanup(thread.join)
        until(lambda: self.sender.state == State.LEAVING)
        return thread

    def assert_all_arrive(self) -> None:
        self.assertEqual((self.sender.closed, self.deliveries[-1].arrived), (False, None))
        for _ in self.deliveries:
            next_event(self.receiver, EventType.DIRECT_MESSAGE)
        self.assertEqual([delivery.wait(PATIENCE) for delivery in self.deliveries], [True] * len(self.deliveries))

    def test_it_waits_for_the_leave_of_another_thread(self) -> None:
        self.close_on_a_thread()
        second = self.close_on_a_thread()
        second.join(0.5)
        self.assertTrue(second.is_alive())
        self.assert_all_arrive()

    def test_by_default_it_has_the_patience_of_the_first(self) -> None:
        with mock.patch("hearsay.node._CLOSE_SECONDS", 0.01):
            self.close_on_a_thread()
            self.close_on_a_thread(None).join(0.5)
            self.assert_all_arrive()

    def test_the_end_of_async_with_waits_for_a_shutdown_task(self) -> None:
        async def serve() -> None:
            async with self.sender:
                shutdown = asyncio.create_task(self.sender.aio.close())
                while self.sender.state != State.LEAVING:
                    await asyncio.sleep(0.01)
            await shutdown

        service = threading.Thread(target=asyncio.run, args=(serve(),))
        service.start()
        self.addCleanup(service.join)
        until(lambda: self.sender.state == State.LEAVING)
        service.join(0.5)
        self.assert_all_arrive()

    def test_a_timeout_of_zero_ends_both_and_warns(self) -> None:
        self.sender.store["key"] = b"too large"
        with self.assertLogs("hearsay") as logs:
            first = self.close_on_a_thread()
            self.sender.close(timeout=0)
            self.assertTrue(self.sender.closed)
            first.join(PATIENCE / 2)

        self.assertFalse(first.is_alive())
        self.assertEqual(len(logs.output), 1)
        self.assertIn("the last writes", logs.output[0])

    def test_a_second_ctrl_c_hurries(self) -> None:
        def press() -> None:
            until(lambda: self.sender.state == State.LEAVING)
            signal.pthread_kill(main, signal.SIGINT)

        main, began = threading.get_ident(), time.monotonic()
        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, lambda *_: self.sender.close()))
        threading.Thread(target=press).start()
        self.sender.close(timeout=PATIENCE)
        self.assertLess(time.monotonic() - began, 8)
        self.assertFalse(self.deliveries[-1].wait(PATIENCE))


class HastyClose(NodeTest):
    def test_the_port_is_free_afterwards(self) -> None:
        seed, address = self.start("seed"), "127.0.0.1:0"
        for number in range(30):
            node = hearsay.Node(f"n{number}", bind=address)
            address = node.address
            node.join(seed.address)
            node.close(timeout=0)

    def test_a_thread_that_the_stop_needs_does_not_wait_for_it(self) -> None:
        class Closing(hearsay.Table):
            def list(self, first: int, last: int, limit: int) -> Any:
                node.close(timeout=0)
                has_closed.set()
                return []

            read = merge = mock.Mock()

        node, has_closed = self.start("table"), threading.Event()
        hearsay.ReplicatedSet(node, "rows", Closing())
        self.assertTrue(has_closed.wait(8))

        other, began = self.start("call"), time.monotonic()

        def close_twice(_: object) -> None:
            other.close(timeout=0)
            other.close(timeout=0)

        other.call(close_twice)
        self.assertLess(time.monotonic() - began, 8)


class LateClose(NodeTest):
    def test_asyncio_leaves_after_the_main_thread_has_ended(self) -> None:
        for way in "async with", "aio.close":
            witness = self.start("witness")
            words = [sys.executable, "-B", "-c", SERVICE_ON_A_THREAD, witness.address, way]
            done = subprocess.run(words, capture_output=True, text=True, timeout=PATIENCE)
            self.assertEqual((done.returncode, done.stderr), (0, ""))

            end = next(event.type for event in witness if event.type in (EventType.MEMBER_LEAVE, EventType.MEMBER_FAILED))
            self.assertEqual(end, EventType.MEMBER_LEAVE)

    def is_closed_within_a_call(self, line: int) -> bool:
        """Python 3.9 can run a signal handler between any two steps. A trace function does the same in every version."""
        node, lines = self.start("a"), itertools.count()

        def trace(frame: FrameType, event: str, _: object) -> Any:
            if event == "line" and next(lines) == line:
                node.close()
            return trace if frame.f_code is Channel.post.__code__ else None

        before = sys.gettrace()
        sys.settrace(trace)
        try:
            with contextlib.suppress(hearsay.Closed):
                self.assertEqual(node.state, State.ALONE)
        finally:
            sys.settrace(before)
        return node.closed

    def test_a_signal_handler_may_close_the_node_at_any_line_of_a_call(self) -> None:
        tried = list(itertools.takewhile(self.is_closed_within_a_call, itertools.count()))
        self.assertGreater(len(tried), 5)


if __name__ == "__main__":
    unittest.main()
