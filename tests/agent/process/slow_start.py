#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# An agent that is reading its store asks systemd for more time, unless its disk hangs. slow_start.py PROGRAM
import os
import select
import socket
import sys
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import PATIENCE_S, Agent, Stage, call, need, play, within

MORE_TIME = b"EXTEND_TIMEOUT_USEC=90000000"
SILENCE_S = 5  # more than two of the agent's looks


def time_is_extended_while_the_disk_works(stage: Stage) -> None:
    need("cc")
    library, gate = stage.work / "slow_disk.so", stage.work / "gate"
    assert call(["cc", "-shared", "-fPIC", "-o", library, Path(sys.path[1], "slow_disk.c"), "-ldl"]).returncode == 0
    os.mkfifo(gate)
    reads = stage.enter_context(gate.open("r+b", buffering=0))
    systemd = stage.enter_context(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
    systemd.bind(str(stage.work / "notify"))

    def heard(seconds: float) -> bytes:
        return systemd.recv(4096) if select.select([systemd], [], [], seconds)[0] else b""

    a = Agent(stage, "a", 1, "--data-dir", str(stage.work / "data")).start()
    a.run("kv put", "motd", "kept")
    a.stop()

    stage.spawn(a.log, [sys.argv[1], "agent", *a.flags],
                {"NOTIFY_SOCKET": systemd.getsockname(), "LD_PRELOAD": str(library), "SLOW_DISK": str(gate),
                 "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"})
    assert heard(PATIENCE_S) == MORE_TIME
    within("the agent stops asking while its disk hangs", lambda: not heard(SILENCE_S))

    reads.write(b"1")
    assert heard(PATIENCE_S) == MORE_TIME

    reads.close()
    within("the agent is ready", lambda: heard(1) == b"READY=1")
    assert a.run("kv get", "motd").strip() == "kept"
    assert not heard(SILENCE_S)


play([time_is_extended_while_the_disk_works])
