#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# No client and no checked service holds the agent's loop: beside 300 readers of each long answer, a ping waits for at most 50 ms of CPU time.
# With HEARSAY_LONG it tries all kinds of answers, among 10,000 members and 200,000 instances. readers.py PROGRAM [TEST…]
import base64
import json
import random
import re
import select
import signal
import socket
import ssl
import struct
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from http.client import HTTPConnection
from typing import Any, Iterable

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from clients import CONSUL, DNS, HANDSHAKE, IP, OWN, PEER, RPC, agent, ask, dns_question, encode, get, pack, read_until, rpc, send
from pings import (IS_LONG, READERS, SENDER, alive, call, gossip, hold_nobody_up, peak_mib, ping_ms, read_the_catalog, report,
                   worst_ping_during, worst_ping_ms)
from stage import PATIENCE_S, Agent, Stage, need, play, within
from store_wire import store_push


def fill(a: Agent, keys: list[str]) -> None:
    value = base64.b64encode(b"v" * 200).decode()
    file = a.stage.work / "entries"
    file.write_text("".join(json.dumps({"key": key, "value": value}) + "\n" for key in keys))
    a.run("kv import", str(file))


def number_behind(packet: bytes, key: bytes) -> int:
    first, *rest = packet[:packet.index(b"hearsay-spread")].split(key)[-1]
    return first if first < 128 else int.from_bytes(bytes(rest[:1 << (first & 3)]), "big")


def long_lists_come_whole_and_hold_nobody_up(stage: Stage) -> None:
    a = agent(stage).start()
    keys = sorted([f"app/{i // 4}/{i}" for i in range(8000)] + ["Z", "z"])
    fill(a, keys)
    a.run("service register", "web", "--port", "80")
    assert [entry["Key"] for entry in json.loads(ask(CONSUL, "GET", "/v1/kv/?recurse")[1])] == keys
    status, body, index = ask(CONSUL, "GET", "/v1/kv/app/?keys&separator=/")
    assert status == 200 and json.loads(body) == sorted(f"app/{i}/" for i in range(2000))

    blocked = send(stage, CONSUL, get(f"/v1/kv/app/?recurse&index={index}&wait=5m"))
    a.run("kv put", "elsewhere", "1")
    a.run("kv put", "app/999/new", "1")
    assert b"app/999/new" in read_until(blocked, b"app/999/new"), "a write of another prefix has ended the wait"

    assert ask(OWN, "PUT", "/v1/kv/large", "v" * (1 << 20))[0] == 200
    hold_nobody_up(a, CONSUL, *map(get, ("/v1/kv/app/?recurse", "/v1/kv/app/?keys", "/v1/kv/large")))
    hold_nobody_up(a, OWN, *map(get, ("/v1/kv/app/?prefix", "/v1/kv/?keys&match=none", "/v1/kv/?watch&index=0")))
    hold_nobody_up(a, RPC, rpc("kv-list", Prefix="app/", Values=True), rpc("kv-watch", After=0), rpc("kv-get", Key="large"))

    assert ask(CONSUL, "DELETE", "/v1/kv/?recurse")[:2] == (200, b"true")
    assert ask(CONSUL, "GET", "/v1/kv/?keys")[:2] == (200, b"[]") and a.get("/v1/services/web")["services"]


