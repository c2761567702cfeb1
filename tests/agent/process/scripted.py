# SPDX-License-Identifier: MIT
#
# An agent whose scripts write down what they do, for the tests of stops.
import fcntl
import json
import os
import signal
import sys
import time
from contextlib import suppress
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import Agent, Stage, play_side_by_side, within

PROGRAM = os.path.abspath(sys.argv[1])
MIXED = {"HEARSAY_KILL_MODE": "mixed"}

# Parts of scripts. They run in the test's directory.
SAY = "echo ${SERF_USER_EVENT:-$SERF_EVENT} >>got"
GATE = "flock -s gate true"  # waits for Host.open_gate
SLOW = f'{SAY}; [ "$SERF_USER_EVENT" = slow ] || exit 0; echo $$ >>scripts; {GATE} && echo end >>got'
TRAP = "trap 'sleep .1; echo trap >>got; exit 1' TERM"


def words(name: str) -> list[str]:
    return Path(name).read_text().split() if Path(name).exists() else []


def is_alive(pid) -> bool:
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0] != "Z"
    except OSError:
        return False


def open_files(pid: int) -> set[str]:
    """What the descriptors of a process point to. It may close one while we read them."""
    files = set()
    for descriptor in Path(f"/proc/{pid}/fd").iterdir():
        with suppress(FileNotFoundError):
            files.add(os.readlink(descriptor))
    return files


def kill_all_in(directory: Path) -> None:
    """Kills the processes that the test's agents have left behind, as systemd does with a control group."""
    for pid in (int(name) for name in os.listdir("/proc") if name.isdigit()):
        with suppress(OSError):
            if pid != os.getpid() and os.readlink(f"/proc/{pid}/cwd") == str(directory.resolve()):
                os.kill(pid if os.getsid(pid) == os.getsid(0) else -os.getpgid(pid), signal.SIGKILL)


def write_program(name: str, text: str) -> None:
    Path(name).write_text(f"#!/bin/sh\n{text}\n")
    Path(name).chmod(0o755)


def expect(*wanted: str) -> None:
    within(f"the scripts have written {wanted}", lambda: len(words("got")) >= len(wanted))
    assert words("got") == list(wanted), words("got")


def expect_only(*wanted: str) -> None:
    """Gives a script that must not run the time to do so."""
    time.sleep(1)
    expect(*wanted)


class Host(Agent):
    def __init__(self, stage: Stage, *handlers: str, **settings) -> None:
        super().__init__(stage, "a", 1)
        self.flags = ["--node", "a", "--rpc-addr", f"{self.ip}:7373", "--config-file", "settings.json"]
        self.settings = {"bind": self.ip, "data_dir": "data", "coalesce_period": "0"}
        sys.argv[1] = PROGRAM
        os.environ.update(HEARSAY=PROGRAM, HEARSAY_RPC_ADDR=f"{self.ip}:7373")
        os.chdir(stage.work)
        stage.callback(kill_all_in, stage.work)
        self.gate = stage.enter_context(open("gate", "w"))
        fcntl.flock(self.gate, fcntl.LOCK_EX)
        self.configure(event_handlers=handlers, **settings)

    def configure(self, **settings) -> None:
        self.settings.update(settings)
        Path("settings.json").write_text(json.dumps({key: value for key, value in self.settings.items() if value is not None}))

    def reload(self, *handlers: str) -> None:
        self.configure(event_handlers=handlers)
        self.run("reload")

    def open_gate(self) -> None:
        fcntl.flock(self.gate, fcntl.LOCK_UN)

    def send(self, *names: str) -> None:
        for name in names:
            self.run("event", "--coalesce=false", name)

    def start_slow_script(self, **variables: str) -> "Host":
        self.start(**variables).send("slow")
        within("the script runs", lambda: words("scripts"))
        return self

    def begin_stop(self) -> None:
        before = self.log.read_text().count("Caught signal")
        self.process.terminate()
        within("the stop has begun", lambda: self.log.read_text().count("Caught signal") > before)

    def stop_at_once(self) -> None:
        """A script must be running."""
        self.begin_stop()
        self.stop()

    def crash(self) -> None:
        self.stop(signal.SIGKILL)


TESTS = []


def test(function):
    TESTS.append(function)
    return function


def play_all() -> None:
    play_side_by_side(TESTS)
