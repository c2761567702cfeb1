#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Docker, systemd, init scripts and the agent's own handlers stop it, as "How an agent stops" in doc/reference/handlers.md says.
import json
import os
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import NET, Agent, Stage, play, within
from wrong_clock import clock_of_samples

DOCKER_GRACE_S = 10


def words(path: Path) -> list[str]:
    return path.read_text().split() if path.exists() else []


def gate(stage: Stage, name: str) -> str:
    """A command that waits for the file `name`, or for the end of the test."""
    return f"until [ -e {stage.work}/{name} ] || [ ! -d {stage.work} ]; do sleep .2; done"


def kill_session(leader: str, how: int) -> None:
    try:
        os.killpg(int(leader), how)
    except ProcessLookupError:
        pass


def docker_stops_an_agent_with_a_long_and_an_overloaded_handler(stage: Stage) -> None:
    data, log = stage.work / "data", stage.work / "got"
    a, late = Agent(stage, "a", 1).start(), Agent(stage, "late", 3).start()
    b = Agent(stage, "b", 2, "--data-dir", str(data), "--snapshot", str(data / "snapshot"), "--join", a.ip,
              "--event-handler", f"user:long=touch {stage.work}/began; {gate(stage, 'go')}; echo long >>{log}",
              "--event-handler", f"user:many=[ -e {stage.work}/go ] || sleep 1; cat >>{log}").start()
    for number in range(20):
        b.run("event", "--coalesce=false", "many", str(number))
    b.run("event", "--coalesce=false", "long")
    within("the long script runs", (stage.work / "began").exists)

    (data / "addresses").unlink(missing_ok=True)
    b.process.terminate()
    within("it is unready", lambda: not b.get("/v1/problems")["ready"])
    within("it has saved its files", lambda: "a" in words(data / "addresses") and "a" in words(data / "snapshot"))
    late.run("join", b.ip)
    assert b.process.wait(DOCKER_GRACE_S) == 0
    assert "late" in words(data / "addresses") and "late" in words(data / "snapshot"), "it saves its files again at the end"
    assert not (data / "store.db-wal").exists()

    (stage.work / "go").touch()
    b.start()
    within("all events have run", lambda: {"19", "long"} <= set(words(log)))
    assert sorted(words(log)) == sorted(["long", *map(str, range(20))])


def restart_by_handler(stage: Stage, selector: str, halt: str, *flags: str) -> Agent:
    """The script for `upgrade` stops the agent, starts the next one, and then waits for the file `go`."""
    work = stage.work
    a = Agent(stage, "a", 1, *flags, "--event-handler", f"{selector}=sh {work}/handler")
    (work / "handler").write_text(f"""
        name=$SERF_USER_EVENT$HEARSAY_ITEM_NAME
        echo $name >>{work}/got
        [ $name = upgrade ] || exit 0
        pid=$(cat {work}/pid)
        {halt}
        setsid {shlex.join([sys.argv[1], "agent", *a.flags])} >>{a.log} 2>&1 </dev/null &
        echo $! >{work}/pid
        touch {work}/restarted
        {gate(stage, "go")}
        echo end >>{work}/got
    """)
    (work / "pid").write_text(str(a.start().process.pid))
    stage.callback(lambda: kill_session(words(work / "pid")[0], signal.SIGKILL))
    return a


def expect_one_run(stage: Stage, a: Agent, send) -> None:
    send("upgrade")
    assert a.process.wait(DOCKER_GRACE_S) in (0, -signal.SIGKILL)
    within("the agent is back", lambda: (stage.work / "restarted").exists() and a.call("info").returncode == 0)
    send("next")
    a.run("info")
    assert words(stage.work / "got") == ["upgrade"]

    (stage.work / "go").touch()
    within("the next script runs", lambda: "next" in words(stage.work / "got"))
    assert words(stage.work / "got") == ["upgrade", "end", "next"]


def restart_for_event(stage: Stage, halt: str, *flags: str) -> None:
    a = restart_by_handler(stage, "user", halt, *flags)
    expect_one_run(stage, a, lambda name: a.call("event", "--coalesce=false", name))  # the agent may end before it answers


UNTIL_GONE = 'while grep -q "^State:.[^Z]" /proc/$pid/status; do sleep .1; done 2>/dev/null'


def a_handler_restarts_its_agent(stage: Stage) -> None:
    restart_for_event(stage, f"kill $pid; {UNTIL_GONE}", "--data-dir", str(stage.work / "data"))


