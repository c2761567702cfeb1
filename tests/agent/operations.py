#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# One agent behind all its APIs: they agree on what it knows, no client holds its loop, and tokens end. operations.py PROGRAM [TEST…]
import base64
import json
import shutil
import socket
import struct
import subprocess
import sys
import threading
import time
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

from stage import NET, PATIENCE_S, Agent, Stage, play, within

IP, PEER = f"{NET}.1", f"{NET}.2"
RPC, OWN, CONSUL, DNS = 7373, 7380, 8500, 8600
SO_TIMESTAMP = 29


def agent(stage: Stage, *flags: str) -> Agent:
    return Agent(stage, "a", 1, "--consul-addr", IP, *flags)


def ask(port: int, method: str, path: str, body: str = "", token: str = "") -> tuple[int, bytes, str]:
    connection = HTTPConnection(IP, port, timeout=PATIENCE_S)
    connection.request(method, path, body, {"Authorization": f"Bearer {token}"})
    answer = connection.getresponse()
    result = answer.status, answer.read(), answer.getheader("X-Consul-Index", "")
    connection.close()
    return result


def send(stage: Stage, port: int, request: bytes) -> socket.socket:
    client = stage.enter_context(socket.create_connection((IP, port), timeout=PATIENCE_S))
    client.sendall(request)
    return client


def get(path: str, token: str = "") -> bytes:
    return f"GET {path} HTTP/1.1\r\nHost: {IP}\r\nAuthorization: Bearer {token}\r\n\r\n".encode()


def pack(**fields: object) -> bytes:
    def one(value: object) -> bytes:
        return bytes([0xA0 + len(value)]) + value.encode() if isinstance(value, str) else b"\xc3" if value is True else bytes([int(str(value))])

    return bytes([0x80 + len(fields)]) + b"".join(one(name) + one(value) for name, value in fields.items())


def rpc(command: str, **body: object) -> bytes:
    return pack(Command=command, Seq=1) + pack(**body)


def read_until(client: socket.socket, part: bytes) -> bytes:
    """With an empty part, until the agent hangs up."""
    got = b""
    while not (part and part in got):
        try:
            more = client.recv(65536)
        except ConnectionResetError:
            more = b""
        if not more:
            assert not part, f"the connection ended before {part!r}: {got!r}"
            break
        got += more
    return got


def fill(a: Agent, keys: list[str]) -> None:
    value = base64.b64encode(b"v" * 200).decode()
    file = a.stage.work / "entries"
    file.write_text("".join(json.dumps({"key": key, "value": value}) + "\n" for key in keys))
    a.run("kv import", str(file))


def cpu_ms(a: Agent) -> float:
    return int(Path(f"/proc/{a.process.pid}/schedstat").read_text().split()[0]) / 1e6


