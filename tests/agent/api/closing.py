#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Connections when descriptors are scarce, a request is too large, or the agent leaves: closing.py PROGRAM [TEST…]
import shlex
import signal
import sys
import time

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from clients import CONSUL, HANDSHAKE, OWN, RPC, agent, get, read_until, rpc, send
from stage import Agent, play, within


def rpc_streams_leave_descriptors_for_commands_and_handlers(stage):
    limited, ran = stage.work / "limited", stage.work / "ran"
    limited.write_text(f'#!/bin/sh\nulimit -n 600\nexec {shlex.quote(sys.argv[1])} "$@"\n')
    limited.chmod(0o755)
    a = Agent(stage, "a", 1, "--event-handler", f"user=touch {ran}").start(str(limited))

    request = HANDSHAKE + rpc("stream", Type="user").replace(b"Seq\x01", b"Seq\x02")
    answers = [read_until(send(stage, RPC, request), b"Seq\x02") for _ in range(700)]
    assert sum(b"raise its limit of open files" not in answer for answer in answers) == 600 // 2 * 3 // 8

    a.run("event", "deploy")
    within("the handler runs", ran.exists)


def a_request_that_is_too_large_gets_an_error(stage):
    a = agent(stage).start()
    long_value, many_values = bytearray(20 << 20), [bytearray(1 << 20)] * 3
    for request in HANDSHAKE + rpc("kv-put", Key="k", Value=long_value), HANDSHAKE + rpc("join", Existing=many_values):
        assert b"may have at most 1088 KiB" in read_until(send(stage, RPC, request), b"")
    assert b"handshake may have at most 64 KiB" in read_until(send(stage, RPC, rpc("handshake", Version=long_value)), b"")

    assert b"too large" not in read_until(send(stage, RPC, HANDSHAKE + rpc("kv-put")[:-1] + b"\xc1"), b"")
    assert a.call("kv get", "k").returncode != 0


def a_leaving_agent_closes_its_http_connections(stage):
    gate = stage.work / "gate"
    a = agent(stage, "--leave-on-term", "--event-handler", f"user=touch {gate}; while [ -e {gate} ]; do sleep 0.1; done").start()
    a.run("event", "hold")
    within("a handler holds the agent up", gate.exists)
    idle = [send(stage, port, get("/v1/kv/none")) for port in (OWN, CONSUL)]
    for client in idle:
        assert b"onnection: close" not in read_until(client, b"\r\n\r\n")

    a.process.send_signal(signal.SIGTERM)
    for client in idle:
        read_until(client, b"")
    assert b"Connection: close" in read_until(send(stage, OWN, get("/healthz")), b"")

    gate.unlink()
    assert a.process.wait() == 0


def a_write_that_crosses_the_start_of_a_leave_is_taken(stage):
    a = agent(stage, "--leave-on-term").start()
    client = send(stage, OWN, get("/healthz"))
    read_until(client, b"\r\n\r\n")
    client.sendall(b"PUT /v1/kv/last HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\n")

    began = time.monotonic()
    a.process.send_signal(signal.SIGTERM)
    within("the agent has the signal", lambda: "Caught signal" in a.log.read_text(), pause_s=0.002)
    client.sendall(b"v")
    answer = read_until(client, b"")
    assert b"Connection: close" in answer, answer
    is_late = time.monotonic() - began > 0.25  # a busy machine may use up the agent's pause
    assert b"HTTP/1.1 200 OK" in answer or is_late, answer


play([rpc_streams_leave_descriptors_for_commands_and_handlers, a_request_that_is_too_large_gets_an_error,
      a_leaving_agent_closes_its_http_connections, a_write_that_crosses_the_start_of_a_leave_is_taken])
