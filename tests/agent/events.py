#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
#
# The promise of doc/events.md with real agents that have data directories: events.py PROGRAM [TEST]. The tests run in a network of their
# own. HEARSAY_SEED decides the random faults, but not their exact timing.
import json
import os
import random
import shutil
import signal
import socket
import struct
import subprocess
import sys
import time
from pathlib import Path
from typing import Union

from stage import DIRECT, NET, PATIENCE_S, Agent, Stage, play, within

NOTE = "echo $SERF_EVENT $HEARSAY_EVENT_FROM $HEARSAY_EVENT_LIFE $HEARSAY_EVENT_NUMBER $SERF_USER_EVENT$HEARSAY_EVENT_LAST_NUMBER"


def member(stage: Stage, number: int, *flags: str, before: str = "") -> Agent:
    handler = f"user,events-missed={before}{NOTE} >>{stage.work}/n{number}.handled"
    return Agent(stage, f"n{number}", number, "--profile", "local", "--data-dir", str(stage.work / f"n{number}"), "--retry-join", f"{NET}.1",
                 "--retry-interval", "300ms", "--event-handler", handler, *flags).start()


def meet(*agents: Agent) -> None:
    within("all know each other", lambda: all(a.run("members").count("alive") == len(agents) for a in agents))
    agents[0].run("event", "--coalesce=false", "hello")  # an agent that has handled it has noted its join too
    within("all have the first event", lambda: all(handled(a) for a in agents))
    for a in agents:
        send(a, [f"{a.name}-0"])
    within("all have these too", lambda: all(len(handled(a)) == 1 + len(agents) for a in agents))


def handled(a: Agent) -> list[list[str]]:
    file = a.stage.work / f"{a.name}.handled"
    return [line.split() for line in file.read_text().split("\n")[:-1]] if file.exists() else []


def names(a: Agent, prefix: str) -> list[str]:
    """A repeat has the same life and number, so a handler can skip it."""
    once = {(life, number): name for kind, _, life, number, name in handled(a) if kind == "user" and name.startswith(prefix)}
    return list(once.values())


def missed(a: Agent, sender: str) -> int:
    gaps = [line[2:] for line in handled(a) if line[:2] == ["events-missed", sender]]
    had = {(life, int(number)) for kind, _, life, number, _ in handled(a) if kind == "user"}
    return len({(life, number) for life, first, last in gaps for number in range(int(first), int(last) + 1)} - had)


def pack(**fields: Union[str, int, bool]) -> bytes:
    def value(v: Union[str, int, bool]) -> bytes:
        return b"\xc2" if v is False else struct.pack(">BI", 0xCE, v) if isinstance(v, int) else bytes([0xA0 + len(v)]) + v.encode()

    return bytes([0x80 + len(fields)]) + b"".join(value(key) + value(v) for key, v in fields.items())


def receive(rpc: socket.socket, word: bytes, times: int) -> bytes:
    got = b""
    while got.count(word) < times:
        more = rpc.recv(65536)
        assert more, got
        got += more
    return got


def request(a: Agent, requests: list[bytes]) -> socket.socket:
    """Returns when the agent has accepted all."""
    rpc = socket.create_connection((a.ip, 7373), PATIENCE_S)
    rpc.sendall(pack(Command="handshake", Seq=0) + pack(Version=1) + b"".join(requests))
    receive(rpc, b"\xa5Error\xa0", len(requests) + 1)
    return rpc


def send(a: Agent, events: list[str]) -> None:
    request(a, [pack(Command="event", Seq=1) + pack(Name=name, Coalesce=False) for name in events]).close()


def cut(a: Agent) -> None:
    rules = "; ".join(f"add rule ip cut in ip {side} {a.ip} th {port} 7946 drop" for side in ("saddr", "daddr") for port in ("sport", "dport"))
    subprocess.run(["nft", f"add table ip cut; add chain ip cut in {{ type filter hook input priority 0; }}; {rules}"], check=True)


def mend() -> None:
    subprocess.run(["nft", "flush ruleset"], check=True)


def the_promise_holds_under_kills_cuts_and_bursts(stage: Stage) -> None:
    seed = int(os.environ.get("HEARSAY_SEED", "1"))
    print(f"HEARSAY_SEED={seed}", flush=True)
    chance, agents = random.Random(seed), [member(stage, number) for number in range(1, 5)]
    meet(*agents)
    sent, crashed = {a.name: [f"{a.name}-0"] for a in agents}, set()
    began = time.monotonic()
    for _ in range(200 if os.environ.get("HEARSAY_LONG") else 12):
        sender, victim = chance.choice(agents), chance.choice(agents)
        fault = chance.choice([cut, cut, Agent.stop, lambda _: mend()])
        if fault is not Agent.stop or victim is not sender:
            fault(victim)
        burst = [f"{sender.name}-{len(sent[sender.name]) + i}" for i in range(chance.choice([1, 1, 3, 40]))]
        send(sender, burst)
        sent[sender.name] += burst
        for a in agents:
            if a.process.poll() is None and a.name != "n2" and chance.random() < 0.25:
                crashed.add(a.name)
                a.stop(signal.SIGKILL)
            if a.process.poll() is not None:
                a.start()
    mend()
    may_miss = time.monotonic() - began > 5  # a member waits 10 s for a sender that is cut off, and the search for it takes time too
    for a in agents:
        for name, events in sent.items():
            within(f"{a.name} has or has missed all events of {name}", lambda: len(names(a, name)) + missed(a, name) >= len(events))
            got, rest = names(a, name), iter(events)
            assert all(event in rest for event in got) and len(got) + missed(a, name) == len(events), f"{a.name} has {got}"
            assert may_miss or got == events, f"{a.name} gave up on events of {name} too soon"
        assert a.name in crashed or len(handled(a)) == len(set(map(tuple, handled(a)))), f"{a.name} repeats a handler without a crash"


