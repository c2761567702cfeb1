#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Checks speak HTTP and HTTPS, and health stays true while the host is in trouble. checks.py PROGRAM [TEST…]
import ctypes
import json
import os
import resource
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import sys
import threading
import time
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, Optional

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import NET, Agent, Stage, play, within
from wrong_clock import clock_in, set_clock

SAMPLES = Path(__file__).parent / "../samples"


def shown(agent: Agent, name: str) -> dict[str, Any]:
    return next(iter(agent.get(f"/v1/services/{name}")["services"]), {})


def dig(*words: str) -> str:
    return subprocess.check_output(["dig", f"@{NET}.1", "-p", "8600", *words], text=True)


class Page(BaseHTTPRequestHandler):
    """Tells what it was asked. /to/URL redirects."""
    wbufsize = -1  # one write, because a check does not wait long for the body

    def answer(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        self.send_response(302 if self.path.startswith("/to/") or self.path == "/loop" else 200)
        self.send_header("Location", self.path.removeprefix("/to/"))
        host = self.headers["Host"].split(":")[0]
        told = f"{self.command} {self.path} {host} {self.headers['Authorization']} {self.headers['X-Key']} [{body}] {self.headers['Content-Type']}"
        self.send_header("Content-Length", str(len(told.encode())))  # Python closes TLS without notice, which newer libcurl calls a broken answer
        self.end_headers()
        self.wfile.write(told.encode())

    do_GET = do_POST = do_HEAD = answer

    def log_message(self, *_: Any) -> None:
        pass


class Lasting(BaseHTTPRequestHandler):
    """Keeps connections open. The server at .9 is ill."""
    protocol_version = "HTTP/1.1"
    requests: list[socket.socket] = []

    def do_GET(self) -> None:
        self.wfile.write(b"HTTP/1.1 %d X\r\nContent-Length: 0\r\n\r\n" % (500 if self.connection.getsockname()[0].endswith(".9") else 200))
        self.requests.append(self.connection)


def certificate(stage: Stage) -> Path:
    pem = stage.work / "web.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=web.test",
                    "-addext", "subjectAltName=DNS:web.test", "-keyout", pem, "-out", pem], check=True, capture_output=True)
    return pem


def listen(stage: Stage, number: int, pem: Optional[Path], port: int, page: type[BaseHTTPRequestHandler]) -> ThreadingHTTPServer:
    server = stage.enter_context(ThreadingHTTPServer((f"{NET}.{number}", port), page))
    server.socket.listen(128)
    if pem is not None:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(pem)
        server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    stage.callback(server.shutdown)
    return server


def serve(stage: Stage, number: int, pem: Optional[Path] = None) -> str:
    return f"{NET}.{number}:{listen(stage, number, pem, 0, Page).server_port}"


