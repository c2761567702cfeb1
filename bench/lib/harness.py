# SPDX-License-Identifier: MIT
#
# Processes, waits and faults for the benchmarks in Python. Everything on `stack` ends with the benchmark, and so does the folder `work`.
import atexit
import ctypes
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
CLONE_NEWUSER, CLONE_NEWNET = 0x10000000, 0x40000000

stack = ExitStack()
work = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="hearsay-bench.")))
atexit.register(stack.close)
signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
os.environ["PATH"] += ":/usr/sbin"
os.environ["HEARSAY_GOSSIP_OPEN"] = "1"  # most benchmarks gossip without a key, also between network namespaces


def spawn(*words: object, log: Path = Path(os.devnull), owner: ExitStack = stack, **options: Any) -> "subprocess.Popen[Any]":
    """The process ends with its owner. The options are those of Popen."""
    with log.open("wb") as file:
        options = {"stdout": file, "stderr": file, **options}
        process = subprocess.Popen([str(word) for word in words], **options)

    owner.callback(process.wait)
    owner.callback(process.kill)
    return process


def soon(is_so: Callable[[], Any], pause_s: float = 0.05, seconds: float = PATIENCE_S, slack: float = 0) -> Any:
    """Returns the first true result, or the last false one. Each pause grows by `slack` times the wait so far."""
    began = time.monotonic()
    while not (result := is_so()) and (waited := time.monotonic() - began) < seconds:
        time.sleep(pause_s + slack * waited)
    return result


def wait_for(what: str, is_so: Callable[[], Any], pause_s: float = 0.05) -> Any:
    return soon(is_so, pause_s) or sys.exit(f"{sys.argv[0]}: waited {PATIENCE_S} s in vain until {what}")


def freeze(process: "subprocess.Popen[Any]") -> None:
    """Returns when all its threads stand still."""
    process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)


def enter_own_network() -> None:
    """Moves this process into a new network namespace. An ordinary user becomes root there, which works only while no thread runs."""
    user, group = os.geteuid(), os.getegid()
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET | (CLONE_NEWUSER if user != 0 else 0)) != 0:
        sys.exit(f"{sys.argv[0]}: no network namespace: {os.strerror(ctypes.get_errno())}. Run it as root")

    for file, line in (("setgroups", "deny"), ("uid_map", f"0 {user} 1"), ("gid_map", f"0 {group} 1")) if user != 0 else ():
        Path("/proc/self", file).write_text(line)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


def firewall(*commands: str) -> None:
    """Commands of nftables, for the chains `in` and `out` of the table `ip bench`. Call enter_own_network first."""
    chains = [f"add chain ip bench {way} {{ type filter hook {way}put priority 0; }}" for way in ("in", "out")]
    subprocess.run(["nft", "; ".join(["add table ip bench", *chains, *commands])], check=True)
