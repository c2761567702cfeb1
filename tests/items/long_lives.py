#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
#
# Items in a cluster that has seen many names expire: long_lives.py PROGRAM [TEST…]. The tests write that history into the file of
# remembered items, since sending thousands of files would take minutes.
import hashlib
import json
import shutil
import struct
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import Agent, Stage, play_side_by_side, throughout, within

REMEMBERED_MAX = 2816
MONTH_S = 30 * 86400
SHORT_LIFE = ("--items-max-age", "1s")


class Host(Agent):
    def __init__(self, stage: Stage, number: int, *flags: str) -> None:
        self.items = stage.work / f"items{number}"
        self.remembered = self.items / ".hearsay/remembered"
        super().__init__(stage, f"n{number}", number, "--items-dir", str(self.items), *flags)

    def send(self, name: str, *flags: str) -> None:
        file = self.stage.work / name
        file.write_text("content")
        self.call("send", str(file), *flags)  # it fails for a failed install, so the tests check the outcome
        self.await_log(f"Received item: {name}")

    def remember(self, count: int, sent_s: float, pattern: str = "build-{}") -> None:
        """Adds expired items that this host never had."""
        self.remembered.parent.mkdir(parents=True, exist_ok=True)
        with self.remembered.open("ab") as file:
            for number in range(count):
                name = pattern.format(number).encode()
                head = struct.pack(">BQQB", 1, 0, int(sent_s * 1000), len(name)) + name + b"\2ci"
                file.write(b"-" + hashlib.sha256(head).hexdigest().encode() + head)

    def remembers(self, text: bytes) -> bool:
        return self.remembered.exists() and text in self.remembered.read_bytes()

    def versions(self) -> set[tuple[str, str]]:
        return {(item["name"], item["origin"]) for item in json.loads(self.run("items", "--all", "--format", "json"))["items"]}

    def await_log(self, text: str) -> None:
        within(f"{self.name} logs '{text}'", lambda: text in self.log.read_text())

    def restart(self, *flags: str) -> None:
        self.stop()
        self.log.unlink()
        self.flags += flags
        self.start()


def leave_with_kept_version(stage: Stage) -> Host:
    absent = Host(stage, 1)
    absent.start()
    absent.send("app", "--keep")
    absent.stop()
    return absent


def have_versions_met(host: Host, absent: Host) -> bool:
    """Either side may hear of the other's version first. If it is the one that returns, it no longer offers its own."""
    has_host_decided = "a newer item has this name" in host.run("items", "--all") or (host.items / "app").exists()
    return has_host_decided or absent.remembers(b"app")


def expect_no_rollback(host: Host, absent: Host) -> None:
    """The host's version expires, and then too many other names do. The kept version returns."""
    host.restart(*SHORT_LIFE)
    within("the version expires", lambda: host.remembers(b"app") and not list(host.items.glob(".hearsay/*.manifest")))
    host.stop()
    host.remember(REMEMBERED_MAX, time.time())
    host.restart()

    absent.start().run("join", host.ip)
    within("the versions meet", lambda: have_versions_met(host, absent))
    assert not (host.items / "app").exists()


def a_host_that_never_saw_the_kept_version_refuses_it(stage: Stage) -> None:
    absent, sender, new = leave_with_kept_version(stage), Host(stage, 2), Host(stage, 3)
    shutil.copytree(absent.items, sender.items)
    sender.start()
    sender.send("app")
    sender.restart()
    sender.send("app")

    new.start().run("join", sender.ip)
    new.await_log("Received item: app")
    sender.stop()
    expect_no_rollback(new, absent)


def a_host_adds_the_mark_that_the_sender_left_out(stage: Stage) -> None:
    """This sender does not know the kept version. Senders of older releases never set the mark."""
    absent, sender, host = leave_with_kept_version(stage), Host(stage, 2), Host(stage, 3)
    shutil.copytree(absent.items, host.items)
    sender.start()
    sender.send("app")

    host.start().run("join", sender.ip)
    host.await_log("from n2")
    within("the kept version goes", lambda: len(list(host.items.glob(".hearsay/*.manifest"))) == 1)
    sender.stop()
    expect_no_rollback(host, absent)


