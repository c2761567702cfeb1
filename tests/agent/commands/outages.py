#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# What status, doctor and the metrics say while the agents are well, but their clients are not: outages.py PROGRAM [TEST]
import json
import os
import signal
import socket
import subprocess
import sys
from http.client import HTTPConnection
from typing import Any, Callable

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from clients import HANDSHAKE, dns_question, get, read_until, rpc
from own_host import enter
from stage import DIRECT, NET, Agent, Stage, call, play_side_by_side, throughout, within

TOKEN = "a-token-that-may-do-everything"
NOBODY = 65534
TOO_LONG_S = 36  # failures that last so long are a problem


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
        notes = [one["finding"] for one in json.loads(a.run("doctor", "--format", "json"))["findings"] if one["kind"] == "worth-a-look"]
        assert (notes or ["No problems."]) == [summary], notes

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


def why_and_doctor_name_unhealthy_instances(stage: Stage) -> None:
    a, b = cluster(stage, 2)

    def conclusion(member: str) -> str:
        return str(json.loads(a.run("why", "--format", "json", member))["diagnosis"])

    def both_say(sentence: str) -> None:
        within(f"why: {sentence}", lambda: sentence in conclusion("n2").splitlines())
        assert sentence in " ".join(a.call("doctor").stdout.split())

    for one in a, b:
        one.run("service register", "shop", "--id", "shop-1", "--port", "80", "--ttl", "1h", "--initial", "passing")
    b.run("service register", "cache", "--port", "81")
    b.run("service fail", "shop-1", "--note", "no database\n\x1b[2J\n")
    both_say("The service shop (shop-1) on n2 is critical: no database [2J")
    assert "cache" not in conclusion("n2") and not conclusion("n2").startswith("n2 is well") and "shop" not in conclusion("n1")

    b.run("service pass", "shop-1")
    b.run("service maint", "cache", "--reason", "a new disk")
    both_say("The service cache on n2 is in maintenance: a new disk")
    within("a healthy instance is not named", lambda: "shop" not in conclusion("n2"))

    b.register(*({"name": f"job-{n}", "port": 80, "check": {"ttl": "1h"}} for n in range(10)))
    within("the list is bounded", lambda: conclusion("n2").endswith("`hearsay status --all` shows 3 more."))
    assert "maintenance" not in conclusion("n2"), "failures come first"

    b.stop(signal.SIGKILL)
    within("a check's old result is not shown", lambda: conclusion("n2").count("is unhealthy, because that member has failed.") == 8)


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


# ---- clients-failing ----


def connect(stage: Stage, a: Agent, port: int, request: bytes, user: int = 0) -> socket.socket:
    os.seteuid(user)  # a socket belongs to the user who created it
    client = stage.enter_context(socket.socket())
    os.seteuid(0)
    client.connect((a.ip, port))
    client.sendall(request)
    return client


def status_of(a: Agent, path: str, token: str = "", port: int = 7380) -> int:
    connection = HTTPConnection(a.ip, port)
    connection.request("GET", path, headers={"Authorization": f"Bearer {token}"} if token else {})
    status = connection.getresponse().status
    connection.close()
    return status


def look_up(a: Agent, name: str) -> None:
    with socket.socket(type=socket.SOCK_DGRAM) as client:
        client.sendto(dns_question(f"{name}.service.hearsay", 1), (a.ip, 8600))


def vanished(a: Agent) -> list[str]:
    return sorted(series.split('"')[1] for series in metrics(a) if series.startswith("hearsay_service_vanished"))


def failed(a: Agent, reason: str) -> float:
    return metrics(a)[f'hearsay_requests_failed_total{{reason="{reason}"}}']


def alarms(a: Agent) -> str:
    return "\n".join(line for line in a.log.read_text().splitlines() if "problem clients-failing: " in line)


def keeps_failing(a: Agent, request: Callable[[], Any], error: str) -> None:
    within(f"the problem quotes: {error}", lambda: (request(), error in alarms(a))[1], seconds=120, pause_s=1)


def is_no_outage(agents: list[Agent], request: Callable[[], Any]) -> None:
    throughout(TOO_LONG_S, "clients-failing is not reported", lambda: (request(), not any(map(alarms, agents)))[1], pause_s=1)


def a_refused_token_is_a_problem_until_its_client_stops(stage: Stage) -> None:
    a = Agent(stage, "n1", 1).start()
    b = Agent(stage, "n2", 2, "--join", a.ip, "--http-token", TOKEN).start()
    keeps_failing(b, lambda: status_of(b, "/v1/members", "the-former-token"), "unknown token")

    assert a.call("status").returncode == 1 and "clients-failing" in first_line(a) and "reported by n2" in first_line(a)
    assert b.call("status", "--ready").returncode == 0
    within("doctor has it", lambda: status_of(b, "/v1/members", "the-former-token") and "unknown token" in a.call("doctor").stdout)
    within("it ends", lambda: a.call("status").returncode == 0)
    assert "the-former-token" not in b.log.read_text()


