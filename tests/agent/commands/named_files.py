#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Commands that write a named file get devices, pipes, links and a full disk. The devices are copies. named_files.py PROGRAM [TEST…]
import os
import stat
import subprocess
import sys
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from own_host import enter, hearsay, mount
from stage import Agent, Stage, play_side_by_side, within


def small_disk(stage: Stage, name: str) -> Path:
    (stage.work / name).mkdir()
    return mount(stage, stage.work / name, "-t", "tmpfs", "-o", "size=64k", "none")


def full_disk(stage: Stage) -> Path:
    disk = small_disk(stage, "disk")
    (disk / "older").write_bytes(b"x" * 65536)
    return disk


def devices(stage: Stage) -> Path:
    dev = small_disk(stage, "dev")
    os.mknod(dev / "null", stat.S_IFCHR | 0o600, os.makedev(1, 3))
    os.mknod(dev / "full", stat.S_IFCHR | 0o600, os.makedev(1, 7))
    os.mknod(dev / "disk", stat.S_IFBLK | 0o600, os.makedev(0, 0))  # no driver has this number
    os.mkfifo(dev / "pipe")
    (dev / "fd").symlink_to("/proc/self/fd")
    (dev / "stdout").symlink_to("/proc/self/fd/1")
    (dev / "relative").symlink_to("fd/1")
    (dev / "closed").symlink_to("/proc/self/fd/99")

    def kinds() -> dict[str, int]:
        return {file.name: stat.S_IFMT(file.lstat().st_mode) for file in dev.iterdir()}

    def check(before: dict[str, int]) -> None:
        assert kinds() == before, kinds()

    stage.callback(check, kinds())
    return dev


def store_with(stage: Stage, value_bytes: int) -> Agent:
    a = Agent(stage, "a", 1).start()
    a.run("kv put", "key", "v" * value_bytes)
    return a


def fails_with(done: "subprocess.CompletedProcess[str]", *words: object) -> None:
    assert done.returncode == 1 and all(done.stderr.count(str(word)) == 1 for word in words), done


def is_backup(text: str) -> bool:
    return text.startswith('{"backup":1') and text.splitlines(True)[-1].startswith('{"entries":1,') and text.endswith("}\n")


def a_backup_goes_through_devices_and_pipes(stage: Stage) -> None:
    a, dev = store_with(stage, 10), devices(stage)
    a.run("kv backup", str(dev / "null"))
    for name in "stdout", "relative", "fd/1":
        assert is_backup(a.run("kv backup", str(dev / name)))
        with (stage.work / "redirected").open("w") as file:
            hearsay("kv", "backup", "--rpc-addr", a.ip, dev / name, stdout=file, check=True)
        assert is_backup((stage.work / "redirected").read_text())

    reader = stage.spawn("reader", ["cat", dev / "pipe"], stdout=subprocess.PIPE, text=True)
    a.run("kv backup", str(dev / "pipe"))
    assert is_backup(reader.communicate()[0])

    fails_with(a.call("kv backup", str(dev / "disk")), "block device")
    fails_with(a.call("kv backup", str(dev / "closed")), dev / "closed")


def a_backup_replaces_a_link_and_spares_what_it_led_to(stage: Stage) -> None:
    a, dev, monday = store_with(stage, 10), devices(stage), stage.work / "monday"
    monday.write_text("older")
    targets = {"latest": monday, "dangling": "gone", "through-proc": f"/proc/self/root{monday}", "of-a-stranger": dev / "stdout"}
    for name, target in targets.items():
        link = stage.work / name
        link.symlink_to(target)
        os.lchown(link, 65534 if name == "of-a-stranger" else 0, -1)

        done = a.call("kv backup", str(link))
        assert done.stdout == "1 entry backed up\n" and "replaced the link" in done.stderr, done
        assert not link.is_symlink() and is_backup(link.read_text()) and monday.read_text() == "older"


def a_backup_says_why_it_cannot_be_written(stage: Stage) -> None:
    a, dev, disk = store_with(stage, 10), devices(stage), full_disk(stage)
    for value in "small", "large" * 20000:  # the first fails at the end, and the second on the way
        a.run("kv put", "key", value)
        for path in disk / "older", dev / "full":
            fails_with(a.call("kv backup", str(path)), path, "No space left")
        for command in ["backup", "-"], ["export"]:
            with (dev / "full").open("w") as full:
                fails_with(hearsay("kv", *command, "--rpc-addr", a.ip, stdout=full), "No space left")
    assert [(file.name, file.stat().st_size) for file in disk.iterdir()] == [("older", 65536)]

    stage.spawn("reader", ["head", "-c", "1", dev / "pipe"], stdout=subprocess.DEVNULL)
    fails_with(a.call("kv backup", str(dev / "pipe")), "Broken pipe")


def other_commands_say_it_too(stage: Stage) -> None:
    a, dev, disk = store_with(stage, 10), devices(stage), full_disk(stage)
    for name in "null", "pipe", "stdout":
        fails_with(a.call("debug", str(dev / name)), "- for standard output")
    fails_with(a.call("debug", str(disk / "new")), "No space left")

    for command in ["sim", "spread", "--nodes", "20", "--plot"], ["sim", "cluster", "--nodes", "3", "--html"]:
        assert "<svg" in hearsay(*command, dev / "stdout", check=True).stdout
        hearsay(*command, dev / "null", check=True)
        for path in disk / "new", dev / "full":
            fails_with(hearsay(*command, path), path, "No space left")


def the_agent_says_it_too(stage: Stage) -> None:
    dev, disk = devices(stage), full_disk(stage)
    fails_with(hearsay("agent", "--bind", "127.0.0.1", "--snapshot", dev / "pipe"), "is a pipe")

    a = Agent(stage, "a", 1, "--event-log", str(disk / "events"), "--record", str(disk / "tape"), "--snapshot", str(dev / "null"),
              "--tags-file", str(dev / "null")).start()
    a.run("tags", "--set", "role=db")
    within("the log names the full disk", lambda: "event log: lines are waiting because its disk is full" in a.log.read_text())
    within("and so for the tape", lambda: f"cannot write the tape {disk}/tape: No space left" in a.log.read_text())
    a.stop()


enter()
play_side_by_side([a_backup_goes_through_devices_and_pipes, a_backup_replaces_a_link_and_spares_what_it_led_to,
                   a_backup_says_why_it_cannot_be_written, other_commands_say_it_too, the_agent_says_it_too])
