#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Checks that use libcurl, with its builds for OpenSSL and for GnuTLS. curl_builds.py PROGRAM [TEST…]
import ctypes.util
import socket
import ssl
import subprocess
import sys
import threading
from contextlib import suppress
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import NET, Agent, Stage, need, play, skip, within

OK = b"HTTP/1.1 200 OK\r\n"
SETTINGS, UNKNOWN_FRAME = b"\0\0\0\4\0\0\0\0\0", b"\0\0\0\xee\0\0\0\0\0"


def with_both_builds(test):
    def run(stage: Stage) -> None:
        need("openssl")
        if ctypes.util.find_library("curl-gnutls") is None:
            skip("libcurl-gnutls.so.4 is not installed; git brings it")
        (stage.work / "libcurl.so.4").touch()  # cannot be loaded, so the agent takes the other build

        for number, library, variables in (1, "libcurl.so", {}), (2, "libcurl-gnutls.so", {"LD_LIBRARY_PATH": str(stage.work)}):
            trust(stage, "old")
            agent = Agent(stage, library, number).start(SSL_CERT_FILE=str(stage.work / "trusted"), **variables)
            test(stage, agent)
            assert library in Path(f"/proc/{agent.process.pid}/maps").read_text()
            agent.stop()

    run.__name__ = test.__name__
    return run


def certificate(stage: Stage, name: str) -> Path:
    pem = stage.work / f"{name}.pem"
    if not pem.exists():
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", f"/CN={name}",
                        "-addext", f"subjectAltName=IP:{NET}.8", "-keyout", pem.with_suffix(".key"), "-out", pem], check=True, capture_output=True)
    return pem


def trust(stage: Stage, name: str) -> None:
    """Replaces a link, as Kubernetes does."""
    (stage.work / "next").symlink_to(certificate(stage, name))
    (stage.work / "next").rename(stage.work / "trusted")


def serve(stage: Stage, talk, name: str = "") -> str:
    """Calls `talk` in a thread for each connection, which has TLS if a certificate is named. Returns the address."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    if name:
        context.load_cert_chain(certificate(stage, name), stage.work / f"{name}.key")

    def answer(client: socket.socket) -> None:
        with suppress(OSError), context.wrap_socket(client, server_side=True) if name else client as connection:
            talk(connection)

    def accept() -> None:
        with suppress(OSError):
            while True:
                threading.Thread(target=answer, args=server.accept()[:1], daemon=True).start()

    server = stage.enter_context(socket.create_server((f"{NET}.8", 0), backlog=256))
    stage.callback(server.shutdown, socket.SHUT_RDWR)
    threading.Thread(target=accept, daemon=True).start()
    return f"{NET}.8:{server.getsockname()[1]}"


def states(agent: Agent, name: str) -> set[str]:
    return {one["state"] for one in agent.get(f"/v1/services/{name}")["services"]}


def result(agent: Agent, name: str, **check: object) -> tuple[str, str]:
    def first() -> list[tuple[str, str]]:
        return [(one["state"], one["output"]) for one in agent.get(f"/v1/services/{name}")["services"] if one["output"] != "no result yet"]

    agent.register({"name": name, "check": {"interval": "1h", "timeout": "10m", **check}})
    return within(f"{name} has a result", first)[0]


@with_both_builds
def slow_handshakes_do_not_stop_the_agent(stage: Stage, agent: Agent) -> None:
    """So many certificates take longer to read than the checks' share of a turn."""
    (stage.work / "many.pem").write_text(certificate(stage, "old").read_text() * 150)
    trust(stage, "many")
    place = serve(stage, lambda client: client.recv(4096) and client.sendall(OK + b"Content-Length: 0\r\n\r\n"), "old")
    check = {"http": f"https://{place}", "interval": "1h", "timeout": "10m"}
    agent.register(*({"name": "web", "id": f"s{i}", "check": {**check, "tls_skip_verify": i % 2 == 0}} for i in range(20)))
    within("all pass", lambda: states(agent, "web") == {"passing"})


@with_both_builds
def services_that_never_stop_sending_do_not_stop_the_agent(stage: Stage, agent: Agent) -> None:
    def frames(client: socket.socket) -> None:
        client.sendall(SETTINGS)
        while True:
            client.sendall(UNKNOWN_FRAME * 100_000)

    def records(record: bytes):
        def talk(client: socket.socket) -> None:
            while True:
                client.sendall(record * 100_000)

        return talk

    assert result(agent, "frames", grpc=serve(stage, frames), timeout="500ms")[0] == "critical"
    for name, record in ("hello-requests", b"\x16\3\3\0\4\0\0\0\0"), ("warnings", b"\x15\3\3\0\2\1\x70"):
        assert result(agent, name, http=f"https://{serve(stage, records(record))}", timeout="500ms")[0] == "critical"


