#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Consul's API: the same requests go to Consul and to hearsay, and real clients use it. consul.py PROGRAM [TEST…]
import json
import os
import signal
import subprocess
import threading
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any, Optional

from stage import NET, PATIENCE_S, Agent, Stage, play, within

HERE = Path(__file__).parent
PEERS = Path(subprocess.check_output(["sh", HERE / "../../packaging/peers.sh", "where"], text=True).strip())
CLIENTS = PEERS / "clients"
# What names one process, and what belongs to Connect and to several datacenters.
UNCOMPARED = {"CreateIndex", "ModifyIndex", "ContentHash", "consul", "consul-network-segment", "Proxy", "Connect", "ServiceProxy",
              "ServiceConnect", "TaggedAddresses", "ServiceTaggedAddresses"}


def ask(ip: str, method: str, path: str, body: Any = "", port: int = 8500, **headers: str) -> tuple[int, str]:
    connection = HTTPConnection(ip, port, timeout=PATIENCE_S)
    try:
        connection.request(method, path, body if isinstance(body, str) else json.dumps(body), {k.replace("_", "-"): v for k, v in headers.items()})
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    except ConnectionError:
        return 0, ""
    finally:
        connection.close()


def start(stage: Stage, name: str, number: int, *flags: str) -> Agent:
    return Agent(stage, name, number, "--consul-addr", f"{NET}.{number}", *flags).start()


def run(stage: Stage, *words: Any) -> None:
    with (stage.work / f"{Path(words[0]).name}.log").open("ab") as log:
        process = subprocess.Popen(words, stdout=log, stderr=log, cwd=stage.work)
    stage.callback(lambda: (process.kill(), process.wait()))


def comparable(value: Any, key: Optional[str] = None) -> Any:
    if isinstance(value, dict):
        return {k: comparable(v, k) for k, v in value.items() if k not in UNCOMPARED}
    if isinstance(value, list):
        items = [comparable(item) for item in value]
        return sorted(items, key=lambda item: item["CheckID"]) if items and isinstance(items[0], dict) and "CheckID" in items[0] else items
    if key == "ID" and len(value) == 36:
        return "UUID"
    return {} if key == "Meta" and value is None else "" if value == "no result yet" else value


def answers_equal_consuls(stage: Stage) -> None:
    def outcome(ip: str, method: str, path: str, body: Any) -> tuple[int, Any]:
        status, text = ask(ip, method, "/v1/" + path, body)
        text = text.replace(ip, "IP")
        return status, None if status != 200 else comparable(json.loads(text)) if text and "raw" not in path else text

    def same(method: str, path: str, body: Any = "") -> None:
        if method == "GET":  # Consul's catalog follows its agent after a moment
            try:
                within(path, lambda: outcome(ours, method, path, body) == outcome(theirs, method, path, body))
            except AssertionError:
                pass
        got, wanted = outcome(ours, method, path, body), outcome(theirs, method, path, body)
        assert got == wanted, f"{method} {path}\nhearsay: {got}\nConsul:  {wanted}"

    ours, theirs = start(stage, "n1", 1).ip, f"{NET}.2"
    run(stage, PEERS / "bin/consul", "agent", "-dev", "-node", "n1", "-bind", theirs, "-client", theirs, "-hcl", "disable_update_check=true")
    within("Consul is ready", lambda: "n1" in ask(theirs, "GET", "/v1/catalog/nodes")[1])
    checks = [{"TTL": "1h", "Notes": "n"}, {"TTL": "1h", "Name": "two", "Status": "passing"}, {"CheckID": "own", "TTL": "1h"}]
    for service in [{"Name": "Web_Shop", "ID": "w1", "Port": 80, "Tags": ["a", "B", "x" * 200], "Meta": {"v": "7"}, "Checks": checks},
                    {"name": "db", "address": "10.0.0.5", "port": 5, "check": {"ttl": "1h"}, "Weights": {"Passing": 1, "Warning": 1}},
                    {"Name": "db", "ID": "db2", "Address": "localhost", "Tags": None, "Check": {}, "EnableTagOverride": False},
                    {"Port": 3}, {"Name": "x", "bogus": 3}, "{", ""]:
        same("PUT", "agent/service/register", service)
    reads = """catalog/service/db catalog/service/web_shop?tag=b&tag=a catalog/service/Web_Shop?tag=a&tag=c catalog/service/none catalog/service/
        catalog/nodes catalog/nodes?near=_agent catalog/nodes?near=nobody catalog/nodes?node-meta=a:b catalog/node/n1 catalog/node/none
        catalog/datacenters health/service/db?consistent health/service/db?passing health/service/db?passing=false health/service/db?passing=x
        health/service/db?passing=1
        health/service/Web_Shop?stale&near=n1 health/checks/Web_Shop health/node/n1 health/node/none health/state/critical health/state/any
        health/state/warning agent/services agent/service/db agent/service/none agent/checks catalog/nodes?dc=dc1 catalog/nodes?dc=x
        catalog/nodes?index=x catalog/nodes?wait=x catalog/nodes?stale&consistent agent/check/pass/own agent/service/register nothing""".split()
    for changes in [[], ["check/warn/service:db?note=slow", "check/pass/none", "check/pass/service:w1", "check/pass/service:w1:1"],
                    ["check/pass/service:db", "service/maintenance/db2?enable=true&reason=disk", "service/maintenance/db",
                     "service/maintenance/none?enable=true"],
                    ["service/maintenance/db2?enable=false", "service/deregister/db", "service/deregister/none"]]:
        for change in changes:
            same("PUT", "agent/" + change)
        for path in reads:
            same("GET", path)
    for update in {"Status": "x"}, {"Status": "warning", "Output": "full"}:
        same("PUT", "agent/check/update/own", update)
    same("GET", "agent/checks")
    names = [{k: sorted(v) for k, v in outcome(ip, "GET", "catalog/services", "")[1].items()} for ip in (ours, theirs)]
    assert names[0] == names[1], names
    same("GET", "kv/?keys")
    for key, value in ("a/b", "1"), ("a/c/d", "2"), ("a/c/e", "3"), ("a-", "4"), ("e", ""), ("%C3%A4%20x", "5"), ("", "6"):
        same("PUT", f"kv/{key}", value)
    for gone in "none", "a/b", "", "a/?recurse", "?recurse":
        for path in "a/b e a/b?raw a?recurse a/?keys&separator=/ ?keys&separator=/ ?keys ?recurse z?keys z?recurse z".split() + [""]:
            same("GET", f"kv/{path}")
        same("DELETE", f"kv/{gone}")
    same("GET", "health/service/db")  # the services are still there
    same("PUT", "event/fire/deploy", "v2")
    for path, keys in ("agent/self", lambda self: self["Member"].keys() | self["Config"].keys()), ("agent/members", lambda all: all[0].keys()):
        assert keys(outcome(ours, "GET", path, "")[1]) == keys(outcome(theirs, "GET", path, "")[1])
    assert ask(ours, "GET", "/v1/status/leader") == (200, f'"{ours}:7946"')


