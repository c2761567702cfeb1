#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# What becomes of events when a host is reset, or is off for long. A reset is a kill, after which the files lose all that strace has not
# seen synced. resets.py PROGRAM [TEST…]
import os
import re
import signal
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import PATIENCE_S, Agent, Stage, play_side_by_side, within
from tracing import failing, need_attaching, need_tracing
from wrong_clock import clock, clock_in, set_clock

SYNCED_NOTES = "5"  # the descriptor in the shell around a script
SPLIT_CALL = re.compile(r"^(\d+)( .*) <unfinished \.\.\.>$(?=(?s:.*?)^\1 +<\.\.\. \w+ resumed>(.*))", re.M)  # by a line of another thread


class Host(Agent):
    """Its handler notes each event. `wait` takes until the gate is open, and `reset` ends the agent and the script at once."""

    def __init__(self, stage: Stage, *flags: str) -> None:
        self.data, self.gate, self.trace, self.ran = (stage.work / name for name in ("data", "gate", "trace", "ran"))
        script = f"""echo ${{SERF_USER_EVENT:-missed}} >>{self.ran}; case $SERF_USER_EVENT in
                     wait) until [ -e {self.gate} ] || [ ! -e {self.ran} ]; do sleep 0.1; done ;;
                     reset) kill -9 $PPID $$ ;; esac"""
        super().__init__(stage, "a", 1, "--data-dir", str(self.data), "--event-handler", f"user,events-missed={script}", *flags)
        self.ran.touch()

    def events(self) -> list[str]:
        return self.ran.read_text().split()

    def send(self, *names: str) -> None:
        for name in names:
            self.run("event", name)

    def boot(self) -> None:
        """Returns when the agent answers, or has been reset already."""
        words = ["strace", "-D", "-f", "-q", "-y", "-o", self.trace, "--trace=openat,write,fdatasync,dup2,dup3", sys.argv[1], "agent", *self.flags]
        self.process = self.stage.spawn(self.log, words, {"ASAN_OPTIONS": "detect_leaks=0"})
        within("it has started", lambda: not self.runs() or self.call("info").returncode == 0)

    def lose_unsynced(self) -> None:
        self.process.wait(PATIENCE_S)
        within("the trace is whole", lambda: re.search(rf"^{self.process.pid} +\+\+\+ killed", self.trace.read_text(), re.M))
        trace = SPLIT_CALL.sub(r"\1\2\3", self.trace.read_text())
        assert re.search(r"handlers\.lock.*O_DSYNC", trace)

        # Only calls with a result count, because the kill can prevent a write that strace has begun to print.
        unsynced, output = {"events.journal": 0, "handlers.lock": 0}, {}
        calls = re.findall(r"^(\d+) +(\w+)\((\d+)<[^>]*/(events\.journal|handlers\.lock)(\.new)?>.* = (\d+)", trace, re.M)
        for pid, call, fd, name, is_replacement, result in calls:
            if call.startswith("dup"):
                output[pid] = fd
            elif call == "fdatasync" or output.get(pid) == SYNCED_NOTES:
                unsynced[name] = 0
            elif not is_replacement:
                unsynced[name] += int(result)

        for name, size in unsynced.items():
            os.truncate(self.data / name, max(0, (self.data / name).stat().st_size - size))

    def count_resets(self) -> int:
        """Boots until the host stays up."""
        for _ in range(6):
            self.lose_unsynced()
            self.boot()
            self.call("event", "last")  # fails if the reset comes first
            within("it resets, or handles all events", lambda: not self.runs() or self.events()[-1] == "last")
            if self.runs():
                break
        return self.events().count("reset")


def queue_and_reset(stage: Stage, *names: str) -> Host:
    need_tracing()
    host = Host(stage)
    host.boot()
    host.send("wait", *names)
    host.gate.touch()
    return host


def a_script_that_resets_its_host_at_once_runs_twice(stage: Stage) -> None:
    host = queue_and_reset(stage, "one", "two", "reset")
    assert host.count_resets() == 2
    assert host.events()[:6] == ["wait", "one", "two", "reset", "reset", "missed"], host.events()


def in_a_burst_it_runs_at_most_three_times(stage: Stage) -> None:
    host = queue_and_reset(stage, "one", "two", "reset", *(f"later{i}" for i in range(20)))
    assert host.count_resets() in (2, 3), host.events()
    assert "later19" in host.events()


def a_burst_needs_no_sync_for_each_run(stage: Stage) -> None:
    need_tracing()
    host = Host(stage)
    host.boot()
    host.send("wait", *(f"n{i}" for i in range(100)))
    host.gate.touch()
    within("all have run", lambda: "n99" in host.events())

    trace = host.trace.read_text()
    syncs = len(re.findall(rf"fdatasync\(\d+<[^>]*/events\.journal>|dup\d\({SYNCED_NOTES}<[^>]*/handlers\.lock>", trace))
    assert 0 < syncs <= 20, syncs


def handlers_run_while_the_journal_cannot_be_synced(stage: Stage) -> None:
    need_attaching(stage)
    host = Host(stage)
    host.start()
    with failing(stage, host.process.pid, "fdatasync", "EIO") as trace:
        host.send("one", "two")
        within("both have run", lambda: host.events() == ["one", "two"])
        assert "INJECTED" in trace.read_text()


def queue_and_crash(host: Host, before_crash=lambda: None) -> None:
    host.send("wait", "poweroff")
    within("the first script runs", lambda: host.events() == ["wait"])

    # `hearsay event` waits only for the sender's record. With that alone, the event has reached nobody, and is sent however late the start is.
    within("the queue has a record too", lambda: (host.data / "events.journal").read_bytes().count(b"poweroff") == 2)
    before_crash()
    host.stop(signal.SIGKILL)
    host.gate.touch()
    within("the script has ended", lambda: "done" in (host.data / "handlers.lock").read_text())


def a_queued_event_counts_as_missed_after_two_weeks(stage: Stage) -> None:
    host = Host(stage)
    queue_and_crash(host.start())
    host.start(**clock("+14d")).send("last")
    within("the handler is told", lambda: host.events() == ["wait", "missed", "last"])
    within("the log says why", lambda: "older than event_history_s" in host.log.read_text())


def a_queued_event_runs_within_event_history_s(stage: Stage) -> None:
    host = Host(stage, "--set", "event_history_s=86400")
    queue_and_crash(host.start())
    host.start(**clock("+20h"))
    within("it runs", lambda: host.events() == ["wait", "poweroff"])


def a_step_of_the_clock_does_not_age_a_queued_event(stage: Stage) -> None:
    def correct_clock() -> None:
        set_clock(offset, "+14d")
        host.send("later")

    host, offset = Host(stage), stage.work / "offset"
    set_clock(offset, "+0")
    queue_and_crash(host.start(**clock_in(offset)), correct_clock)
    host.start(**clock_in(offset))
    within("both run", lambda: host.events() == ["wait", "poweroff", "later"])


play_side_by_side([a_script_that_resets_its_host_at_once_runs_twice, in_a_burst_it_runs_at_most_three_times, a_burst_needs_no_sync_for_each_run,
                   handlers_run_while_the_journal_cannot_be_synced, a_queued_event_counts_as_missed_after_two_weeks,
                   a_queued_event_runs_within_event_history_s, a_step_of_the_clock_does_not_age_a_queued_event])
