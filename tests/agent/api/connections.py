#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# HTTP connections as client libraries and netcat use them. connections.py PROGRAM [TEST…]
import json
import socket
import sys
from http.client import HTTPConnection, HTTPResponse
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from clients import CONSUL, IP, OWN, agent, ask, get, read_until, send
from stage import PATIENCE_S, Agent, Stage, play, within

LEADER = get("/v1/status/leader")
TOKEN = "a-token-that-may-do-everything"
MIB = 1 << 20


def answer(client: socket.socket) -> bytes:
    response = HTTPResponse(client)
    response.begin()
    assert response.status == 200
    return response.read()


def kept(stage: Stage) -> socket.socket:
    client = send(stage, CONSUL, LEADER)
    answer(client)
    return client


def refused_upload(stage: Stage) -> socket.socket:
    """The answer does not wait for the body."""
    client = send(stage, OWN, f"PUT /v1/kv/key HTTP/1.1\r\nHost: {IP}\r\nContent-Length: 9999999999\r\n\r\n".encode())
    assert read_until(client, b"").startswith(b"HTTP/1.1 413")
    return client


def takes(client: socket.socket, size: int) -> bool:
    try:
        client.sendall(bytes(size))
    except ConnectionError:
        return False
    return True


def only_a_request_has_a_time_limit(stage: Stage) -> None:
    agent(stage).start()
    refused = refused_upload(stage)
    heartbeat = kept(stage)
    slow = [send(stage, CONSUL, b""), send(stage, CONSUL, LEADER)]
    slow[-1].shutdown(socket.SHUT_WR)
    for part in LEADER[:5], LEADER[:-2], LEADER[:-2] + b"Content-Length: 9\r\n\r\nhalf":
        slow.append(kept(stage))
        slow[-1].sendall(part)
    for client in slow:
        read_until(client, b"")
    heartbeat.sendall(LEADER)  # it has been silent for longer than all that were closed
    answer(heartbeat)
    within("a refused client cannot go on for ever", lambda: not takes(refused, 1))


def peak_memory(a: Agent) -> int:
    return int(Path(f"/proc/{a.process.pid}/status").read_text().split("VmHWM:")[1].split()[0]) * 1024


def a_client_that_sends_before_it_reads_gets_its_refusal(stage: Stage) -> None:
    a = agent(stage, "--http-token", TOKEN).start()

    def put(port: int, body: object, token: str) -> int:
        client = HTTPConnection(IP, port, timeout=PATIENCE_S)
        stage.callback(client.close)
        client.request("PUT", "/v1/kv/key", body, {"Authorization": f"Bearer {token}"})
        return client.getresponse().status

    before = peak_memory(a)
    for port, unknown in (OWN, 401), (CONSUL, 403):
        for _ in range(5):
            assert put(port, bytes(2 * MIB), TOKEN) == 413
            assert put(port, bytes(MIB), "wrong") == unknown
        assert put(port, bytes(60 * MIB), "wrong") == 413
        assert put(port, [bytes(MIB)] * 60, "wrong") == unknown
    assert peak_memory(a) < before + 30 * MIB

    assert put(OWN, [bytes(MIB)] * 20, TOKEN) == 413
    assert not takes(refused_upload(stage), 100 * MIB)

    refused_upload(stage)
    a.stop()
    assert a.process.returncode == 0, "it stops although that client is still connected"


def a_full_server_ends_the_longest_idle(stage: Stage) -> None:
    a, limited = agent(stage), stage.work / "limited"
    limited.write_text(f'#!/bin/sh\nulimit -n 1024\nexec "{sys.argv[1]}" "$@"\n')
    limited.chmod(0o700)
    a.start(str(limited))
    active, idle = kept(stage), kept(stage)
    for _ in range(600):
        kept(stage)
        active.sendall(LEADER)
        answer(active)
    assert idle.recv(1) == b""


def head_has_no_body_and_a_half_closed_client_gets_all(stage: Stage) -> None:
    agent(stage, "--data-dir", str(stage.work / "a")).start()
    for number in range(100):
        assert ask(CONSUL, "PUT", f"/v1/kv/app/{number}", "x" * 40000)[0] == 200
    for port, path in (CONSUL, "/v1/kv/app?recurse"), (CONSUL, "/v1/kv/app/1"), (OWN, "/v1/events"):
        client = send(stage, port, f"HEAD {path} HTTP/1.1\r\nHost: {IP}\r\nConnection: close\r\n\r\n".encode())
        head, _, body = read_until(client, b"").partition(b"\r\n\r\n")
        assert head.startswith(b"HTTP/1.1 200") and body == b"", (path, head, body)
    reader = send(stage, CONSUL, get("/v1/kv/app?recurse"))
    reader.shutdown(socket.SHUT_WR)
    assert len(json.loads(answer(reader))) == 100
    writer = send(stage, CONSUL, get("/v1/agent/maintenance?enable=true").replace(b"GET", b"PUT"))
    writer.shutdown(socket.SHUT_WR)
    answer(writer)


play([only_a_request_has_a_time_limit, a_client_that_sends_before_it_reads_gets_its_refusal, a_full_server_ends_the_longest_idle,
      head_has_no_body_and_a_half_closed_client_gets_all])