def what_cannot_work_is_refused_with_the_reason(stage: Stage) -> None:
    ip = start(stage, "a", 1).ip
    for method, path, body, word in [
        ("PUT", "session/create", "", "consensus"), ("PUT", "kv/k?acquire=s", "v", "consensus"), ("PUT", "kv/k?release=s", "v", "consensus"),
        ("PUT", "kv/k?cas=0", "v", "consensus"), ("DELETE", "kv/k?cas=1", "", "consensus"), ("PUT", "txn", "[]", "consensus"),
        ("PUT", "kv/k?flags=7", "v", "flags"), ("PUT", "kv/_service/a/x", "v", "service"), ("GET", "acl/tokens", "", "ACLs"),
        ("GET", "health/connect/web", "", "mesh"), ("GET", "health/service/web?filter=Node==a", "", "filter"),
        ("GET", "catalog/services?tag=a", "", "'tag'"), ("GET", "catalog/nodes?" + "stale&" * 32 + "filter=x", "", "32 parameters"),
        ("PUT", "event/fire/e?node=a", "", "filters"), ("GET", "catalog/services?ns=team", "", "namespaces"),
        ("PUT", "agent/service/register", {"Name": "x", "Check": {"Args": ["true"], "Interval": "1s"}}, "configuration only"),
        ("PUT", "agent/service/register", {"Name": "x", "Check": {"GRPC": "localhost:1"}}, "'GRPC'"),
        ("PUT", "agent/service/register", {"Name": "x", "Connect": {"Native": True}}, "'Connect'"),
        ("PUT", "agent/service/register", {"Name": "x", "Connect": {"SidecarService": {}}}, "'Connect'"),
        ("PUT", "agent/service/register", {"Name": "x", "Weights": {"Passing": 5}}, "'Weights'"),
    ]:
        status, text = ask(ip, method, "/v1/" + path, body)
        assert status >= 400 and word in text, (path, status, text)
    assert ask(ip, "GET", "/v1/kv/k")[0] == 404 and ask(ip, "GET", "/v1/agent/services") == (200, "{}")
    assert ask(ip, "GET", "/v1/agent/self", Host="elsewhere.test")[0] == ask(ip, "PUT", "/v1/kv/k", Origin="http://elsewhere.test")[0] == 403


def tokens_apply_and_an_agent_that_does_not_know_says_so(stage: Stage) -> None:
    ip = start(stage, "a", 1, "--http-token", "write", "--http-read-token", "read", "--retry-join", f"{NET}.2").ip
    assert ask(ip, "GET", "/v1/agent/self")[0] == ask(ip, "GET", "/v1/agent/self?token=wrong")[0] == 403
    assert ask(ip, "GET", "/v1/agent/self?token=read")[0] == ask(ip, "GET", "/v1/agent/self", Authorization="Bearer read")[0] == 200
    assert [ask(ip, "PUT", "/v1/kv/k", "v", X_Consul_Token=token)[0] for token in ("", "read", "write")] == [403, 403, 200]
    assert ask(ip, "GET", "/v1/health/service/web?token=read")[0] == ask(ip, "GET", "/v1/kv/other?token=read")[0] == 503
    assert ask(ip, "GET", "/v1/status/leader?token=read") == (200, '""')