@with_both_builds
def an_answer_is_read_to_its_end_after_the_verdict(stage: Stage, agent: Agent) -> None:
    def page(client: socket.socket) -> None:
        client.recv(4096)
        client.sendall(OK + b"Content-Length: 7000000\r\n\r\n")
        is_judged.wait()
        client.sendall(b"#" * 7_000_000)
        assert client.recv(1) == b""  # a reader that has hung up causes a reset
        is_read.set()

    for scheme, name in ("http", ""), ("https", "old"):
        is_judged, is_read = threading.Event(), threading.Event()
        assert result(agent, scheme, http=f"{scheme}://{serve(stage, page, name)}")[0] == "passing"
        is_judged.set()
        within("the server has sent all", is_read.is_set)


@with_both_builds
def reading_an_answer_has_bounds(stage: Stage, agent: Agent) -> None:
    def stream(client: socket.socket) -> None:
        sent = 0
        with suppress(OSError):
            client.recv(4096)
            client.sendall(OK + b"\r\n")
            while True:
                sent += client.send(b"x" * 65536)
        sizes.append(sent)

    def silence(client: socket.socket) -> None:
        client.recv(4096)
        client.sendall(OK + b"\r\n")
        events.append("asked")
        with suppress(OSError):
            client.recv(1)
        events.append("closed")

    sizes, events = [], []
    assert result(agent, "stream", http=f"http://{serve(stage, stream)}")[0] == "passing"
    assert within("it hangs up", lambda: sizes)[0] < 50 << 20

    assert result(agent, "silent", http=f"https://{serve(stage, silence, 'old')}", interval="200ms")[0] == "passing"
    within("it runs again and again", lambda: events.count("asked") >= 5)
    assert events.count("closed") >= 3
    for name in "stream", "silent":
        agent.run("service deregister", name)
    within("no connection is left", lambda: events.count("asked") == events.count("closed"))


@with_both_builds
def a_changed_file_of_authorities_counts_also_for_kept_connections(stage: Stage, agent: Agent) -> None:
    def keep(client: socket.socket) -> None:
        while client.recv(4096):
            client.sendall(OK + b"Content-Length: 0\r\n\r\n")
            requests.append(client)

    requests = []
    hung = serve(stage, lambda client: client.recv(4096) and client.recv(1), "old")  # its request outlives the changes
    agent.register({"name": "hung", "check": {"http": f"https://{hung}", "timeout": "10m", "tls_skip_verify": True}})
    for name, count, interval in ("old", 39, "1s"), ("new", 1, "300ms"):
        check = {"http": f"https://{serve(stage, keep, name)}", "interval": interval, "timeout": "10m"}
        agent.register(*({"name": name, "id": f"{name}{i}", "check": check} for i in range(count)))
    within("connections are kept", lambda: len(requests) > 2 * len(set(requests)))
    within("the old authority is trusted", lambda: (states(agent, "old"), states(agent, "new")) == ({"passing"}, {"critical"}))

    trust(stage, "new")
    within("only the new one is trusted", lambda: (states(agent, "old"), states(agent, "new")) == ({"critical"}, {"passing"}))
    agent.run("service deregister", "hung")
    within("the old connections are closed", lambda: sum(one.fileno() >= 0 for one in set(requests)) <= 1)

    (stage.work / "both.pem").write_text(certificate(stage, "new").read_text())
    trust(stage, "both")
    with (stage.work / "both.pem").open("a") as file:
        file.write(certificate(stage, "old").read_text())
    within("both are trusted", lambda: states(agent, "old") == states(agent, "new") == {"passing"})


@with_both_builds
def a_grpc_answer_without_a_status_is_explained(stage: Stage, agent: Agent) -> None:
    def no_trailers(client: socket.socket) -> None:
        client.sendall(SETTINGS)
        request = b""
        while b"\0\0\0\0\2\x0a\0" not in request and (more := client.recv(4096)):
            request += more
        client.sendall(b"\0\0\1\1\5\0\0\0\1\x88")  # the status 200, and the end of the stream
        while client.recv(4096):
            pass

    state, output = result(agent, "grpc", grpc=serve(stage, no_trailers))
    assert state == "critical" and "ended without a gRPC status" in output, output


play([slow_handshakes_do_not_stop_the_agent, services_that_never_stop_sending_do_not_stop_the_agent,
      an_answer_is_read_to_its_end_after_the_verdict, reading_an_answer_has_bounds,
      a_changed_file_of_authorities_counts_also_for_kept_connections, a_grpc_answer_without_a_status_is_explained])
