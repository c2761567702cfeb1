#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The commands that watch a cluster: monitor, top, reachability and others. watching.py PROGRAM [TEST…]
import fcntl
import json
import os
import re
import signal
import struct
import sys
import termios
from contextlib import suppress

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import PATIENCE_S, Agent, Stage, call, play_side_by_side, within

NEVER_FAILS = "--set", "suspicion_mult=100"


def cluster(stage: Stage, names: str, *flags: str) -> list[Agent]:
    first = Agent(stage, names[0], 1, *flags).start()
    others = [Agent(stage, name, number, "--join", first.ip, *flags).start() for number, name in enumerate(names[1:], 2)]
    for agent in first, *others:
        within("all have met", lambda: agent.run("members", "--status", "alive").count("\n") == len(names))
    return [first, *others]


class Terminal:
    """A command that runs in a terminal."""

    def __init__(self, stage: Stage, agent: Agent, command: str, rows: int) -> None:
        self.screen, self.device = os.openpty()
        stage.callback(os.close, self.screen)
        stage.callback(os.close, self.device)
        os.set_blocking(self.screen, False)
        self.resize(rows)

        self.shown, self.modes = b"", termios.tcgetattr(self.device)
        words = [sys.argv[1], command, "--rpc-addr", f"{agent.ip}:7373"]
        self.process = stage.spawn(command, words, stdin=self.device, stdout=self.device, stderr=self.device)

    def resize(self, rows: int) -> None:
        fcntl.ioctl(self.device, termios.TIOCSWINSZ, struct.pack("4H", rows, 100, 0, 0))

    def has_shown(self, text: str) -> bool:
        with suppress(BlockingIOError):
            self.shown += os.read(self.screen, 1 << 16)
        return text.encode() in self.shown

    def expect(self, text: str) -> None:
        within(f"the terminal shows {text!r}", lambda: self.has_shown(text))
        self.shown = self.shown.rpartition(text.encode())[2]

    def press(self, keys: str) -> None:
        os.write(self.screen, keys.encode())


def monitor_follows_log_and_events_until_the_agent_stops(stage: Stage) -> None:
    a, log = Agent(stage, "a", 1).start(), stage.work / "monitor.log"
    wrong = a.call("monitor", "--log-level", "loud")
    assert wrong.returncode == 1 and "there are trace, debug" in wrong.stderr, wrong

    monitor = stage.spawn(log, [sys.argv[1], "monitor", "--rpc-addr", f"{a.ip}:7373", "--log-level", "debug"])
    within("it shows earlier lines", lambda: "[INFO] agent: hearsay agent starting" in log.read_text())

    Agent(stage, "b", 2, "--join", a.ip).start()
    a.run("event", "--coalesce=false", "deploy", "v2\x1b[2J")
    a.run("query", "--timeout", "100ms", "load")
    for line in (r"Event: Event=member-join members (a )?b$", r"Event: .*LTime=\d+ Name=deploy Payload=v2\?\[2J$", r"Event=query ID=\d+ .*Name=load",
                 r"\[DEBUG\] agent: requesting user event send: deploy"):
        within(f"it shows {line}", lambda: re.search(line, log.read_text(), re.M))

    a.stop()
    assert monitor.wait(PATIENCE_S) == 1 and log.read_text().endswith("the agent has stopped\n")


def top_scrolls_follows_the_size_and_restores_the_terminal(stage: Stage) -> None:
    top = Terminal(stage, cluster(stage, "abc")[0], "top", rows=7)
    top.expect("1-1 of 3")
    for keys, place in ("j", "2-2"), ("\x1b[B", "3-3"), ("k", "2-2"), ("\x1b[5~", "1-1"), ("k ", "2-2"):
        top.press(keys)
        top.expect(f"{place} of 3")

    top.resize(40)
    top.process.send_signal(signal.SIGWINCH)
    top.expect("1-3 of 3")

    assert termios.tcgetattr(top.device) != top.modes
    top.process.terminate()
    top.expect("\x1b[?1049l")
    assert top.process.wait(PATIENCE_S) == 0 and termios.tcgetattr(top.device) == top.modes


def doctor_shows_its_progress_only_in_a_terminal(stage: Stage) -> None:
    a, _ = cluster(stage, "ab")
    doctor = Terminal(stage, a, "doctor", rows=24)
    within("doctor reports", lambda: doctor.has_shown("reported their view"))
    assert re.search(rb"\rasked \d of \d .*\r\x1b\[K2 of 2 members", doctor.shown), doctor.shown
    assert "asked" not in a.call("doctor").stderr