def the_wait_for_a_survivor_counts_from_the_start(stage: Stage) -> None:
    settings = stage.work / "settings.json"
    settings.write_text('{"handler_timeout": "6s"}')
    a = restart_by_handler(stage, "user", f"kill $pid; {UNTIL_GONE}", "--config-file", str(settings))
    a.call("event", "--coalesce=false", "upgrade")
    a.process.wait(DOCKER_GRACE_S)
    within("the agent is back", lambda: (stage.work / "restarted").exists() and a.call("info").returncode == 0)
    limit_at = time.monotonic() + 6
    within("the time limit has passed", lambda: time.monotonic() > limit_at)

    settings.write_text('{"handler_timeout": "1h"}')
    a.run("reload")
    a.run("event", "--coalesce=false", "next")
    within("the next script runs", lambda: "next" in words(stage.work / "got"))
    assert words(stage.work / "got") == ["upgrade", "next"] and "its next run waits" not in a.log.read_text()


def a_handler_that_a_reload_brings_back_waits_for_its_own_script(stage: Stage) -> None:
    settings, got = stage.work / "settings.json", stage.work / "got"
    handlers = json.dumps({"event_handlers": [f"user=echo $SERF_USER_EVENT >>{got}; {gate(stage, 'go')}; echo end >>{got}"]})
    settings.write_text(handlers)
    a = Agent(stage, "a", 1, "--config-file", str(settings)).start()
    a.run("event", "--coalesce=false", "first")
    within("the script runs", lambda: words(got) == ["first"])

    edited = handlers.replace("user=", "user=true; ")
    for text in (edited, "{}", edited):
        settings.write_text(text)
        a.run("reload")
    a.run("event", "--coalesce=false", "second")
    a.run("info")
    (stage.work / "go").touch()
    within("both scripts have ended", lambda: words(got).count("end") == 2)
    assert words(got) == ["first", "end", "second", "end"] and "earlier agent" not in a.log.read_text()


def a_handler_restarts_an_agent_without_files(stage: Stage) -> None:
    restart_for_event(stage, f"kill $pid; {UNTIL_GONE}")


def without_files_no_shell_stands_between_agent_and_script(stage: Stage) -> None:
    """A program may signal its parent. `timeout` makes itself the leader of a process group, unless it leads one already."""
    ids = stage.work / "ids"
    a = Agent(stage, "a", 1, "--event-handler", f"user=exec sh -c 'echo $PPID $$ $(cut -d\" \" -f5 /proc/$$/stat) >{ids}'").start()
    a.run("event", "--coalesce=false", "go")
    within("the script has run", lambda: words(ids))
    parent, script, group = words(ids)
    assert int(parent) == a.process.pid and script == group


def a_handler_kills_its_agent_and_starts_it(stage: Stage) -> None:
    restart_for_event(stage, f"kill -9 $pid; {UNTIL_GONE}", "--data-dir", str(stage.work / "data"))


def a_handler_lets_its_agent_leave_and_starts_it(stage: Stage) -> None:
    restart_for_event(stage, f"{sys.argv[1]} leave --rpc-addr {NET}.1:7373", "--data-dir", str(stage.work / "data"))


def the_handler_of_an_item_restarts_its_agent(stage: Stage) -> None:
    def send(name: str) -> None:
        (stage.work / name).write_text(name)
        a.call("send", "--no-wait", str(stage.work / name))

    a = restart_by_handler(stage, "item", f"kill $pid; {UNTIL_GONE}", "--items-dir", str(stage.work / "items"))
    expect_one_run(stage, a, send)
    within("no marker stays", lambda: not list(stage.work.glob("items/.hearsay/*.handled-*")))
    assert words(stage.work / "got") == ["upgrade", "end", "next"]


def a_script_that_ends_after_it_has_asked_for_the_stop_still_counts(stage: Stage) -> None:
    got = stage.work / "got"
    script = f"echo $SERF_EVENT >>{got}; [ $SERF_EVENT = query ] || exit 0; {gate(stage, 'go')}; kill $PPID; sleep .05; echo bye"
    a = Agent(stage, "a", 1, "--event-handler", "query:halt,user:next=" + script).start()
    query = stage.spawn("query", [sys.argv[1], "query", "--rpc-addr", f"{a.ip}:7373", "--timeout", "90s", "halt"], stdout=subprocess.PIPE, text=True)
    within("the script waits", got.exists)
    a.run("event", "--coalesce=false", "next")
    (stage.work / "go").touch()
    assert a.process.wait() == 0
    assert "bye" in query.communicate()[0]
    assert words(got) == ["query", "user"]


