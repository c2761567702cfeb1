# SPDX-License-Identifier: MIT
"""Counters and gauges."""

from __future__ import annotations

import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest import mock

import hearsay
from test_hearsay import PATIENCE, until


class Totals(unittest.TestCase):
    def start(self, name: str, store: bool = True, **options: Any) -> hearsay.Node:
        node = hearsay.Node(name, bind="127.0.0.1:0", store=store, leave_propagate_ms=0, **options)
        self.addCleanup(node.close, timeout=0.05)
        return node

    def test_threads_lose_no_count_while_the_node_leaves(self) -> None:
        a = self.start("a")
        b = self.start("b", seeds=a.address, store_interval_ms=10)
        b.wait_ready(PATIENCE)

        def count(_: int) -> int:
            counter, done = b.counter("hits"), 0
            try:
                while True:
                    counter.add()
                    done += 1
            except hearsay.Closed:
                return done

        with ThreadPoolExecutor(4) as pool:
            counts = pool.map(count, range(4))
            until(lambda: a.counter("hits").read().total > 1000)
            b.close()
            total = sum(counts)
        until(lambda: a.counter("hits").read().total == total)
        self.assertNotIn(hearsay.EventType.PUT_DONE, [event.type for event in b], "the writes of shares do not concern the program")

    def test_a_leave_hands_over_the_counts_that_wait_for_the_disk(self) -> None:
        for protocol in "serf", "memberlist":
            with self.subTest(protocol), tempfile.TemporaryDirectory() as folder:
                a = self.start("a", protocol=protocol)
                with self.start("b", protocol=protocol, seeds=a.address, data_dir=folder) as b:
                    b.wait_ready(PATIENCE)
                    b.counter("hits").add()
                    until(lambda: a.counter("hits").read().total == 1)
                    b.counter("hits").add()
                until(lambda: a.counter("hits").read().total == 2)

    def test_a_short_job_hands_over_its_count_whether_its_seed_is_an_address_or_a_name(self) -> None:
        a = self.start("a")
        port = a.address.rpartition(":")[2]
        for job, host in enumerate(["127.0.0.1", "localhost"] * 2):
            with self.start(f"job-{job}", seeds=f"{host}:{port}") as node:
                node.counter("jobs").add()
        until(lambda: a.counter("jobs").read().total == 4)

    def test_a_change_does_not_wait_for_the_node_and_is_seen_at_once(self) -> None:
        a = self.start("a")
        with ThreadPoolExecutor(1) as pool:
            a.call(lambda _: pool.submit(a.counter("hits").add, 3).result(PATIENCE))

        for count in range(4, 100):
            a.counter("hits").add()
            self.assertEqual(a.counter("hits").total, count)

    def test_a_gauge(self) -> None:
        a = self.start("a")
        b = self.start("b", seeds=a.address)
        a.gauge("load").set(1)
        b.gauge("load").set(4)
        until(lambda: a.gauge("load").read() == hearsay.Total(5, 1, 4, 2, 0, hearsay.Completeness.COMPLETE))
        self.assertEqual((a.gauge("load").mean, a.gauge("none").mean, a.counter("load").total), (2.5, 0, 0))

        b.close()
        until(lambda: a.gauge("load").read().total == 1)

    def test_a_gauge_can_be_deleted_and_can_expire(self) -> None:
        a = self.start("a", store_interval_ms=10)
        load = a.gauge("load")
        load.set(4)
        until(lambda: len(a.store) == 1)
        load.delete()
        load.delete()
        self.assertEqual(load.read().shares, 0)
        until(lambda: len(a.store) == 0)

        load.set(4, ttl=0.05)
        until(lambda: load.read().shares == 0)
        for job in range(2000):
            a.gauge(f"job-{job}").set(1)
            a.gauge(f"job-{job}").delete()
        until(lambda: len(a.store) == 0)

        a.close()
        self.assertRaises(hearsay.Closed, load.delete)

    def test_a_delete_drops_the_counts_that_are_not_written_yet(self) -> None:
        a = self.start("a")
        a.counter("hits").add()
        until(lambda: len(a.store) == 1)
        a.counter("hits").add(4)
        a.store.clear()
        self.assertEqual(a.counter("hits").read().shares, 0)

    def test_a_counter_begins_anew_after_its_expiry_or_a_delete(self) -> None:
        a = self.start("a", store_interval_ms=10)
        a.counter("window").add(5, ttl=0.05)
        a.counter("hits").add(7)
        until(lambda: a.counter("window").total == 0 and len(a.store) == 1)

        a.store.clear()
        a.counter("hits").add()
        self.assertEqual(a.counter("hits").total, 1)

    def test_wrong_arguments(self) -> None:
        a = self.start("a")
        hits = a.counter("hits")
        hits.add(2**63 - 1)
        self.assertRaisesRegex(ValueError, "'a/b'.*no slash", a.counter("a/b").add)
        self.assertRaisesRegex(ValueError, "200 bytes", a.gauge("").read)
        self.assertRaisesRegex(ValueError, "^'x[x.]{,60}': .*200 bytes", a.gauge("x" * 100000).delete)
        self.assertRaisesRegex(ValueError, "ttl", a.gauge("load").set, 1, ttl=0)
        self.assertRaisesRegex(ValueError, "NUL", a.counter, "a\0b")
        self.assertRaisesRegex(ValueError, "ttl", hits.add, ttl=0)
        self.assertRaisesRegex(TypeError, "value must be an int", a.gauge("load").set, 0.5)
        self.assertRaisesRegex(TypeError, "amount must be an int", hits.add, "1")
        self.assertRaises(OverflowError, hits.add)
        self.assertRaises(OverflowError, hits.add, -(2**64))
        self.assertEqual(hits.total, 2**63 - 1)

        plain = self.start("plain", store=False).counter("hits")
        self.assertRaisesRegex(hearsay.Error, "option store", plain.add)
        self.assertRaisesRegex(hearsay.Error, "option store", plain.read)

    def test_a_damaged_share_is_skipped_and_logged(self) -> None:
        a = self.start("a")
        a.store.update({"_counter/hits/1": b"2\n", "_counter/hits/2": b"two"})
        with self.assertLogs("hearsay") as log:
            self.assertEqual((a.counter("hits").total, a.counter("hits").read().damaged), (2, 1))
            until(lambda: len(log.output) > 0)
        self.assertIn("_counter/hits/2", log.output[0])

    def test_a_full_store_fails_later_adds_and_the_leave_warns(self) -> None:
        a = self.start("a", store_entries_max=1)
        a.store["key"] = b"value"
        a.counter("hits").add()
        until(lambda: "store-full" in [problem.id for problem in a.problems()])
        self.assertRaisesRegex(hearsay.Error, "store is full", a.counter("hits").add)

        with self.assertLogs("hearsay") as log:
            a.close()
        self.assertIn("last writes", log.output[0])

    def test_a_read_says_that_the_store_is_incomplete(self) -> None:
        with self.assertLogs("hearsay") as log:
            a = self.start("a", seeds="127.0.0.1:1")
            until(lambda: len(log.output) > 0)
        a.counter("hits").add()
        found = a.counter("hits").read()
        self.assertEqual((found.total, found.is_complete), (1, False))

        with mock.patch("hearsay.store._PATIENCE_SECONDS", 0.05), self.assertRaises(hearsay.Incomplete):
            a.counter("hits").total


if __name__ == "__main__":
    unittest.main()