def requests_are_as_defined(stage: Stage) -> None:
    pem = certificate(stage)
    plain, other, other_port, secret = serve(stage, 8), serve(stage, 9), serve(stage, 8), serve(stage, 8, pem)
    a = Agent(stage, "a", 1).start(SSL_CERT_FILE=str(pem), http_proxy=f"http://{NET}.9:1")
    assert "libcurl" not in Path(f"/proc/{a.process.pid}/maps").read_text()
    key = {"header": {"X-Key": ["k"]}}
    cases = [
        ({"http": f"http://probe:op%40n@{plain}/h"}, "passing", "Basic cHJvYmU6b3BAbg=="),
        ({"http": f"http://{plain}", "method": "POST", "body": "{}", **key}, "passing", f"POST / {NET}.8 None k [{{}}] None"),
        ({"http": f"http://{plain}", "method": "POST", "header": {"content-type": "a/b"}}, "passing", "[] a/b"),
        ({"http": f"http://[{plain.replace(':', ']:')}/a/../b \u00e4?q=%2f"}, "passing", f"GET /a/../b%20%C3%A4?q=%2f {NET}.8"),
        ({"http": f"https://u:p@{secret}/to//there", "tls_server_name": "web.test", **key}, "passing", f"GET /there {NET}.8 Basic dTpw k"),
        ({"http": f"https://{secret}/to/https://web.test/there", "tls_server_name": "web.test"}, "passing", f"GET /there {NET}.8"),
        ({"http": f"http://{plain}/to/http://shop.test/there", "header": {"Host": "shop.test"}}, "passing", "GET /there shop.test"),
        ({"http": f"http://{plain}", "header": {"Host": "shop.test"}}, "passing", "GET / shop.test"),
        ({"http": f"http://{plain}", "method": "HEAD"}, "passing", "200 OK"),
        ({"http": f"https://{secret}", "tls_server_name": "web.test"}, "passing", f"GET / {NET}.8"),
        ({"http": f"https://{secret}", "tls_skip_verify": True}, "passing", "200 OK"),
        ({"http": f"https://probe:hidden@{secret}"}, "critical", "certificate"),
        ({"http": f"https://{plain}"}, "critical", "no answer"),
        ({"http": f"http://{plain}/to//there", **key}, "passing", f"GET /there {NET}.8 None k"),
        ({"http": f"http://u:p@{plain}/to/http://{other}/there", **key}, "passing", f"GET /there {NET}.9 None None"),
        ({"http": f"http://u:p@{plain}/to//to//there"}, "passing", f"GET /there {NET}.8 Basic dTpw"),
        ({"http": f"http://u:p@{plain}/to/http://{plain}/there"}, "passing", f"GET /there {NET}.8 Basic dTpw"),
        ({"http": f"http://u:p@{plain}/to///{other}/there"}, "passing", f"GET /there {NET}.9 None"),
        ({"http": f"http://u:p@{plain}/to/http://{other_port}/there"}, "passing", f"GET /there {NET}.8 None"),
        ({"http": f"http://u:p@{plain}/to/http://{other}/to//there"}, "passing", f"GET /there {NET}.9 None"),
        ({"http": f"https://u:p@{secret}/to/http://{plain}/there", "tls_skip_verify": True}, "passing", f"GET /there {NET}.8 None"),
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


def many_https_checks_keep_their_connections(stage: Stage) -> None:
    def healthy() -> set[str]:
        return {one["id"] for one in a.get("/v1/services/web?healthy")["services"]}

    pem = certificate(stage)
    well, _ = (listen(stage, number, pem, 8443, Lasting) for number in (8, 9))
    a = Agent(stage, "a", 1).start(SSL_CERT_FILE=str(pem))
    check = {"tls_server_name": "web.test", "interval": "500ms", "timeout": "10m"}
    a.register(*({"name": "web", "id": f"s{i}", "check": {"http": f"https://{NET}.{8 + i % 2}:8443", **check}} for i in range(40)))
    within("each has asked its own server", lambda: healthy() == {f"s{i}" for i in range(0, 40, 2)})
    within("most requests need no handshake", lambda: len(Lasting.requests) > 3 * len(set(Lasting.requests)))
    for connection in set(Lasting.requests):
        with suppress(OSError):
            socket.socket.shutdown(connection, socket.SHUT_RDWR)
    Lasting.requests.clear()
    within("they ask again", lambda: len(Lasting.requests) >= 80)
    assert a.log.read_text().count("is passing") == 20 and len(healthy()) == 20, "a closed connection, or the other server's, made a check fail"
    well.shutdown()
    well.socket.close()
    within("a server that accepts no connection fails, although it serves the old ones", lambda: not healthy())


def a_reset_behind_unread_data_ends_the_check(stage: Stage) -> None:
    """The agent needs several turns for these headers, and the sockets have their errors before it begins."""
    server = stage.enter_context(socket.create_server((f"{NET}.8", 0)))
    a = Agent(stage, "a", 1).start()
    check = {"http": f"http://{NET}.8:{server.getsockname()[1]}", "interval": "1h", "timeout": "10m"}
    a.register(*({"name": "web", "id": f"s{i}", "check": check} for i in range(16)))
    connections = [stage.enter_context(server.accept()[0]) for _ in range(16)]
    assert all(connection.recv(4096).startswith(b"GET") for connection in connections)
    a.freeze()
    os.waitpid(a.process.pid, os.WUNTRACED)
    for connection in connections:
        connection.sendall(b"HTTP/1.1 100 Continue\r\n" + b"X:y\r\n" * 6000)
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        connection.close()
    a.thaw()
    within("all have a result", lambda: all("no result yet" not in one["output"] for one in a.get("/v1/services/web")["services"]))


def an_early_reset_names_no_other_address(stage: Stage) -> None:
    """libcurl knows the server only by a made-up address. Some of these resets arrive just as it takes over the socket."""
    listener = stage.enter_context(socket.create_server((f"{NET}.1", 8080)))

    def reset_all() -> None:
        with suppress(OSError):
            while True:
                with listener.accept()[0] as connection:
                    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))

    # A close does not end the thread's wait, and the next test's server gets the same descriptor.
    thread = threading.Thread(target=reset_all, daemon=True)
    thread.start()
    stage.callback(thread.join)
    stage.callback(listener.shutdown, socket.SHUT_RDWR)

    a = Agent(stage, "a", 1).start()
    a.register(*({"id": f"web{i}", "name": "web", "check": {"http": f"http://{NET}.1:8080/", "initial": "passing"}} for i in range(100)))
    within("all fail", lambda: not a.get("/v1/services/web?healthy")["services"])

    outputs = {service["output"] for service in a.get("/v1/services/web")["services"]}
    assert outputs and all(output and "127." not in output for output in outputs), outputs


