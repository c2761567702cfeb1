#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The gauges of a member's former process count again when it returns, until the new process deletes them (sweep_gauges of
# src/driver/totals/totals.c). Readers cannot do that, because an entry does not say which process wrote it. So an old value stays if the
# former process could not delete it, and the new one cannot either: it has no store, runs 0.14.0, or its disk is still full.
#
#     tests/limits/gauges.py build/hearsay [TEST]
import signal
import sys

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import Agent, Stage, play, throughout, within


def a_gauge_counts_again_if_its_crashed_member_returns_without_a_store(stage: Stage) -> None:
    def load() -> str:
        return a.call("gauge get", "load").stdout.strip()

    a = Agent(stage, "a", 1).start()
    b = Agent(stage, "b", 2, "--retry-join", a.ip).start()
    b.run("gauge set", "load", "5")
    within("the gauge counts", lambda: load() == "5")

    b.stop(signal.SIGKILL)
    within("it no longer counts", lambda: load() == "0")
    b.flags.remove("--store")
    b.start()
    within("the old value counts again", lambda: load() == "5")
    throughout(3, "it stays", lambda: load() == "5", 1)

    a.run("kv delete", "_gauge/load/b")
    assert load() == "0"


play([a_gauge_counts_again_if_its_crashed_member_returns_without_a_store])
