# SPDX-License-Identifier: MIT
#
# Gives a test its own mounts and its own network, so that it can fill a disk, make devices and use the default ports. It needs root.
import ctypes
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

from stage import Stage, call, skip

CLONE_NEWNS, CLONE_NEWUSER, CLONE_NEWNET = 0x20000, 0x10000000, 0x40000000
CONTAINER = ["unshare", "--pid", "--fork", "--mount-proc", "--kill-child"]


def enter(*tries: str, needs_root: bool = True) -> None:
    """Skips the test if the system refuses, or if one of these shell commands fails in a network of its own. No thread may run yet."""
    user, group = os.geteuid(), os.getegid()
    as_root = CLONE_NEWUSER if user != 0 and not needs_root else 0
    if ctypes.CDLL(None).unshare(CLONE_NEWNS | CLONE_NEWNET | as_root) != 0:
        skip("may not create network and mount namespaces")
    try:
        for file, line in (("setgroups", "deny"), ("uid_map", f"0 {user} 1"), ("gid_map", f"0 {group} 1")) if as_root else ():
            Path("/proc/self", file).write_text(line)
        for command in tries:
            subprocess.run(["unshare", "-n", "sh", "-c", command], capture_output=True, check=True)
        subprocess.run("mount --make-rprivate / && ip link set lo up", shell=True, capture_output=True, check=True)
    except subprocess.CalledProcessError as error:
        command = error.cmd if isinstance(error.cmd, str) else error.cmd[-1]
        skip(f"'{command}' fails here: {error.stderr.decode().strip()}")
    except OSError as error:
        skip(str(error))


def need_containers() -> None:
    if call([*CONTAINER, "true"]).returncode != 0:
        skip("no process namespaces here")


def contain() -> None:
    """Runs the script again in a process namespace, so that nothing outlives it, and returns only there. Call it after `enter`."""
    if "HEARSAY_CONTAINED" not in os.environ:
        need_containers()
        reaper = "sh", "-c", '"$@"; exit', "sh"
        os.execvpe(CONTAINER[0], [*CONTAINER, *reaper, sys.executable, "-B", *sys.argv], {**os.environ, "HEARSAY_CONTAINED": "1"})


class Namespace:
    """One more network, beside that of the test. `inside` is the command that enters it."""

    def __init__(self, stage: Stage) -> None:
        words = "unshare", "-n", "sh", "-c", "ip link set lo up; echo; exec cat"
        keeper = stage.spawn("namespaces", words, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert keeper.stdout and keeper.stdout.readline(), "no namespace"
        self.pid = keeper.pid
        self.inside = ["nsenter", "-n", "-t", str(keeper.pid)]

    def call(self, *words: object) -> "subprocess.CompletedProcess[str]":
        return call([*self.inside, *words])

    def shell(self, script: str) -> str:
        done = self.call("sh", "-ec", script)
        assert done.returncode == 0, f"{script}: {done.stderr}"
        return done.stdout


def mount(stage: Stage, place: object, *how: object) -> Path:
    subprocess.run(["mount", *map(str, how), str(place)], check=True)
    stage.callback(subprocess.call, ["umount", "--lazy", str(place)])
    return Path(str(place))


def hearsay(*words: object, **options: Any) -> "subprocess.CompletedProcess[str]":
    return call([sys.argv[1], *map(str, words)], timeout=120, **options)
