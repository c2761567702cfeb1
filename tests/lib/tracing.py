# SPDX-License-Identifier: MIT
#
# Fails system calls with strace, and skips a test that the system does not allow to use it.
import subprocess
from contextlib import contextmanager
from pathlib import Path
from typing import Iterator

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


def fault_flags(calls: str, error: str, *files: Path) -> list[str]:
    """The flags of strace that fail these calls, on these files or else on all. The error may go on with ":when=N"."""
    return ["-f", f"--trace={calls}", f"--inject={calls}:error={error}", *(word for file in files for word in ("-P", str(file)))]


@contextmanager
def failing(stage: Stage, pid: int, calls: str, error: str, *files: Path) -> Iterator[Path]:
    """Fails calls of a running process, and yields their trace."""
    trace = stage.work / f"{pid}.trace"
    tracer = stage.spawn("strace", ["strace", "-o", trace, "-p", str(pid), *fault_flags(calls, error, *files)], stderr=subprocess.PIPE, text=True)
    assert tracer.stderr is not None and "attached" in tracer.stderr.readline()
    yield trace

    tracer.terminate()
    try:
        tracer.wait(2)
    except subprocess.TimeoutExpired:  # it waits for a process in vfork, whose child it keeps stopped; the kernel then detaches both
        tracer.kill()
        tracer.wait()
