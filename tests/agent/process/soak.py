#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Months of a busy cluster in little time: three permanent agents get members, keys, services, events, items, tags and clients whose names
# never repeat. All retention times are short. Nothing may keep growing, and afterwards the agents agree and are as small as before.
#
#   [SOAK_S=seconds of load] [SOAK_STEP_S=seconds per step] tests/agent/process/soak.py build/hearsay
#
# Tombstones go by whole minutes, and memory and CPU are noisy. So only runs of at least five minutes judge these.
import http.client
import itertools
import json
import os
import random
import signal
import socket
import statistics
import sys
import time
from pathlib import Path
from typing import Callable

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import NET, Agent, Stage, end, play, soon, within

LOAD_S = float(os.environ.get("SOAK_S", 600 if os.environ.get("HEARSAY_LONG") else 10))
IS_LONG = LOAD_S >= 300
STEP_S = float(os.environ.get("SOAK_STEP_S", 1 if IS_LONG else 0.5))
KEPT_S = 30 if IS_LONG else 2
RETENTION = {
    "profile": "lan" if IS_LONG else "local",
    "reconnect_timeout": f"{KEPT_S}s", "tombstone_timeout": f"{KEPT_S}s", "recent_intent_timeout": f"{KEPT_S}s", "items_max_age": f"{KEPT_S}s",
    "numbers": {"store_changes": 1024, "reap_interval_ms": 500, "leave_propagate_ms": 50, "tombstone_grace_ms": KEPT_S * 500,
                "event_history_s": KEPT_S,
                **dict.fromkeys(["forget_after_ms", "healing_window_ms", "gossip_to_the_dead_ms"], KEPT_S * 1000)},
}
# How much a figure may rise between the first and the last third of the steady state: noise, and bounded caches that fill.
SLACK = {"memory": 1e6, "cpu ms/s": 5, "descriptors": 8, "threads": 2, "members": 10, "peers": 10, "entries": 40, "tombstones": 300,
         "metrics": 2000, "item files": 30, "snapshot": 140e3, "services.journal": 70e3, "store.db": 200e3, "store.db-wal": 4e6,
         "events.journal": 1.1e6}
OTHER_FILES_SLACK = 4000


class Permanent(Agent):
    def __init__(self, stage: Stage, number: int) -> None:
        self.home = stage.work / f"p{number}"
        self.home.mkdir()
        self.configure(0)
        super().__init__(stage, f"p{number}", number, "--config-file", f"{self.home}/config", "--data-dir", f"{self.home}/data", "--items-dir",
                         f"{self.home}/items", "--dns-addr", f"{NET}.{number}:8600", "--retry-join", f"{NET}.1", "--retry-interval", "1s")
        self.tag, self.cpu = "none", (0.0, time.monotonic())

    def configure(self, k: int) -> None:
        services = [{"name": f"configured{k}", "port": 1, "checks": [{"script": "true", "interval": "5s"}]}]
        (self.home / "new").write_text(json.dumps({**RETENTION, "event_handlers": [f"member-failed,item=: {k}"], "services": services}))
        (self.home / "new").rename(self.home / "config")

    def request(self, method: str, path: str, body: bytes = b"") -> bytes:
        connection = http.client.HTTPConnection(self.ip, 7380, timeout=90)
        connection.request(method, path, body or None)
        answer = connection.getresponse().read()
        connection.close()
        return answer

    def figures(self) -> dict[str, float]:
        process = Path(f"/proc/{self.process.pid}")
        status = dict(line.split(":", 1) for line in (process / "status").read_text().splitlines())
        before, self.cpu = self.cpu, (sum(map(int, (process / "stat").read_text().split()[13:15])) * 10.0, time.monotonic())
        state = self.get("/v1/status")
        files = {entry.name: entry.stat().st_size for entry in os.scandir(self.home / "data") if not entry.name.endswith((".new", ".compact"))}
        items = [name for _, _, names in os.walk(self.home / "items") for name in names if name not in ("remembered", "created", "cluster", "seeds")]
        return {"memory": int(status["RssAnon"].split()[0]) << 10, "cpu ms/s": (self.cpu[0] - before[0]) / (self.cpu[1] - before[1]),
                "descriptors": len(os.listdir(process / "fd")), "threads": int(status["Threads"]), "members": state["members"]["all"],
                "peers": len(self.get("/v1/store")["peers"]), "entries": state["store"]["entries"], "tombstones": state["store"]["tombstones"],
                "metrics": len(self.request("GET", "/metrics")), "item files": len(items), **files}