def a_frozen_member_is_named(stage: Stage) -> None:
    a, b = cluster(stage, "ab", *NEVER_FAILS, "--set", "probe_interval_ms=60000", "--set", "query_timeout_mult=10")
    within("b has answered once", lambda: a.call("status").returncode == 0 and re.search(r"^b +alive +(ok|\d)", a.run("top", "--once"), re.M))
    assert "Successfully contacted all live nodes" in a.run("reachability")

    b.freeze()
    done = a.call("reachability")
    assert done.returncode == 1 and "Missing acks from:\n\tb\n" in done.stdout and "Troubleshooting tips" in done.stdout, done
    within("status names it", lambda: re.search(r"silent +b does not answer; its last answer came \d+\w ago", a.call("status", "--all").stdout))

    completion = call([sys.argv[1], "completion", "--names", "--", "why", "--rpc-addr", f"{b.ip}:7373", ""], timeout=PATIENCE_S)
    assert (completion.returncode, completion.stdout) == (0, ""), "a frozen agent must not freeze the shell"
    assert call([sys.argv[1], "completion", "--names", "--", "why", "--rpc-addr", f"{a.ip}:7373", "b"]).stdout == "b\n"


def reachability_names_an_ack_from_a_member_that_is_not_alive(stage: Stage) -> None:
    """While the command waits for the frozen b, c acknowledges too, although it was being removed when the command began."""
    a, b, c = cluster(stage, "abc", *NEVER_FAILS, "--set", "query_timeout_mult=300")
    c.freeze()
    a.run("force-leave", c.name)
    within("c is on its way out", lambda: c.ip in a.run("members", "--status", "leaving"))

    b.freeze()
    log = stage.work / "reachability.log"
    test = stage.spawn(log, [sys.argv[1], "reachability", "--verbose", "--rpc-addr", f"{a.ip}:7373"])
    within("the command has listed the members", lambda: "live members: 2" in log.read_text())
    c.thaw()
    within("c acknowledges", lambda: "Ack from 'c'" in log.read_text())
    b.thaw()
    assert test.wait(PATIENCE_S) == 1 and "Acks from non-live nodes:\n\tc\n" in log.read_text()


def force_leave_spares_a_member_that_answers(stage: Stage) -> None:
    a, b = cluster(stage, "ab")
    done = a.call("force-leave", b.name)
    assert done.returncode == 1 and "b is alive and would come back at once" in done.stderr, done
    assert b.ip in a.run("members", "--status", "alive")


def a_removed_name_counts_again_when_it_joins(stage: Stage) -> None:
    a = Agent(stage, "a", 1).start()
    a.run("force-leave", "b")
    assert [one["name"] for one in a.get("/v1/problems")["removed"]] == ["b"]

    Agent(stage, "b", 2, "--join", a.ip).start()
    within("the order is forgotten", lambda: "removed" not in a.get("/v1/problems"))


def spread_finds_an_earlier_event_by_its_clock(stage: Stage) -> None:
    a = Agent(stage, "a", 1).start()
    clocks = []
    for _ in range(2):
        a.run("event", "--coalesce=false", "deploy")
        clocks.append(json.loads(a.run("spread", "--format", "json", "deploy"))["ltime"])

    assert clocks[0] < clocks[1]
    assert a.run("spread", "--ltime", str(clocks[0]), "deploy").startswith(f"deploy (clock {clocks[0]}), sent by a")
    assert a.call("spread", "--ltime", str(clocks[1] + 1), "deploy").returncode == 1
    assert a.call("spread", "--ltime", "newest", "deploy").returncode == 2


def rtt_prints_json(stage: Stage) -> None:
    a, _ = cluster(stage, "ab")
    answer = json.loads(within("a has the coordinate of b", lambda: a.call("rtt", "--format", "json", "b").stdout))
    assert answer.keys() == {"from", "to", "rtt_ms"} and (answer["from"], answer["to"]) == ("b", "a") and answer["rtt_ms"] > 0, answer


play_side_by_side([
    monitor_follows_log_and_events_until_the_agent_stops, top_scrolls_follows_the_size_and_restores_the_terminal,
    doctor_shows_its_progress_only_in_a_terminal, a_frozen_member_is_named, reachability_names_an_ack_from_a_member_that_is_not_alive,
    force_leave_spares_a_member_that_answers, a_removed_name_counts_again_when_it_joins, spread_finds_an_earlier_event_by_its_clock,
    rtt_prints_json])
