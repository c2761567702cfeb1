#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# A start that fails names its cause, and claims nothing else. failed_starts.py PROGRAM [TEST…]
import re
import sys
from contextlib import suppress

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from own_host import enter, hearsay, mount
from stage import NET, Agent, Stage, play, within

CAUSE = re.compile(r"[Tt]oo many open files\)?; raise the limit [^;]*$|out of memory or descriptors$")
STAYS = "this agent stays a member"


def each_shortage_of_descriptors_is_named(stage: Stage) -> None:
    """With fewer than four, the system cannot load the program."""
    agent = Agent(stage, "a", 1, "--data-dir", str(stage.work / "data"), "--dns-addr", f"{NET}.1")
    for limit in range(4, 64):
        log = stage.work / f"limit-{limit}.log"
        process = stage.spawn(log, ["prlimit", f"--nofile={limit}", sys.argv[1], "agent", *agent.flags])
        within("it runs or ends", lambda: process.poll() is not None or "agent running" in log.read_text(), pause_s=0.01)
        if "agent running" in log.read_text():
            assert limit > 10
            return

        reason = log.read_text().splitlines()[-1]
        assert process.returncode == 1 and CAUSE.search(reason), f"{limit}: {reason}"
    raise AssertionError("it never starts")


def a_first_start_on_a_full_disk_says_so(stage: Stage) -> None:
    disk = stage.work / "disk"
    disk.mkdir()
    mount(stage, disk, "-t", "tmpfs", "-o", "size=1m,nr_inodes=4", "none")
    with suppress(OSError):
        for number in range(4):
            (disk / str(number)).touch()

    done = hearsay("agent", *Agent(stage, "a", 1, "--data-dir", str(disk / "data")).flags)
    assert done.returncode == 1 and f"{disk}/data: No space left on device" in done.stderr, done

    elsewhere = "--data-dir", str(disk / "data"), "--snapshot", str(stage.work / "snapshot")
    without_store = Agent(stage, "a", 1, *elsewhere)
    without_store.flags.remove("--store")
    without_store.start()


def only_an_agent_that_others_know_stays_a_member(stage: Stage) -> None:
    b = Agent(stage, "b", 2, "--join", f"{NET}.1")
    done = hearsay("agent", *b.flags)
    assert done.returncode == 1 and f"cannot join through {NET}.1" in done.stderr and STAYS not in done.stdout, done

    Agent(stage, "a", 1).start()
    b.start()
    within("b has joined", lambda: "Join completed" in b.log.read_text())
    b.stop()
    assert STAYS in b.log.read_text()


enter()
play([each_shortage_of_descriptors_is_named, only_an_agent_that_others_know_stays_a_member, a_first_start_on_a_full_disk_says_so])
