#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Catalogs of extreme shapes, and changes of all services of a node at once: lists stay right, and a ping waits for at most 50 ms of CPU time.
# With HEARSAY_LONG a catalog has 200,000 instances, and a node 4,096 services. many_services.py PROGRAM [TEST…]
import json
import signal
import socket
import struct
import sys
from contextlib import closing
from http.client import HTTPConnection
from typing import Any, Callable

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from clients import CONSUL, DNS, HANDSHAKE, IP, OWN, PEER, RPC, agent, ask, dns_question, get, pack, read_until, rpc, send
from pings import (IS_LONG, SENDER, alive, call, cpu_ms, gossip, hold_nobody_up, read_the_catalog, report, worst_ping_during,
                   worst_ping_ms)
from stage import PATIENCE_S, Agent, Stage, play, within
from store_wire import store_push

NODES = [f"m{n:04}" for n in range(10000 if IS_LONG else 100)]
IDS = [f"i{i:02}" for i in range(20)]
OWN_SERVICES = 4096 if IS_LONG else 500


def with_catalog(stage: Stage, value: Callable[[str, str], bytes], nodes: list[str] = NODES, ids: list[str] = IDS) -> Agent:
    a = agent(stage, "--dns-addr", f"{IP}:{DNS}", "--dns-domain", "test", "--set", "probe_interval_ms=600000").start()
    gossip(a, (alive(node, SENDER if node == nodes[0] else 1) for node in nodes))
    gossip(a, (store_push(node, {f"_service/{node}/{i}".encode(): value(node, i) for i in ids}) for node in nodes), at_once=2)
    within("it waits for no other store", lambda: ask(CONSUL, "GET", "/v1/catalog/service/none")[0] == 200)
    return a


def consul(path: str) -> Any:
    return json.loads(ask(CONSUL, "GET", f"/v1/{path}")[1])


def ask_for_a_missing_tag(a: Agent) -> None:
    question = dns_question("none.web.service.test", 1)
    hold_nobody_up(a, DNS, struct.pack("!H", len(question)) + question)
    hold_nobody_up(a, CONSUL, get(f"/v1/health/service/web?{'tag=last&' * 30}tag=none"))
    hold_nobody_up(a, OWN, get("/v1/services/web?tag=none&watch"))