def a_lack_of_descriptors_blames_no_service(stage: Stage) -> None:
    config, place, times = stage.work / "services.json", serve(stage, 8), {"interval": "200ms", "timeout": "10m"}
    kinds = [{"script": "true"}, {"tcp": place}, {"http": f"http://{place}"}]
    config.write_text(json.dumps({"service": {"name": "web", "checks": [{**kind, **times} for kind in kinds]}}))
    a = Agent(stage, "a", 1, "--config-file", str(config)).start()
    within("it passes", lambda: shown(a, "web")["healthy"])
    before = resource.prlimit(a.process.pid, resource.RLIMIT_NOFILE)
    resource.prlimit(a.process.pid, resource.RLIMIT_NOFILE, (3, before[1]))
    within("it says so", lambda: "cannot run the check" in a.log.read_text())
    resource.prlimit(a.process.pid, resource.RLIMIT_NOFILE, before)
    assert shown(a, "web")["healthy"] and "is critical" not in a.log.read_text()


def a_script_that_does_not_die_fails(stage: Stage) -> None:
    """The agent hears nothing of a killed process while its tracer does not wait for it. So it is with one that waits for a dead disk."""
    config, ptrace_seize = stage.work / "services.json", 0x4206
    script = f"[ ! -e {stage.work}/seized ] || exit 0; echo $$ >{stage.work}/pid; exec sleep 600"
    config.write_text(json.dumps({"service": {"name": "db", "check": {"script": script, "timeout": "300ms", "interval": "100ms"}}}))
    a = Agent(stage, "a", 1, "--config-file", str(config)).start()
    seized: list[int] = []

    def seize() -> bool:
        with suppress(OSError, ValueError):
            pid = int((stage.work / "pid").read_text())
            seized.extend([pid] if ctypes.CDLL(None).ptrace(ptrace_seize, pid, None, None) == 0 else [])
        return bool(seized)

    within("the script is traced", seize)
    (stage.work / "seized").touch()
    within("it is reported", lambda: "cannot be killed" in shown(a, "db")["output"])
    within("it ends", lambda: not os.WIFSTOPPED(os.waitpid(seized[0], 0)[1]))
    within("the check runs again", lambda: shown(a, "db")["healthy"])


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
    offset = stage.work / "offset"
    set_clock(offset, "+0")
    a = Agent(stage, "a", 1).start()
    Agent(stage, "b", 2, "--join", a.ip).start()
    c = Agent(stage, "c", 3, "--join", a.ip).start(**clock_in(offset))
    c.register({"name": "db", "check": {"ttl": "1h", "status": "passing"}})
    within("it is known", lambda: shown(a, "db").get("healthy"))
    set_clock(offset, "-7200")
    within("c notices it", lambda: "problem clock-wrong" in c.log.read_text())
    assert "clock" in c.call("kv put", "k", "v").stderr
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


def a_new_note_spreads_but_floods_nobody(stage: Stage) -> None:
    a = Agent(stage, "a", 1).start()
    b = Agent(stage, "b", 2, "--join", a.ip).start()
    a.register({"name": "job", "check": {"ttl": "1h"}})
    began, notes = time.monotonic(), set()
    for i in range(20):
        a.run("service pass", "job", "--note", f"queue {i}")
        notes.add(shown(a, "job")["output"])
    assert len(notes) <= 2 + (time.monotonic() - began) / 2
    within("the other member has the last note", lambda: shown(b, "job").get("output") == "queue 19")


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


if not all(map(shutil.which, ["dig", "openssl"])):
    print("skipped: dig or openssl is not installed")
    raise SystemExit(77)
play([requests_are_as_defined, many_https_checks_keep_their_connections, a_reset_behind_unread_data_ends_the_check,
      an_early_reset_names_no_other_address, a_lack_of_descriptors_blames_no_service, a_script_that_does_not_die_fails,
      health_spreads_while_the_disk_fails, health_spreads_while_the_clock_is_wrong, hung_scripts_delay_no_other_check,
      health_spreads_while_the_store_is_full, checks_that_run_late_are_a_problem,
      a_new_reason_shows_but_floods_nobody, a_new_note_spreads_but_floods_nobody,
      addresses_mean_the_same_to_everybody, an_agent_that_has_not_joined_denies_no_node,
      the_stored_sample_opens])
