#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Clients of HTTP and RPC that read slowly or not at all: slow_clients.py PROGRAM [TEST…]. The agent's patience is 10 s.
import socket
import time
from http.client import HTTPResponse

from api import call, fire_many, start
from clients import HANDSHAKE, IP, OWN, RPC, get, read_until, rpc, send
from stage import PATIENCE_S, play_side_by_side, within

BURST, PAYLOAD = 1200, bytes(9000)  # far more than the kernel's buffers hold
SLOW_S = 16
ESTABLISHED = "01"


def nibble(client):
    """Reads so little that the client's kernel never opens its window."""
    got = b""
    for _ in range(SLOW_S):
        got += client.recv(100)
        time.sleep(1)
    return got


def is_served(client):
    """Looks at the agent's end, because the client's end learns of a cut only when it has read everything."""
    ends = [f"{socket.inet_aton(ip)[::-1].hex().upper()}:{port:04X}" for ip, port in (client.getpeername(), client.getsockname())]
    with open("/proc/net/tcp") as table:
        return any(line.split()[1:4] == [*ends, ESTABLISHED] for line in table)


def only_the_follower_that_takes_nothing_is_cut(stage, port, request, greeting):
    a = start(stage, user_event_size_limit=9216)
    slow, dead = send(stage, port, request), send(stage, port, request)
    for client in slow, dead:
        read_until(client, greeting)

    fire_many(a, "burst", BURST, PAYLOAD)
    call(a, "POST", "/v1/events/burst", "the end!!")
    got = nibble(slow) + read_until(slow, b"dGhlIGVuZCEh" if port == OWN else b"the end!!")
    assert b"lost" not in got and len(got) > BURST * len(PAYLOAD)
    within("the other follower is cut off", lambda: not is_served(dead))
    assert is_served(slow)


def over_http(stage):
    only_the_follower_that_takes_nothing_is_cut(stage, OWN, get("/v1/events/burst"), b"id: ")


def over_rpc(stage):
    request = HANDSHAKE + rpc("stream", Type="user").replace(b"Seq\x01", b"Seq\x02")
    only_the_follower_that_takes_nothing_is_cut(stage, RPC, request, b"Seq\x02")


def a_connection_is_kept_while_its_client_reads_the_end_of_an_answer(stage):
    call(start(stage), "PUT", "/v1/kv/large", bytes(500_000) + b"the end")
    client = stage.enter_context(socket.create_connection((IP, OWN), timeout=PATIENCE_S))
    client.sendall(get("/v1/kv/large"))
    nibble(client)
    read_until(client, b"the end")

    client.sendall(get("/healthz"))
    answer = HTTPResponse(client)
    answer.begin()
    assert answer.status == 200


play_side_by_side([over_http, over_rpc, a_connection_is_kept_while_its_client_reads_the_end_of_an_answer])