def the_handler_of_a_query_answers_and_leaves(stage: Stage, launcher: str = "") -> None:
    a = Agent(stage, "a", 1, "--event-handler", f"query=echo bye; {launcher} {sys.argv[1]} leave --rpc-addr {NET}.1:7373").start()
    b, answers = Agent(stage, "b", 2, "--join", a.ip).start(), stage.work / "answers"
    within("b has joined", lambda: b.run("members").count("alive") == 2)
    stage.spawn(answers, [sys.argv[1], "query", "--rpc-addr", f"{b.ip}:7373", "--timeout", "90s", "retire"])
    assert a.process.wait() == 0
    within("the answer arrives", lambda: "bye" in words(answers))


def the_handler_of_a_query_answers_and_leaves_from_a_new_session(stage: Stage) -> None:
    the_handler_of_a_query_answers_and_leaves(stage, "env -u SERF_EVENT setsid -w")  # as `su - -c` does


def leave_and_clean_up(stage: Stage, launcher: str) -> None:
    """The supervisor would kill the script."""
    script = f"{launcher} {sys.argv[1]} leave --rpc-addr {NET}.1:7373 && touch {stage.work}/cleaned"
    a = Agent(stage, "a", 1, "--event-handler", "user=" + script).start(HEARSAY_KILL_MODE="mixed")
    a.call("event", "--coalesce=false", "retire")
    assert a.process.wait() == 0
    assert (stage.work / "cleaned").exists()


def a_handler_leaves_through_a_client_of_serf_and_cleans_up(stage: Stage) -> None:
    leave_and_clean_up(stage, "env -u SERF_EVENT")  # the command then sends nothing but Serf's request


def a_handler_leaves_from_a_new_session_and_cleans_up(stage: Stage) -> None:
    leave_and_clean_up(stage, "setsid -w")  # as `su -c` does


def a_script_that_hangs_holds_up_only_its_own_handler_after_a_restart(stage: Stage) -> None:
    got = stage.work / "got"
    a = Agent(stage, "a", 1, "--data-dir", str(stage.work / "data"),
              "--event-handler", f"user:hang=name=$(cat); echo $name >>{got}; {gate(stage, 'go')}; echo end-$name >>{got}",
              "--event-handler", f"user:ping=echo ping >>{got}", "--event-handler", f"member-join=cut -f1 >>{stage.work}/joined").start()
    for name in "one", "two":
        a.run("event", "--coalesce=false", "hang", name)
    within("the script hangs", lambda: words(got))
    a.stop(signal.SIGKILL)

    a.start().run("event", "--coalesce=false", "ping")
    Agent(stage, "b", 2, "--join", a.ip).start()
    within("the other handlers run", lambda: "ping" in words(got) and "b" in words(stage.work / "joined"))
    (stage.work / "go").touch()
    within("the next script runs", lambda: "end-two" in words(got))
    assert words(got) == ["one", "ping", "end-one", "two", "end-two"]


def supervised(stage: Stage, selectors: str = "user,events-missed") -> Agent:
    """The script for `upgrade` notes its session and waits for the file `go`. Its trap takes a moment."""
    work = stage.work
    script = (f"[ $SERF_EVENT = member-join ] && exit; "
              f"echo ${{SERF_USER_EVENT:-missed}} >>{work}/got; [ \"$SERF_USER_EVENT\" = upgrade ] || exit 0; "
              f"trap 'sleep .2; touch {work}/trapped; exit 1' TERM; echo $$ >>{work}/sessions; {gate(stage, 'go')}; echo end >>{work}/got")
    return Agent(stage, "a", 1, "--data-dir", str(work / "data"), "--event-handler", f"{selectors}={script}")


def send_upgrade_and_next(stage: Stage, a: Agent) -> None:
    for name in "upgrade", "next":
        a.run("event", "--coalesce=false", name)
    within("the script waits", lambda: words(stage.work / "sessions"))


def expect_runs(stage: Stage, *names: str) -> None:
    within("the next script runs", lambda: "next" in words(stage.work / "got"))
    assert words(stage.work / "got") == [*names, "next"]