def ping_ms(a: Agent) -> float:
    """Bounds the CPU time that the agent spends before it answers a ping. The kernel dates the ack, since this process may wake late."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
        udp.settimeout(PATIENCE_S)
        udp.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMP, 1)
        udp.sendto(b"\0" + pack(SeqNo=1, Node="a"), (IP, 7946))
        before, sent = cpu_ms(a), time.time()
        seconds, micros = struct.unpack("ll", udp.recvmsg(2000, 64)[1][0][2])
        return min(cpu_ms(a) - before, (seconds + micros / 1e6 - sent) * 1000)


# ---- what the agent knows ----

NONE, UNSURE, OFF = "none", "unsure", "off"
# fmt: off
KNOWLEDGE = {
    #             key: RPC HTTP    blocking Consul   service: RPC HTTP Consul DNS   node: DNS  ready
    "store off": (OFF,    OFF,    OFF,    OFF,      OFF,    OFF,    OFF,    NONE,   NONE,      True),
    "seeking":   (UNSURE, UNSURE, UNSURE, UNSURE,   UNSURE, UNSURE, UNSURE, UNSURE, UNSURE,    False),
    "rejoining": (UNSURE, UNSURE, UNSURE, UNSURE,   UNSURE, UNSURE, UNSURE, UNSURE, UNSURE,    False),
    "checking":  (UNSURE, UNSURE, UNSURE, UNSURE,   UNSURE, UNSURE, UNSURE, UNSURE, NONE,      False),
    "lacking":   (UNSURE, UNSURE, UNSURE, UNSURE,   UNSURE, UNSURE, UNSURE, UNSURE, NONE,      False),
    "behind":    (UNSURE, UNSURE, NONE,   NONE,     UNSURE, UNSURE, NONE,   UNSURE, NONE,      True),
    "complete":  (NONE,   NONE,   NONE,   NONE,     NONE,   NONE,   NONE,   NONE,   NONE,      True),
}
# fmt: on


def by_rpc(stage: Stage, request: bytes, unsure: bytes) -> str:
    got = read_until(send(stage, RPC, rpc("handshake", Version=1) + request + pack(Command="end", Seq=2)), b"")
    return OFF if b"is off" in got else UNSURE if unsure in got else NONE


def by_http(port: int, path: str) -> str:
    status, body, _ = ask(port, "GET", path)
    return UNSURE if b'"complete":false' in body else {200: NONE, 404: NONE, 501: OFF, 503: UNSURE}[status]


def by_dns(name: str) -> str:
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
        udp.settimeout(PATIENCE_S)
        udp.sendto(struct.pack("!6H", 1, 0, 1, 0, 0, 0) + labels + b"\0\0\1\0\1", (IP, DNS))
        return {2: UNSURE, 3: NONE}[udp.recv(2000)[3] & 15]


def all_apis_agree_on_what_is_missing(stage: Stage) -> None:
    build = Path(sys.argv[1]).resolve().parent
    program = shutil.copy(build / "tests/agent/agent_staged_store", stage.work)
    (stage.work / "src").symlink_to(build / "src")  # for the HTTP module
    stage.enter_context(socket.create_server((PEER, 7946)))  # it never answers
    (stage.work / "snapshot").write_text(f"alive: b {PEER}:7946\n")
    flags = {"seeking": ["--retry-join", PEER], "rejoining": ["--snapshot", str(stage.work / "snapshot"), "--set", "stream_timeout_ms=90000"]}
    for state, expected in KNOWLEDGE.items():
        a = agent(stage, "--dns-addr", f"{IP}:{DNS}", "--dns-domain", "test", *flags.get(state, []))
        if state == "store off":
            a.flags.remove("--store")
        a.start(program, COMPLETENESS={"behind": "1", "checking": "2", "lacking": "3"}.get(state, "0"))
        seen = (by_rpc(stage, rpc("kv-get", Key="k"), b"it is not here"), by_http(OWN, "/v1/kv/k"), by_http(OWN, "/v1/kv/k?index=0"),
                by_http(CONSUL, "/v1/kv/k"), by_rpc(stage, rpc("service-list", Name="web"), b'"complete":false'),
                by_http(OWN, "/v1/services/web"), by_http(CONSUL, "/v1/health/service/web"), by_dns("web.service.test"),
                by_dns("c.node.test"), ask(OWN, "GET", "/readyz")[0] == 200)
        assert seen == expected, (state, seen)
        a.stop()


# ---- long work ----

HANDSHAKE = rpc("handshake", Version=1)


def hold_nobody_up(a: Agent, port: int, request: bytes) -> None:
    readers = [send(a.stage, port, request) for _ in range(30)]
    worst = max(ping_ms(a) for _ in readers)
    print(f"{request[:70]!r}: a ping waited for at most {worst:.0f} ms of CPU time")
    assert worst <= 50
    for reader in readers:
        reader.close()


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

    for port, request in ((CONSUL, get("/v1/kv/app/?recurse")), (OWN, get("/v1/kv/app/?prefix")),
                          (RPC, rpc("handshake", Version=1) + rpc("kv-list", Prefix="app/", Values=True))):
        readers = [send(stage, port, request[:-1]) for _ in range(250 if port == RPC else 300)]
        for reader in readers:
            reader.sendall(request[-1:])
        worst = 0.0
        for reader in readers:
            worst = max(worst, ping_ms(a))
            read_until(reader, b"app/0/0")
        print(f"port {port}: a ping waited for at most {worst:.0f} ms of CPU time")
        assert worst <= 50
        for reader in readers:
            reader.close()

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

    for path in "health/service/web", "agent/services", "catalog/node/a", "agent/health/service/name/web":
        hold_nobody_up(a, CONSUL, get(f"/v1/{path}"))
    for path in "/v1/services/web", "/v1/services/web?watch":
        hold_nobody_up(a, OWN, get(path))
    for request in rpc("service-list", Name="web"), rpc("service-watch", Name="web"), pack(Command="service-checks", Seq=1):
        hold_nobody_up(a, RPC, HANDSHAKE + request)


def a_long_list_of_members_comes_in_slices(stage: Stage) -> None:
    a = agent(stage, "--set", "probe_interval_ms=600000").start()
    names = [f"m{i:04}" for i in range(2000)]
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
        for i, name in enumerate(names):
            alive = b"\x85" + pack(Incarnation=1, Node=name, Port=1)[1:] + b"\xa4Addr\xa4" + socket.inet_aton(PEER) + b"\xa3Vsn\xa6\1\5\2\2\5\5"
            udp.sendto(b"\4" + alive, (IP, 7946))
            if i % 50 == 49:
                ping_ms(a)  # so that its socket does not overflow
    assert sorted(member["name"] for member in a.get("/v1/members")) == ["a", *names]
    assert sorted(member["name"] for member in json.loads(a.run("members", "--format", "json"))["members"]) == ["a", *names]
    assert len(json.loads(a.run("members", "--name", "m1.*", "--format", "json"))["members"]) == 1000
    both = read_until(send(stage, RPC, HANDSHAKE + pack(Command="top", Seq=1) + pack(Command="end", Seq=2)), b"")
    assert both.count(b"RoundTrip") == 2001 and both.rindex(b"RoundTrip") < both.index(b"Unsupported command")
    hold_nobody_up(a, OWN, get("/v1/members"))
    for command in "members", "top":
        hold_nobody_up(a, RPC, HANDSHAKE + pack(Command=command, Seq=1))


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
    peak_kib = int(Path(f"/proc/{a.process.pid}/status").read_text().split("VmHWM:")[1].split()[0])
    assert peak_kib < 100000, peak_kib


def events_above_the_rate_wait_in_both_apis(stage: Stage) -> None:
    a = agent(stage, "--set", "event_bytes_per_second=4000").start()
    for i in range(36):
        assert ask(CONSUL, "PUT", f"/v1/event/fire/e{i}", "x" * 300)[0] == 200
    a.run("event", "last", "x" * 300)


def a_write_refuses_what_would_change_its_meaning(stage: Stage) -> None:
    a = agent(stage).start()
    assert ask(OWN, "PUT", "/v1/kv/k?format=json&ttl=1h&copies=1&timeout=90s", "old")[0] == 200
    for parameter in "prefix", "keys", "after=a", "match=a", "partial", "limit=1", "index=1", "wait=1s", "watch":
        for method in "PUT", "DELETE":
            status, body, _ = ask(OWN, method, f"/v1/kv/k?{parameter}", "new")
            assert status == 400 and b"nothing was changed" in body, (method, parameter, body)
    assert ask(OWN, "DELETE", "/v1/kv/k?ttl=1h")[0] == 400
    assert a.run("kv get", "k").strip() == "old"


# ---- tokens ----


def a_token_ends_with_all_that_it_opened(stage: Stage) -> None:
    def configure(**tokens: str) -> None:
        file.write_text(json.dumps(tokens))

    def watch_http(token: str) -> socket.socket:
        stream = send(stage, OWN, get("/v1/kv/?watch&index=0", token))
        read_until(stream, b"event: listed")
        return stream

    file = stage.work / "agent.json"
    configure(http_token="writer", http_read_token="reader", rpc_auth="old")
    a = agent(stage, "--config-file", str(file))
    a.process = subprocess.Popen([sys.argv[1], "agent", *a.flags], stdout=stage.enter_context(a.log.open("ab")), stderr=subprocess.STDOUT)
    stage.callback(a.stop)
    within("it answers", lambda: a.call("info", "--rpc-auth", "old").returncode == 0)
    reader, writer = watch_http("reader"), watch_http("writer")
    blocked = send(stage, CONSUL, get(f"/v1/kv/k?index={ask(CONSUL, 'GET', '/v1/kv/k', token='reader')[2]}&wait=5m", "reader"))
    watcher = send(stage, RPC, rpc("handshake", Version=1) + rpc("auth", AuthKey="old") + rpc("kv-watch", After=0))
    read_until(watcher, b"listed")

    configure(http_token="writer", rpc_auth="new")
    a.run("reload", "--rpc-auth", "old")
    assert ask(OWN, "PUT", "/v1/kv/secret", "1", "writer")[0] == 200
    assert b"secret" not in read_until(reader, b"") + read_until(watcher, b"")
    read_until(blocked, b"HTTP/1.1 403")
    read_until(writer, b"secret")
    assert ask(OWN, "GET", "/v1/kv/secret", token="reader")[0] == 401

    configure(http_read_token="reader", rpc_auth="new")
    a.run("reload", "--rpc-auth", "new")
    read_until(writer, b"")
    assert [ask(OWN, "GET", "/v1/kv/secret", token=token)[0] for token in ("writer", "reader", "")] == [401, 200, 401]

    configure()
    done = a.call("reload", "--rpc-auth", "new")
    assert "http_read_token" in done.stdout + done.stderr and "rpc_auth" in done.stdout + done.stderr, done
    assert [ask(OWN, "GET", "/v1/kv/secret", token=token)[0] for token in ("reader", "")] == [401, 401]
    assert a.call("info", "--rpc-auth", "new").returncode != 0 and a.call("info").returncode != 0


play([all_apis_agree_on_what_is_missing, long_lists_come_whole_and_hold_nobody_up, a_long_catalog_comes_in_slices,
      a_long_list_of_members_comes_in_slices, slow_readers_leave_room_only_for_small_answers,
      an_endless_answer_to_a_check_is_given_up, events_above_the_rate_wait_in_both_apis,
      a_write_refuses_what_would_change_its_meaning, a_token_ends_with_all_that_it_opened])
