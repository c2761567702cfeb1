#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Handlers and hooks wait while their scripts cannot start.
import json
import os
import sys
from pathlib import Path
from subprocess import Popen

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from cramped import Cramped, lines
from stage import PATIENCE_S, Stage, play_side_by_side, throughout, within


def begin_batch(stage: Stage, a: Cramped) -> Popen:
    return stage.spawn("batch", [sys.argv[1], "query", "--rpc-addr", f"{a.peer.ip}:7373", "--batch", "1", "--node", "a", "deploy", "v2"])


def events_run_once_and_in_order(stage: Stage, resource: str, most: int) -> None:
    a = Cramped(stage, "user=cat >>got")
    with a.limit(resource, most):
        a.send(*range(20))
        a.await_blocked()
        within("status reports it", lambda: "Handlers wait" in a.peer.call("status").stdout)
        assert not lines("got")

    within("all have run", lambda: len(lines("got")) >= 20)
    assert lines("got") == [str(number) for number in range(20)]
    within("the problem ends", lambda: "Handlers wait" not in a.peer.call("status").stdout)
    assert "Error invoking" not in a.log.read_text()


def events_outwait_a_lack_of_processes(stage: Stage) -> None:
    events_run_once_and_in_order(stage, "nproc", 1)


def events_outwait_a_lack_of_descriptors(stage: Stage) -> None:
    events_run_once_and_in_order(stage, "nofile", 20)


def an_event_waits_if_only_the_shell_around_its_script_starts(stage: Stage) -> None:
    a = Cramped(stage, "user=read -r number; echo $number >>got")
    with a.room_for_one_shell():
        a.send(1)
        a.await_blocked()
    a.send(2)
    within("the last has run", lambda: "2" in lines("got"))
    assert lines("got") == ["0", "1", "2"]


def a_hook_and_a_batch_wait_if_only_their_shell_starts(stage: Stage) -> None:
    a = Cramped(stage, "judge=grep -q content", "query:deploy=tee -a deployed", "user=cat >>got")
    Path("file").write_text("content\n")
    with a.room_for_one_shell():
        a.peer.run("event", "--large", "tx", "file")
        a.await_blocked()
        batch = begin_batch(stage, a)
        within("the query has come", lambda: "query: deploy" in a.log.read_text())
        throughout(2, "it waits", lambda: batch.poll() is None, pause_s=1)

    assert batch.wait(PATIENCE_S) == 0 and lines("deployed") == ["v2"], lines("batch.log")
    within("the event has passed", lambda: lines("got") == ["0", "content"])


def a_script_that_has_begun_never_runs_again(stage: Stage) -> None:
    scripts = ["echo '/bin/sh: 1: Cannot fork'; exit 2", "exit 254", "kill -KILL $$", "true); false"]
    a = Cramped(stage, *(f"user=cat >>got{number}; {script}" for number, script in enumerate(scripts)), "user=(")
    a.send(1, 2)
    within("each has failed twice", lambda: a.log.read_text().count("Error invoking") == 10)
    assert [lines(f"got{number}") for number in range(4)] == [["1", "2"]] * 4
    assert "handlers-blocked" not in a.log.read_text()


def a_watch_gets_its_change_later(stage: Stage) -> None:
    a = Cramped(stage, "kv:k=cat >next; mv next state")
    within("the first run", lambda: lines("state"))
    with a.limit("nproc", 1):
        a.peer.run("kv put", "k1", "v")
        a.await_blocked()
        a.peer.run("kv put", "k2", "v")
        within("it has both", lambda: a.call("kv get", "k2").returncode == 0)

    within("the state follows", lambda: "k2" in Path("state").read_text())
    assert [entry["key"] for entry in json.loads(Path("state").read_text())["entries"]] == ["k1", "k2"]


def a_hook_that_cannot_start_neither_rejects_nor_accepts(stage: Stage) -> None:
    a = Cramped(stage, "judge=true", "user=cat >>got")
    Path("file").write_text("content\n")
    a.peer.run("send", "--name", "first", "file")  # it starts the threads for files
    with a.limit("nproc", 1):
        a.peer.run("send", "--no-wait", "file")
        a.await_blocked()
        a.peer.run("event", "--large", "tx", "file")
        within("the event has come", lambda: "user-event: tx" in a.log.read_text())
        assert not Path("items/file").exists()

    within("the item and the event pass", lambda: Path("items/file").exists() and lines("got") == ["content"])


def a_query_waits_until_its_timeout(stage: Stage) -> None:
    a = Cramped(stage, "query=echo $SERF_QUERY_NAME | tee -a got")
    with a.limit("nproc", 1):
        a.peer.call("query", "--timeout", "500ms", "--node", "a", "short")
        within("it is given up", lambda: "before the query 'short' timed out" in a.log.read_text())
        stage.spawn("query", [sys.argv[1], "query", "--rpc-addr", f"{a.peer.ip}:7373", "--timeout", "80s", "--node", "a", "long"])
        within("the next has come", lambda: "query: long" in a.log.read_text())

    within("it is answered", lambda: "Response from 'a': long" in lines("query.log"))
    assert lines("got") == ["long"]


def a_batch_waits_for_its_handler(stage: Stage) -> None:
    a = Cramped(stage, "query:deploy=cat >>got")
    with a.limit("nproc", 1):
        command = begin_batch(stage, a)
        a.await_blocked()
        throughout(5, "it outwaits its first question", lambda: command.poll() is None, pause_s=1)

    assert command.wait(PATIENCE_S) == 0 and lines("got") == ["v2"], lines("batch.log")


def the_wait_is_quiet_and_survives_a_restart(stage: Stage) -> None:
    os.environ["LSAN_OPTIONS"] = "detect_leaks=0"  # that check needs a process at the exit
    a = Cramped(stage, "user=cat >>got")
    a.prlimit("--nproc=1:")
    a.send(1, 2)
    a.await_blocked()
    within("both have come", lambda: a.log.read_text().count("user-event: deploy") == 2)
    throughout(2, "it says so once", lambda: a.log.read_text().count("cannot start") == 1)

    a.stop()
    a.start("./as-user")
    within("the next agent runs them", lambda: lines("got") == ["1", "2"])


play_side_by_side([
    events_outwait_a_lack_of_processes, events_outwait_a_lack_of_descriptors, an_event_waits_if_only_the_shell_around_its_script_starts,
    a_hook_and_a_batch_wait_if_only_their_shell_starts,
    a_script_that_has_begun_never_runs_again, a_watch_gets_its_change_later, a_hook_that_cannot_start_neither_rejects_nor_accepts,
    a_query_waits_until_its_timeout, a_batch_waits_for_its_handler, the_wait_is_quiet_and_survives_a_restart])
