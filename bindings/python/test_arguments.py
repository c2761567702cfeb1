# SPDX-License-Identifier: MIT
"""The arguments of a node: seeds, keys as text, None, and values of the wrong type."""

from __future__ import annotations

import base64
import decimal
import ipaddress
import math
import os
import pathlib
import tempfile
import unittest
from typing import Any

import hearsay
from hearsay import EventType, State
from test_hearsay import PATIENCE, next_event, until

NET = f"127.{os.getpid() // 250 % 250 + 1}.{os.getpid() % 250 + 1}"
KEY = bytes(range(32))
KEY_TEXT = base64.b64encode(KEY).decode() + "\n"


class Arguments(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(folder.name)

    def start(self, number: int, **options: Any) -> Any:
        options.setdefault("bind", f"{NET}.{number}")
        node = hearsay.Node(f"n{number}", **options)
        self.addCleanup(node.close, timeout=PATIENCE if "data_dir" in options else 0.05)  # its folder is removed next
        return node

    def test_seeds_are_tried_until_one_answers(self) -> None:
        with self.assertLogs("hearsay") as logs:
            early = self.start(1, seeds=[f"{NET}.3", f"{NET}.2"])
            self.assertEqual(early.state, State.JOINING)
            until(lambda: bool(logs.output))
        self.assertRegex(logs.output[0], "n1 has not reached a seed yet: cannot join through")
        self.assertRaises(TimeoutError, early.wait_ready, 0)

        self.start(2)
        early.wait_ready(PATIENCE)
        self.assertEqual(len(early.members()), 2)

    def test_one_seed_needs_no_list_and_no_seed_means_alone(self) -> None:
        first = self.start(1, seeds=[])
        first.wait_ready(0)

        self.start(2, seeds=first.address).wait_ready(PATIENCE)
        until(lambda: len(first.members()) == 2)

    def test_the_agents_name_for_seeds_leads_to_ours(self) -> None:
        self.assertRaisesRegex(hearsay.Error, 'no option "retry_join"; use seeds=', self.start, 1, retry_join=[f"{NET}.2"])

    def test_a_key_may_be_the_text_of_keygen(self) -> None:
        first = self.start(1, keys=[KEY])
        for number, keys in enumerate(([KEY_TEXT], KEY_TEXT, KEY, [KEY_TEXT.encode()], [f"\ufeff{KEY_TEXT.strip()}\r\n"]), 2):
            self.assertEqual(self.start(number, keys=keys).join(first.address), 1)

    def test_a_key_in_bytes_is_never_decoded(self) -> None:
        looks_like_base64 = base64.b64encode(bytes(16))
        first = self.start(1, keys=[looks_like_base64])
        self.assertEqual(self.start(2, keys=[base64.b64encode(looks_like_base64).decode()]).join(first.address), 1)

    def test_a_bad_key_is_refused_but_not_shown(self) -> None:
        for key in "", "\n", "top secret!", "c2VjcmV0", "geheim-ä", KEY_TEXT * 2, KEY + b"\xff", b"short":
            with self.assertRaisesRegex(hearsay.Error, "16, 24 or 32") as caught:
                self.start(1, keys=[key])
            self.assertNotRegex(str(caught.exception), "secret|c2Vj|geheim|AAEC")

    def test_none_means_the_default(self) -> None:
        options = "tags keys seeds profile store_secret advertise interface protocol personality site_tag allowed_networks retry_join_ms"
        options += " data_dir events_dir items_dir report_items tape probe_interval_ms"
        node = self.start(1, store=True, **dict.fromkeys(options.split()))
        node.store.put("key", b"value", ttl=None, copies=None)
        self.assertEqual(os.listdir(), [])

        self.assertEqual(node.owners("key", None), ["n1"])
        self.assertEqual(node.store.watch(None).wait(PATIENCE).key, "key")
        node.send_event("empty", None)
        self.assertEqual(next_event(node, EventType.USER_EVENT).payload, b"")
        answers = node.query("anybody", None, nodes=None, tags=None, timeout=None)
        node.respond(next_event(node, EventType.QUERY), None)
        self.assertEqual([answer.sender for answer in answers], ["n1"])

        node.close(timeout=None)
        self.assertRaisesRegex(hearsay.Error, 'there is no option "data_folder"', self.start, 1, data_folder=None)

    def test_none_keeps_the_cluster_and_the_data_of_earlier_releases(self) -> None:
        with self.start(1, data_dir="None") as node:
            node.store.put("key", b"value")

        with self.assertLogs("hearsay") as logs:
            node = self.start(1, data_dir=None, label=None)
        self.assertEqual([line.split(":")[2].split("=")[0] for line in logs.output], ["data_dir", "label"])
        self.assertEqual(node.store["key"], b"value")
        self.assertEqual(self.start(2, label="None").join(node.address), 1)

    def test_any_value_with_a_fitting_text_works(self) -> None:
        node = self.start(1, advertise=ipaddress.ip_address(f"{NET}.1"), data_dir=pathlib.Path("data"), label=7, store="1",
                          retry_join_ms="500", probe_interval_ms=decimal.Decimal(900), tags=[], keys="")
        self.assertEqual((node.address, os.listdir()), (f"{NET}.1:7946", ["data"]))

    def test_a_count_above_all_owners_may_be_any_number(self) -> None:
        self.assertEqual(self.start(1).owners("key", math.inf), ["n1"])
        for count in math.inf, 2.5, 3:
            self.assertCountEqual(hearsay.owners("key", count, among=["a", "b"]), ["a", "b"])  # type: ignore[arg-type]

    def test_a_wrong_type_names_the_option_and_the_right_type(self) -> None:
        wrong: list[tuple[str, object, str]] = [
            ("retry_join_ms", 1000.0, "retry_join_ms must be an int, not float; choose 0 to 4294967295 ms"),
            ("probe_interval_ms", "1s", "probe_interval_ms must be an int, not str; choose 0 to 3600000 ms"),
            ("store", "yes", "store must be a bool, not str"),
            ("report_items", 0.5, "report_items must be a bool, not float"),
            ("tags", {"port": 80}, "tags['port'] must be a str, not int"),
            ("tags", {80: "port"}, "the key 80 in tags must be a str, not int"),
            ("tags", ["role=web"], "tags must be a dict, not list"),
            ("bind", ("127.0.0.1", 7946), "bind must be a str, not tuple"),
            ("advertise", ("127.0.0.1", 7946), "advertise must be a str, not tuple"),
            ("allowed_networks", ["127.0.0.0/8"], "allowed_networks must be a str, not list"),
            ("profile", 1, "profile must be a str, not int"),
            ("protocol", b"serf", "protocol must be a str, not bytes"),
            ("store_secret", 1234, "store_secret must be a str or bytes, not int"),
            ("keys", [None], "each of keys must be a str or bytes, not NoneType"),
            ("keys", 5, "keys must be a list, not int"),
            ("seeds", [("127.0.0.1", 7946)], "each of seeds must be a str, not tuple"),
        ]
        for option, value, message in wrong:
            with self.assertRaises(TypeError) as caught:
                self.start(1, **{option: value})
            self.assertEqual(str(caught.exception), message)
            self.assertIsInstance(caught.exception, hearsay.Error)

        self.assertRaisesRegex(hearsay.Error, 'retry_join_ms is "-1"; choose 0 to', self.start, 1, retry_join_ms=-1)

    def test_calls_name_the_argument_and_the_right_type(self) -> None:
        node = self.start(1, store=True)
        self.assertRaisesRegex(TypeError, r"tags\['port'\] must be a str", node.set_tags, {"port": 80})
        self.assertRaisesRegex(TypeError, "tags must be a dict", node.set_tags, None)
        self.assertRaisesRegex(TypeError, "each peer must be a str, not list", node.join, ["127.0.0.1"])
        self.assertRaisesRegex(TypeError, "payload must be bytes, not str", node.send_event, "deploy", "v7")
        self.assertRaisesRegex(TypeError, "payload must be bytes, not str", node.send, "n1", "hello")
        self.assertRaisesRegex(TypeError, "key must be a str, not bytes", node.store.put, b"key", b"value")
        self.assertRaisesRegex(TypeError, "copies must be an int, not float", node.store.put, "key", b"value", copies=1.0)
        self.assertRaisesRegex(TypeError, "count must be an int, not str", node.owners, "key", "2")
        self.assertRaisesRegex(TypeError, "timeout must be a number of seconds, not str", node.query, "load", timeout="5")


if __name__ == "__main__":
    unittest.main()
