# SPDX-License-Identifier: MIT
"""Reads of a store whose entries are still on their way from the cluster."""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import tempfile
import threading
import time
import unittest
from collections.abc import Iterator
from typing import Any, Callable
from unittest import mock

import hearsay
from hearsay import Completeness
from test_hearsay import PATIENCE, until

Read = Callable[[hearsay.Node], object]

READS: dict[str, tuple[Read, object]] = {
    "[]": (lambda node: node.store["key"], b"new"),
    "get": (lambda node: node.store.get("key"), b"new"),
    "aio.get": (lambda node: asyncio.run(node.aio.get("key")), b"new"),
    "in": (lambda node: ("key" in node.store, "gone" in node.store), (True, False)),
    "len": (lambda node: len(node.store), 1),
    "iteration": (lambda node: [key for key in node.store], ["key"]),
    "keys_from": (lambda node: list(node.store.keys_from("k")), ["key"]),
    "items": (lambda node: dict(node.store.items()), {"key": b"new"}),
    "setdefault": (lambda node: node.store.setdefault("key", b"default"), b"new"),
}
REMOVALS: dict[str, Read] = {
    "pop": lambda node: node.store.pop("key", None),
    "popitem": lambda node: node.store.popitem(),
    "del": lambda node: node.store.__delitem__("key"),
    "clear": lambda node: node.store.clear(),
}


class Arrival(unittest.TestCase):
    def start(self, name: str, **options: Any) -> hearsay.Node:
        node = hearsay.Node(name, bind="127.0.0.1:0", store=True, leave_propagate_ms=0, **options)
        self.addCleanup(node.close, timeout=PATIENCE if "data_dir" in options else 0.05)  # its folder is removed next
        return node

    def wait_at_most(self, seconds: float) -> None:
        patch = mock.patch("hearsay.store._PATIENCE_SECONDS", seconds)
        patch.start()
        self.addCleanup(patch.stop)

    def setUp(self) -> None:
        self.wait_at_most(PATIENCE)
        self.seed = self.start("seed")
        self.address = self.seed.address

        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = folder.name

    @contextlib.contextmanager
    def silent_seed(self) -> Iterator[None]:
        may_go_on = threading.Event()
        self.seed._channel.post("run", function=hearsay.native.ON_RUN(lambda _: may_go_on.wait(PATIENCE)))
        try:
            yield
        finally:
            may_go_on.set()

    def change_while_the_job_is_down(self) -> None:
        self.seed.store.update(key=b"old", gone=b"old")
        with self.start("job", seeds=self.address, data_dir=self.folder) as job:
            job.store.wait_complete(PATIENCE)
        self.seed.store["key"] = b"new"
        del self.seed.store["gone"]

    def expect_all_to_wait(self, reads: dict[str, tuple[Read, object]], **options: Any) -> None:
        with concurrent.futures.ThreadPoolExecutor(len(reads)) as pool, self.silent_seed():
            job = self.start("job", seeds=self.address, **options)
            results = {name: pool.submit(read, job) for name, (read, _) in reads.items()}
            until(lambda: all(result.running() or result.done() for result in results.values()))
        self.assertEqual({name: result.result() for name, result in results.items()}, {name: right for name, (_, right) in reads.items()})

    def test_reads_of_a_new_node_wait_for_the_store(self) -> None:
        self.seed.store["key"] = b"new"
        self.expect_all_to_wait(READS)

    def test_reads_after_a_restart_get_the_new_value(self) -> None:
        self.change_while_the_job_is_down()
        watch: Read = lambda node: node.store.watch().wait(PATIENCE)
        self.expect_all_to_wait({**READS, "watch": (watch, ("key", b"new"))}, data_dir=self.folder)

    def test_a_restart_without_seeds_holds_reads_from_its_first_join(self) -> None:
        self.change_while_the_job_is_down()
        job = self.start("job", data_dir=self.folder)
        self.assertEqual(job.store["key"], b"old")

        job.join(self.address)
        self.assertEqual(job.store.pop("key"), b"new")

    def test_no_read_denies_a_key_while_the_seed_is_silent(self) -> None:
        self.wait_at_most(0.05)
        with self.silent_seed():
            job = self.start("job", seeds=self.address)
            for name, read in {**{name: read for name, (read, _) in READS.items()}, **REMOVALS}.items():
                with self.subTest(name), self.assertRaisesRegex(hearsay.Incomplete, "wait_complete") as raised:
                    read(job)
                self.assertNotIsInstance(raised.exception, KeyError)

    def test_a_store_that_is_behind_denies_no_key_but_answers_at_once(self) -> None:
        store = self.seed.store
        with mock.patch.object(self.seed._channel, "read", return_value=([], Completeness.BEHIND)):
            for read in READS["[]"][0], REMOVALS["del"]:
                with self.assertRaisesRegex(hearsay.Incomplete, "'key' is not here") as raised:
                    read(self.seed)
                self.assertIsInstance(raised.exception, KeyError)
            answers = store.get("key"), "key" in store, store.pop("key", None), asyncio.run(self.seed.aio.get("key"))
            self.assertEqual(answers, (None, False, None, None))

        with self.assertRaises(KeyError) as denied:
            store["key"]
        self.assertNotIsInstance(denied.exception, hearsay.Incomplete)

    def test_a_restarted_node_without_its_cluster_serves_its_disk(self) -> None:
        self.change_while_the_job_is_down()
        self.wait_at_most(0.2)
        with self.silent_seed():
            job = self.start("job", seeds=self.address, data_dir=self.folder)
            self.assertEqual(job.store["key"], b"old")

            with mock.patch.object(time, "sleep", side_effect=AssertionError("a later read waits")):
                self.assertEqual(job.store["gone"], b"old")
            self.assertEqual(job.store.completeness, Completeness.CHECKING)

    def test_a_loop_gives_the_keys_on_the_disk_and_then_raises(self) -> None:
        self.change_while_the_job_is_down()
        self.wait_at_most(0.05)
        with self.silent_seed():
            job = self.start("job", seeds=self.address, data_dir=self.folder)
            self.assertRaises(hearsay.Incomplete, job.store.clear)

            keys, items = job.store.keys_from("k"), iter(job.store.items())
            self.assertEqual((next(keys), next(items), next(items)), ("key", ("gone", b"old"), ("key", b"old")))
            for rest in keys, items:
                self.assertRaises(hearsay.Incomplete, next, rest)

    def test_writes_polls_and_other_tasks_are_not_held(self) -> None:
        async def write_beside_a_read() -> None:
            read = asyncio.create_task(job.aio.get("key"))
            await job.aio.put("own", b"")
            await asyncio.sleep(0)
            self.assertFalse(read.done())

        self.change_while_the_job_is_down()
        with self.silent_seed():
            job = self.start("job", seeds=self.address, data_dir=self.folder)
            self.assertRaises(TimeoutError, job.store.watch().wait, 0)
            asyncio.run(write_beside_a_read())

    def test_a_node_with_a_new_folder_reads_its_own_write_at_once(self) -> None:
        with self.silent_seed(), mock.patch.object(time, "sleep", side_effect=AssertionError("the read waits")):
            job = self.start("job", seeds=self.address, data_dir=self.folder)
            job.store["own"] = b"value"
            self.assertEqual(job.store["own"], b"value")


if __name__ == "__main__":
    unittest.main()
