#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Real agents arrive and go, as doc/cluster.md and doc/security.md say. `sim search --operators` tries the orders of starts.
import json
import os
import signal
import socket
import struct
import sys
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import DIRECT, NET, Agent, Stage, play, within


def key_of(name: str) -> str:
    return name.ljust(22, "A") + "=="


def host(stage: Stage, number: int, key: str, *flags: str, seed: int = 1) -> Agent:
    file = stage.work / f"key{number}"
    file.write_text(key_of(key))
    file.chmod(0o600)
    return Agent(stage, f"n{number}", number, "--data-dir", str(stage.work / f"d{number}"), "--encrypt", f"@{file}",
                 "--retry-join", f"{NET}.{seed}", "--retry-interval", "1s", *flags).start()


def expect_cluster(*agents: Agent) -> None:
    for agent in agents:
        within("they are one cluster", lambda: agent.run("members", "--status", "alive").count("alive") == len(agents))


def a_host_is_shut_out_although_it_restarts(stage: Stage) -> None:
    outcast, a, b = (host(stage, number, "old") for number in (1, 2, 3))  # it is the only seed
    expect_cluster(outcast, a, b)
    a.run("kv put", "--copies", "3", "motd", "hello")
    a.run("evict", "n1")
    outcast.stop()
    outcast.start()
    expect_cluster(outcast, a, b)
    a.stop()
    a = host(stage, 2, "new")
    b.stop()
    b = host(stage, 3, "new")
    outcast.stop()
    outcast.start()
    expect_cluster(a, b)
    assert "hello" in b.run("kv get", "motd")
    assert outcast.call("join", a.ip).returncode != 0 and a.call("join", outcast.ip).returncode != 0
    assert key_of("new") not in (stage.work / "d1/keyring.json").read_text()
    assert key_of("old") not in (stage.work / "d2/keyring.json").read_text()


def a_key_in_an_old_configuration_is_not_tried(stage: Stage) -> None:
    config = stage.work / "config.json"
    config.write_text(json.dumps({"encrypt_key": key_of("old")}))
    os.utime(config, (1e9, 1e9))
    a = Agent(stage, "a", 2, "--config-file", str(config), "--data-dir", str(stage.work / "d")).start()
    a.run("keys rotate", key_of("new"))
    a.stop()
    outcast = host(stage, 1, "old")
    a.flags += ["--retry-join", outcast.ip]
    a.start()
    within("it says why it does not", lambda: "touch the file" in a.log.read_text())
    expect_cluster(outcast)


def a_new_key_and_a_reinstalled_seed_lock_nobody_out(stage: Stage) -> None:
    seed, a = host(stage, 1, "old"), host(stage, 2, "old")
    expect_cluster(seed, a)
    a.run("kv put", "motd", "hello")
    seed.stop()
    a.stop()
    (stage.work / "d1").rename(stage.work / "lost")
    seed, a = host(stage, 1, "new"), host(stage, 2, "new")
    within("the seed gets the data", lambda: "hello" in seed.call("kv get", "motd").stdout)


def dns_code(agent: Agent, name: str) -> int:
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    with socket.socket(type=socket.SOCK_DGRAM) as udp:
        udp.settimeout(30)
        udp.sendto(struct.pack(">6H", 1, 0, 1, 0, 0, 0) + labels + b"\0\0\1\0\1", (agent.ip, 8600))
        return udp.recv(2000)[3] & 15


def an_evicted_agent_serves_and_sends_nothing(stage: Stage) -> None:
    a = host(stage, 1, "key")
    b = host(stage, 2, "key", "--dns-addr", f"{NET}.2:8600", "--dns-domain", "test", "--items-dir", str(stage.work / "items"))
    a.register({"name": "web", "port": 80})
    b.run("kv put", "motd", "hello")
    within("it knows the service", lambda: dns_code(b, "web.service.test") == 0)
    requests = [("kv get", "motd"), ("kv put", "k", "v"), ("service list", "web"), ("event", "e"), ("event", "--large", "e", __file__),
                ("send", __file__), ("keys install", key_of("other"))]
    for request in requests:
        b.run(*request)
    a.run("evict", "n2")
    assert dns_code(b, "web.service.test") == dns_code(b, "n1.node.test") == 2
    for request in requests:
        assert b.call(*request).returncode == 1, request
    assert "evicted" in b.call("status").stdout


def a_watcher_wakes_when_its_result_is_complete(stage: Stage) -> None:
    b = host(stage, 2, "key")
    first = b.get("/v1/services/web")
    assert first["complete"] is False
    stage.spawn("watch", [sys.argv[1], "service", "watch", "--rpc-addr", f"{b.ip}:7373", "--format", "json", "web"],
                stdout=(stage.work / "watch").open("w"))
    within("the watch has begun", lambda: "complete" in (stage.work / "watch").read_text())
    with ThreadPoolExecutor() as pool:
        blocked = pool.submit(b.get, f"/v1/services/web?index={first['index']}&wait=10m")
        host(stage, 1, "key")
        assert "complete" not in blocked.result()
    within("the watch has a complete list", lambda: "complete" not in (stage.work / "watch").read_text().split('"index"')[-1])


def a_minority_serves_the_instances_that_it_has(stage: Stage) -> None:
    a = Agent(stage, "a", 1, "--min-members", "2", "--consul-addr", f"{NET}.1:8500").start()
    a.register({"name": "web", "port": 80})
    assert len(json.load(DIRECT.open(f"http://{a.ip}:8500/v1/health/service/web"))) == 1
    try:
        DIRECT.open(f"http://{a.ip}:8500/v1/health/service/other")
        raise AssertionError("it denies a service")
    except OSError as error:
        assert "503" in str(error)


def scripts_finish_while_the_node_answers(stage: Stage) -> None:
    def script(name: str) -> str:
        mark = stage.work / name
        return f"touch {mark}.began; until [ -e {mark}.go ]; do sleep .1; done; touch {mark}.done"

    a = host(stage, 1, "key")
    b = host(stage, 2, "key", "--items-dir", str(stage.work / "items"), "--event-handler", "item=" + script("item"),
             "--event-handler", "member-join=" + script("member"), "--event-handler", "user=" + script("user"))
    expect_cluster(a, b)
    b.run("send", "--no-wait", __file__)
    b.run("event", "--coalesce=false", "deploy")
    within("all scripts run", lambda: len(list(stage.work.glob("*.began"))) == 3)
    b.process.send_signal(signal.SIGTERM)
    within("it is unready", lambda: not b.get("/v1/problems")["ready"])
    a.run("join", b.ip)
    for name in "item", "member", "user":
        (stage.work / f"{name}.go").touch()
    assert b.process.wait() == 0
    assert len(list(stage.work.glob("*.done"))) == 3


play([a_host_is_shut_out_although_it_restarts, a_key_in_an_old_configuration_is_not_tried, a_new_key_and_a_reinstalled_seed_lock_nobody_out,
      an_evicted_agent_serves_and_sends_nothing, a_watcher_wakes_when_its_result_is_complete, a_minority_serves_the_instances_that_it_has,
      scripts_finish_while_the_node_answers])
