# SPDX-License-Identifier: MIT
"""Comparisons and replicated sets, as a program uses them."""

from __future__ import annotations

import concurrent.futures
import socket
import threading
import unittest
from collections.abc import Iterable, Sequence
from unittest import mock

import hearsay
from test_hearsay import until

REFUSED = 1024  # no table merges a row with this content


class Flags(hearsay.Table):
    """A row is a set of bits. Merging combines both sides, so neither row wins."""

    def __init__(self, rows: dict[int, int]) -> None:
        self.rows = rows
        self.failures = 0

    def list(self, first: int, last: int, limit: int) -> Iterable[tuple[int, int]]:
        return sorted(row for row in self.rows.copy().items() if first <= row[0] <= last)

    def read(self, positions: Sequence[int]) -> Iterable[tuple[int, bytes]]:
        return [(position, b"%d" % self.rows[position]) for position in reversed(positions)]

    def merge(self, rows: Sequence[tuple[int, bytes]]) -> Iterable[hearsay.Change]:
        if self.failures > 0:
            self.failures -= 1
            raise OSError("the disk is full")
        for position, content in rows:
            if int(content) == REFUSED:
                raise ValueError("a constraint is violated")
            before = self.rows.get(position, 0)
            self.rows[position] = before | int(content)
            yield hearsay.Change(position, before, self.rows[position])


def compare(rows: dict[int, int], connection: socket.socket, is_first: bool) -> dict[int, str]:
    sums = hearsay.Sums()
    for position, fingerprint in rows.items():
        sums.change(position, 0, fingerprint)
    with connection:
        found = hearsay.Sums(saved=sums.save()).compare(Flags(rows).list, connection.sendall, connection.recv, is_first=is_first)
        return {position: difference.name for position, difference in found}


