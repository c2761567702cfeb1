# SPDX-License-Identifier: MIT
#
# Skips a test that the system does not allow to use strace.
import subprocess
from pathlib import Path

from stage import Stage, call, end, need, skip, within


def need_tracing() -> None:
    need("strace")
    if call(["strace", "true"]).returncode != 0:
        skip("strace may not trace here")


def need_attaching(stage: Stage) -> None:
    """Ubuntu lets an ordinary user trace only the tracer's own children."""
    need_tracing()
    other = stage.spawn("traced", ["cat"], stdin=subprocess.PIPE)
    tracer = stage.spawn("tracer", ["strace", "-p", str(other.pid)])
    within("strace attaches or gives up", lambda: tracer.poll() is not None or "TracerPid:\t0" not in Path(f"/proc/{other.pid}/status").read_text())
    if tracer.poll() is not None:
        skip("strace may not attach; that needs root, or kernel.yama.ptrace_scope=0")
    end(other)