def a_new_agent_starts_as_soon_as_the_leave_returns(stage: Stage) -> None:
    a = supervised(stage)
    a.flags += ["--dns-addr", f"{a.ip}:8600", "--items-dir", str(stage.work / "items")]
    send_upgrade_and_next(stage, a.start())
    former = a.process
    a.run("leave")
    for port in 7946, 7373, 7380, 8600:
        socket.create_server((a.ip, port)).close()

    a.start()
    assert former.wait() == 0
    (stage.work / "go").touch()
    expect_runs(stage, "upgrade", "end")


def a_handler_waits_for_a_supervisor_that_kills_it(stage: Stage) -> None:
    a = supervised(stage).start(HEARSAY_KILL_MODE="mixed")
    send_upgrade_and_next(stage, a)
    a.stop()
    assert (stage.work / "trapped").exists()
    a.start()
    expect_runs(stage, "upgrade", "missed")


def a_script_that_each_stop_kills_runs_twice_at_most(stage: Stage) -> None:
    a = supervised(stage, "*").start()
    send_upgrade_and_next(stage, a)
    for run in 1, 2:
        within("the script waits", lambda: len(words(stage.work / "sessions")) == run)
        a.process.terminate()
        within("it is unready", lambda: not a.get("/v1/problems")["ready"])
        kill_session(words(stage.work / "sessions")[-1], signal.SIGTERM)
        assert a.process.wait() == 0
        a.start()
    expect_runs(stage, "upgrade", "upgrade", "missed")


def a_script_that_an_impatient_supervisor_kills_runs_once_more(stage: Stage) -> None:
    """As after `docker stop -t 2`, the agent does not live to see its script die."""
    a = supervised(stage, "*").start()
    send_upgrade_and_next(stage, a)
    for run in 1, 2:
        within("the script waits", lambda: len(words(stage.work / "sessions")) == run)
        a.process.terminate()
        within("it is unready", lambda: not a.get("/v1/problems")["ready"])
        a.stop(signal.SIGKILL)
        kill_session(words(stage.work / "sessions")[-1], signal.SIGKILL)
        a.start()
    expect_runs(stage, "upgrade", "upgrade", "missed")


def a_script_that_is_killed_after_its_own_signal_runs_once(stage: Stage) -> None:
    script = (f"echo ${{SERF_USER_EVENT:-missed}} >>{stage.work}/got; [ \"$SERF_USER_EVENT\" = upgrade ] || exit 0; "
              f"pid=$PPID; kill $pid; {UNTIL_GONE}; kill -9 0")
    a = Agent(stage, "a", 1, "--data-dir", str(stage.work / "data"), "--event-handler", "user,events-missed=" + script).start()
    a.call("event", "--coalesce=false", "upgrade")
    assert a.process.wait() == 0
    a.start().run("event", "--coalesce=false", "next")
    expect_runs(stage, "upgrade", "missed")


def stored_notes_tell_what_has_run(stage: Stage) -> None:
    """The script of `one` has ended, that of `two` was killed once, and that of `three` outlasted the stop."""
    data, got = stage.work / "data", stage.work / "got"
    shutil.copytree(Path(__file__).parent / "../samples/stop", data)
    flags = [f"--event-handler=user:{name},events-missed=. $SCRIPT" for name in ("one", "two", "three")]
    (stage.work / "script").write_text(f"echo ${{SERF_USER_EVENT:-missed}} >>{got}")
    a = Agent(stage, "a", 1, "--data-dir", str(data), *flags).start(SCRIPT=str(stage.work / "script"), **clock_of_samples())
    within("two scripts have run", lambda: len(words(got)) >= 2)
    a.stop()
    assert sorted(words(got)) == ["missed", "two"]


def a_stored_marker_tells_which_handler_has_had_an_item(stage: Stage) -> None:
    """The first handler succeeded after its agent had been killed. The marker's name has a hash of that handler's line."""
    folder, got = stage.work / "items/.hearsay", stage.work / "got"
    shutil.copytree(Path(__file__).parent / "../../items/samples/folder-6", folder)
    Agent(stage, "a", 1, "--items-dir", str(folder.parent), "--event-handler", 'item:app=[ -z "$GATE" ] || . "$GATE"; echo one >>"$GOT"',
          "--event-handler", 'item=echo two >>"$GOT"').start(GOT=str(got), GATE="")
    within("the item is installed", lambda: not [*folder.glob("*.pending"), *folder.glob("*.handled-*")])
    assert words(got) == ["two"] and words(folder.parent / "app") == ["app"]