class Load:
    """Each method is one kind of load; k is a number that never repeats."""

    def __init__(self, stage: Stage, agents: list[Permanent]) -> None:
        self.stage, self.agents, self.random = stage, agents, random.Random(1)
        self.jobs: list[tuple[float, Callable[[], object]]] = []

    def later(self, seconds: float, job: Callable[[], object]) -> None:
        self.jobs.append((time.monotonic() + seconds, job))

    def run_jobs(self) -> bool:
        now = time.monotonic()
        due, self.jobs = [job for at, job in self.jobs if at <= now], [entry for entry in self.jobs if entry[0] > now]
        for job in due:
            job()
        return not self.jobs

    def member(self, agent: Permanent, k: int) -> None:
        place = f"{NET}.{10 + k % 200}:{10000 + k // 200}"
        visitor = self.stage.spawn(f"v{k}", [sys.argv[1], "agent", "--node", f"v{k}", "--bind", place, "--rpc-addr", f"{NET}.9:0",
                                             "--tag", f"t{k}=x", "--config-file", agent.home / "config", "--store", "--join", agent.ip])
        life = self.random.uniform(0.3, 6 if IS_LONG else 1.5)
        self.later(life, lambda: visitor.send_signal(self.random.choice([signal.SIGINT, signal.SIGINT, signal.SIGTERM, signal.SIGKILL])))
        self.later(life + 2, lambda: end(visitor))

    def keys(self, agent: Permanent, k: int) -> None:
        agent.request("PUT", f"/v1/kv/expiring/{k}?ttl=2s", b"x" * 200)
        agent.request("PUT", f"/v1/kv/deleted/{k}", b"x" * 200)
        self.later(2, lambda: agent.run("kv delete", f"deleted/{k}"))

    def service(self, agent: Permanent, k: int) -> None:
        agent.register({"name": f"s{k}", "port": 80, "tags": [f"t{k}"], "checks": [{"tcp": f"{agent.ip}:{7380 + k % 2}", "interval": "1s"}]})
        self.later(2, lambda: agent.run("service deregister", f"s{k}"))

    def event(self, agent: Permanent, k: int) -> None:
        agent.run("event", f"e{k}", "payload")
        agent.run("query", "--timeout", "20ms", f"q{k}")

    def item(self, agent: Permanent, k: int) -> None:
        (self.stage.work / "item").write_bytes(self.random.randbytes(20000))
        agent.run("send", "--no-wait", "--name", f"item{k}", str(self.stage.work / "item"))

    def settings(self, agent: Permanent, k: int) -> None:
        agent.run("tags", "--set", f"tag{k}=x", "--delete", agent.tag)
        agent.tag = f"tag{k}"
        agent.configure(k)
        agent.process.send_signal(signal.SIGHUP)

    def clients(self, agent: Permanent, k: int) -> None:
        stream = b"\x82\xa7Command\xa9handshake\xa3Seq\1\x81\xa7Version\1\x82\xa7Command\xa6stream\xa3Seq\2\x81\xa4Type\xa1*"
        for port, request in (7373, stream), (7380, f"GET /v1/kv/never{k}?watch HTTP/1.0\r\n\r\n".encode()), (8600, b"\0"):
            client = socket.create_connection((agent.ip, port))
            client.sendall(request)
            self.later(1, client.close)
        agent.request("GET", self.random.choice(["/v1/timeline", "/v1/spread", "/v1/services", "/v1/problems", "/v1/members"]))

    def step(self, k: int) -> None:
        for kind, every in (self.member, 1), (self.keys, 1), (self.clients, 1), (self.service, 2), (self.event, 2), (self.item, 3), (self.settings, 5):
            if k % every == 0:
                kind(self.random.choice(self.agents), k)
        self.run_jobs()


def growth(samples: list[dict[str, float]]) -> list[str]:
    """The figures that are higher in each third of the samples than in the one before."""
    third, found = len(samples) // 3, []
    for name in samples[-1]:
        a, b, c = (statistics.median(s.get(name, 0) for s in part) for part in (samples[:third], samples[third:-third], samples[-third:]))
        print(f"  {name:20} {a:10.0f} {b:10.0f} {c:10.0f}")
        if a < b < c and c - a > SLACK.get(name, OTHER_FILES_SLACK):
            found.append(name)
    return found


def leftovers(agent: Permanent, idle: dict[str, float]) -> list[str]:
    now = agent.figures()
    most = {"members": 3, "peers": 2, "entries": 3, "descriptors": idle["descriptors"] + 4, "item files": 0, **({"tombstones": 0} if IS_LONG else {})}
    return [f"{agent.name}: {now[name]} {name}" for name in most if now[name] > most[name]]


def nothing_grows_for_ever(stage: Stage) -> None:
    agents = [Permanent(stage, number) for number in (1, 2, 3)]
    for agent in agents:
        agent.start()
    within("they meet", lambda: all(len(agent.get("/v1/store")["peers"]) == 2 for agent in agents))
    idle, load, began = agents[0].figures(), Load(stage, agents), time.monotonic()
    samples: list[list[dict[str, float]]] = []
    for k in itertools.takewhile(lambda _: time.monotonic() < began + LOAD_S, itertools.count(1)):
        load.step(k)
        if time.monotonic() > began + 180 + 10 * len(samples):
            samples.append([agent.figures() for agent in agents[:2]])
        if k % (200 if IS_LONG else 12) == 0:
            agents[2].stop()
            agents[2].start()
        time.sleep(max(0, began + k * STEP_S - time.monotonic()))
    within("the load ends", load.run_jobs)
    print(f"{k} members came and went in {LOAD_S:.0f} s")
    grown = [name for series in zip(*samples) for name in growth(list(series))] if IS_LONG else []
    is_clean = soon(lambda: not [line for agent in agents for line in leftovers(agent, idle)], 300 if IS_LONG else 90, 0.5)
    assert not grown and is_clean, f"grows: {grown}; stays: {[line for agent in agents for line in leftovers(agent, idle)]}"
    within("they agree", lambda: len({json.dumps(agent.get("/v1/services")["services"]) for agent in agents}) == 1)


play([nothing_grows_for_ever])
