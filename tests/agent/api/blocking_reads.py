#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Blocking reads of both APIs: thousands wait at once, and each returns only when its own result has changed. blocking_reads.py PROGRAM [TEST…]
import ctypes
import json
import resource
import select
import socket
import sys
import time
from http.client import HTTPConnection, HTTPResponse
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import NET, PATIENCE_S, Agent, Stage, play, within

OWN, CONSUL = 7380, 8500


def start(stage: Stage, *flags: str) -> Agent:
    return Agent(stage, "a", 1, "--consul-addr", f"{NET}.1", *flags).start()


def ask(port: int, method: str, path: str, body: str = "") -> str:
    """Returns the index."""
    connection = HTTPConnection(f"{NET}.1", port, timeout=PATIENCE_S)
    connection.request(method, path, body)
    answer = connection.getresponse()
    assert answer.status in (200, 404), f"{method} {path}: {answer.status} {answer.read()!r}"
    connection.close()
    return answer.getheader("X-Consul-Index") or answer.getheader("X-Hearsay-Index") or ""


def block(stage: Stage, port: int, path: str, index: str) -> socket.socket:
    reader = stage.enter_context(socket.create_connection((f"{NET}.1", port), timeout=PATIENCE_S))
    reader.sendall(f"GET {path}{'&' if '?' in path else '?'}index={index}&wait=5m HTTP/1.1\r\nHost: {NET}.1\r\n\r\n".encode())
    return reader


def answered(readers: list[socket.socket]) -> set[int]:
    """The agent serves requests in their order, so after a few more it has dealt with all earlier ones."""
    for port in (OWN, CONSUL) * 3:
        ask(port, "GET", "/v1/kv/nothing")
    poll = select.poll()
    for reader in readers:
        poll.register(reader, select.POLLIN)
    ready = {fd for fd, _ in poll.poll(0)}
    return {i for i, reader in enumerate(readers) if reader.fileno() in ready}


def body_of(reader: socket.socket) -> bytes:
    answer = HTTPResponse(reader)
    answer.begin()
    return answer.read()


def cpu_ns(agent: Agent) -> int:
    return int(Path(f"/proc/{agent.process.pid}/schedstat").read_text().split()[0])