def a_token_that_lacks_a_right_shows_no_text_of_its_client(stage: Stage) -> None:
    config = stage.work / "config.json"
    config.write_text(json.dumps({"http_tokens": [{"token": TOKEN, "allow": ["read:public/"]}]}))
    config.chmod(0o600)
    a = Agent(stage, "n1", 1, "--config-file", str(config)).start()
    keeps_failing(a, lambda: status_of(a, "/v1/kv/a-private-name", TOKEN), "lacks a right")
    assert "a-private-name" not in alarms(a)


def a_wrong_token_for_rpc_is_a_problem(stage: Stage) -> None:
    a = Agent(stage, "n1", 1).start()
    keeps_failing(a, lambda: a.call("members", "--rpc-auth", "a-wrong-token"), "Invalid authentication token")
    assert failed(a, "refused") >= 8


def an_application_of_another_user_is_a_problem(stage: Stage) -> None:
    a, b = Agent(stage, "n1", 1).start(), Agent(stage, "n2", 2).start()

    def ask_both() -> None:
        read_until(connect(stage, a, 7373, HANDSHAKE + rpc("kv-get", Key="flag"), NOBODY), b"trusted_users")
        read_until(connect(stage, b, 7380, get("/v1/kv/flag"), NOBODY), b"trusted_users")

    keeps_failing(a, ask_both, "trusted_users")
    keeps_failing(b, ask_both, "trusted_users")


def writes_that_time_out_are_a_problem_although_others_succeed(stage: Stage) -> None:
    a, _, _, d = cluster(stage, 4, "--set", "suspicion_mult=200")
    d.freeze()
    write = ["--timeout", "1s", "key", "value"]
    keeps_failing(a, lambda: (a.call("kv put", "--copies", "4", *write), a.call("kv put", *write)), "not confirmed in time")
    assert failed(a, "unconfirmed") >= 5


def requests_that_find_no_room_are_a_problem(stage: Stage) -> None:
    limited = stage.work / "limited"
    limited.write_text(f'#!/bin/sh\nexec prlimit --nofile=128 "{sys.argv[1]}" "$@"\n')
    limited.chmod(0o700)
    a = Agent(stage, "n1", 1).start(str(limited))

    def watch() -> bytes:
        return connect(stage, a, 7380, get("/v1/services/web?watch")).recv(100)

    within("all places are taken", lambda: b" 503 " in watch(), pause_s=0)
    keeps_failing(a, lambda: status_of(a, "/v1/services/web?watch"), "requests are waiting already")
    before = failed(a, "unavailable")
    assert status_of(a, "/v1/services/web?watch") == 503 and failed(a, "unavailable") == before + 1


def a_vanished_service_is_a_problem_while_clients_ask_for_it(stage: Stage) -> None:
    a = Agent(stage, "n1", 1, "--dns-addr", f"{NET}.1:8600", "--consul-addr", f"{NET}.1:8500").start()
    wanted = ["by-consul", "by-dns", "by-http-watch", "by-rpc", "by-rpc-watch"]
    for name in *wanted, "job":
        a.run("service register", name, "--port", "80", "--ttl", "1h", "--deregister-critical-service-after", "10s")
    a.run("service register", "retired", "--port", "80")
    connect(stage, a, 7380, get("/v1/services/by-http-watch?watch"))
    connect(stage, a, 7373, HANDSHAKE + rpc("service-watch", Name="by-rpc-watch"))
    a.run("service deregister", "retired")

    def ask() -> list[str]:
        for name in "BY-dns", "retired", "never":
            look_up(a, name)
        status_of(a, "/v1/health/service/by-consul", port=8500)
        a.call("service list", "by-rpc")
        return sorted(problems(a, "clients-failing"))

    within("those that are asked for are named", lambda: ask() == wanted, seconds=120, pause_s=1)
    assert failed(a, "no_instance") >= 15
    within("the metrics also name the one that was never down", lambda: ask() and vanished(a) == [*wanted, "retired"], pause_s=1)

    a.register(*({"name": name, "port": 80} for name in wanted))
    within("it ends although they keep asking", lambda: not ask())


def a_healthy_service_that_vanishes_is_a_note_while_clients_ask_for_it(stage: Stage) -> None:
    config = stage.work / "services.json"
    config.write_text(json.dumps({"services": [{"name": "unfiled", "port": 80}]}))
    a = Agent(stage, "n1", 1, "--dns-addr", f"{NET}.1:8600").start()
    b = Agent(stage, "n2", 2, "--join", a.ip, "--config-file", str(config), "--dns-addr", f"{NET}.2:8600").start()
    c = Agent(stage, "n3", 3, "--join", a.ip).start()
    c.register(*({"name": name, "port": 80} for name in ("shop", "job", "replicated")))
    b.register({"name": "replicated", "port": 80})
    within("n1 has them", lambda: "unfiled" in a.run("service list") and a.call("service list", "replicated").stdout.count("passing") == 2)
    within("n1 has them all", lambda: all(name in a.run("service list") for name in ("shop", "job")))

    c.run("leave")
    config.write_text("{}")
    b.run("reload")

    def ask() -> str:
        for name in "shop", "replicated", "never":
            look_up(a, name)
        look_up(b, "unfiled")
        return first_line(a)

    both = "Worth a look: service-vanished for shop, unfiled."
    within("those that are asked for are named", lambda: ask() == both, seconds=120, pause_s=1)
    assert a.call("status").returncode == 0 and failed(a, "no_instance") >= 5
    within("the metrics name them", lambda: ask() and (vanished(a), vanished(b)) == (["shop"], ["unfiled"]))
    within("doctor has the note", lambda: ask() and "asking for the service shop" in " ".join(a.run("doctor", a.ip).split()))

    a.register({"name": "shop", "port": 80})
    within("it ends with an instance", lambda: ask() == "Worth a look: service-vanished for unfiled.")
    within("and when the clients stop", lambda: first_line(a) == "No problems.", pause_s=1)
    assert vanished(a) == vanished(b) == []