def consuls_files_load_as_they_are(stage: Stage) -> None:
    folder = stage.work / "consul.d"
    folder.mkdir()
    check = {"id": "c", "name": "Is it there?", "args": ["test", "it's $HOME", "=", "it's $HOME"], "interval": "1s", "notes": "ask us",
             "success_before_passing": 1, "failures_before_critical": 3, "deregister_critical_service_after": "90m"}
    (folder / "a.json").write_text(json.dumps({"service": {"name": "Web_Shop", "port": 80, "token": "hidden", "check": check}}))
    (folder / "b.json").write_text(json.dumps({"services": [{"Name": "db", "enable_tag_override": False, "weights": {"passing": 1}}]}))
    a = start(stage, "a", 1, "--config-dir", str(folder))
    within("it passes", lambda: "ask us" in ask(a.ip, "GET", "/v1/health/service/Web_Shop?passing")[1])
    assert "no effect here: 'token'" in a.log.read_text() and "hidden" not in a.log.read_text()
    (folder / "c.json").write_text(json.dumps({"service": {"Name": "by_command"}}))
    a.run("service register", "--file", str(folder / "c.json"))
    assert list(json.loads(ask(a.ip, "GET", "/v1/catalog/services")[1])) == ["Web_Shop", "by_command", "db"]


def clients_follow_a_service_on_another_agent(stage: Stage) -> None:
    class Page(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\nhello")

    def consul(agent: Agent, *words: str) -> str:
        variables = {**os.environ, "CONSUL_HTTP_ADDR": f"{agent.ip}:8500"}
        done = subprocess.run([PEERS / "bin/consul", *words], env=variables, capture_output=True, text=True)
        return done.stdout + done.stderr

    def is_routed() -> bool:
        return ask(b.ip, "GET", "/", port=8000, Host="web.test") == (200, "hello")

    def targets() -> str:
        return ask(b.ip, "GET", "/api/v1/targets", port=9090)[1]

    a = start(stage, "a", 1)
    b = start(stage, "b", 2, "--join", a.ip)
    server = stage.enter_context(HTTPServer((a.ip, 8081), Page))
    threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    stage.callback(server.shutdown)
    file = stage.work / "web.json"
    file.write_text(json.dumps({"service": {"name": "web_shop", "port": 8081, "check": {"http": f"http://{a.ip}:8081/", "interval": "1s"},
                                            "tags": ["traefik.http.routers.shop.rule=Host(`web.test`) || Host(`www.web.test`)"]}}))
    assert "Registered" in consul(a, "services", "register", str(file))
    within("the other agent lists it", lambda: "web_shop" in consul(b, "catalog", "services"))
    discovery = {"server": f"{b.ip}:8500", "refresh_interval": "1s"}
    (stage.work / "p.yml").write_text(json.dumps({"scrape_configs": [{"job_name": "j", "consul_sd_configs": [discovery]}]}))
    run(stage, CLIENTS / "bin/prometheus", "--config.file=p.yml", f"--web.listen-address={b.ip}:9090")
    run(stage, CLIENTS / "bin/traefik", "--global.checknewversion=false", f"--entrypoints.web.address={b.ip}:8000",
        f"--providers.consulcatalog.endpoint.address={b.ip}:8500", "--providers.consulcatalog.watch=true",
        "--providers.providersthrottleduration=100ms")
    assert consul(b, "members").count("alive") == 2 and a.ip in consul(b, "catalog", "nodes", "-detailed")
    consul(a, "kv", "put", "old/key", "value")
    (stage.work / "export.json").write_text(consul(a, "kv", "export", "old/").replace("old/", "new/"))
    consul(b, "kv", "import", f"@{stage.work}/export.json")
    assert consul(b, "kv", "get", "-recurse", "new") == "new/key:value\n"
    assert "not supported" in consul(b, "lock", "job", "true")
    subprocess.run([CLIENTS / "bin/node", HERE / "consul_client.js", b.ip], env={**os.environ, "NODE_PATH": f"{CLIENTS}/node_modules"}, check=True)
    within("Traefik routes to it", is_routed)
    within("Prometheus has the target", lambda: f'"__address__":"{a.ip}:8081"' in targets())
    assert "enabled" in consul(a, "maint", "-enable", "-service", "web_shop")
    within("Traefik drops it in maintenance", lambda: not is_routed())
    consul(a, "maint", "-disable", "-service", "web_shop")
    within("Traefik routes to it again", is_routed)
    a.stop(signal.SIGKILL)
    within("Traefik drops it with its node", lambda: not is_routed())
    assert "not live" in ask(b.ip, "GET", "/v1/health/state/critical")[1]


if not (CLIENTS / "node_modules/consul").exists():
    print("skipped: Consul and its clients are not installed (./dev setup, with micromamba)")
    raise SystemExit(77)
play([answers_equal_consuls, what_cannot_work_is_refused_with_the_reason, tokens_apply_and_an_agent_that_does_not_know_says_so,
      consuls_files_load_as_they_are, clients_follow_a_service_on_another_agent])
