#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# A store.db that was made without incremental vacuuming is written anew at a start, but only if it is half empty.
import sqlite3
import sys
from contextlib import closing

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import Agent, Stage, play


def a_half_empty_file_shrinks_and_keeps_its_keys(stage: Stage) -> None:
    file = stage.work / "data/store.db"
    a = Agent(stage, "a", 1, "--data-dir", str(file.parent)).start()
    a.run("kv put", "config/mode", "fast")
    a.stop()

    for free_bytes, shrinks in (500_000, False), (4_000_000, True):
        with closing(sqlite3.connect(file)) as db:
            db.executescript(f"PRAGMA auto_vacuum = NONE; VACUUM; CREATE TABLE gone AS SELECT zeroblob({free_bytes}); DROP TABLE gone")
        assert file.stat().st_size > free_bytes

        assert a.start().run("kv get", "config/mode").strip() == "fast"
        a.stop()

        assert (file.stat().st_size < free_bytes / 10) == shrinks, file.stat().st_size
        with closing(sqlite3.connect(file)) as db:
            assert db.execute("PRAGMA auto_vacuum").fetchone() == (2 if shrinks else 0,)


play([a_half_empty_file_shrinks_and_keeps_its_keys])
