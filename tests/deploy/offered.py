#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# A service whose check passes on loopback, while it refuses connections at the address that is offered.
import socket
import subprocess

from shop import drain, healthy
import own_host
from stage import Agent, play, throughout, within


def start(stage, number):
    return Agent(stage, f"n{number}", number, "--retry-join", "10.9.0.1", "--bind", f"10.9.0.{number}")


def listen(stage, host, port):
    family = socket.AF_INET6 if ":" in host else socket.AF_INET
    return stage.enter_context(socket.create_server((host, port), family=family, backlog=1000))


def service(name, port, check, **more):
    return {"name": name, "port": port, "checks": [{"tcp": check, "interval": "500ms"}], **more}


def reported(agent):
    return {problem["about"]: problem["text"] for problem in agent.get("/v1/problems")["problems"] if problem["id"] == "setting-ineffective"}


def it_is_reported_and_sound_services_are_not(stage):
    n1, n2 = start(stage, 1).start(), start(stage, 2).start()
    everywhere = listen(stage, "0.0.0.0", 8001)
    for host, port in ("127.0.0.1", 8000), ("::1", 8006), ("127.0.0.1", 8002), ("127.0.0.1", 8003):
        listen(stage, host, port)

    stopped = service("stopped", 8004, "127.0.0.1:8004")
    stopped["checks"][0] |= {"initial": "passing", "failure_threshold": 1000000}
    n1.register(service("shop", 8001, "127.0.0.1:8001"))
    n2.register(service("shop", 8000, "localhost:8000"), service("six", 8006, "[::1]:8006", address="fd09::2"),
                service("udp", 8125, "127.0.0.1:8002"), service("behind-nat", 8002, "127.0.0.1:8002", address="10.9.0.77"),
                service("local", 8003, "127.0.0.1:8003", address="127.0.0.1"), stopped)

    within("both are reported", lambda: set(reported(n2)) == {"service:shop", "service:six"})
    throughout(4, "the others are not", lambda: set(reported(n2)) == {"service:shop", "service:six"} and not reported(n1))
    assert "The service shop is offered at 10.9.0.2:8000, but refuses" in " ".join(n1.call("status").stdout.split())
    assert healthy(n1) == ["n1", "n2"]

    everywhere.setblocking(False)
    sources = {everywhere.accept()[1][0] for _ in range(8)}
    assert sources == {"127.0.0.1"}, "a server may ban another address that keeps hanging up"

    # For a drain, that instance is out.
    done = drain(n1, "--wait", "0")
    assert done.returncode == 1 and "n2 is out (its agent says that it does not serve" in done.stderr, done
    assert n2.call("service drain", "--delay", "0", "behind-nat", "--", "true").returncode == 0

    listen(stage, "10.9.0.2", 8000)
    n2.run("service deregister", "six")
    within("the problems end", lambda: not reported(n2))
    assert drain(n1).returncode == 0


own_host.enter("ip address add fd09::2/128 dev lo", needs_root=False)
subprocess.run("for host in 10.9.0.1/32 10.9.0.2/32 fd09::2/128; do ip address add $host dev lo; done", shell=True, check=True)
play([it_is_reported_and_sound_services_are_not])