def a_senders_order_holds_over_its_crashes(stage: Stage) -> None:
    a, b = member(stage, 1), member(stage, 2)
    meet(a, b)
    cut(a)
    for name in "deploy-1", "deploy-2", "deploy-3":
        send(a, [name])
        a.stop(signal.SIGKILL)
        a.start()
    mend()
    send(a, ["deploy-4"])
    within("n2 has all", lambda: len(names(b, "deploy")) == 4)
    assert names(b, "deploy") == ["deploy-1", "deploy-2", "deploy-3", "deploy-4"]


def events_that_wait_for_a_handler_survive_a_crash(stage: Stage) -> None:
    gate = stage.work / "gate"
    a = member(stage, 1, before=f"until [ -e {gate} ] || [ ! -d {stage.work} ]; do sleep 0.05; done; ")
    send(a, ["deploy-1", "deploy-2"])
    a.run("event", "deploy-3")  # waits to be coalesced
    a.stop(signal.SIGKILL)
    a.start()
    gate.touch()
    within("all have run", lambda: names(a, "deploy") == ["deploy-1", "deploy-2", "deploy-3"])


def a_large_event_does_not_run_again_after_a_restart(stage: Stage) -> None:
    got, file = stage.work / "got", stage.work / "file"
    file.write_bytes(bytes(5000))
    flags = ("--data-dir", str(stage.work / "n2"), "--retry-join", f"{NET}.1", "--event-handler", f"user=echo $SERF_USER_EVENT >>{got}")
    a, b = Agent(stage, "n1", 1).start(), Agent(stage, "n2", 2, *flags).start()
    a.run("event", "--large", "first", str(file))
    within("n2 has it", got.exists)
    b.stop()
    b.start()
    within("n2 has fetched it again", lambda: "hearsay_large_events_in_total 1" in DIRECT.open(b.web + "/metrics").read().decode())
    a.run("event", "--large", "second", str(file))
    within("n2 has the next", lambda: "second" in got.read_text())
    assert got.read_text().split() == ["first", "second"]


def handlers_and_streams_are_told_what_nobody_has_kept(stage: Stage) -> None:
    a, b = (member(stage, number, "--set", "event_history_s=1", "--event-log", str(stage.work / f"n{number}.events")) for number in (1, 2))
    meet(a, b)
    b.stop()
    send(a, ["old"] * 7)
    time.sleep(1.5)  # the age at which n1 drops them
    cut(b)
    b.start()
    with request(b, [pack(Command="stream", Seq=1) + pack(Type="events-missed")]) as stream:
        mend()
        assert b"\xa6Number\x03" in receive(stream, b"\xaaLastNumber\x09", 1)
    within("the handler is told", lambda: [[kind, who, first, last] for kind, who, _, first, last in handled(b)[-1:]] == [["events-missed", "n1", "3", "9"]])
    within("the event log has it", lambda: '"events-missed"' in (stage.work / "n2.events").read_text())


def a_stored_journal_opens_and_a_foreign_file_is_named(stage: Stage) -> None:
    data = stage.work / "n1"
    data.mkdir()
    shutil.copy(Path(__file__).parent / "samples/events-1/events.journal", data)
    flags = ("--data-dir", str(data), "--event-log", str(stage.work / "events"), "--record", str(stage.work / "tape"))
    a = Agent(stage, "n1", 1, *flags, "--event-handler", 'user=[ -z "$HANG" ] || sleep 9; echo "$SERF_USER_EVENT $(cat)" >>"$GOT"').start(GOT=str(data / "got"))
    within("the handlers that waited run", lambda: (data / "got").exists() and (data / "got").read_text() == "deploy v1\ndeploy v2\n")
    a.stop()
    assert "user" not in [json.loads(line)["event"] for line in (stage.work / "events").read_text().splitlines()], "the log had them before"
    subprocess.run([sys.argv[1], "sim", "replay", str(stage.work / "tape")], check=True, stdout=subprocess.DEVNULL)
    (data / "events.journal").write_text("hearsay events 2\n")
    refused = subprocess.run([sys.argv[1], "agent", *a.flags], capture_output=True, text=True, timeout=PATIENCE_S)
    assert refused.returncode == 1 and "events.journal: it is not an event journal of this version; move it" in refused.stdout + refused.stderr


TESTS = [
    the_promise_holds_under_kills_cuts_and_bursts,
    a_senders_order_holds_over_its_crashes,
    events_that_wait_for_a_handler_survive_a_crash,
    a_large_event_does_not_run_again_after_a_restart,
    handlers_and_streams_are_told_what_nobody_has_kept,
    a_stored_journal_opens_and_a_foreign_file_is_named,
]

if os.environ.get("HEARSAY_OWN_NET"):
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    play(TESTS)
elif subprocess.run(["unshare", "-n", "nft", "list", "tables"], capture_output=True).returncode != 0:
    print("skipped: needs network namespaces and nftables")
    sys.exit(77)
else:
    sys.exit(subprocess.call(["unshare", "-n", "env", "HEARSAY_OWN_NET=1", sys.executable, "-B", *sys.argv]))
