#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# An events.journal that is mounted as a single file is never written. The first write of each run replaces the file by a rename
# (event_journal_replace of src/driver/storage/event_journal.c), and no rename can replace a mount point. Overwriting the file instead would
# not survive a crash. The agent warns, but its advice does not fit: the remedy is to mount the whole data directory.
#
#     tests/limits/mounted_journal.py build/hearsay [TEST]
import sys

sys.path.insert(1, f"{sys.path[0]}/../lib")
from own_host import enter, mount
from stage import Agent, Stage, play, within


def restart_with_a_waiting_event(stage: Stage, mounted: str) -> tuple[list[str], str]:
    """Returns the events that the handler has got, and the agent's log."""
    for folder in stage.work / "data", stage.work / "volume":
        folder.mkdir()
        (folder / "events.journal").touch()
    mount(stage, stage.work / "data" / mounted, "--bind", stage.work / "volume" / mounted)

    got, gate = stage.work / "got", stage.work / "gate"
    got.touch()
    handler = f"user=echo $SERF_USER_EVENT >>{got}; until [ -e {gate} ]; do sleep 0.1; done"
    a = Agent(stage, "a", 1).start()
    b = Agent(stage, "b", 2, "--join", a.ip, "--data-dir", str(stage.work / "data"), "--event-handler", handler).start()
    for name in "running", "waiting":
        a.run("event", "--coalesce=false", name)
    within("one runs, and one waits", lambda: "running" in got.read_text() and "user-event: waiting" in b.log.read_text())

    b.stop()
    gate.touch()
    b.start()
    a.run("event", "--coalesce=false", "last")
    within("the last event has run", lambda: "last" in got.read_text())
    return got.read_text().split(), b.log.read_text()


def a_mounted_journal_loses_a_waiting_event(stage: Stage) -> None:
    events, log = restart_with_a_waiting_event(stage, "events.journal")
    assert events == ["running", "last"], events
    assert "events.journal: Device or resource busy. Check the free space" in log


def a_mounted_directory_keeps_it(stage: Stage) -> None:
    events, log = restart_with_a_waiting_event(stage, ".")
    assert events == ["running", "waiting", "last"], events
    assert "file-not-saved" not in log


enter()
play([a_mounted_journal_loses_a_waiting_event, a_mounted_directory_keeps_it])