def expect_only_the_tool(new: Host, old: Host) -> None:
    """The old host has sent app and then tool. It would offer app no later than tool."""
    new.start().run("join", old.ip)
    within("the new host hears of the tool", lambda: ("tool", old.name) in new.versions())
    throughout(2, "it does not hear of the outdated app", lambda: ("app", old.name) not in new.versions(), pause_s=0.5)


def share_and_damage_app(old: Host, peer: Host) -> None:
    old.start()
    peer.start().run("join", old.ip)
    for name in "app", "tool":
        old.send(name, "--keep")
        peer.await_log(f"Received item: {name}")

    peer.stop()
    old.stop()
    (old.items / "app").chmod(0o644)
    (old.items / "app").write_text("damaged")


def a_version_that_was_outdated_before_its_date_was_confirmed_is_not_offered(stage: Stage) -> None:
    old, new = Host(stage, 1), Host(stage, 2)
    old.start()
    old.send("app", "--keep")
    old.send("tool", "--keep")
    old.stop()
    old.remember(1, time.time(), "app")

    old.start()
    expect_only_the_tool(new, old)
    within("the new host hears of the newer app", lambda: ("app", "ci") in new.versions())
    assert (old.items / "app").exists()


def a_version_that_is_outdated_during_its_repair_is_not_offered(stage: Stage) -> None:
    old, peer, teller = Host(stage, 1), Host(stage, 2), Host(stage, 3)
    share_and_damage_app(old, peer)
    old.start()
    within("the repair begins", lambda: "fetching" in old.run("items"))

    teller.remember(1, time.time(), "app")
    teller.start().run("join", old.ip)
    within("the notice arrives", lambda: ("app", "ci") in old.versions())
    teller.stop()
    expect_only_the_tool(Host(stage, 4), old)


def an_outdated_version_is_not_offered_after_its_repair(stage: Stage) -> None:
    old, peer = Host(stage, 1), Host(stage, 2)
    share_and_damage_app(old, peer)
    old.remember(1, time.time() + 3600, "app")  # the peer ignores a notice from the future, and so goes on serving

    old.start()
    peer.start().run("join", old.ip)
    old.await_log("it is whole again")
    peer.stop()
    expect_only_the_tool(Host(stage, 3), old)


def the_seventh_format_is_read_and_notices_carry_the_mark(stage: Stage) -> None:
    """The sample was created in 2021, and remembers `app`, which replaced a kept version in 2020."""
    old, new = Host(stage, 1), Host(stage, 2)
    shutil.copytree(Path(__file__).with_name("samples") / "folder-7", old.remembered.parent)
    old.start()
    new.start().run("join", old.ip)

    old.await_log("Skipped item app")
    within("the new host saves the mark", lambda: new.remembers(b"ci\tr"))


def a_new_host_misses_only_the_expired_items_that_its_handlers_name(stage: Stage) -> None:
    old, new = Host(stage, 1), Host(stage, 2, "--event-handler", "item=true", "--event-handler", "item:build-1=true")
    old.remember(3, time.time() - MONTH_S)
    old.start()
    new.start().run("join", old.ip)
    old.await_log("lacks the item build-0")  # its directory has no date, so it may have missed them
    within("the new host hears of all", lambda: all(new.remembers(b"build-%d" % number) for number in range(3)))

    new.restart()
    new.await_log("Skipped item")
    new.await_log("lacks the item build-1")
    new.stop()
    assert new.log.read_text().count("lacks the item") == 1


def missed_items_do_not_hide_a_failed_install(stage: Stage) -> None:
    host = Host(stage, 1, "--event-handler", "item=false", *SHORT_LIFE)
    host.start()
    host.send("app", "--keep")
    host.stop()
    host.remember(100, time.time())

    host.restart()
    host.await_log("problem item-missing")
    host.await_log("problem item-not-installed")


if __name__ == "__main__":
    play_side_by_side([a_host_that_never_saw_the_kept_version_refuses_it, a_host_adds_the_mark_that_the_sender_left_out,
                       a_version_that_was_outdated_before_its_date_was_confirmed_is_not_offered,
                       a_version_that_is_outdated_during_its_repair_is_not_offered, an_outdated_version_is_not_offered_after_its_repair,
                       the_seventh_format_is_read_and_notices_carry_the_mark,
                       a_new_host_misses_only_the_expired_items_that_its_handlers_name, missed_items_do_not_hide_a_failed_install])