def a_long_catalog_comes_in_slices(stage: Stage) -> None:
    def listed(path: str) -> list[Any]:
        return list(json.loads(ask(CONSUL, "GET", path)[1]))

    a = agent(stage).start()
    ids = [f"w{i:04}" for i in range(2000)]
    a.register(*({"name": "web", "id": name, "port": 80, "tags": [name], "meta": {"k": "v"}} for name in ids))
    a.register({"name": "web", "id": "x", "port": 80, "address": "127.0.0.9", "tags": ["x"], "check": {"ttl": "1h"}})
    within("all are listed", lambda: len(listed("/v1/catalog/service/web")) == 2001)
    for path in "/v1/health/service/web", "/v1/catalog/service/web":
        whole = listed(path)
        assert [whole[0], whole[1999], whole[2000]] == [listed(f"{path}?tag={tag}")[0] for tag in ("w0000", "w1999", "x")]
    assert [entry["ServiceID"] for entry in listed("/v1/catalog/service/web")] == [*ids, "x"]
    assert [check["CheckID"] for check in listed("/v1/health/state/any")] == ["serfHealth", "service:x"]
    assert [check["CheckID"] for check in listed("/v1/health/state/critical")] == ["service:x"]

    blocked = send(stage, CONSUL, get(f"/v1/health/service/web?index={ask(CONSUL, 'GET', '/v1/health/service/web')[2]}&wait=5m"))
    assert ask(CONSUL, "PUT", "/v1/agent/check/pass/service:x?note=revived")[0] == 200
    read_until(blocked, b"revived")
    own = a.get("/v1/services/web")["services"]
    assert len(own) == 2001 and own == json.loads(a.run("service list", "web", "--format", "json"))["services"]
    assert sorted(listed("/v1/agent/services")) == [*ids, "x"] and listed("/v1/agent/checks") == ["service:x"]
    assert list(json.loads(ask(CONSUL, "GET", "/v1/catalog/node/a")[1])["Services"]) == [*ids, "x"]
    assert sorted(entry["Service"]["ID"] for entry in listed("/v1/agent/health/service/name/web")) == [*ids, "x"]
    assert len(json.loads(a.run("service checks", "--format", "json"))["services"]) == 2001

    stream = stage.enter_context(closing(HTTPConnection(IP, OWN, timeout=PATIENCE_S)))
    stream.request("GET", "/v1/services/web?watch")
    results = (json.loads(line[6:])["services"] for line in stream.getresponse() if line.startswith(b"data: "))
    assert next(results) == own
    watcher = send(stage, RPC, HANDSHAKE + rpc("service-watch", Name="web"))
    assert read_until(watcher, b"]}\n").count(b'"id":') == 2001
    a.run("service deregister", "x")
    assert len(next(results)) == 2000 and read_until(watcher, b"]}\n").count(b'"id":') == 2000
    watcher.close()

    hold_nobody_up(a, CONSUL, *(get(f"/v1/agent/{path}") for path in ("services", "checks", "health/service/name/web")))
    hold_nobody_up(a, RPC, pack(Command="service-checks", Seq=1))


