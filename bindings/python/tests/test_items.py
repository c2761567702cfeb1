# SPDX-License-Identifier: MIT
"""Files and large events between two nodes, one of which judges them. Run by tests/embed/python_test.sh."""

from __future__ import annotations

import os
import pathlib
import socket
import tempfile
import unittest

import hearsay
from hearsay import EventType
from test_hearsay import next_event, until


class Items(unittest.TestCase):
    def test_a_judge_decides(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        a = hearsay.Node("a", bind="127.0.0.1:0", profile="local", items_dir=f"{folder.name}/a")
        self.addCleanup(a.close)
        b = hearsay.Node("b", bind="127.0.0.1:0", profile="local", items_dir=f"{folder.name}/b", judge_events=True)
        self.addCleanup(b.close)
        b.join(a.members()[0].address)
        source = pathlib.Path(folder.name, "app")
        source.write_bytes(os.urandom(2_000_000))

        a.items.send_file(source, "bad")
        check = next_event(b, EventType.ITEM_CHECK)
        self.assertTrue(b.items.judge(check, False))
        until(lambda: not os.path.exists(check.path or ""))

        sent = a.items.send_file(source)
        self.assertTrue(b.items.judge(next_event(b, EventType.ITEM_CHECK), True))
        item = next_event(b, EventType.ITEM)
        self.assertEqual((item.item, item.name, item.sender), (sent.item, "app", "a"))
        self.assertEqual(pathlib.Path(item.path or "").read_bytes(), source.read_bytes())

        a.items.send("tx", b"pay 5")
        self.assertTrue(b.items.judge(next_event(b, EventType.LARGE_EVENT), True))
        self.assertRaisesRegex(hearsay.Error, "no slash", a.items.send_file, source, "../x")
        self.assertRaisesRegex(hearsay.Error, "No such file", a.items.send_file, source.with_name("none"))

    def test_tags_keep_and_withdraw(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        a = hearsay.Node("a", bind="127.0.0.1:0", profile="local", items_dir=f"{folder.name}/a")
        self.addCleanup(a.close)
        b = hearsay.Node("b", bind="127.0.0.1:0", profile="local", items_dir=f"{folder.name}/b", tags={"ring": "1"}, items_max_age_s=1)
        self.addCleanup(b.close)
        b.join(a.members()[0].address)
        source = pathlib.Path(folder.name, "app")
        source.write_text("one")

        self.assertIsNone(a.items.send_file(source, keep=True, tags={"ring": "1|2"}).path)
        kept = pathlib.Path(next_event(b, EventType.ITEM).path or "")
        expiring = pathlib.Path(b.items.send_file(source, "brief").path or "")
        until(lambda: not expiring.exists())
        self.assertEqual(kept.read_text(), "one")
        a.items.withdraw("app")
        until(lambda: not kept.exists())

        self.assertRaisesRegex(hearsay.Error, "no such item", a.items.withdraw, "none")
        self.assertRaises(hearsay.Error, a.items.send_file, source, tags={"ring": "("})
        self.assertRaises(ValueError, a.items.send_file, source, tags={"ring": "1\nrole=db"})

    def test_an_item_returns_until_it_is_reported(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        source = pathlib.Path(folder.name, "app")
        source.write_text("one")

        def start() -> hearsay.Node:
            return hearsay.Node("a", bind="127.0.0.1:0", items_dir=f"{folder.name}/a", report_items=True, leave_propagate_ms=0)

        with start() as node:
            node.items.send_file(source)
        with start() as node:
            self.assertTrue(node.items.report(next_event(node, EventType.ITEM), "no space"))
        with start() as node:
            item = next_event(node, EventType.ITEM)
            self.assertTrue(node.items.report(item))
            self.assertFalse(node.items.report(item, "too late"))
        self.assertEqual(list(pathlib.Path(folder.name).rglob("*.pending")), [])

    def test_a_forked_child_does_not_keep_the_folder_locked(self) -> None:
        here, there = socket.socketpair()
        with tempfile.TemporaryDirectory() as folder, here, there:
            with hearsay.Node("a", bind="127.0.0.1:0", items_dir=folder, leave_propagate_ms=0):
                if (child := os.fork()) == 0:
                    here.close()
                    there.send(b"!")
                    there.recv(1)
                    os._exit(0)
                here.recv(1)
            hearsay.Node("a", bind="127.0.0.1:0", items_dir=folder, leave_propagate_ms=0).close()
        os.waitpid(child, 0)


if __name__ == "__main__":
    unittest.main()
