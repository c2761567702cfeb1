# SPDX-License-Identifier: MIT
#
# Processes, waits and faults for the benchmarks in Python. Everything on `stack` ends with the benchmark, and so does the folder `work`.
import atexit
import os
import signal
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path
from typing import Any, Callable

NET = f"127.{os.getpid() // 250 % 250 + 1}.{os.getpid() % 250 + 1}"
PATIENCE_S = 300

stack = ExitStack()
work = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="hearsay-bench.")))
atexit.register(stack.close)
signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
os.environ["PATH"] += ":/usr/sbin"


def spawn(*words: object, log: Path = Path(os.devnull), owner: ExitStack = stack, **options: Any) -> "subprocess.Popen[Any]":
    """The process ends with its owner. The options are those of Popen."""
    with log.open("wb") as file:
        options = {"stdout": file, "stderr": file, **options}
        process = subprocess.Popen([str(word) for word in words], **options)

    owner.callback(process.wait)
    owner.callback(process.kill)
    return process


def soon(is_so: Callable[[], Any], pause_s: float = 0.05, seconds: float = PATIENCE_S) -> Any:
    """Returns the first true result, or the last false one."""
    deadline = time.monotonic() + seconds
    while not (result := is_so()) and time.monotonic() < deadline:
        time.sleep(pause_s)
    return result


def wait_for(what: str, is_so: Callable[[], Any], pause_s: float = 0.05) -> Any:
    return soon(is_so, pause_s) or sys.exit(f"{sys.argv[0]}: waited {PATIENCE_S} s in vain until {what}")


def freeze(process: "subprocess.Popen[Any]") -> None:
    """Returns when all its threads stand still."""
    process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)


def enter_own_network() -> None:
    """Runs the script again in a network namespace, and returns only there."""
    if "HEARSAY_OWN_NET" not in os.environ:
        stack.close()
        os.execvpe("unshare", ["unshare", "-n" if os.geteuid() == 0 else "-rn", *sys.argv], {**os.environ, "HEARSAY_OWN_NET": "1"})

    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


def firewall(*commands: str) -> None:
    """Commands of nftables, for the chains `in` and `out` of the table `ip bench`. Call enter_own_network first."""
    chains = [f"add chain ip bench {way} {{ type filter hook {way}put priority 0; }}" for way in ("in", "out")]
    subprocess.run(["nft", "; ".join(["add table ip bench", *chains, *commands])], check=True)
