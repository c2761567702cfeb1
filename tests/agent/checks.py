#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Checks speak HTTP and HTTPS, and health stays true while the host is in trouble. checks.py PROGRAM [TEST…]
import json
import resource
import shutil
import signal
import socket
import ssl
import subprocess
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, Optional

from stage import NET, Agent, Stage, play, within

SAMPLES = Path(__file__).parent / "samples"


def shown(agent: Agent, name: str) -> dict[str, Any]:
    return next(iter(agent.get(f"/v1/services/{name}")["services"]), {})


def dig(*words: str) -> str:
    return subprocess.check_output(["dig", f"@{NET}.1", "-p", "8600", *words], text=True)


class Page(BaseHTTPRequestHandler):
    """Tells what it was asked. /to/URL redirects."""

    def answer(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        self.send_response(302 if self.path.startswith("/to/") or self.path == "/loop" else 200)
        self.send_header("Location", self.path.removeprefix("/to/"))
        self.end_headers()
        host = self.headers["Host"].split(":")[0]
        self.wfile.write(f"{self.command} {self.path} {host} {self.headers['Authorization']} {self.headers['X-Key']} [{body}]".encode())

    do_GET = do_POST = do_HEAD = answer

    def log_message(self, *_: Any) -> None:
        pass


def serve(stage: Stage, number: int, pem: Optional[Path] = None) -> str:
    server = stage.enter_context(ThreadingHTTPServer((f"{NET}.{number}", 0), Page))
    if pem is not None:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(pem)
        server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    stage.callback(server.shutdown)
    return f"{NET}.{number}:{server.server_port}"


def requests_are_as_defined(stage: Stage) -> None:
    pem = stage.work / "web.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=web.test",
                    "-addext", "subjectAltName=DNS:web.test", "-keyout", pem, "-out", pem], check=True, capture_output=True)
    plain, other, secret = serve(stage, 8), serve(stage, 9), serve(stage, 8, pem)
    a = Agent(stage, "a", 1).start(SSL_CERT_FILE=str(pem), http_proxy=f"http://{NET}.9:1")
    assert "libcurl" not in Path(f"/proc/{a.process.pid}/maps").read_text()
    key = {"header": {"X-Key": ["k"]}}
    cases = [
        ({"http": f"http://probe:op%40n@{plain}/h"}, "passing", "Basic cHJvYmU6b3BAbg=="),
        ({"http": f"http://{plain}", "method": "POST", "body": "{}", **key}, "passing", f"POST / {NET}.8 None k [{{}}]"),
        ({"http": f"http://{plain}", "header": {"Host": "shop.test"}}, "passing", "GET / shop.test"),
        ({"http": f"http://{plain}", "method": "HEAD"}, "passing", "200 OK"),
        ({"http": f"https://{secret}", "tls_server_name": "web.test"}, "passing", f"GET / {NET}.8"),
        ({"http": f"https://{secret}", "tls_skip_verify": True}, "passing", "200 OK"),
        ({"http": f"https://probe:hidden@{secret}"}, "critical", "certificate"),
        ({"http": f"https://{plain}"}, "critical", "no answer"),
        ({"http": f"http://{plain}/to//there", **key}, "passing", f"GET /there {NET}.8 None k"),
        ({"http": f"http://u:p@{plain}/to/http://{other}/there", **key}, "passing", f"GET /there {NET}.9 None None"),
        ({"http": f"http://{plain}/to//there", "disable_redirects": True}, "critical", "302"),
        ({"http": f"http://{plain}/to/ftp://{other}/"}, "critical", "cannot follow"),
        ({"http": f"http://{plain}/loop"}, "critical", "302"),
    ]
    a.register(*({"name": f"s{i}", "check": check} for i, (check, _, _) in enumerate(cases)))
    a.run("service register", "flags", "--http", f"https://{secret}", "--tls-skip-verify", "--method", "POST", "--header", "X-Key: k", "--body", "b")
    for name, (check, state, output) in [*((f"s{i}", case) for i, case in enumerate(cases)), ("flags", ({}, "passing", "None k [b]"))]:
        within(f"{check} has a result", lambda: shown(a, name).get("output", "no result yet") != "no result yet")
        assert shown(a, name)["state"] == state and output in shown(a, name)["output"], (check, shown(a, name))
    assert "hidden" not in a.log.read_text() + json.dumps(a.get("/v1/services?node=a"))
    refused = a.call("service register", "x", "--http", f"http://{plain}", "--header", "X: a\r\nY: b")
    assert "one line of text" in refused.stderr