class Repair(unittest.TestCase):
    def test_a_comparison_over_a_socket(self) -> None:
        here, there = socket.socketpair()
        common = dict.fromkeys(range(1, 3000), 1)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            theirs = pool.submit(compare, {**common, 7: 2, 2**64 - 1: 1}, there, False)
            self.assertEqual(compare({**common, 0: 1}, here, True), {0: "ONLY_HERE", 7: "UNEQUAL", 2**64 - 1: "ONLY_THERE"})
            self.assertEqual(theirs.result(), {0: "ONLY_THERE", 7: "UNEQUAL", 2**64 - 1: "ONLY_HERE"})

    def test_fingerprints_never_change(self) -> None:
        self.assertEqual(hearsay.fingerprint(bytes(range(16)), b"key", b"", b"value"), 0x9DD78B39066B0E0E)  # from openssl mac SIPHASH
        self.assertNotEqual(hearsay.fingerprint(bytes(16), b"ab", b"c"), hearsay.fingerprint(bytes(16), b"a", b"bc"))

    def test_equal_rows_have_equal_roots_whatever_their_history(self) -> None:
        ours, theirs = hearsay.Sums(), hearsay.Sums()
        for change in (1, 0, 5), (2, 0, 6):
            ours.change(*change)
        for change in (2, 0, 6), (1, 0, 4):
            theirs.change(*change)
        self.assertNotEqual(ours.root, theirs.root)

        theirs.change(1, 4, 5)
        self.assertEqual((ours.root, hearsay.Sums(saved=ours.save()).root), (theirs.root, theirs.root))

    def test_a_table_forgets_its_tombstones_when_they_have_settled(self) -> None:
        class Forgetful(Flags):
            def settled(self, moment: int) -> Iterable[hearsay.Change]:
                if moment >= deleted_at and 2 in self.rows:
                    return [hearsay.Change(2, self.rows.pop(2), 0)]
                return super().settled(moment)

        table = Forgetful({1: 1, 2: 1})
        with hearsay.Node("a", bind="127.0.0.1:0", leave_propagate_ms=0) as node:
            deleted_at = node.moment()
            with hearsay.ReplicatedSet(node, "flags", table, last=99, replicas=1, interval=0.02, delay=0) as flags:
                until(lambda: table.rows == {1: 1} and flags.stats().rows == 1)
                self.assertGreaterEqual(flags.stats().settled, deleted_at)
                self.assertEqual((list(table.settled(node.moment())), flags.stats().requests_failed), ([], 0))

    def test_a_failed_open_leaves_nothing_behind(self) -> None:
        with hearsay.Node("a", bind="127.0.0.1:0", leave_propagate_ms=0) as node:
            with mock.patch.object(threading.Thread, "start", side_effect=RuntimeError("can't start new thread")):
                self.assertRaises(RuntimeError, hearsay.ReplicatedSet, node, "failed", Flags({}))
            self.assertRaisesRegex(hearsay.Error, "range", hearsay.ReplicatedSet, node, "failed", Flags({}), first=2, last=1)

            until(lambda: "hearsay set failed" not in [thread.name for thread in threading.enumerate()])
            hearsay.ReplicatedSet(node, "failed", Flags({})).close()

    def test_wrong_use(self) -> None:
        self.assertRaisesRegex(ValueError, "position is -1", hearsay.Sums().change, -1, 0, 1)
        self.assertRaisesRegex(hearsay.Error, "range", hearsay.Sums(1, 2).change, 3, 0, 1)
        self.assertRaisesRegex(hearsay.Error, "damaged", hearsay.Sums, saved=b"nothing")
        self.assertRaisesRegex(hearsay.Error, "ended", list, hearsay.Sums().compare(Flags({}).list, len, lambda _: b"", is_first=True))

    def test_rows_are_combined_although_a_merge_fails(self) -> None:
        ours, theirs = Flags({1: 1, 2: 1}), Flags({2: 2, 3: 2})
        theirs.failures = 1
        with hearsay.Node("a", bind="127.0.0.1:0") as a, hearsay.Node("b", bind="127.0.0.1:0") as b, self.assertLogs("hearsay"):
            here = hearsay.ReplicatedSet(a, "flags", ours, last=99, interval=0.02, delay=0)
            there = hearsay.ReplicatedSet(b, "flags", theirs, last=99, interval=0.02, delay=0)
            a.join(b.members()[0].address)
            until(lambda: ours.rows == theirs.rows == {1: 1, 2: 3, 3: 2})
            self.assertEqual(there.stats().requests_failed, 1)
            with hearsay.ReplicatedSet(a, "flags", ours, last=99, saved=here.close()) as again:
                self.assertEqual((again.stats().is_ready, again.stats().rows), (True, 3))
                theirs.rows.update({4: 1, 50: 1})
                there.change(4, 0, 1, there.moment())
                there.rescan(50, 50)
                until(lambda: ours.rows == theirs.rows)
            a.close(timeout=0)
            b.close(timeout=0)
        self.assertEqual(hearsay.Sums(saved=there.close()).rows, 5)
        self.assertRaisesRegex(hearsay.Error, "closed", there.moment)

    def test_a_bad_row_is_named_and_the_others_arrive(self) -> None:
        ours, theirs = Flags({**dict.fromkeys(range(20), 1), 7: REFUSED}), Flags({})
        with hearsay.Node("a", bind="127.0.0.1:0") as a, hearsay.Node("b", bind="127.0.0.1:0") as b, self.assertLogs("hearsay"):
            hearsay.ReplicatedSet(a, "flags", ours, last=99, interval=0.02, delay=0)
            hearsay.ReplicatedSet(b, "flags", theirs, last=99, interval=0.02, delay=0)
            self.assertRaisesRegex(hearsay.Error, "range", hearsay.ReplicatedSet, b, "flags", theirs)
            a.join(b.members()[0].address)
            until(lambda: len(theirs.rows) == 19)
            for node, peer in (a, "b"), (b, "a"):
                event = next(event for event in node if event.type == hearsay.EventType.SET_ROW_FAILED)
                self.assertEqual((event.name, event.change, event.text, event.sender, event.member), ("flags", 7, "merge", "b", peer))
            a.close(timeout=0)
            b.close(timeout=0)


if __name__ == "__main__":
    unittest.main()
