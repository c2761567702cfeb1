#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Handlers and streams get a large event byte for byte, and only after its validation hooks have accepted it.
import base64
import json
import os
import re
import shutil
import signal
import sys
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from clients import HANDSHAKE, OWN, RPC, get, read_until, rpc, send
from stage import NET, Agent, Stage, play_side_by_side, within
from wrong_clock import clock

HOOK = "judge:tx=read -r text; echo $text >>asked; until [ -e go ] || [ ! -e config ]; do sleep .1; done; [ $text != forged ]"
HANDLER = "user,events-missed=read -r text _; echo ${text:-missed-$HEARSAY_EVENT_NUMBER-$HEARSAY_EVENT_LAST_NUMBER} >>got"


def configure(*handlers: str) -> None:
    Path("config").write_text(json.dumps({"event_handlers": handlers, "data_dir": "data"}))


def cluster(stage: Stage, *handlers: str, senders: int = 1, **variables: str) -> list[Agent]:
    """The first agent has the handlers."""
    os.chdir(stage.work)
    configure(*handlers)
    agents = [Agent(stage, "a", 1, "--config-file", "config", "--retry-join", f"{NET}.2", "--retry-interval", "300ms").start(**variables)]
    agents += [Agent(stage, f"n{number}", number, "--join", agents[0].ip).start() for number in range(2, 2 + senders)]
    within("they meet", lambda: all(agent.run("members").count("alive") == len(agents) for agent in agents))
    return agents


def fire(sender: Agent, name: str, *texts: str, size: int = 0) -> None:
    for text in texts:
        Path("payload").write_text(f"{text}\n".ljust(size) if size else text)  # a shell reads its line byte by byte
        sender.run("event", "--large", name, "payload")


def words(name: str) -> list[str]:
    return Path(name).read_text().split() if Path(name).exists() else []


def await_arrival(agent: Agent, count: int) -> None:
    within(f"{count} events have come", lambda: agent.log.read_text().count("Received event: user-event") >= count)


def expect(*texts: str) -> None:
    within(f"the handler gets {texts[-1]}", lambda: texts[-1] in words("got"))
    assert words("got") == list(texts), words("got")


def texts_in(stream: bytes) -> list[bytes]:
    return re.findall(b"first|forged|last|events-missed", stream)


def only_large_events_come_without_a_newline(stage: Stage) -> None:
    a, b = cluster(stage, "user=cat >next; mv next $SERF_USER_EVENT")
    content = bytes(range(256)) * 100
    Path("payload").write_bytes(content)
    b.run("event", "--coalesce=false", "small", "text")
    b.run("event", "--large", "large", "payload")

    within("both are handled", lambda: Path("small").exists() and Path("large").exists())
    assert Path("large").read_bytes() == content and Path("small").read_text() == "text\n"


def only_the_later_large_events_of_that_sender_wait(stage: Stage) -> None:
    a, b, c = cluster(stage, HOOK, HANDLER, senders=2)
    fire(b, "tx", "first", "forged")
    fire(b, "plain", "behind")
    fire(b, "tx", "last")
    await_arrival(a, 4)

    b.run("event", "--coalesce=false", "tx", "small")
    expect("small")
    fire(c, "plain", "other")
    expect("small", "other")

    Path("go").touch()
    expect("small", "other", "first", "behind", "last")


def the_senders_own_hook_counts_too(stage: Stage) -> None:
    a, _ = cluster(stage, HOOK, HANDLER)
    Path("go").touch()
    fire(a, "tx", "forged", "last")
    expect("last")


def restart_while_a_hook_runs(stage: Stage, how: int, **variables: str) -> None:
    a, b = cluster(stage, HOOK, HANDLER, **variables)
    fire(b, "tx", "first", "forged", "last")
    await_arrival(a, 3)
    within("the journal has them", lambda: b"tx\0last" in Path("data/events.journal").read_bytes())
    a.stop(how)

    Path("go").touch()
    a.start()
    expect("first", "last")

    a.stop()
    a.start()
    within("they meet again", lambda: a.run("members").count("alive") == 2)
    fire(b, "tx", "end")
    expect("first", "last", "end")


def a_crash_asks_the_hook_again(stage: Stage) -> None:
    restart_while_a_hook_runs(stage, signal.SIGKILL)


def a_hook_that_the_stop_kills_has_rejected_nothing(stage: Stage) -> None:
    restart_while_a_hook_runs(stage, signal.SIGTERM, HEARSAY_KILL_MODE="mixed")