def health_spreads_while_the_disk_fails(stage: Stage) -> None:
    a = Agent(stage, "a", 1).start()
    b = Agent(stage, "b", 2, "--data-dir", str(stage.work / "b"), "--join", a.ip).start()
    for agent in a, b:
        agent.register({"name": f"on-{agent.name}", "check": {"ttl": "1h", "status": "passing"}})
    within("both know both", lambda: shown(a, "on-b").get("healthy") and shown(b, "on-a").get("healthy"))
    resource.prlimit(b.process.pid, resource.RLIMIT_FSIZE, (1, resource.RLIM_INFINITY))
    assert b.call("kv put", "k", "v").returncode != 0
    for agent in a, b:
        agent.run("service fail", f"on-{agent.name}")
    within("both know that both are down", lambda: not shown(a, "on-b")["healthy"] and not shown(b, "on-a")["healthy"])
    a.register({"name": "new"})
    a.run("service deregister", "on-a")
    within("b knows what came and went", lambda: shown(b, "new") and not shown(b, "on-a"))
    b.stop(signal.SIGKILL)
    b.start()
    within("b has it again after a restart", lambda: shown(b, "new") and not shown(b, "on-a"))


def health_spreads_while_the_clock_is_wrong(stage: Stage) -> None:
    library = subprocess.check_output(["faketime", "now", "printenv", "LD_PRELOAD"], text=True).strip()
    offset = stage.work / "offset"
    offset.write_text("+0")
    a = Agent(stage, "a", 1).start()
    Agent(stage, "b", 2, "--join", a.ip).start()
    c = Agent(stage, "c", 3, "--join", a.ip).start(LD_PRELOAD=library, FAKETIME_TIMESTAMP_FILE=str(offset), FAKETIME_CACHE_DURATION="1",
                                                   DONT_FAKE_MONOTONIC="1", ASAN_OPTIONS="verify_asan_link_order=0")
    c.register({"name": "db", "check": {"ttl": "1h", "status": "passing"}})
    within("it is known", lambda: shown(a, "db").get("healthy"))
    offset.write_text("-7200")
    within("c refuses writes", lambda: "clock" in c.call("kv put", "k", "v").stderr)
    c.run("service fail", "db")
    within("it is known to be down", lambda: not shown(a, "db")["healthy"])


def health_spreads_while_the_store_is_full(stage: Stage) -> None:
    a = Agent(stage, "a", 1, "--set", "store_bytes_max_mib=1").start()
    a.register({"name": "db", "check": {"ttl": "1h", "status": "passing"}})
    for size in (2**i for i in range(19, 5, -1)):
        (stage.work / "value").write_bytes(b"x" * size)
        a.call("kv put", f"k{size}", "--file", str(stage.work / "value"))
    assert a.call("kv put", "more", "x" * 200).returncode != 0
    a.run("service fail", "db", "--note", "long " * 80)
    within("it is down", lambda: not shown(a, "db")["healthy"])


def checks_that_run_late_are_a_problem(stage: Stage) -> None:
    silent = stage.enter_context(socket.create_server((f"{NET}.8", 0), backlog=1024))
    a = Agent(stage, "a", 1).start()
    check = {"http": f"https://{NET}.8:{silent.getsockname()[1]}", "timeout": "10m"}
    a.register(*({"name": f"s{i}", "checks": [check] * 16} for i in range(20)))
    within("it says so", lambda: "checks-late" in json.dumps(a.get("/v1/problems")))