def the_services_of_many_nodes_hold_nobody_up(stage: Stage) -> None:
    """Half of the instances are of one service, and the others have a name each."""
    a, each = agent(stage, "--dns-addr", f"{IP}:{DNS}", "--dns-domain", "test").start(), 4096 if IS_LONG else 600
    nodes = [a, *(Agent(stage, f"n{i}", 10 + i, "--join", IP).start() for i in range(5 if IS_LONG else 1))]
    for n, node in enumerate(nodes):
        node.register(*({"name": f"s{n}-{i}" if i % 2 else "web", "id": f"i{i}", "port": 1 + i, "tags": [f"t{i}"]} for i in range(each)))
    within("all are listed", lambda: len(a.get("/v1/services")["services"]) == len(nodes) * each // 2 + 1
           and len(a.get("/v1/services/web")["services"]) == len(nodes) * each // 2)
    names = a.get("/v1/services")["services"]
    assert names[-1] == {"name": "web", "instances": len(nodes) * each // 2, "healthy": len(nodes) * each // 2, "warning": 0}
    _, body, index = ask(CONSUL, "GET", "/v1/catalog/services")
    tags = json.loads(body)
    assert list(tags) == [name["name"] for name in names] == sorted(tags) and tags["s1-599"] == ["t599"] and len(tags["web"]) == each // 2
    assert json.loads(ask(CONSUL, "GET", "/v1/catalog/services?node-meta=no:body")[1]) == {}
    of_node = [service["name"] for service in a.get("/v1/services?node=n0")["services"]]
    assert len(of_node) == each and of_node == sorted(of_node)
    assert [service["id"] for service in a.get("/v1/services?node=n0&tag=t599")["services"]] == ["i599"]
    assert [check["Node"] for check in json.loads(ask(CONSUL, "GET", "/v1/health/state/any")[1])] == [node.name for node in nodes]
    blocked = send(stage, CONSUL, get(f"/v1/catalog/services?index={index}&wait=5m"))
    nodes[1].run("service deregister", "i1")
    assert b'"s1-1"' not in read_until(blocked, b'"web"') or IS_LONG  # there any change ends the wait
    within("it is gone", lambda: not a.get("/v1/services/s1-1")["services"])
    documents = call(rpc("documents", Name="services"))
    assert documents.count(b'"node":"a"') == each and documents.count(b'"node":"n0"') == each - 1

    hold_nobody_up(nodes[1], RPC, rpc("document", Node="a", Name="services"), pinged=a)
    read_the_catalog(stage, a)


def a_catalog_of_10000_members_holds_nobody_up(stage: Stage) -> None:
    """Each member runs web, large and 18 of 5,000 other services, of whose instances every tenth is critical. 100 more nodes are gone."""
    def entries(node: str) -> bytes:
        first = int(node[1:5]) * 18
        services = {f"i{i}": pack(name=f"s{i % 5000}", tags=["v1"], state=2 if i % 10 == i // 5000 % 10 else 0) for i in range(first, first + 18)}
        services |= {"web": pack(name="web", port=80), "large": pack(name="large", meta={f"k{k}": '"' * 500 for k in range(7)})}
        return store_push(node, {f"_service/{node}/{name}".encode(): value for name, value in services.items()})

    a = agent(stage, "--dns-addr", f"{IP}:{DNS}", "--dns-domain", "test", "--set", "probe_interval_ms=600000").start()
    names = [f"m{n:04}" for n in range(10000)]
    gossip(a, (alive(name, SENDER if name == "m0000" else 1) for name in names))
    gossip(a, map(entries, names + [f"{name}/gone" for name in names[::100]]), at_once=10)
    within("it waits for no other store", lambda: ask(CONSUL, "GET", "/v1/catalog/service/s1")[0] == 200)
    assert sum(name["instances"] for name in a.get("/v1/services")["services"]) == 200000
    down = [service["name"] for service in a.get("/v1/services?unhealthy")["services"]]
    assert len(down) == 18000 and down == sorted(down)
    checks = [(check["Node"], check["ServiceID"]) for check in json.loads(ask(CONSUL, "GET", "/v1/health/state/critical")[1])]
    assert len(checks) == 18000 and checks == sorted(checks)

    index = a.get("/v1/services")["index"]
    blocked = [send(stage, OWN, get(f"/v1/services?{which}&index={index}")) for which in ("unhealthy", "node=m0002")]
    for node in "m0001", "m0002":
        gossip(a, [store_push(node, {f"_service/{node}/web".encode(): pack(name="web", state=2, output=f"down at {node}")})])
        answer = read_until(blocked.pop(0), f"down at {node}".encode())
    assert b"m0001" not in answer

    worst, large = worst_ping_during(a, lambda: call(rpc("service-list", Name="large")))
    report(a, "a list of 70 MB", worst)
    assert large.count(b'"id":') == 10000 and len(large) > 70000000

    read_the_catalog(stage, a, "m5000")
    assert a.get("/v1/status")["store"]["entries"] == 202000
    hold_nobody_up(a, RPC, rpc("service-prune"))
    within("the services of the nodes that are gone are pruned", lambda: a.get("/v1/status")["store"]["entries"] == 200000)


def services_with_many_tags_hold_nobody_up(stage: Stage) -> None:
    a, count = agent(stage, "--dns-addr", f"{IP}:{DNS}", "--dns-domain", "test").start(), 4000 if IS_LONG else 300
    tags = {f"i{i:04}": ["all", *(f"{'t' * 40}-{i}-{k}" for k in range(63))] for i in range(count)}
    a.register(*({"name": "web", "id": name, "port": 80, "tags": own} for name, own in tags.items()))
    a.register({"name": "WEB", "id": "i0100x", "tags": ["all", "loud"]}, {"name": "plain"})
    within("all are listed", lambda: sum(name["instances"] for name in a.get("/v1/services")["services"]) == count + 2)
    names = json.loads(ask(CONSUL, "GET", "/v1/catalog/services")[1], object_pairs_hook=sorted)
    assert names == [("WEB", ["all", "loud"]), ("plain", []), ("web", ["all", *(tag for own in tags.values() for tag in own[1:])])]

    paths = "catalog/services", "health/service/web", "health/service/web?tag=none", "catalog/node/a"
    hold_nobody_up(a, CONSUL, *(get(f"/v1/{path}") for path in paths))
    question = dns_question("none.web.service.test", 1)
    hold_nobody_up(a, DNS, struct.pack("!H", len(question)) + question)

    worst, _ = worst_ping_during(a, lambda: ask(CONSUL, "PUT", "/v1/agent/maintenance?enable=true"))
    assert not any(name["healthy"] for name in a.get("/v1/services")["services"]), "the answer came before all were published"
    report(a, "the maintenance of their node", worst)


def reloads_hold_nobody_up(stage: Stage) -> None:
    def names() -> list[str]:
        return [service["name"] for service in a.get("/v1/services")["services"]]

    file, count = stage.work / "agent.json", 4096 if IS_LONG else 300
    file.write_text(json.dumps({"services": [{"name": "web", "id": f"i{i}", "port": 80, "check": {"ttl": "1h"}} for i in range(count)]}))
    a = agent(stage, "--config-file", str(file)).start()
    within("all are listed", lambda: len(a.get("/v1/services/web")["services"]) == count)
    report(a, "reloads", worst_ping_during(a, lambda: call(pack(Command="reload", Seq=1) * 3))[0])
    check = {"ttl": "1h", "initial": "passing", "deregister_critical_service_after": "1s"}
    file.write_text(json.dumps({"services": [{"name": "db", "check": check}]}))
    a.run("reload")
    within("the new file counts", lambda: names() == ["db"])
    a.run("service fail", "db")
    within("it has expired", lambda: names() == [])
    a.run("reload")
    within("the same file brings it back", lambda: names() == ["db"])


def pruning_many_services_holds_nobody_up(stage: Stage) -> None:
    a, each = agent(stage).start(), 4096 if IS_LONG else 2000
    nodes = [Agent(stage, f"n{i}", 10 + i, "--join", IP).start() for i in range(5 if IS_LONG else 1)]
    for node in nodes:
        node.register(*({"name": "web", "id": f"i{i}"} for i in range(each)))
    within("all are listed", lambda: len(a.get("/v1/services/web")["services"]) == len(nodes) * each)
    for node in nodes:
        node.stop(signal.SIGKILL)
    within("they have failed", lambda: a.run("members").count("failed") == len(nodes))
    clients = [send(stage, RPC, HANDSHAKE + rpc("service-prune", Node=node.name) + pack(Command="end", Seq=2)) for node in nodes]
    report(a, "service-prune", worst_ping_ms(a, []))
    assert all(b"Removed\xcd" + each.to_bytes(2, "big") in read_until(client, b"") for client in clients)
    assert not a.get("/v1/services/web")["services"]


def a_long_list_of_members_comes_in_slices(stage: Stage) -> None:
    a = agent(stage, "--set", "probe_interval_ms=600000", "--items-dir", str(stage.work / "items")).start()
    names = [f"m{i:04}" for i in range(10000 if IS_LONG else 1000)]
    (stage.work / "file").write_text("content")
    a.run("send", str(stage.work / "file"), "--no-wait")
    a.run("event", "deploy")
    gossip(a, (alive(name, 1) for name in random.Random(1).sample(names, len(names))))
    assert sorted(member["name"] for member in a.get("/v1/members")) == ["a", *names]
    assert sorted(member["name"] for member in json.loads(a.run("members", "--format", "json"))["members"]) == ["a", *names]
    assert len(json.loads(a.run("members", "--name", "m01.*", "--format", "json"))["members"]) == 100
    assert sorted(member["name"] for member in json.loads(a.run("kv status", "--format", "json"))["members"]) == names
    assert call(rpc("document", Name="members")).count(b'"incarnation"') == len(names) + 1
    both = call(pack(Command="top", Seq=1))
    assert both.count(b"RoundTrip") == len(names) + 1 and both.rindex(b"RoundTrip") < both.index(b"Unsupported command")

    hold_nobody_up(a, OWN, *map(get, ("/v1/members?health", "/v1/store", "/v1/problems?all", "/v1/timeline", "/readyz")))
    hold_nobody_up(a, CONSUL, *map(get, ("/v1/agent/members", "/v1/catalog/nodes", "/v1/health/state/any")))
    hold_nobody_up(a, RPC, *(pack(Command=command, Seq=1) for command in ("members", "top", "kv-status")),
                   rpc("members-filtered", Name="(.?){99}x"), rpc("problems"), rpc("why"), rpc("document", Name="members"))
    hold_nobody_up(a, RPC, rpc("documents", Name="status"), rpc("spread", Name="file", Items=True), waits_s=2.5)


def a_long_flight_recorder_comes_in_slices(stage: Stage) -> None:
    """The recorder is full, and gets further records while it is read."""
    def joins(numbers: range) -> Iterable[bytes]:
        return (alive(f"m{i:05}", 1) for i in numbers)

    count = 30000 if IS_LONG else 3000
    a = agent(stage, "--set", "probe_interval_ms=600000", "--set", f"recorder_records={count}").start()
    gossip(a, joins(range(count)))
    assert [record["event"] for record in a.get(f"/v1/why/m{count - 1:05}")["records"]] == ["member-join"]
    assert call(pack(Command="top", Seq=1)).count(b"AtMs") == 256
    with ThreadPoolExecutor() as pool:
        more, answers = pool.submit(gossip, a, joins(range(count, count + 2000)), 1), [call(rpc("why"))]
        while not more.done():
            answers.append(call(rpc("why")))
    for answer in answers:
        numbers = [int(number) for number in re.findall(rb"Name\xa6m(\d+)", answer)]
        assert len(numbers) >= count - 2000 and numbers[-1] >= count - 1
        assert numbers[2000:] == list(range(numbers[2000], numbers[-1] + 1)) and numbers == sorted(set(numbers))
    hold_nobody_up(a, RPC, rpc("why"))


def questions_to_all_members_wait_for_their_turn(stage: Stage) -> None:
    """The agent awaits the answers to 30 of these requests at a time."""
    a = agent(stage, "--set", "probe_interval_ms=600000", "--items-dir", str(stage.work / "items")).start()
    (stage.work / "file").write_text("content")
    a.run("send", str(stage.work / "file"), "--no-wait")
    gossip(a, (alive(f"m{i:04}", 1) for i in range(1000)))
    requests = [rpc("item-retry", Name="file")] * 32 + [rpc("spread", Name="file", Items=True)]
    clients = [send(stage, RPC, HANDSHAKE + request + pack(Command="end", Seq=2)) for request in requests]
    clients.pop(-2).close()
    assert all(read_until(client, b"").count(b"silent") == 1001 for client in clients)


def how_an_event_spread_comes_in_slices(stage: Stage) -> None:
    """The test answers for all members but the agent."""
    a = agent(stage, "--set", "probe_interval_ms=600000", "--disable-compression").start()
    names = [f"m{i:04}" for i in range(10000 if IS_LONG else 300)]
    a.run("event", "deploy")
    gossip(a, (alive(name, 7946) for name in names))
    udp = stage.enter_context(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
    udp.bind((PEER, 7946))
    udp.settimeout(PATIENCE_S)
    by_http = stage.enter_context(closing(HTTPConnection(IP, OWN, timeout=PATIENCE_S)))
    by_http.request("GET", "/v1/spread/deploy")
    by_rpc = send(stage, RPC, HANDSHAKE + rpc("spread", Name="deploy") + pack(Command="end", Seq=2))
    packet = b""
    while b"hearsay-spread" not in packet:
        packet = udp.recv(65536)
    readers = [send(stage, OWN, get("/v1/spread/deploy")) for _ in range(READERS // 2)]
    readers += [send(stage, RPC, HANDSHAKE + rpc("spread", Name="deploy")) for _ in range(READERS // 2)]
    ltime, number = (number_behind(packet, key) for key in (b"\xa5LTime", b"\xa2ID"))
    gossip(a, (b"\x08\x05" + pack(LTime=ltime, ID=number, From=name, Flags=0, Payload=encode([1, 0, 1, "a"])) for name in names))
    report(a, "spread", worst_ping_ms(a, readers))
    spread = json.load(by_http.getresponse())  # a slow machine may not have taken all answers in time
    assert spread["heard"] == len(spread["nodes"]) == read_until(by_rpc, b"").count(b"AfterUs")
    assert [node["from"] for node in spread["nodes"] if node["name"] != "a"] == ["a"] * (spread["heard"] - 1)


def streams_of_events_hold_nobody_up(stage: Stage) -> None:
    a, count = agent(stage, "--set", "event_bytes_per_second=100000000").start(), 15000 if IS_LONG else 2000
    call(b"".join(rpc("event", Name=f"e{i}.", Payload="x" * 100) for i in range(count)))
    stream = send(stage, RPC, HANDSHAKE + rpc("stream", Type="user", After=[]))
    a.run("event", "last")
    assert re.findall(rb"e(\d+)\.\xa7Payload", read_until(stream, b"last")) == [b"%d" % i for i in range(count)]
    hold_nobody_up(a, RPC, rpc("stream", Type="user", After=[]), rpc("stream", Type="user:none", After=[]), rpc("monitor", LogLevel="debug"))
    hold_nobody_up(a, OWN, get("/v1/events?since=0"))


def a_large_event_for_many_streams_holds_nobody_up(stage: Stage) -> None:
    a, streams = agent(stage).start(), []
    for _ in range(READERS):
        streams.append(send(stage, RPC, HANDSHAKE + rpc("stream", Type="user") + pack(Command="stats", Seq=2)))
        read_until(streams[-1], b"goroutines")
    send(stage, RPC, HANDSHAKE + rpc("event-large", Name="large", Payload="x" * 1000000))
    worst = ping_ms(a)
    while len(select.select(streams, [], [], 0)[0]) < READERS:
        worst = max(worst, ping_ms(a))
    report(a, "a large event", worst)
    a.run("event", "behind")
    assert read_until(streams[0], b"behind").count(b"x") >= 1000000


def a_list_of_items_holds_nobody_up(stage: Stage) -> None:
    a, count = agent(stage, "--items-dir", str(stage.work / "items")).start(), 1000 if IS_LONG else 30
    call(b"".join(rpc("item-send", Name=f"i{i}", Size=1, Data="x") for i in range(count)))
    assert call(pack(Command="item-list", Seq=1)).count(b"Install") == count
    hold_nobody_up(a, RPC, pack(Command="item-list", Seq=1))


def lists_over_rpc_grow_only_as_fast_as_clients_read(stage: Stage) -> None:
    a = agent(stage).start()
    a.register(*({"name": "web", "id": f"i{i}", "meta": {f"k{k}": "v" * 500 for k in range(6)}} for i in range(4000)))
    within("all are listed", lambda: a.get("/v1/services")["services"][0]["instances"] == 4000)
    readers = [send(stage, RPC, HANDSHAKE + rpc("service-list", Name="web")) for _ in range(100)]  # 1.2 GiB together
    report(a, "lists that nobody reads", worst_ping_ms(a, []))
    assert a.run("members") and peak_mib(a) < 700, peak_mib(a)
    last = send(stage, RPC, HANDSHAKE + rpc("service-list", Name="web") + pack(Command="end", Seq=2))
    for reader in readers[:-30]:
        reader.close()
    report(a, "readers that hang up", worst_ping_ms(a, []))
    assert read_until(last, b"").count(b'"id":') == 4000  # when the others have been cut


def handshakes_of_tls_hold_nobody_up(stage: Stage) -> None:
    key, certificate, context = str(stage.work / "key"), str(stage.work / "certificate"), ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    need("openssl")
    subprocess.run([*"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=a -keyout".split(), key, "-out", certificate], check=True,
                   capture_output=True)
    a, hello = agent(stage, "--http-tls-cert", certificate, "--http-tls-key", key).start(), ssl.MemoryBIO()
    with suppress(ssl.SSLWantReadError):
        context.wrap_bio(ssl.MemoryBIO(), hello, server_hostname="a").do_handshake()
    request, clients = hello.read(), [send(stage, OWN, b"") for _ in range(READERS)]
    for client in clients:
        client.sendall(request)
    report(a, "handshakes", worst_ping_ms(a, clients))
    assert send(stage, OWN, request).recv(1) == b"\x16"


def slow_readers_leave_room_only_for_small_answers(stage: Stage) -> None:
    def read_slowly() -> bytes:
        reader = stage.enter_context(socket.socket())
        reader.settimeout(PATIENCE_S)
        reader.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 536)  # or the kernel would take the whole answer
        reader.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        reader.connect((IP, OWN))
        reader.sendall(get("/v1/kv/large") + get("/v1/kv/small"))
        status = reader.recv(12)[9:]
        if status == b"503":
            read_until(reader, b"small value")  # an answer that was built in vain would end the connection
        return status

    a = agent(stage).start()
    assert ask(OWN, "PUT", "/v1/kv/large", "v" * (1 << 20))[0] == ask(OWN, "PUT", "/v1/kv/small", "small value")[0] == 200
    statuses = enumerate(read_slowly() for _ in range(900))
    count, status = next((count, status) for count, status in statuses if status != b"200")
    assert count > 256 and status == b"503", (count, status)


def an_endless_answer_to_a_check_is_given_up(stage: Stage) -> None:
    chunked = b"Transfer-Encoding: chunked\r\n\r\n"
    answers = [(b"HTTP/1.1 200 OK\r\n" + chunked + b"0\r\n", b"T: " + b"y" * 1000 + b"\r\n"),
               (b"HTTP/1.1 200 OK\r\n" + chunked + b"1;", b"y"),
               (b"HTTP/1.1 302 Found\r\nLocation: /\r\n\r\n", b"y"),
               (b"", b"HTTP/1.1 100 Continue\r\n\r\n")]

    def flood(server: socket.socket, head: bytes, piece: bytes) -> None:
        with server.accept()[0] as client:
            server.close()
            client.recv(9999)
            try:
                client.sendall(head)
                while True:
                    client.sendall(piece * (1000000 // len(piece)))
            except OSError:
                pass

    a = agent(stage).start()
    for port, answer in enumerate(answers, 8080):
        service = threading.Thread(target=flood, args=(socket.create_server((PEER, port)), *answer), daemon=True)
        service.start()
        a.run("service register", f"s{port}", "--http", f"http://{PEER}:{port}/", "--interval", "1s", "--timeout", "500ms")
        within(f"the agent hangs up on {answer[0]!r}", lambda: not service.is_alive())
    assert peak_mib(a) < 100, peak_mib(a)


def many_endless_answers_to_checks_hold_nobody_up(stage: Stage) -> None:
    def flood(server: socket.socket, head: bytes, piece: bytes) -> None:
        clients: list[socket.socket] = []
        with server:
            clients += (server.accept()[0] for _ in range(count))
        for client in clients:
            with suppress(OSError):
                client.sendall(head)
        while clients:
            for client in select.select([], clients, [])[1]:
                try:
                    client.sendall(piece * (65536 // len(piece)))
                except OSError:
                    clients.remove(client)
                    client.close()

    file, count = stage.work / "agent.json", READERS if IS_LONG else 3
    file.write_text("{}")
    a = agent(stage, "--config-file", str(file)).start()
    ok, settings = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n", b"\0\0\0\4\0\0\0\0\0"
    kinds = [("grpc", settings, b"\0\0\0\xee\0\0\0\0\0"), ("http", ok + b"0\r\n", b"T: y\r\n"), ("http", ok + b"1;", b"y"),
             ("http", b"", b"HTTP/1.1 100 Continue\r\n\r\n"), ("tcp", b"", b"y")]
    for port, (kind, head, piece) in enumerate(kinds if IS_LONG else kinds[:1], 8080):
        server = socket.create_server((PEER, port), backlog=count)
        service = threading.Thread(target=flood, args=(server, head, piece), daemon=True)
        service.start()
        check = {kind: f"http://{PEER}:{port}/" if kind == "http" else f"{PEER}:{port}", "interval": "1h", "timeout": "3s" if IS_LONG else "500ms"}
        a.register(*({"name": "web", "id": f"i{i}", "check": check} for i in range(count)))
        worst = 0.0
        while service.is_alive():
            worst = max(worst, ping_ms(a))
            time.sleep(0.002)
        report(a, f"{kind} checks that get {piece!r}", worst)
    if not IS_LONG:
        return
    check = {"script": "yes", "interval": "1h", "timeout": "1s"}
    file.write_text(json.dumps({"services": [{"name": "script", "id": f"s{i}", "check": check} for i in range(count)]}))
    a.run("reload")
    report(a, "scripts", worst_ping_ms(a, [], 4))


play([long_lists_come_whole_and_hold_nobody_up, a_long_catalog_comes_in_slices, the_services_of_many_nodes_hold_nobody_up,
      services_with_many_tags_hold_nobody_up, reloads_hold_nobody_up, pruning_many_services_holds_nobody_up,
      a_long_list_of_members_comes_in_slices, a_long_flight_recorder_comes_in_slices, questions_to_all_members_wait_for_their_turn,
      how_an_event_spread_comes_in_slices, streams_of_events_hold_nobody_up,
      a_large_event_for_many_streams_holds_nobody_up, a_list_of_items_holds_nobody_up, slow_readers_leave_room_only_for_small_answers,
      an_endless_answer_to_a_check_is_given_up, many_endless_answers_to_checks_hold_nobody_up,
      *([a_catalog_of_10000_members_holds_nobody_up, lists_over_rpc_grow_only_as_fast_as_clients_read,
         handshakes_of_tls_hold_nobody_up] if IS_LONG else [])])
