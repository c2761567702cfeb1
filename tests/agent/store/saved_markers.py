#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The markers that an absent member may need reach the disk with their deletes, so a stop just after a large delete loses none.
import re
import sqlite3
import sys
from contextlib import closing

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import Agent, Stage, play

KEYS = 200_000


def a_stop_after_a_large_delete_keeps_its_markers(stage: Stage) -> None:
    empty, full = stage.work / "empty.backup", stage.work / "keys.jsonl"
    full.write_text("".join(f'{{"key":"k{number}","value":"dg=="}}\n' for number in range(KEYS)))
    agent = Agent(stage, "a", 1, "--data-dir", str(stage.work / "data")).start()
    agent.run("kv backup", str(empty))
    agent.run("kv import", str(full))
    agent.stop()

    agent.start().run("kv restore", "--exact", str(empty))
    agent.run("kv put", "last", "write")  # it reaches the disk after all that was queued
    agent.stop()

    with closing(sqlite3.connect(stage.work / "data/store.db")) as database:
        packs = database.execute("SELECT entries FROM packs")
        markers = {marker for (pack,) in packs for marker in re.findall(rb"_service/~[0-9a-f]{16}", pack)}
    assert len(markers) == KEYS, len(markers)


play([a_stop_after_a_large_delete_keeps_its_markers])
