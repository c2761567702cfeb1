#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Reads just after a restart wait for what has changed meanwhile. first_reads.py PROGRAM [TEST…]
import base64
import socket
import sys
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from clients import dns_question
from stage import DIRECT, NET, PATIENCE_S, Agent, Stage, play_side_by_side, soon, within

A_RECORD = 1


def fetch(url: str) -> str:
    with DIRECT.open(url, timeout=PATIENCE_S) as answer:
        return answer.read().decode()


def miss_changes(stage: Stage) -> tuple[Agent, Agent]:
    """The second agent is down, and has the old values on its disk."""
    a = Agent(stage, "a", 1).start()
    b = Agent(stage, "b", 2, "--data-dir", str(stage.work / "data"), "--retry-join", a.ip, "--consul-addr", f"{NET}.2:8500",
              "--dns-addr", f"{NET}.2:8600").start()
    within("both are ready", lambda: b.ip in a.run("members") and b.call("status", "--ready").returncode == 0)
    a.run("service register", "db", "--port", "80", "--address", "10.0.0.1")
    for key in "db/host", "deleted":
        a.run("kv put", "--copies", "2", key, "old")
    within("it has the service", lambda: "10.0.0.1" in b.run("service list", "db"))
    b.stop()

    a.run("service register", "db", "--port", "80", "--address", "10.0.0.2")
    a.run("kv put", "db/host", "new")
    a.run("kv delete", "deleted")
    return a, b


def every_api_waits_for_the_new_value(stage: Stage) -> None:
    a, b = miss_changes(stage)
    a.freeze()
    b.start()
    consul = f"http://{b.ip}:8500/v1/kv/db/"

    with ThreadPoolExecutor(6) as pool:
        plain = [pool.submit(b.run, "kv get", "db/host"), pool.submit(fetch, consul + "host?raw")]
        coded = [pool.submit(fetch, url) for url in (b.web + "/v1/kv/db/host?format=json", b.web + "/v1/kv/db/?prefix", consul + "?recurse")]
        deleted = pool.submit(b.call, "kv get", "deleted")
        assert fetch(consul + "host?raw&stale") == "old" and fetch(b.web + "/healthz")
        assert not soon(lambda: any(read.done() for read in plain + coded), 0.3)
        a.thaw()

    assert [read.result() for read in plain] == ["new", "new"]
    assert all(base64.b64encode(b"new").decode() in read.result() for read in coded)
    assert "there is no" in deleted.result().stderr


def dns_waits_for_the_new_address(stage: Stage) -> None:
    """It waits for at most a second, which a busy machine may need. So one of several restarts is enough; without the wait, none is."""
    a, b = miss_changes(stage)

    def restart_and_ask(number: int) -> bool:
        a.run("service register", "db", "--port", "80", "--address", f"10.0.0.{number}")
        with socket.socket(type=socket.SOCK_DGRAM) as client:
            client.settimeout(PATIENCE_S)
            a.freeze()
            b.start()
            client.sendto(dns_question("db.service.hearsay", A_RECORD), (b.ip, 8600))
            a.thaw()
            answer = client.recv(512)
        within("it is ready", lambda: b.call("status", "--ready").returncode == 0)
        b.stop()
        return bytes([10, 0, 0, number]) in answer

    assert any(map(restart_and_ask, range(3, 8)))


def an_agent_without_its_cluster_serves_its_disk_after_one_wait(stage: Stage) -> None:
    a, b = miss_changes(stage)
    a.stop()
    b.start().run("kv put", "own", "write")
    assert b.run("kv get", "db/host") == "old"

    with ThreadPoolExecutor(1) as pool:
        assert pool.submit(b.run, "kv get", "own").result(timeout=4) == "write"


play_side_by_side([every_api_waits_for_the_new_value, dns_waits_for_the_new_address, an_agent_without_its_cluster_serves_its_disk_after_one_wait])