def hung_scripts_delay_no_other_check(stage: Stage) -> None:
    down, config = stage.work / "down", stage.work / "services.json"
    hung = [{"name": f"hung{i}", "check": {"args": ["sleep", "600"], "timeout": "10m"}} for i in range(48)]
    config.write_text(json.dumps({"services": hung, "service": {"name": "db", "check": {"script": f"[ ! -e {down} ] || exit 2", "interval": "200ms"}}}))
    a = Agent(stage, "a", 1, "--config-file", str(config)).start()
    children = Path(f"/proc/{a.process.pid}/task/{a.process.pid}/children")
    within("all hang", lambda: len(children.read_text().split()) >= len(hung))
    within("it passes", lambda: shown(a, "db")["healthy"])
    down.touch()
    within("it fails", lambda: not shown(a, "db")["healthy"])
    a.stop()


def a_new_reason_shows_but_floods_nobody(stage: Stage) -> None:
    a = Agent(stage, "a", 1).start()
    a.register({"name": "job", "check": {"ttl": "1h"}})
    began, reasons = time.monotonic(), set()
    for i in range(20):
        a.run("service fail", "job", "--note", f"reason {i}")
        reasons.add(shown(a, "job")["output"])
    assert len(reasons) <= 2 + (time.monotonic() - began) / 2
    within("the last reason shows", lambda: shown(a, "job")["output"] == "reason 19")


def addresses_mean_the_same_to_everybody(stage: Stage) -> None:
    a = Agent(stage, "a", 1, "--dns-addr", f"{NET}.1").start()
    a.register({"name": "any4", "address": "0.0.0.0"}, {"name": "any6", "address": "::"}, {"name": "My_db", "address": "localhost", "port": 5})
    assert dig("+short", "any4.service.hearsay") == dig("+short", "any6.service.hearsay") == f"{a.ip}\n"
    within("the name is resolved", lambda: dig("+short", "my_DB.service.hearsay") == "127.0.0.1\n")
    assert dig("+short", "SRV", "_my_db._tcp.service.hearsay") == "1 1 5 7f000001.addr.hearsay.\n"
    assert (shown(a, "my_db")["name"], shown(a, "my_db")["host"]) == ("My_db", "localhost")
    assert dig("+short", "-x", a.ip) == "a.node.hearsay.\n" and "REFUSED" in dig("-x", f"{NET}.77")


def an_agent_that_has_not_joined_denies_no_node(stage: Stage) -> None:
    Agent(stage, "a", 1, "--dns-addr", f"{NET}.1", "--retry-join", f"{NET}.2", "--retry-interval", "1s").start()
    assert "SERVFAIL" in dig("b.node.hearsay")
    Agent(stage, "b", 2).start()
    within("it knows", lambda: f"{NET}.2" in dig("b.node.hearsay") and "NXDOMAIN" in dig("c.node.hearsay"))


def the_stored_sample_opens(stage: Stage) -> None:
    shutil.copytree(SAMPLES / "services-3", stage.work / "a")
    a = Agent(stage, "a", 1, "--data-dir", str(stage.work / "a")).start()
    assert (shown(a, "web_shop")["name"], shown(a, "web_shop")["host"], shown(a, "web_shop")["address"]) == ("Web_Shop", "localhost", "127.0.0.1")
    assert [check["name"] for check in json.loads(a.run("service checks", "--format", "json"))["services"][0]["checks"]] == ["ttl", "second"]


if not all(map(shutil.which, ["dig", "faketime", "openssl"])):
    print("skipped: dig, faketime or openssl is not installed")
    raise SystemExit(77)
play([requests_are_as_defined, health_spreads_while_the_disk_fails, health_spreads_while_the_clock_is_wrong, hung_scripts_delay_no_other_check,
      health_spreads_while_the_store_is_full, checks_that_run_late_are_a_problem,
      a_new_reason_shows_but_floods_nobody, addresses_mean_the_same_to_everybody, an_agent_that_has_not_joined_denies_no_node,
      the_stored_sample_opens])
