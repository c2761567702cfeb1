#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# What failing disks can still cause. Each case needs two mishaps, or one and an unusual setup.
#
#     tests/limits/stored_files.py build/hearsay [TEST]
import base64
import json
import os
import re
import signal
import sys

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import NET, Agent, Stage, call, play_side_by_side, within
from tracing import failing, need_attaching

OLD = base64.b64encode(bytes([1]) * 32).decode()


def a_long_path_cuts_the_advice_on_a_damaged_store(stage: Stage) -> None:
    """The message has 400 bytes (`problem` of src/driver/storage/storage.c), which leaves about 150 for the path."""
    store = stage.work / ("long" * 40) / "store.db"
    agent = Agent(stage, "a", 1, "--data-dir", str(store.parent)).start()
    lines = (json.dumps({"key": f"key/{i}", "value": base64.b64encode(os.urandom(900)).decode()}) + "\n" for i in range(10000))
    (stage.work / "import").write_text("".join(lines))  # more than SQLite's cache holds
    agent.run("kv import", str(stage.work / "import"))
    agent.stop()

    agent.start()
    with store.open("r+b") as file:
        file.write(b"\xff" * store.stat().st_size)
    said = next(filter(None, (agent.call("kv put", f"key/{i}", "new").stderr for i in range(0, 10000, 500))))
    assert "`hearsay kv backup` before a restart" in said and "from the other members" not in said, said


def a_path_that_is_too_long_for_sqlite_is_refused_without_a_cause(stage: Stage) -> None:
    """SQLite takes about 500 bytes, and says only that it is "unable to open database file". The path pushes even that out of the 512 bytes
    of `error` in run_process of src/agent/process/process.c."""
    folder = stage.work.joinpath(*["long" * 25] * 6)
    folder.mkdir(parents=True)
    done = call([sys.argv[1], "agent", *Agent(stage, "a", 1, "--data-dir", str(folder)).flags])
    assert done.returncode == 1 and re.fullmatch(r"agent: cannot open the store [^:]*\n", done.stderr), done


def an_evicted_agent_serves_stale_keys_if_its_mark_could_not_be_removed(stage: Stage) -> None:
    """remove_mark of src/agent/storage/complete_mark.c tries only once. The remedy is to remove store.complete by hand."""
    need_attaching(stage)
    mark = stage.work / "data/store.complete"
    b = Agent(stage, "b", 2, "--encrypt", OLD).start()
    a = Agent(stage, "a", 1, "--encrypt", OLD, "--data-dir", str(mark.parent), "--retry-join", b.ip).start()
    within("its store is complete", mark.exists)
    a.run("kv put", "greeting", "hello")

    with failing(stage, a.process.pid, "?unlink,unlinkat", "EIO", mark) as trace:
        b.run("evict", "a")
        within("the removal fails", lambda: "INJECTED" in trace.read_text())
    b.stop(signal.SIGKILL)
    a.stop()

    assert "greeting" in a.start().run("kv backup", "--stale", "--timeout", "60s", "-")


def an_event_overtakes_a_write_whose_disk_is_slower_than_the_head_start(stage: Stage) -> None:
    """Nothing orders events and writes, so src/agent/ops/events.c can only let an event wait. The remedy is to write with --copies."""
    need_attaching(stage)
    read, a = stage.work / "read", Agent(stage, "a", 1).start()
    b = Agent(stage, "b", 2, "--retry-join", a.ip, "--data-dir", str(stage.work / "data"),
              "--event-handler", f"user={sys.argv[1]} kv get --rpc-addr {NET}.2 conf >{read}").start()
    within("both are ready", lambda: b.ip in a.run("members") and b.call("status", "--ready").returncode == 0)
    a.run("kv put", "--copies", "2", "conf", "old")

    slow = stage.spawn("slow", ["strace", "-f", "-p", str(b.process.pid), "-P", stage.work / "data/store.db-wal", "--trace=fsync,fdatasync",
                                "--inject=fsync,fdatasync:delay_enter=8s"])
    within("the disk is slow", lambda: "attached" in (stage.work / "slow.log").read_text())
    a.run("kv put", "conf", "new")
    a.run("event", "reload")
    assert within("the handler has run", lambda: read.exists() and read.read_text()) == "old"

    slow.terminate()
    slow.wait()
    within("the write arrives later", lambda: b.run("kv get", "conf") == "new")


play_side_by_side([an_event_overtakes_a_write_whose_disk_is_slower_than_the_head_start,
                   a_long_path_cuts_the_advice_on_a_damaged_store, an_evicted_agent_serves_stale_keys_if_its_mark_could_not_be_removed,
                   a_path_that_is_too_long_for_sqlite_is_refused_without_a_cause])
