#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Counters and gauges among 200 members, in C and in Python, beside INCR and GET of Valkey or Redis on loopback. Its clients here only
# write to a socket and read from it, so a real client costs more. totals.py PROGRAM totals [FLAGS]
import json
import os
import resource
import shutil
import socket
import subprocess
import sys
import timeit
from pathlib import Path
from typing import Callable

sys.path.insert(1, f"{sys.path[0]}/../lib")
from harness import NET, spawn, stack, wait_for
from rows import PROGRAM, missed, row

BUILD = Path(PROGRAM).resolve().parent
os.environ.setdefault("HEARSAY_LIBRARY", str(BUILD / "src/driver/libhearsay.so"))
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "bindings/python"))
import hearsay

HOST, PORT, MEMBERS = f"{NET}.1", 6379, 200
PEER = next((name for name in ("valkey", "redis") if shutil.which(f"{name}-server")), "") or sys.exit("install valkey-server")


def time_us(call: Callable[[], object], count: int) -> float:
    """The best round counts, since other work on the machine only ever adds time."""
    return min(timeit.repeat(call, number=count, repeat=31)) / count * 1e6


def asking(connection: socket.socket, command: str) -> Callable[[], object]:
    request = f"*2\r\n${len(command)}\r\n{command}\r\n$8\r\nrequests\r\n".encode()
    return lambda: connection.send(request) and connection.recv(64)


def measure_c() -> None:
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    crowd = spawn(BUILD / "bench/counting-crowd", HOST, MEMBERS, PORT, stdout=subprocess.PIPE, stderr=None)
    assert crowd.stdout is not None
    us = json.loads(crowd.stdout.readline())

    row("C: an add", "us", us["add"], f"{PEER} INCR", us["INCR"], most=0.01)
    for kind in "counter", "gauge":
        row(f"C: a {kind}'s total", "us", us[kind], f"{PEER} GET", us["GET"], most=1)
        row(f"C: a {kind}'s first total after a change", "us", us[f"changed {kind}"], f"{PEER} GET", us["GET"])
    row("C: a total of 10,000 shares, 100 changes a second", "us", us["old counter"], f"{PEER} GET", us["GET"], most=1)


def measure_python(connection: socket.socket) -> None:
    node = hearsay.Node("python", bind=f"{NET}.2", seeds=f"{HOST}:8000", store=True)
    stack.callback(node.close, timeout=0)
    counter, gauge = node.counter("requests"), node.gauge("load")
    wait_for("Python has all shares", lambda: gauge.read().shares == MEMBERS and counter.read().is_complete)

    row("Python: an add", "us", time_us(counter.add, 1000), f"{PEER} INCR", time_us(asking(connection, "INCR"), 100), most=0.1)
    for kind, total in ("counter", lambda: counter.total), ("gauge", lambda: gauge.total):
        row(f"Python: a {kind}'s total", "us", time_us(total, 100), f"{PEER} GET", time_us(asking(connection, "GET"), 100), most=1)


def connect() -> socket.socket | None:
    try:
        return socket.create_connection((HOST, PORT))
    except ConnectionRefusedError:
        return None


spawn(f"{PEER}-server", "--bind", HOST, "--port", PORT, "--save", "", "--protected-mode", "no")
peer = wait_for(f"{PEER} listens", connect)
measure_c()
measure_python(peer)
sys.exit(1 if missed else 0)
