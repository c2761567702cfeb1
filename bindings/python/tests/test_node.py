# SPDX-License-Identifier: MIT
"""The start and the end of a node, and the calls that give a program the C library."""

from __future__ import annotations

import asyncio
import ctypes as c
import logging
import os
import tempfile
import threading
import unittest
from typing import Any
from unittest import mock

import hearsay
from hearsay import EventType, native
from hearsay.native import library
from test_hearsay import PATIENCE, until

NET = f"127.{os.getpid() // 250 % 250 + 1}.{os.getpid() % 250 + 1}"


class NodeTest(unittest.TestCase):
    def start(self, name: str, **options: Any) -> hearsay.Node:
        node = hearsay.Node(name, bind="127.0.0.1:0", leave_propagate_ms=0, **options)
        self.addCleanup(node.close)
        return node


class Start(NodeTest):
    def test_a_lack_of_memory_is_an_error(self) -> None:
        with mock.patch.object(library, "hearsay_settings_create", return_value=None):
            self.assertRaisesRegex(hearsay.Error, "out of memory", self.start, "a")
            self.assertRaisesRegex(hearsay.Error, "out of memory", self.start, "a", data_dir=None)

    def test_a_failed_start_frees_its_folder(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            call = library.hearsay_thread_call
            with mock.patch.object(library, "hearsay_thread_call", lambda *it: b"out of memory" if it[1].name == b"join" else call(*it)):
                self.assertRaisesRegex(hearsay.Error, "out of memory", self.start, "a", items_dir=folder, seeds="127.0.0.1:1")
            self.start("a", items_dir=folder).close()

    def test_a_node_behind_nat_listens_everywhere_unless_a_host_is_called_none(self) -> None:
        def default_bind(hosts: str, own_name: str) -> object:
            with mock.patch("hearsay.node.open", mock.mock_open(read_data=hosts), create=True):
                with mock.patch.object(os, "uname", return_value=mock.Mock(nodename=own_name)):
                    with mock.patch("hearsay.node.create_settings", side_effect=InterruptedError) as create:
                        self.assertRaises(InterruptedError, hearsay.Node, "a", advertise="none", keys=[bytes(16)])
            return create.call_args.args[0]["bind"]

        self.assertEqual(default_bind("127.0.0.1 localhost # none other\n", "web"), "0.0.0.0")
        self.assertEqual(default_bind("127.0.0.1 localhost none\n", "web"), "127.0.0.1")
        self.assertEqual(default_bind("", "none"), "127.0.0.1")

    def test_a_node_without_a_key_leaves_loopback_only_if_it_is_told_to(self) -> None:
        self.assertRaisesRegex(hearsay.Error, "give it a key, or set bind", hearsay.Node, "a", advertise="192.0.2.1")
        self.assertRaisesRegex(hearsay.Error, "needs the cluster's key", hearsay.Node, "a", advertise="none")
        self.assertEqual(self.start("a", advertise="192.0.2.1:7946").address, "192.0.2.1:7946")

    def test_an_advertised_address_without_a_port_has_the_bound_one(self) -> None:
        with hearsay.Node("a", bind=f"{NET}.1:0", advertise=f"{NET}.1") as one:
            with hearsay.Node("b", bind=f"{NET}.2:7950", advertise=f"{NET}.2") as other:
                self.assertEqual((other.address, other.join(one.address)), (f"{NET}.2:7950", 1))

    def test_the_library_decides_whether_advertise_stands_for_loopback(self) -> None:
        for advertise in "", ":7999", "0.0.0.0", "127.0.0.0/8":  # they would all take the port of 127.0.0.1, which tests must leave free
            with mock.patch("hearsay.node.create_settings", side_effect=InterruptedError) as create:
                self.assertRaises(InterruptedError, hearsay.Node, "a", advertise=advertise)
            self.assertNotIn("bind", create.call_args.args[0])

        with hearsay.Node("a", advertise=f"{NET}.1") as one, hearsay.Node("b", advertise=f"{NET}.2") as other:
            self.assertEqual(other.join(one.address), 1)


class End(NodeTest):
    def test_a_short_job_hands_over_its_write(self) -> None:
        keeper = self.start("keeper", store=True)
        with mock.patch.object(logging.getLogger("hearsay"), "handle") as warning:
            for name in "abc":
                with self.start(name, store=True, store_eager=False, seeds=keeper.address) as job:
                    job.store[name] = b"done"
                self.assertEqual(keeper.store[name], b"done")
        warning.assert_not_called()

    def test_a_node_that_is_alone_closes_without_a_warning(self) -> None:
        for timeout in 0, PATIENCE:
            node = self.start("alone", store=True)
            node.store["key"] = b"value"
            with mock.patch.object(logging.getLogger("hearsay"), "handle") as warning:
                node.close(timeout=timeout)
                list(node)  # ends when the node has stopped
            warning.assert_not_called()

    def test_a_short_close_is_a_leave_with_the_protocol_of_memberlist(self) -> None:
        """The keeper has no room for the value, so the goodbye still waits when the program stops."""
        keeper = self.start("keeper", protocol="memberlist", store=True, store_value_max=1)
        job = self.start("job", protocol="memberlist", store=True)
        job.join(keeper.address)
        job.store["key"] = b"too large"

        with self.assertLogs("hearsay"):
            job.close(timeout=0.3)
            list(job)
        end = next(event.type for event in keeper if event.type in (EventType.MEMBER_LEAVE, EventType.MEMBER_FAILED))
        self.assertEqual(end, EventType.MEMBER_LEAVE)

    def test_close_warns_of_writes_that_no_member_has_confirmed(self) -> None:
        """The keeper has no room for the value. With a short timeout, the stop comes before the end of the leave."""
        keeper = self.start("keeper", store=True, store_value_max=1)
        for timeout in None, 0.1, 0:
            job = self.start(f"job-{timeout}", store=True, broadcast_timeout_ms=500)
            job.join(keeper.address)
            job.store["key"] = b"too large"

            with self.assertLogs("hearsay") as logs:
                job.close(timeout=timeout)
                until(lambda: timeout != 0 or bool(logs.output))  # any other close() returns after its warning
            self.assertEqual(len(logs.output), 1)
            self.assertIn("no member has confirmed the last writes", logs.output[0])
            self.assertEqual(logs.records[0].threadName, f"hearsay {job.name}")


class Library(NodeTest):
    def test_call_runs_on_the_nodes_thread_and_passes_on_the_outcome(self) -> None:
        node, error = self.start("a"), ValueError()
        self.assertNotEqual(node.call(lambda _: threading.get_ident()), threading.get_ident())
        self.assertIs(node.call(lambda _: error), error)
        self.assertRaises(ZeroDivisionError, node.call, lambda uv: uv / 0)

        node.close()
        self.assertRaises(hearsay.Closed, node.call, str)

    def test_check_raises_the_librarys_error(self) -> None:
        node = self.start("a")

        def send(payload: bytes) -> None:
            node.check(lambda uv: library.hearsay_uv_send_event(c.c_void_p(uv), b"deploy", payload, c.c_size_t(len(payload)), False))

        send(b"v7")
        self.assertRaisesRegex(hearsay.Error, "event_bytes_max allows 512 bytes", send, bytes(600))
        node.close()
        self.assertEqual([event.payload for event in node if event.type == EventType.USER_EVENT], [b"v7"])

    def test_request_gives_the_events_of_its_ticket(self) -> None:
        def put(uv: int, ticket: c.c_uint32) -> object:
            key, value = native.bytes_of(b"key"), native.bytes_of(b"value")
            return library.hearsay_uv_put(c.c_void_p(uv), key, value, c.c_uint64(0), 1, c.byref(ticket))

        node = self.start("a", store=True)
        results = node.request(put, EventType.PUT_DONE)
        done = results.take(PATIENCE)
        self.assertEqual((done.type, done.is_ok, done.copies, list(results)), (EventType.PUT_DONE, True, 1, []))
        self.assertEqual(node.store["key"], b"value")
        self.assertRaisesRegex(hearsay.Error, "store", self.start("b").request, put, EventType.PUT_DONE)

    def test_numbers_of_a_newer_library_get_a_name(self) -> None:
        self.assertEqual((EventType(250).name, EventType(250).value, hearsay.Reason(250).name), ("UNKNOWN_250", 250, "UNKNOWN_250"))
        self.assertRaises(ValueError, EventType, "MEMBER_JOIN")


class Receipts(NodeTest):
    def test_an_event_is_confirmed_only_when_another_member_has_it(self) -> None:
        a = self.start("a")
        b = self.start("b", seeds=a.address)
        b.wait_ready(PATIENCE)

        is_held, may_go_on = threading.Event(), threading.Event()
        self.addCleanup(may_go_on.set)

        def hold(_: int) -> None:
            is_held.set()
            may_go_on.wait(PATIENCE)

        b._channel.post("run", function=native.ON_RUN(hold))
        is_held.wait(PATIENCE)
        receipt = a.send_event("delete", b"user:42")
        self.assertFalse(receipt.wait(0.2))

        may_go_on.set()
        self.assertTrue(receipt.wait(PATIENCE))
        self.assertTrue(asyncio.run(a.aio.wait_confirmed(a.send_event("delete"))))

        own, foreign = (next(event for event in node if event.type == EventType.USER_EVENT) for node in (a, b))
        self.assertEqual((own.is_self, foreign.is_self, foreign.life, foreign.number), (True, False, receipt.life, receipt.number))
        self.assertEqual(next(event for event in a if event.type == EventType.EVENTS_CONFIRMED).life, receipt.life)

    def test_confirmations_crowd_out_no_other_events(self) -> None:
        a = self.start("a")
        self.start("b", seeds=a.address).wait_ready(PATIENCE)
        for _ in range(20):
            self.assertTrue(a.send_event("delete").wait(PATIENCE))

        a.close()
        types = [event.type for event in a]
        self.assertEqual((types.count(EventType.USER_EVENT), types.count(EventType.EVENTS_CONFIRMED), a.missed), (20, 16, 0))

    def test_a_restart_brings_no_confirmation(self) -> None:
        seed = self.start("seed")
        with tempfile.TemporaryDirectory() as folder:
            with self.start("a", seeds=seed.address, events_dir=folder) as a:
                a.wait_ready(PATIENCE)
                self.assertTrue(a.send_event("first").wait(PATIENCE))
            seed.close()

            with self.start("a", events_dir=folder) as a:
                a.send_event("second")
            self.assertNotIn(EventType.EVENTS_CONFIRMED, [event.type for event in a])

    def test_a_wait_ends_when_no_confirmation_can_come(self) -> None:
        self.assertFalse(self.start("plain", extensions=0).send_event("delete").wait())

        alone = self.start("alone")
        receipt = alone.send_event("delete")
        closer = threading.Timer(0.1, alone.close)
        closer.start()
        self.assertFalse(receipt.wait())
        closer.join()


if __name__ == "__main__":
    unittest.main()
