#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# What status, doctor and the metrics say while the agents are well, but their clients are not: outages.py PROGRAM [TEST]
import json
import subprocess
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from own_host import enter
from stage import DIRECT, NET, Agent, Stage, call, play_side_by_side, within


def cluster(stage: Stage, size: int, *flags: str) -> list[Agent]:
    agents = [Agent(stage, f"n{n}", n, "--retry-join", f"{NET}.1", "--retry-interval", "1s", *flags).start() for n in range(1, size + 1)]
    within("all have joined", lambda: all(a.run("members", "--status", "alive").count("\n") == size for a in agents))
    within("all is well", lambda: first_line(agents[0]) == "No problems.")
    return agents


def first_line(a: Agent) -> str:
    return a.call("status").stdout.partition("\n")[0]


def problems(a: Agent, kind: str) -> dict[str, str]:
    listed = json.loads(a.call("status", "--format", "json").stdout)["problems"]
    return {problem["about"]: problem["text"] for problem in listed if problem["id"] == kind}


def metrics(a: Agent) -> dict[str, float]:
    with DIRECT.open(a.web + "/metrics") as answer:
        lines = answer.read().decode().splitlines()
    return {line.rpartition(" ")[0]: float(line.rpartition(" ")[2]) for line in lines if not line.startswith("#")}


def the_first_line_sums_up_what_follows(stage: Stage) -> None:
    a, b = cluster(stage, 2, "--event-handler", "user:deploy=exit 1")

    def says(summary: str) -> None:
        within(summary, lambda: first_line(a) == summary and a.call("status").returncode == 0)

    for one in a, b:
        one.run("service register", "web", "--port", "80", "--ttl", "1h", "--initial", "passing")
    b.run("service fail", "web")
    says("Worth a look: 1 unhealthy instance of web.")
    b.run("service pass", "web")
    says("No problems.")

    b.run("maint")
    says("Worth a look: 1 instance in maintenance on n2.")
    a.run("maint")
    says("Worth a look: no healthy instance of web; 2 instances in maintenance on n1, n2.")
    for one in a, b:
        one.run("maint", "--off")

    a.run("event", "deploy")
    says("Worth a look: handler-failed on n1, n2.")
    within("doctor names it too", lambda: "handler-failed" in a.call("doctor").stdout.partition("\n")[0])


def each_listener_that_loses_its_address_is_reported(stage: Stage) -> None:
    def address(verb: str) -> None:
        subprocess.run(["ip", "address", verb, "10.9.0.1/32", "dev", "lo"], check=True)

    a = Agent(stage, "n1", 1).start()
    address("add")
    flags = [f"--{name}-addr=10.9.0.1:{port}" for name, port in {"rpc": 7373, "http": 7380, "consul": 8500, "dns": 8600}.items()]
    stage.spawn("n2", [sys.argv[1], "agent", "--node", "n2", "--bind", f"{NET}.2", "--store", "--join", a.ip, *flags,
                       "--rpc-auth", "a-token-for-the-rpc-port", "--http-token", "a-token-for-the-http-port"])
    within("all is well", lambda: "n2" in a.run("members") and a.call("status").returncode == 0)

    address("del")
    within("all four are named", lambda: sorted(problems(a, "listener-lost")) == ["consul_addr", "dns_addr", "http_addr", "rpc_addr"])
    assert "DNS on 10.9.0.1:8600" in problems(a, "listener-lost")["dns_addr"]
    assert a.call("status").returncode == 1

    address("add")
    within("it ends", lambda: a.call("status").returncode == 0)


def the_metrics_of_services_are_bounded_and_keep_the_worst(stage: Stage) -> None:
    a = Agent(stage, "n1", 1).start()
    a.register(*({"name": f"well-{n}", "port": 80} for n in range(210)))
    for name, number, state in ("down", 1, "critical"), *(("web", n, "critical") for n in (1, 2, 3)), ("web", 4, "passing"):
        a.run("service register", name, "--id", f"{name}-{number}", "--port", "80", "--ttl", "1h", "--initial", state)
    a.run("service maint", "web-3")

    def health(service: str) -> list[float]:
        series = 'hearsay_service_health{{service="{}",health="{}"}}'
        return [metrics(a).get(series.format(service, health), -1) for health in ("healthy", "unhealthy", "maintenance")]

    within("the worst are shown", lambda: health("down") == [0, 1, 0] and health("web") == [1, 2, 1])
    assert sum(name.startswith("hearsay_service_health") for name in metrics(a)) == 3 * 200
    assert metrics(a)["hearsay_services_omitted"] == 12


def without_an_agent_the_diagnosis_points_to_doctor(stage: Stage) -> None:
    for words in ["why", "n1"], ["debug", stage.work / "archive"], ["status"]:
        assert "`hearsay doctor ADDRESS`" in call([sys.argv[1], *words, "--rpc-addr", f"{NET}.9"]).stderr
    error = call([sys.argv[1], "members", "--rpc-addr", f"{NET}.9"]).stderr
    assert "no agent answers" in error and "doctor" not in error


TESTS = [
    the_first_line_sums_up_what_follows,
    each_listener_that_loses_its_address_is_reported,
    the_metrics_of_services_are_bounded_and_keep_the_worst,
    without_an_agent_the_diagnosis_points_to_doctor,
]

enter()
play_side_by_side(TESTS, start_new_session=True)