def each_instance_has_a_name_of_its_own(stage: Stage) -> None:
    """All are down: the first half for maintenance, which is no problem."""
    def down() -> set[str]:
        return {problem["about"] for problem in a.get("/v1/problems")["problems"] if problem["id"] == "service-down"}

    a = with_catalog(stage, lambda node, i: pack(name=f"{i}-{node[::-1]}", state=3 if node < NODES[len(NODES) // 2] else 2))
    names = sorted(f"{i}-{node[::-1]}" for node in NODES for i in IDS)
    assert [service["name"] for service in a.get("/v1/services")["services"]] == list(consul("catalog/services")) == names
    assert b"hearsay_services_down %d\n" % len(names) in ask(OWN, "GET", "/metrics")[1]
    within("the list of problems is full", lambda: len(down()) == 17)
    listed = down()
    gossip(a, [store_push(NODES[0], {f"_service/{NODES[0]}/{i}".encode(): pack(name=i, state=2) for i in IDS})], at_once=1)
    assert down() == listed, "further outages have ended problems that go on"
    hold_nobody_up(a, OWN, get("/readyz"))
    if IS_LONG:
        read_the_catalog(stage, a, NODES[50])


def one_service_has_all_instances(stage: Stage) -> None:
    a = with_catalog(stage, lambda node, i: pack(name="web", port=1 + int(node[-2:] + i[1:]), tags=[i, "last"], state=int(i == "i07")))
    everywhere = [(node, i) for node in NODES for i in IDS]
    assert a.get("/v1/services")["services"] == [{"name": "web", "instances": len(everywhere), "healthy": len(everywhere), "warning": len(NODES)}]
    assert [(row["Node"], row["ServiceID"]) for row in consul("catalog/service/web")] == everywhere
    a.register({"name": "web", "id": "here"})
    report(a, "a new order", worst_ping_during(a, lambda: a.get("/v1/services/web?tag=none"))[0])
    assert [(row["node"], row["id"]) for row in a.get("/v1/services/web")["services"]] == [("a", "here"), *everywhere]
    if IS_LONG:
        ask_for_a_missing_tag(a)
        read_the_catalog(stage, a, NODES[50])


def each_member_has_the_most_tags(stage: Stage) -> None:
    tags = b"\xdc\0\x40" + b"".join(b"\xa4%04d" % k for k in range(63)) + b"\xa4last"
    a = with_catalog(stage, lambda *_: pack(name="web", port=80, tags=[])[:-1] + tags, ids=["web"])
    assert len(consul("catalog/services")["web"]) == 64
    ask_for_a_missing_tag(a)


def a_list_has_each_instance_once_while_all_change(stage: Stage) -> None:
    """The list is longer than the kernel's buffers, so most of it is written after the change."""
    def value(port: int) -> bytes:
        return pack(name="web", port=port, meta={f"k{k}": '"' * 500 for k in range(7)})

    nodes, ids = sorted(NODES[:98] + ["m0050/i02", "m0050-b"]), IDS[:15]
    a = with_catalog(stage, lambda *_: value(1), nodes, ids)
    client = stage.enter_context(closing(HTTPConnection(IP, CONSUL, timeout=PATIENCE_S)))
    client.request("GET", "/v1/catalog/service/web")
    answer = client.getresponse()
    gossip(a, (store_push(node, {f"_service/{node}/{i}".encode(): pack(name="web", port=2) for i in ids}) for node in nodes), at_once=5)
    rows = json.load(answer)
    assert [(row["Node"], row["ServiceID"]) for row in rows] == [(node, i) for node in nodes for i in ids]
    assert rows[0]["ServicePort"] == 1 and rows[-1]["ServicePort"] == 2
    assert list(consul("catalog/node/m0050")["Services"]) == ids == [row["id"] for row in a.get("/v1/services?node=m0050")["services"]]


def odd_ids_from_other_members_end_no_list(stage: Stage) -> None:
    ids = ["a", "b\0c", "b\0d", "c" * 400, "z"]
    a = with_catalog(stage, lambda *_: pack(name="web", state=2), NODES[:2], ids)
    assert [row["id"] for row in a.get("/v1/services/web")["services"]] == ids * 2
    assert [check["ServiceID"] for check in consul("health/state/critical")] == ids * 2
    assert a.get(f"/v1/services/{'w' * 600}")["services"] == a.get(f"/v1/services?node={'m' * 600}")["services"] == []


def rpc_builds_no_long_list_for_a_client_that_is_gone(stage: Stage) -> None:
    def request() -> socket.socket:
        client = send(stage, RPC, HANDSHAKE)
        read_until(client, b"Seq\1")
        client.sendall(rpc("service-list", Name="web"))
        return client

    a = with_catalog(stage, lambda *_: pack(name="web", meta={f"k{k}": '"' * 500 for k in range(7)}), NODES[:100], IDS[:15])
    began = cpu_ms(a)
    whole = read_until(request(), b"]}\n")
    one = cpu_ms(a) - began
    for _ in range(30):
        request().close()
    last = request()
    last.shutdown(socket.SHUT_WR)  # it still reads
    assert read_until(last, b"]}\n") == whole
    worst_ping_ms(a, [])
    assert cpu_ms(a) - began < 12 * one, (cpu_ms(a) - began, one)


def counts(a: Agent) -> dict[str, tuple[int, int]]:
    return {service["name"]: (service["instances"], service["healthy"]) for service in a.get("/v1/services")["services"]}


def services(name: str, first: int = 0, **more: Any) -> list[dict[str, Any]]:
    return [{"name": name, "id": f"i{first + i}", "port": 80, **more} for i in range(OWN_SERVICES)]


def a_reload_changes_all_services(stage: Stage) -> None:
    file = stage.work / "agent.json"
    file.write_text("{}")
    a = agent(stage, "--config-file", str(file), "--data-dir", str(stage.work / "data")).start()
    check = {"ttl": "1h", "initial": "passing"}
    for verb, wanted in (("adds", services("a", check=check, address="localhost")), ("changes", services("b", check=check)),
                         ("replaces", services("c", OWN_SERVICES, check=check)), ("removes", [])):
        file.write_text(json.dumps({"services": wanted}))
        worst, _ = worst_ping_during(a, lambda: a.run("reload"))
        published = {name: instances for name, (instances, _) in counts(a).items()}
        assert published == {service["name"]: OWN_SERVICES for service in wanted}, "the answer came before the change"
        within("their host name is resolved", lambda: all(healthy == OWN_SERVICES for _, healthy in counts(a).values()))
        report(a, f"a reload that {verb} all services", max(worst, worst_ping_ms(a, [], 3 * IS_LONG)))
    file.write_text(json.dumps({"services": services("d")}))
    send(stage, RPC, HANDSHAKE + pack(Command="reload", Seq=1))
    within("the reload has begun", lambda: counts(a), pause_s=0.0001)
    a.stop()  # in the middle of the reload
    assert counts(a.start()) == {"d": (OWN_SERVICES, OWN_SERVICES)}


def all_services_fail_together(stage: Stage) -> None:
    def change(what: str, action: Callable[[], object], healthy: int) -> None:
        def act() -> None:
            action()
            within(what, lambda: counts(a) == ({} if healthy < 0 else {"web": (OWN_SERVICES, healthy)}))
        report(a, what, max(worst_ping_during(a, act)[0], worst_ping_ms(a, [], 3 * IS_LONG)))

    a = agent(stage, "--data-dir", str(stage.work / "data")).start()
    check = {"id": "shared", "ttl": "8s" if IS_LONG else "1h"}
    change("their registration", lambda: a.register(*services("web", check=check)), 0)
    change("one heartbeat for all", lambda: ask(CONSUL, "PUT", "/v1/agent/check/pass/shared"), OWN_SERVICES)
    change("its end", lambda: IS_LONG or ask(CONSUL, "PUT", "/v1/agent/check/fail/shared"), 0)
    change("the removal of their check", lambda: ask(CONSUL, "PUT", "/v1/agent/check/deregister/shared"), OWN_SERVICES)
    check = {"tcp": f"{PEER}:1", "interval": "1s", "deregister_critical_service_after": "1s"}
    change("their expiry", lambda: a.register(*services("web", check=check)), -1)
    assert b"web" not in call(pack(Command="service-checks", Seq=1))


def results_survive_changes_while_their_file_is_written(stage: Stage) -> None:
    """The file takes many slices, and all services are replaced meanwhile."""
    def all_checks() -> list[tuple[str, str]]:
        return [(check["Status"], check["Output"]) for check in consul("agent/checks").values()]

    a, count = agent(stage, "--data-dir", str(stage.work / "data")).start(), 300
    checks = [{"name": f"c{k}", "ttl": f"{60 + k}m"} for k in range(16)]
    a.register(*services("web", checks=checks)[:count])
    for how in signal.SIGKILL, signal.SIGTERM:
        call(b"".join(rpc("service-report", ID=f"i{i}", Check=f"c{k}", Output=how.name) for i in range(count) for k in range(16)))
        again = (service for port in range(1, 5) for service in services("web", checks=checks, port=port)[:count][::(-1) ** port])
        call(b"".join(rpc("service-register", Definition=json.dumps(service), More=True) for service in again))
        a.register({"name": how.name})  # waits for the disk
        a.stop(how)
        a.start()
        assert all_checks() == [("passing", how.name)] * count * 16


def a_node_has_the_most_checks(stage: Stage) -> None:
    a = agent(stage, "--data-dir", str(stage.work / "data")).start()
    for check in {"ttl": "3s", "initial": "passing"}, {"tcp": f"{PEER}:1", "interval": "1s"}:
        worst, _ = worst_ping_during(a, lambda: a.register(*services("web", checks=[{"name": f"c{k}", **check} for k in range(16)])))
        report(a, f"65,536 checks like {check}", max(worst, worst_ping_ms(a, [send(stage, OWN, b"")], 10)))
        within("all have failed", lambda: counts(a) == {"web": (OWN_SERVICES, 0)})


play([each_instance_has_a_name_of_its_own, one_service_has_all_instances, a_list_has_each_instance_once_while_all_change,
      rpc_builds_no_long_list_for_a_client_that_is_gone, a_reload_changes_all_services, all_services_fail_together,
      odd_ids_from_other_members_end_no_list, results_survive_changes_while_their_file_is_written,
      *([each_member_has_the_most_tags, a_node_has_the_most_checks] if IS_LONG else [])])
