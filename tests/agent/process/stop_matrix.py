#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Who stops the agent, where it runs, what its script does, and whether it has a data directory: each combination is restarted once, and
# must keep the promises of doc/reference/handlers.md. It runs a sample, with HEARSAY_LONG all, or those that are named behind the program.
import itertools
import os
import shlex
import shutil
import signal
import subprocess
import sys
import time
from dataclasses import astuple, dataclass
from pathlib import Path

from scripted import GATE, MIXED, PROGRAM, Host, kill_all_in, words, write_program
from own_host import CONTAINER, need_containers
from stage import Stage, is_listening, play_side_by_side, within

LAUNCHERS = {
    "shell": "",
    "process1": shlex.join(CONTAINER),
    "init": shlex.join([*CONTAINER, "./tini", "-c", '"$@" & wait $!', "init"]),
    "systemd": "",
}
SAMPLE = ["signal-shell-long-memory", "leave-process1-failing-data", "handler-systemd-short-data", "kill-init-long-data",
          "kill-shell-long-data"]
STOP_S = 10


@dataclass
class Combination:
    who: str
    where: str
    what: str
    storage: str

    @property
    def __name__(self) -> str:
        return "-".join(astuple(self))

    def __call__(self, stage: Stage) -> None:
        """A busy machine can delay any one stop, so only the time gets further attempts."""
        seconds = [restart(stage, self)]
        while min(seconds) > STOP_S:
            assert len(seconds) < 4, f"the stops took {seconds} s"
            stage.close()
            within("the port is free", lambda: not is_listening(1))
            with Stage() as stage:
                seconds.append(restart(stage, self))


def script_of(c: Combination) -> str:
    """The event `job` holds the lock `busy` for as long as any of its processes lives. It prints more than a pipe holds."""
    ask = "until [ -e ask ]; do sleep .1; done; kill $PPID;" if c.who == "handler" else ""
    return (f"exec 9>busy 2>/dev/null; flock -n 9 || echo overlap >>got; trap 'echo bye; echo trap >>got; exit 1' TERM; "
            f"echo $SERF_USER_EVENT >>got; [ $SERF_USER_EVENT = job ] || exit 0; "
            f"{ask} {GATE} && seq 30000 && echo end >>got; exit {255 if c.what == 'failing' else 0}")


def agent_id(a: Host, c: Combination) -> int:
    pid = a.process.pid
    for _ in range({"process1": 1, "init": 2}.get(c.where, 0)):
        pid = int(words(f"/proc/{pid}/task/{pid}/children")[0])
    return pid


def stop(a: Host, c: Combination) -> float:
    if c.who == "leave":
        leave = a.stage.spawn("leave", [PROGRAM, "leave"])
    elif c.who == "handler":
        Path("ask").touch()
    else:
        os.kill(agent_id(a, c), signal.SIGKILL if c.who == "kill" else signal.SIGTERM)
    if c.who == "kill":
        a.process.wait()
        return 0

    within("the stop has begun", lambda: any(line in a.log.read_text() for line in ("Caught signal", "graceful leave")))
    began = time.monotonic()
    if c.what in ("short", "failing"):
        a.open_gate()
    assert a.process.wait(60) == 0
    seconds = time.monotonic() - began
    assert c.who != "leave" or leave.wait() == 0
    return seconds


def check(c: Combination, got: list[str], log: str) -> None:
    has_data, can_outlive, is_orderly = c.storage == "data", c.where == "shell", c.who != "kill"
    may_repeat = has_data and not can_outlive and c.who != "handler"
    assert got.count("job") <= 1 + may_repeat and got.count("end") <= 1 and got.count("queued") <= 1, f"something repeats: {got}"

    hangs_for_ever = c.what == "hung" and c.who == "handler"
    if not can_outlive or ((has_data or is_orderly) and not hangs_for_ever):
        assert "overlap" not in got, f"the handler overlaps itself: {got}"
    if is_orderly and not can_outlive:
        assert got[1] in ("end", "trap"), f"the script was killed without SIGTERM: {got}"

    if has_data:
        assert [word for word in got if word != "overlap"][-2:] == ["queued", "last"], f"an event is lost or out of order: {got}"
        assert "end" in got or "does not run again" in log or "its time limit" in log, f"the job is lost unreported: {got}"
        assert "end" in got or c.what == "hung" or c.who == "handler", f"the job was never done: {got}"
        assert "end" not in got or "does not run again" not in log, "a finished job counts as missed"
    elif is_orderly:
        assert "queued" in got or "events were dropped" in log, f"an event is lost unreported: {got}"


def restart(stage: Stage, c: Combination) -> float:
    a = Host(stage, "user=" + script_of(c), data_dir="data" if c.storage == "data" else None,
             handler_timeout="15s" if c.what == "hung" else None)
    shutil.copy("/bin/sh", "tini")
    write_program("launch", f'exec {LAUNCHERS[c.where]} "$HEARSAY" "$@"')
    variables = MIXED if c.where == "systemd" else {}
    a.start("./launch", **variables).send("job", "queued")
    within("the job runs", lambda: words("got"))

    seconds = stop(a, c)
    if c.where == "systemd":
        kill_all_in(stage.work)
    if c.what in ("short", "failing"):
        a.open_gate()

    a.start("./launch", **variables).send("last")
    if c.what == "long":
        time.sleep(1)  # for a script that should wait to show that it does not
        a.open_gate()
    within("the last event has run", lambda: "last" in words("got") or a.process.poll() is not None)
    assert a.process.poll() is None, "the agent has stopped a second time"
    if c.what == "hung" and c.who != "handler":
        within("the hung script has ended", lambda: subprocess.call(["flock", "-n", "busy", "true"]) == 0)

    os.kill(agent_id(a, c), signal.SIGTERM)
    assert a.process.wait(60) == 0
    check(c, words("got"), a.log.read_text())
    return seconds


need_containers()
ALL = itertools.product(["signal", "leave", "handler", "kill"], LAUNCHERS, ["short", "long", "hung", "failing"], ["data", "memory"])
play_side_by_side([Combination(*c) for c in ALL if os.environ.get("HEARSAY_LONG") or sys.argv[2:] or "-".join(c) in SAMPLE])