def a_script_has_all_its_input_after_the_agent_has_ended(stage: Stage) -> None:
    work, size = stage.work, 500_000
    (work / "payload").write_bytes(b"x" * (size - 1) + b"\n")
    a = Agent(stage, "a", 1, "--event-handler", f"user=touch {work}/began; {gate(stage, 'go')}; wc -c >{work}/got").start()
    a.run("event", "--large", "big", str(work / "payload"))
    within("the script runs", (work / "began").exists)
    a.stop(signal.SIGKILL)
    (work / "go").touch()
    within("it has read its input", lambda: words(work / "got"))
    assert words(work / "got") == [str(size)]


def an_agent_that_awaits_its_address_ends_only_at_a_stop(stage: Stage) -> None:
    log = stage.work / "1.log"
    agent = stage.spawn(log, [sys.argv[1], "agent", "--iface", "absent0", "--retry-join", f"{NET}.2"])
    within("it waits", lambda: "has no address" in log.read_text())
    for number in signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2, signal.SIGPIPE, signal.SIGALRM, signal.SIGTERM:
        agent.send_signal(number)
    assert agent.wait() == 0


def a_memberlist_agent_moves_after_its_failure(stage: Stage) -> None:
    def start(name: str, number: int, *flags: str) -> Agent:
        return Agent(stage, name, number, "--protocol-personality", "memberlist", "--profile", "local", *flags).start()

    a = start("a", 1, "--set", "gossip_to_the_dead_ms=3600000")
    start("b", 2, "--join", a.ip).stop(signal.SIGKILL)
    within("b has failed", lambda: a.run("members", "--status", "alive").count("alive") == 1 and "suspect" not in a.run("members"))
    moved = start("b", 3, "--retry-join", a.ip, "--retry-interval", "1s")
    within("b has its new address", lambda: f"{moved.ip}:7946" in a.run("members", "--status", "alive"))


def a_program_leaves_while_a_seed_is_silent(stage: Stage) -> None:
    """The second seed refuses the first round at once, and the second round only during the leave."""
    refusal = b"\x0d\x81\xa5Error\xa2no"
    a = Agent(stage, "a", 1).start()
    seed = stage.enter_context(socket.create_server((f"{NET}.3", 7946)))
    program = stage.spawn("leader", [os.environ["LEADER"], "p", f"{NET}.2", "1", a.ip, f"{NET}.3"])
    stage.enter_context(seed.accept()[0]).sendall(refusal)
    second_round = stage.enter_context(seed.accept()[0])
    assert a.run("members").count("alive") == 2

    program.terminate()
    within("it leaves", lambda: a.run("members").count("alive") == 1)
    second_round.sendall(refusal)
    assert program.wait() == 0


play([docker_stops_an_agent_with_a_long_and_an_overloaded_handler, a_handler_restarts_its_agent, a_handler_restarts_an_agent_without_files,
      without_files_no_shell_stands_between_agent_and_script, the_wait_for_a_survivor_counts_from_the_start,
      a_handler_that_a_reload_brings_back_waits_for_its_own_script,
      a_handler_kills_its_agent_and_starts_it, a_handler_lets_its_agent_leave_and_starts_it, the_handler_of_an_item_restarts_its_agent,
      a_script_that_ends_after_it_has_asked_for_the_stop_still_counts, a_handler_leaves_through_a_client_of_serf_and_cleans_up,
      a_script_that_hangs_holds_up_only_its_own_handler_after_a_restart,
      a_script_that_an_impatient_supervisor_kills_runs_once_more,
      a_script_that_is_killed_after_its_own_signal_runs_once,
      the_handler_of_a_query_answers_and_leaves, the_handler_of_a_query_answers_and_leaves_from_a_new_session,
      a_handler_leaves_from_a_new_session_and_cleans_up,
      an_agent_that_awaits_its_address_ends_only_at_a_stop,
      a_new_agent_starts_as_soon_as_the_leave_returns, a_handler_waits_for_a_supervisor_that_kills_it,
      a_script_that_each_stop_kills_runs_twice_at_most, stored_notes_tell_what_has_run, a_script_has_all_its_input_after_the_agent_has_ended,
      a_stored_marker_tells_which_handler_has_had_an_item, a_memberlist_agent_moves_after_its_failure, a_program_leaves_while_a_seed_is_silent])