def a_stored_journal_has_its_events_validated(stage: Stage) -> None:
    shutil.copytree(SAMPLE, stage.work / "data")
    (stage.work / "go").touch()
    cluster(stage, HOOK, HANDLER, senders=0, **clock("@2027-01-01 00:00:00"))  # or its events would have expired
    expect("first", "last")
    assert words("asked") == ["first", "forged", "last"]


def a_reload_leaves_waiting_events_to_the_new_hook(stage: Stage) -> None:
    a, b = cluster(stage, HOOK, HANDLER)
    fire(b, "tx", "first", "second", "forged", "last")
    await_arrival(a, 4)
    configure("judge=! grep -q -e second -e forged", HANDLER)
    a.run("reload")

    Path("go").touch()
    expect("first", "last")


def streams_leave_a_rejected_event_out(stage: Stage) -> None:
    a, b = cluster(stage, HOOK, HANDLER)
    live = send(stage, RPC, HANDSHAKE + rpc("stream", Type="user") + rpc("members"))
    read_until(live, b"Members")
    sites = [send(stage, OWN, get(path)) for path in ("/v1/events", "/v1/events/tx")]
    for site in sites:
        read_until(site, b"200 OK")

    fire(b, "tx", "first", "forged", "last")
    await_arrival(a, 3)
    resumed_early = send(stage, RPC, HANDSHAKE + rpc("stream", Type="user", After=[]) + rpc("members"))
    assert not texts_in(read_until(resumed_early, b"Members"))

    Path("go").touch()
    expect("first", "last")
    resumed_late = send(stage, RPC, HANDSHAKE + rpc("stream", Type="user", After=[]))
    for stream in live, resumed_early, resumed_late:
        assert texts_in(read_until(stream, b"last")) == [b"first", b"last"]
    for site in sites:
        got = read_until(site, base64.b64encode(b"last"))
        assert base64.b64encode(b"first") in got and base64.b64encode(b"forged") not in got, got


def a_resumed_stream_gets_no_event_that_an_earlier_agent_has_rejected(stage: Stage) -> None:
    a, _ = cluster(stage, HOOK, HANDLER)
    Path("go").touch()
    fire(a, "tx", "forged", "first")  # the journal restores a node's own events
    expect("first")
    a.stop()
    a.start()

    stream = send(stage, RPC, HANDSHAKE + rpc("stream", Type="user", After=[]))
    fire(a, "tx", "last")
    texts = texts_in(read_until(stream, b"last"))
    assert b"events-missed" in texts and b"forged" not in texts, texts


def a_stream_that_resumes_while_an_event_is_sent_waits_for_its_verdict(stage: Stage) -> None:
    [a] = cluster(stage, HOOK, HANDLER, senders=0)
    sender, stream = send(stage, RPC, HANDSHAKE), send(stage, RPC, HANDSHAKE)
    for client in sender, stream:
        read_until(client, b"Seq")

    a.freeze()  # so it reads both requests in one turn of its loop
    sender.sendall(rpc("event-large", Name="tx", Payload="first"))
    stream.sendall(rpc("stream", Type="user", After=[]))
    a.thaw()
    Path("go").touch()
    fire(a, "tx", "last")
    assert texts_in(read_until(stream, b"last")) == [b"first", b"last"]


def events_beyond_the_limit_count_as_missed(stage: Stage) -> None:
    a, b = cluster(stage, HOOK, HANDLER)
    fire(b, "tx", *map(str, range(1, 20)), size=1 << 20)
    await_arrival(a, 19)

    Path("go").touch()
    expect(*map(str, range(1, 17)), "missed-17-19")


def an_event_whose_hook_can_never_start_counts_as_missed(stage: Stage) -> None:
    a, b = cluster(stage, "judge:tx=: " + "x" * 200_000, HANDLER)  # more than Linux allows for an argument
    fire(b, "tx", "first")
    fire(b, "plain", "last")
    expect("missed-1-1", "last")


sys.argv[:2] = map(os.path.abspath, sys.argv[:2])
SAMPLE = Path(sys.argv[0]).parents[1] / "samples/validation"
play_side_by_side([
    only_large_events_come_without_a_newline, only_the_later_large_events_of_that_sender_wait, the_senders_own_hook_counts_too,
    a_crash_asks_the_hook_again, a_hook_that_the_stop_kills_has_rejected_nothing, a_stored_journal_has_its_events_validated,
    a_reload_leaves_waiting_events_to_the_new_hook, streams_leave_a_rejected_event_out,
    a_resumed_stream_gets_no_event_that_an_earlier_agent_has_rejected, events_beyond_the_limit_count_as_missed,
    a_stream_that_resumes_while_an_event_is_sent_waits_for_its_verdict, an_event_whose_hook_can_never_start_counts_as_missed])
