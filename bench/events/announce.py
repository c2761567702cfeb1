#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# How long is it from the start of `hearsay kv put; hearsay event` until the last handler starts, among real agents with a store? The floor
# is the event alone. The last row times an event over HTTP beside 100 writes a second at the same agent.
# announce.py PROGRAM announce [FLAGS]
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../lib")
from harness import NET, spawn, wait_for
from rows import IS_QUICK, PROGRAM, missed, row

GOALS_MS = {5: 100, 100: 300}
HTTP_GOAL_MS = 100
REPEATS = 3 if IS_QUICK else 15
SENDER = f"{NET}.1"


def run(command: str, address: str, *words: str) -> "subprocess.CompletedProcess[str]":
    return subprocess.run([PROGRAM, *command.split(), "--rpc-addr", address, *words], capture_output=True, text=True)


def grow_cluster(former: int, size: int, starts: Path) -> None:
    addresses = [f"{NET}.{number}" for number in range(1, size + 1)]
    for address in addresses[former:]:
        spawn(PROGRAM, "agent", "--node", address, "--bind", address, "--rpc-addr", address, "--http-addr", address, "--http-commands",
              "--store", "--retry-join", SENDER, "--event-handler", f"user:deploy=echo >>{starts}")
        wait_for(f"{address} answers", lambda: run("members", address).returncode == 0)

    for address in addresses:
        wait_for(f"{address} knows all", lambda: run("members", address).stdout.count("alive") == size)
        wait_for(f"{address} is ready", lambda: run("status", address, "--ready").returncode == 0)


def until_last_handler_ms(size: int, starts: Path, writes: bool) -> float:
    starts.write_text("")
    began = time.time()
    if writes:
        run("kv put", SENDER, "release", str(began)).check_returncode()
    run("event", SENDER, "deploy").check_returncode()

    wait_for("all handlers have run", lambda: starts.stat().st_size == size)
    return (starts.stat().st_mtime - began) * 1000


def request_ms(connection: HTTPConnection, method: str, path: str) -> float:
    began = time.monotonic()
    connection.request(method, path, "x")
    response = connection.getresponse()
    response.read()
    assert response.status < 300, response.status
    return (time.monotonic() - began) * 1000


def write_steadily(stop: threading.Event) -> None:
    with closing(HTTPConnection(SENDER, 7380)) as connection:
        while not stop.wait(0.01):
            request_ms(connection, "PUT", f"/v1/kv/session/{time.time()}")


def time_http_beside_writes() -> None:
    def event_ms(query: str) -> float:
        time.sleep(0.4)  # so many new writes that each event asks about as many as it can
        return request_ms(connection, "POST", "/v1/events/tick" + query)

    stop = threading.Event()
    writer = threading.Thread(target=write_steadily, args=[stop], daemon=True)
    writer.start()
    with closing(HTTPConnection(SENDER, 7380)) as connection:
        ours_ms, floor_ms = (max(event_ms(query) for _ in range(REPEATS)) for query in ("", "?after_writes=false"))

    stop.set()
    writer.join()
    row("the slowest event over HTTP beside 100 writes a second", "ms", ours_ms, "floor", floor_ms, limit=HTTP_GOAL_MS)


def main(starts: Path) -> None:
    former = 0
    for size, goal_ms in GOALS_MS.items():
        grow_cluster(former, size, starts)
        floor_ms, ours_ms = (statistics.median(until_last_handler_ms(size, starts, writes) for _ in range(REPEATS)) for writes in (False, True))
        row(f"put and event among {size} agents, until the last handler", "ms", ours_ms, "floor", floor_ms, limit=goal_ms)
        if former == 0:
            time_http_beside_writes()
        former = size


with tempfile.TemporaryDirectory() as folder:
    main(Path(folder) / "starts")
sys.exit(len(missed) > 0)