def own_mistakes_are_no_problem(stage: Stage) -> None:
    a, b = Agent(stage, "n1", 1).start(), Agent(stage, "n2", 2, "--http-token", TOKEN).start()
    for _ in range(3):
        assert status_of(b, "/v1/members", "a-typo") == 401
    page = get("/v1/kv/flag").replace(b"\r\n\r\n", b"\r\nUser-Agent: Mozilla/5.0\r\n\r\n")

    def blunder() -> None:
        assert (status_of(b, "/v1/members"), status_of(a, "/v1/kv/absent"), status_of(a, "/v1/kv/k?colour=red")) == (401, 404, 400)
        assert status_of(a, "/v1/services/web?index=1&wait=10ms") == 200
        read_until(connect(stage, a, 7380, page, NOBODY), b"trusted_users")
        for command, *words in ("kv put", "--copies", "2", "--timeout", "600ms", "k", "v"), ("join", f"{NET}.9"), ("send", sys.argv[0]):
            assert a.call(command, *words).returncode != 0

    is_no_outage([a, b], blunder)
    assert not any(failed(a, reason) for reason in ("refused", "unavailable", "unconfirmed", "no_instance"))


def what_another_problem_explains_is_only_counted(stage: Stage) -> None:
    a = Agent(stage, "n1", 1, "--set", "min_members=2").start()
    within("the cause is known", lambda: problems(a, "too-few-members"))
    is_no_outage([a], lambda: (a.call("kv put", "key", "value"), status_of(a, "/v1/kv/key")))

    before = failed(a, "unavailable")
    assert a.call("kv put", "key", "value").returncode != 0 and failed(a, "unavailable") == before + 1


def restarts_an_import_and_autoscaling_are_no_outage(stage: Stage) -> None:
    def member(number: int) -> Agent:
        flags = ["--retry-join", f"{NET}.1", "--data-dir", str(stage.work / f"data{number}"), "--dns-addr", f"{NET}.{number}:8600"]
        one = Agent(stage, f"n{number}", number, *flags).start()
        within("it is ready", lambda: one.call("status", "--ready").returncode == 0)
        one.run("service register", "web", "--port", "80")
        return one

    a, *others = [member(number) for number in (1, 2, 3)]
    keys = stage.work / "keys.json"
    keys.write_text("".join(json.dumps({"key": f"import/{n}", "value": "dmFsdWU="}) + "\n" for n in range(20000)))

    def change() -> None:
        a.run("kv import", str(keys))
        for one in others:
            one.stop()
            one.start()
            within("it is ready again", lambda one=one: status_of(one, "/v1/kv/import/1") == 200)

        extra = member(4)
        look_up(a, "web")
        extra.run("leave")
        extra.process.wait()

    is_no_outage([a, *others], change)
    assert failed(a, "unconfirmed") == failed(a, "no_instance") == 0


def without_an_agent_the_diagnosis_points_to_doctor(stage: Stage) -> None:
    for words in ["why", "n1"], ["debug", stage.work / "archive"], ["status"]:
        assert "`hearsay doctor ADDRESS`" in call([sys.argv[1], *words, "--rpc-addr", f"{NET}.9"]).stderr
    error = call([sys.argv[1], "members", "--rpc-addr", f"{NET}.9"]).stderr
    assert "no agent answers" in error and "doctor" not in error


TESTS = [
    the_first_line_sums_up_what_follows,
    why_and_doctor_name_unhealthy_instances,
    each_listener_that_loses_its_address_is_reported,
    the_metrics_of_services_are_bounded_and_keep_the_worst,
    a_refused_token_is_a_problem_until_its_client_stops,
    a_token_that_lacks_a_right_shows_no_text_of_its_client,
    a_wrong_token_for_rpc_is_a_problem,
    an_application_of_another_user_is_a_problem,
    writes_that_time_out_are_a_problem_although_others_succeed,
    requests_that_find_no_room_are_a_problem,
    a_vanished_service_is_a_problem_while_clients_ask_for_it,
    a_healthy_service_that_vanishes_is_a_note_while_clients_ask_for_it,
    own_mistakes_are_no_problem,
    what_another_problem_explains_is_only_counted,
    restarts_an_import_and_autoscaling_are_no_outage,
    without_an_agent_the_diagnosis_points_to_doctor,
]

enter()
play_side_by_side(TESTS, len(TESTS), start_new_session=True)
