#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# A host that was down or cut off runs its handlers with the new values, and in the order of sending. catching_up.py PROGRAM [TEST…]
# HEARSAY_LAST may name the program of the last release.
import os
import re
import shutil
import signal
import sys
import threading
import time
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from clients import HANDSHAKE, RPC, read_until, rpc, send
from firewall import FIREWALL, drop, mend
from own_host import enter
from stage import DIRECT, NET, Agent, Stage, play_side_by_side, throughout, within
from wrong_clock import clock_of_samples

TABLE = f"inet cut_{NET.replace('.', '_')}"


def returning(stage: Stage, *flags: str, script: str = "cat") -> Agent:
    (stage.work / "got").touch()
    return Agent(stage, "a", 1, "--data-dir", str(stage.work / "data"), "--event-handler", f"user={script} >>{stage.work}/got", *flags)


def cluster(stage: Stage, script: str = "cat") -> tuple[Agent, Agent, Agent]:
    b = Agent(stage, "b", 2).start()
    c = Agent(stage, "c", 3, "--join", b.ip).start()
    a = returning(stage, "--retry-join", b.ip, script=script).start()
    within("all are ready", lambda: all(x.run("members").count("alive") == 3 and x.call("status", "--ready").returncode == 0 for x in (a, b, c)))
    return a, b, c


def got(stage: Stage) -> list[str]:
    return (stage.work / "got").read_text().splitlines()


def expect(stage: Stage, lines: list[str]) -> None:
    within("all events have run", lambda: len(got(stage)) >= len(lines))
    assert got(stage) == lines, got(stage)


def await_arrival(agent: Agent, count: int) -> None:
    within(f"{agent.name} has {count} events", lambda: agent.log.read_text().count("Received event: user-event") >= count)


def miss_releases(stage: Stage, a: Agent, b: Agent, c: Agent) -> list[str]:
    """While the first agent is down, the others announce releases in turn. It then starts again, and gets them."""
    b.run("event", "deploy", "v0")
    expect(stage, ["v0"])
    a.stop()

    releases = [f"v{number}" for number in range(7)]
    for count, release in enumerate(releases[1:], 2):
        (b, c)[count % 2].run("event", "deploy", release)
        await_arrival(b, count)
        await_arrival(c, count)
    throughout(1, "the events age, and nothing runs", lambda: got(stage) == ["v0"])

    a.start()
    await_arrival(a, len(releases))
    return releases


def health_score(a: Agent) -> int:
    return a.get("/v1/status")["health_score"]


def cut(a: Agent) -> None:
    drop(*(f"ip {side} {a.ip} th {port} 7946" for side in ("saddr", "daddr") for port in ("sport", "dport")), table=TABLE)


def missed_events_run_in_the_order_of_sending(stage: Stage) -> None:
    expect(stage, miss_releases(stage, *cluster(stage)))


def a_stop_runs_the_events_that_wait(stage: Stage) -> None:
    a, b, c = cluster(stage)
    releases = miss_releases(stage, a, b, c)
    a.stop()
    assert got(stage) == releases


def crash_while_events_wait(stage: Stage) -> list[str]:
    a, b, c = cluster(stage)
    releases = miss_releases(stage, a, b, c)
    a.run("event", "deploy", "own")  # it returns when the journal is written
    for agent in a, b, c:
        agent.stop(signal.SIGKILL)
    return releases


def the_events_that_wait_survive_a_crash(stage: Stage) -> None:
    releases = crash_while_events_wait(stage)
    returning(stage).start()
    within("the last has run", lambda: "own" in got(stage))
    assert list(dict.fromkeys(filter(None, got(stage)))) == [*releases, "own"], got(stage)  # on a busy machine, the crash may hit a script


def the_last_release_runs_them_after_a_crash(stage: Stage) -> None:
    releases = crash_while_events_wait(stage)
    returning(stage).start(os.environ["HEARSAY_LAST"])
    within("all have run", lambda: {*releases, "own"} <= set(got(stage)))


def a_stored_journal_has_its_events_run_once_and_in_order(stage: Stage) -> None:
    shutil.copytree(Path(sys.argv[0]).parents[1] / "samples/late-events", stage.work / "data")
    kept = [f"v{number}" for number in range(1, 7)] + ["own"]
    a = returning(stage).start(**clock_of_samples())
    expect(stage, kept)

    a.stop()
    a.start(**clock_of_samples()).run("event", "deploy", "last")
    expect(stage, [*kept, "last"])


def a_stream_that_resumes_meanwhile_gets_each_once(stage: Stage) -> None:
    a, b, c = cluster(stage)
    releases = miss_releases(stage, a, b, c)
    stream = send(stage, RPC, HANDSHAKE + rpc("stream", Type="user", After=[]))
    records = read_until(stream, b"deploy")

    b.run("event", "last")
    records += read_until(stream, b"last")
    assert sorted(re.findall(r"Payload..?(v[1-6])", records.decode("latin-1"))) == releases[1:], records