def five_thousand_wait_and_other_writes_do_not_notice(stage: Stage) -> None:
    def cost_of_writes() -> int:
        before = cpu_ns(a)
        for i in range(100):
            ask(OWN, "PUT", f"/v1/kv/other{i}", "1")
        return cpu_ns(a) - before

    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    count = min(5000, most // 3 - 256)
    a = start(stage)
    ask(OWN, "PUT", "/v1/kv/watched", "old")
    usual, index = cost_of_writes(), ask(OWN, "GET", "/v1/kv/watched")
    kinds = [(OWN, "/v1/kv/watched"), (OWN, "/v1/kv/wat?prefix"), (CONSUL, "/v1/kv/watched"), (CONSUL, "/v1/kv/wat?recurse")]
    readers = [block(stage, *kinds[i % 4], index) for i in range(count)]
    assert answered(readers) == set()
    within("other writes cost as before", lambda: cost_of_writes() < 5 * usual)
    assert answered(readers) == set()
    ask(OWN, "PUT", "/v1/kv/watched", "new")
    assert all(b"new" in body or b"bmV3" in body for body in map(body_of, readers))


def reused_connections_stay_small(stage: Stage) -> None:
    def memory_kib() -> int:
        return int(Path(f"/proc/{a.process.pid}/status").read_text().split("RssAnon:")[1].split()[0])

    def wait_after(header: str) -> None:
        reader = stage.enter_context(socket.create_connection((a.ip, OWN), timeout=PATIENCE_S))
        reader.sendall(f"GET /v1/kv/k HTTP/1.1\r\nHost: {a.ip}\r\n{header}\r\n\r\n".encode())
        assert b"value" in body_of(reader)
        reader.sendall(f"GET /v1/kv/k?index={index} HTTP/1.1\r\nHost: {a.ip}\r\n\r\n".encode())

    assert ctypes.CDLL(None).prctl(41, 1, 0, 0, 0) == 0  # PR_SET_THP_DISABLE: one huge page in the heap would count as 2 MiB
    a = start(stage)
    ask(OWN, "PUT", "/v1/kv/k", "value")
    index = ask(OWN, "GET", "/v1/kv/k")
    for _ in range(512):
        wait_after("Cookie: " + "x" * 16000)
    before = memory_kib()
    for _ in range(400):
        wait_after("X: " + "x" * 8000)
    is_sanitized = "libasan" in Path(f"/proc/{a.process.pid}/maps").read_text()
    assert is_sanitized or memory_kib() - before < 400 * 24, f"{memory_kib() - before} KiB"


def only_another_result_ends_the_wait(stage: Stage) -> None:
    def register(id: str, tag: str, **more: object) -> None:
        ask(CONSUL, "PUT", "/v1/agent/service/register", json.dumps({"Name": "web", "ID": id, "Tags": [tag], **more}))

    def idle_changes() -> None:
        ask(OWN, "DELETE", "/v1/kv/dir/missing")
        ask(OWN, "PUT", "/v1/kv/same", "1")
        ask(OWN, "PUT", "/v1/kv/same-but-longer", "1")
        ask(CONSUL, "PUT", "/v1/agent/check/fail/service:sick")
        ask(CONSUL, "PUT", "/v1/agent/service/maintenance/sick?enable=true")
        ask(CONSUL, "PUT", "/v1/agent/service/maintenance/sick?enable=false")

    a = start(stage, "--data-dir", str(stage.work / "a"))
    ask(OWN, "PUT", "/v1/kv/same", "1")
    register("fine", "blue")
    register("sick", "green", Check={"TTL": "1h"})
    store = [(OWN, "/v1/kv/dir/missing"), (OWN, "/v1/kv/dir/?keys"), (OWN, "/v1/kv/same"), (CONSUL, "/v1/kv/dir/missing"),
             (CONSUL, "/v1/kv/dir/?recurse"), (CONSUL, "/v1/kv/same")]
    services = [(OWN, "/v1/services/web?healthy"), (OWN, "/v1/services/web?tag=blue"), (OWN, "/v1/services"),
                (CONSUL, "/v1/health/service/WEB?passing"), (CONSUL, "/v1/catalog/service/web"), (CONSUL, "/v1/catalog/services")]
    nodes = [(CONSUL, "/v1/catalog/nodes"), (CONSUL, "/v1/health/service/web?tag=green&node-meta=rack:7")]
    reads = [(port, path, ask(port, "GET", path)) for port, path in store + services + nodes]
    idle_changes()  # between two reads
    readers = [block(stage, *read) for read in reads]
    assert answered(readers) == set()
    idle_changes()  # and during one
    assert answered(readers) == set()
    ask(OWN, "PUT", "/v1/kv/dir/missing", "1")
    ask(OWN, "PUT", "/v1/kv/same", "2")
    within("the readers of the store return", lambda: answered(readers) == set(range(6)))
    register("new", "blue", Tags=["blue", "new"])
    within("the readers of services return", lambda: answered(readers) == set(range(12)))
    a.run("tags", "--set", "rack=7")
    within("the readers of nodes return", lambda: len(answered(readers)) == len(readers))


def many_different_reads_keep_their_results_apart(stage: Stage) -> None:
    a = start(stage)
    a.register({"name": "web", "id": "first"})
    reads = [(OWN, path, ask(OWN, "GET", path)) for path in (f"/v1/services/web?tag=t{i}" for i in range(500))]
    a.register({"name": "web", "id": "second"})  # it has none of those tags
    assert answered([block(stage, *read) for read in reads]) == set()


def writes_elsewhere_move_no_index(stage: Stage) -> None:
    def indexes() -> list[str]:
        return [ask(CONSUL, "GET", "/v1/" + path) for path in paths]

    a = start(stage, "--set", "store_changes=64")
    a.register(*({"name": "web", "id": f"w{i}", "check": {"ttl": "1h", "initial": "passing"}} for i in range(300)))
    for i in range(30):  # too long for a digest
        ask(CONSUL, "PUT", f"/v1/kv/long/{i}", "x" * 30000)
    ask(CONSUL, "PUT", "/v1/kv/dir/k", "1")
    paths = "kv/dir/k kv/dir/?recurse kv/dir/?keys kv/none kv/long/?recurse catalog/service/web catalog/services health/state/critical".split()
    before = indexes()
    for i in range(5):
        for k in range(20):
            ask(CONSUL, "PUT", f"/v1/kv/other{k}", str(i))
        ask(CONSUL, "PUT", f"/v1/agent/check/warn/service:w{i}")
        assert indexes() == before
    whole = ask(CONSUL, "GET", "/v1/kv/?recurse")
    ask(CONSUL, "PUT", "/v1/agent/check/pass/service:w0")
    assert ask(CONSUL, "GET", "/v1/kv/?recurse") == whole
    assert [ask(CONSUL, "GET", f"/v1/{path}{'&' if '?' in path else '?'}index={index}&wait=10ms") for path, index in zip(paths, before)] == before
    for path in "kv/dir/k kv/dir/new kv/none kv/long/0 agent/check/fail/service:w1".split():
        ask(CONSUL, "PUT", f"/v1/{path}", "2")
    a.register({"name": "web", "id": "new", "tags": ["new"]})
    assert all(int(now) > int(then) for now, then in zip(indexes(), before))


def an_index_of_another_agent_waits_for_a_moment(stage: Stage) -> None:
    start(stage)
    for path in "/v1/kv/k", "/v1/health/service/web":
        index, began = ask(CONSUL, "GET", path), time.monotonic()
        assert ask(CONSUL, "GET", f"{path}?index=1") == index
        assert ask(CONSUL, "GET", f"{path}?index={int(index) + 10**9}") == index and time.monotonic() - began > 1.5


def other_keys_do_not_leave_a_stream_behind(stage: Stage) -> None:
    start(stage, "--set", "store_changes=64")
    stream = block(stage, OWN, "/v1/kv/mine?watch", ask(OWN, "GET", "/v1/kv/mine")).makefile("rb")
    assert b" 200 " in stream.readline()
    for i in range(200):
        ask(OWN, "PUT", f"/v1/kv/other{i}", "1")
    ask(OWN, "PUT", "/v1/kv/mine", "1")
    assert next(line for line in stream if line.startswith(b"event:")) == b"event: put\n"


play([five_thousand_wait_and_other_writes_do_not_notice, reused_connections_stay_small, only_another_result_ends_the_wait,
      many_different_reads_keep_their_results_apart, writes_elsewhere_move_no_index, an_index_of_another_agent_waits_for_a_moment,
      other_keys_do_not_leave_a_stream_behind])
