#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# One test for each rule of "How an agent stops" in doc/reference/handlers.md. tests/mutants/ has a bug for each.
import os
import signal
import socket
import subprocess
import sys
from pathlib import Path

from scripted import GATE, MIXED, SAY, SLOW, TRAP, Host, expect, expect_only, play_all, test, words
from stage import NET, Agent, within


@test
def an_unknown_test_name_fails(stage):
    done = subprocess.run([sys.executable, "-B", *sys.argv[:2], "mistyped"], capture_output=True, text=True)
    assert done.returncode == 1 and "has no test mistyped" in done.stderr


@test
def an_event_during_a_stop_runs_after_the_next_start(stage):
    a = Host(stage, f"user:slow={SLOW}", f"user:late={SAY}").start_slow_script()
    a.begin_stop()
    a.send("late")
    a.open_gate()
    assert a.process.wait() == 0
    expect("slow", "end")
    a.start()
    expect("slow", "end", "late")


@test
def an_item_during_a_stop_is_installed_after_the_next_start(stage):
    a = Host(stage, f"user={SLOW}", "judge=touch judging; until [ -e valid ]; do sleep .1; done", f"item={SAY}", items_dir="items")
    a.start_slow_script()
    Agent(stage, "b", 2, "--join", a.ip, "--items-dir", "sent").start().run("send", "--no-wait", "settings.json")
    within("the item has arrived", Path("judging").exists)
    a.begin_stop()
    Path("valid").touch()
    assert a.process.wait() == 0
    expect("slow")
    a.start()
    expect("slow", "item")


@test
def no_script_starts_after_the_wait(stage):
    a = Host(stage, f"user={SLOW}", data_dir=None).start_slow_script(**MIXED)
    a.send("next")
    a.stop()
    expect("slow")


@test
def the_script_of_a_removed_handler_gets_sigterm(stage):
    a = Host(stage, f"user=exec 2>&-; {TRAP}; {SLOW}").start_slow_script(**MIXED)
    a.reload()
    a.stop()
    expect("slow", "trap")


@test
def an_orphan_holds_its_handler_at_another_address(stage):
    a = Host(stage, f"user={SLOW}").start_slow_script()
    a.crash()
    a.configure(bind=f"{NET}.2")
    a.start().send("next")
    expect_only("slow")
    a.open_gate()
    expect("slow", "end", "next")


@test
def an_unknown_holder_of_the_lock_holds_all_events(stage):
    a = Host(stage, f"user={SAY}")
    Path("data").mkdir()
    with open("data/handlers.lock", "w") as lock:
        subprocess.run(["flock", "0"], stdin=lock, check=True)
        a.start().send("next")
        expect_only()
    expect("next")


@test
def member_events_wait_for_an_orphan_that_handles_them(stage):
    a = Host(stage, f"user:slow,member-failed={SLOW}", f"member-update={SAY}", f"user:other={SAY}").start_slow_script()
    a.crash()
    a.start().run("tags", "--set", "role=db")
    a.send("other")
    expect_only("slow", "other")
    a.open_gate()
    expect("slow", "other", "end", "member-update")


@test
def with_a_limit_of_one_all_events_wait_for_an_orphan(stage):
    a = Host(stage, f"member-update={SAY}; {GATE}; echo end >>got", f"user={SAY}", handler_limit=1).start()
    a.run("tags", "--set", "role=db")
    expect("member-update")
    a.crash()
    a.start().send("other")
    expect_only("member-update")
    a.open_gate()
    expect("member-update", "end", "other")


@test
def the_wait_for_the_lock_ends_after_the_timeout(stage):
    a = Host(stage, f"user={SLOW}").start_slow_script()
    a.stop()
    a.configure(handler_timeout="3s")
    a.start().send("next")
    expect("slow", "next")


@test
def a_second_stop_keeps_events_and_notes(stage):
    a = Host(stage, f"user={SLOW}", "query=touch asked; sleep 99").start_slow_script()
    a.send("next")
    a.stop_at_once()
    a.start().run("query", "--timeout", "1s", "delay-the-stop")
    within("the query's script runs", Path("asked").exists)
    a.begin_stop()
    a.open_gate()
    assert a.process.wait() == 0
    expect("slow", "end")
    assert "done" in words("data/handlers.lock")
    a.start()
    expect("slow", "end", "next")


@test
def a_repeated_line_does_not_wait_for_itself(stage):
    Host(stage, f"user={SAY}", f"user={SAY}").start().send("both")
    expect("both", "both")


@test
def the_notes_stay_small(stage):
    a = Host(stage, *(f"user={SAY} #{number}" for number in range(30))).start()
    a.send(*["many"] * 10)
    expect(*["many"] * 300)
    assert words("data/handlers.lock").count("done") < 200


@test
def the_notes_of_a_stop_survive_their_emptying(stage):
    a = Host(stage, f'user=[ $SERF_USER_EVENT = next ] || {{ {GATE}; kill $PPID; }}; {SAY}; [ $SERF_USER_EVENT = next ] && exit; '
                    "echo $$ >scripts; exec sleep 99").start(**MIXED)
    a.send("slow", "next")
    a.open_gate()
    within("the stop is noted", lambda: words("scripts") and "missed" in words("data/handlers.lock"))
    os.truncate("data/handlers.lock", 0)  # as every 256th script does
    a.stop()
    os.killpg(int(words("scripts")[0]), signal.SIGKILL)
    a.start()
    expect("slow", "next")


@test
def a_slower_profile_gets_its_whole_leave(stage):
    a = Host(stage)
    a.flags += ["--set", "leave_propagate_ms=9000"]
    Agent(stage, "b", 2, "--join", a.start().ip).start()
    within("b has joined", lambda: a.run("members").count("alive") == 2)
    a.run("leave")
    assert a.process.wait() == 0 and "nobody has confirmed the leave" not in a.log.read_text()


@test
def a_script_that_leaves_is_known_without_its_socket(stage):
    """The connection belongs to this test, so only `leave-caller` names the script."""
    def request(command: bytes, seq: int) -> bytes:
        return b"\x82\xa7Command" + bytes([0xa0 + len(command)]) + command + b"\xa3Seq" + bytes([seq])

    a = Host(stage, f"user={SLOW}").start_slow_script()
    script = int(words("scripts")[0])
    with socket.create_connection((a.ip, 7373)) as rpc:
        rpc.sendall(request(b"handshake", 1) + b"\x81\xa7Version\x01" + request(b"leave-caller", 2) + b"\x81\xa7Session\xce" +
                    script.to_bytes(4, "big") + request(b"leave", 3))
        within("the stop has begun", lambda: "graceful leave" in a.log.read_text())
        os.killpg(script, signal.SIGKILL)
        assert a.process.wait() == 0
    a.start().send("next")
    expect("slow", "next")


play_all()
