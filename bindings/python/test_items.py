# SPDX-License-Identifier: MIT
"""Files and large events between two nodes, one of which judges them. Run by tests/embed/python_test.sh."""

from __future__ import annotations

import os
import pathlib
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
        self.addCleanup(a.close, timeout=0.1)
        b = hearsay.Node("b", bind="127.0.0.1:0", profile="local", items_dir=f"{folder.name}/b", judge_events=True)
        self.addCleanup(b.close, timeout=0.1)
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
        self.addCleanup(a.close, timeout=0.1)
        b = hearsay.Node("b", bind="127.0.0.1:0", profile="local", items_dir=f"{folder.name}/b", tags={"ring": "1"}, items_max_age_s=1)
        self.addCleanup(b.close, timeout=0.1)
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


if __name__ == "__main__":
    unittest.main()