def the_handler_of_a_host_that_was_cut_off_finds_the_write(stage: Stage) -> None:
    a, b, _ = cluster(stage, script=f"echo $(cat) $({sys.argv[1]} kv get --rpc-addr {NET}.1 release)")
    for count in 1, 2, 3:
        within("a is healthy", lambda: health_score(a) == 0)
        cut(a)
        within("a has noticed the outage", lambda: health_score(a) > 0)
        b.run("kv put", "release", f"v{count}")
        mend(TABLE)
        b.run("event", "--no-wait", "deploy", f"v{count}")  # so it arrives fresh, and before the lost write
        within("the handler has run", lambda: len(got(stage)) == count)

    stale = [line for line in got(stage) if line.split() != [line.split()[0]] * 2]
    assert len(stale) <= 1, stale  # a head start is no promise


def the_handler_finds_a_write_that_a_short_outage_has_swallowed(stage: Stage) -> None:
    """The host cannot tell such an outage from a healthy link, so only the sender can hold the event."""
    a, b, _ = cluster(stage, script=f"echo $(cat) $({sys.argv[1]} kv get --rpc-addr {NET}.1 release)")
    for count in range(1, 6):
        within("a is healthy", lambda: health_score(a) == 0)
        cut(a)
        outage = threading.Timer(0.9, mend, [TABLE])
        outage.start()
        b.run("kv put", "release", f"v{count}")
        b.run("event", "deploy", f"v{count}")
        outage.join()
        assert within("the handler has run", lambda: got(stage)[count - 1:]) == [f"v{count} v{count}"]


def miss_a_large_event(stage: Stage, script: str) -> tuple[Agent, Agent, Agent]:
    a, b, c = cluster(stage, script=script)
    b.run("kv put", "--copies", "3", "release", "old")
    a.stop()

    (stage.work / "payload").write_text("large\n")
    b.run("kv put", "release", "new")
    b.run("event", "--large", "deploy", str(stage.work / "payload"))
    throughout(1, "the event ages, and nothing runs", lambda: not got(stage))

    a.start()
    within("a has the event", lambda: b"hearsay_large_events_in_total 1" in DIRECT.open(a.web + "/metrics").read())
    return a, b, c


def a_returning_host_holds_a_large_event_too(stage: Stage) -> None:
    miss_a_large_event(stage, f"echo $(cat) $({sys.argv[1]} kv get --rpc-addr {NET}.1 release)")
    expect(stage, ["large new"])


def a_large_event_that_waits_survives_a_crash(stage: Stage) -> None:
    a, b, c = miss_a_large_event(stage, "cat")
    a.run("event", "deploy", "own")  # it returns when the journal is written
    for agent in a, b, c:
        agent.stop(signal.SIGKILL)

    returning(stage).start()
    within("both have run", lambda: {"large", "own"} <= set(got(stage)))


def a_host_that_has_just_reconnected_holds_a_fresh_event(stage: Stage) -> None:
    a, b, _ = cluster(stage, script="date +%s.%N")
    cut(a)
    within("a has noticed the outage", lambda: health_score(a) > 1)
    mend(TABLE)

    sent_at = time.time()
    b.run("event", "deploy")
    was_unwell = health_score(a) > 0
    [ran_at] = within("the handler has run", lambda: got(stage))
    assert float(ran_at) - sent_at > 0.9 or not was_unwell


def so_does_a_host_that_was_frozen(stage: Stage) -> None:
    """The event has waited in its socket, so its age does not show that it is late."""
    a, b, _ = cluster(stage, script="date +%s.%N")
    a.freeze()
    b.run("event", "deploy")
    throughout(2, "nothing runs", lambda: not got(stage))

    thawed_at = time.time()
    a.thaw()
    [ran_at] = within("the handler has run", lambda: got(stage))
    assert float(ran_at) - thawed_at > 0.9


def a_host_that_does_not_probe_holds_no_fresh_event(stage: Stage) -> None:
    """It has refuted its leave, and no probe will ever lower its health score again."""
    b = Agent(stage, "b", 2).start()
    a = returning(stage, "--join", b.ip, "--set", "probe_interval_ms=0", script="date +%s.%N").start()
    a.stop(signal.SIGINT)
    a.start()
    within("a is back", lambda: health_score(a) > 0 and b.run("members").count("alive") == a.run("members").count("alive") == 2)

    def delay_s(count: int) -> float:
        sent_at = time.time()
        b.run("event", "deploy")
        return float(within("the handler has run", lambda: got(stage)[count:])[0]) - sent_at

    assert any(delay_s(count) < 0.9 for count in range(10))  # a busy machine may delay some


enter(FIREWALL)
play_side_by_side([
    missed_events_run_in_the_order_of_sending, a_stop_runs_the_events_that_wait, the_events_that_wait_survive_a_crash,
    a_stored_journal_has_its_events_run_once_and_in_order, a_stream_that_resumes_meanwhile_gets_each_once,
    the_handler_of_a_host_that_was_cut_off_finds_the_write, a_host_that_has_just_reconnected_holds_a_fresh_event,
    the_handler_finds_a_write_that_a_short_outage_has_swallowed, so_does_a_host_that_was_frozen,
    a_host_that_does_not_probe_holds_no_fresh_event,
    a_returning_host_holds_a_large_event_too, a_large_event_that_waits_survives_a_crash,
    *[the_last_release_runs_them_after_a_crash] * ("HEARSAY_LAST" in os.environ)])
