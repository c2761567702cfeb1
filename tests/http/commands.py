#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Events, tags and services over HTTP, the switch, and bad requests: commands.py PROGRAM [TEST…]. The rights of all routes are tried
# in tests/agent/security/rights.py.
import json
import subprocess
import sys
from urllib.parse import quote

from api import Stream, call, configure, encoded, exchange, meet, refused, scoped, send, start
from stage import NET, Agent, play, within

COMMANDS = [("POST", "/v1/events/x"), ("POST", "/v1/queries/x"), ("GET", "/v1/queries/x"), ("POST", "/v1/answers/x?id=1-1"),
            ("PUT", "/v1/self/tags/x"), ("DELETE", "/v1/self/tags/x"), ("POST", "/v1/self/services"), ("DELETE", "/v1/self/services/x"),
            ("PUT", "/v1/self/health/x?state=passing"), ("POST", "/v1/counters/x"), ("PUT", "/v1/gauges/x"), ("DELETE", "/v1/gauges/x")]
WORKER = json.dumps({"name": "worker", "port": 80, "checks": [{"ttl": "10m"}]})


def tags_of(agent, name):
    return next(member["tags"] for member in agent.get("/v1/members") if member["name"] == name)


def content_of(file):
    return file.read_bytes() if file.exists() else b""


def commands_need_the_switch(stage):
    everything = ["event:x", "query:x", "respond:x", "tag:x", "register", "follow:x", "write:"]
    a = start(stage, http_commands=False, http_token="root", http_tokens=scoped(app=everything))
    for token in "root", "app":
        for method, target in COMMANDS:
            refused(404 if method == "GET" else 405, "--http-commands", a, method, target, token=token)

    stream = Stream(a, "/v1/events/x", "app")
    a.run("event", "x", "from RPC")
    assert stream.next_payload() == b"from RPC"
    assert call(a, "GET", "/v1/owners/k", token="app") == {"owners": ["n1"], "self": "n1"}

    configure(stage, 1, http_commands=True, http_token="root")
    done = a.call("reload")
    assert "http_commands" in done.stdout + done.stderr, "the switch waits for a restart"
    refused(405, "--http-commands", a, "POST", "/v1/events/x", token="root")


def commands_without_a_token_must_not_widen_access(stage):
    def run(command, **settings):
        file = configure(stage, 1, **{"http_commands": True, "bind": f"{NET}.1", "rpc_addr": f"{NET}.1", "http_addr": f"{NET}.1", **settings})
        return subprocess.run([sys.argv[1], *command, file], capture_output=True, text=True, timeout=60)

    done = run(["agent", "--config-file"], rpc_auth="rpc")
    assert done.returncode == 1 and "needs a token when RPC has one" in done.stderr and "--http-token" in done.stderr, done

    # TLS alone is enough for such an address otherwise. The files are read only after this check.
    beyond = {"http_addr": "0.0.0.0", "http_tls_cert": "http.crt", "http_tls_key": "http.key"}
    assert "needs a token beyond loopback" in run(["validate"], **beyond).stderr
    assert "--http-commands" not in run(["validate"], **beyond, http_commands=False).stderr

    for token in {"http_token": "t"}, {"http_read_token": "t"}, {"http_tokens": scoped(t=[])}:
        assert run(["validate"], rpc_auth="rpc", **token).returncode == 0
        assert run(["validate"], http_addr="0.0.0.0", **token).returncode == 0
    assert run(["validate"], rpc_auth="rpc", http_commands=False).returncode == 0


def no_token_steers_the_agents(stage):
    named = ["query:hearsay-evict", "respond:hearsay-evict", "tag:hearsay_hub"]
    a = start(stage, http_token="root", http_read_token="reader", http_tokens=scoped(named=named))
    for token in "root", "named":
        for method, target in [("POST", "/v1/queries/hearsay-evict"), ("POST", "/v1/queries/%68earsay%2Devict?timeout=soon"),
                               ("GET", "/v1/queries/hearsay-evict"), ("POST", "/v1/answers/hearsay-evict?id=1-1"),
                               ("PUT", "/v1/self/tags/hearsay_hub"), ("DELETE", "/v1/self/tags/hearsay%5Fhub")]:
            refused(403, "choose another", a, method, target, token=token)
    refused(400, "_serf_", a, "POST", "/v1/queries/_serf_list-keys", token="root")

    for method, target in COMMANDS:
        refused(401, "a token is required", a, method, target)
        if method != "GET":
            refused(403, "may only read", a, method, target, token="reader")
            refused(403, "other origins", a, method, target, token="root", headers={"Origin": "http://elsewhere.test"})


def names_and_payloads_stay_data(stage):
    name, payload = "a'\"; touch injected $(touch injected)\n\nevent: forged\ndata: \x1b[2J/../é", bytes(range(256))
    handler = f'user=cd {stage.work}; printf %s "$SERF_USER_EVENT" >name; cat >payload'
    a = start(stage, 1, "--log-level", "debug")
    b = start(stage, 2, "--event-handler", handler, "--event-handler", f"member-join,member-update=cat >>{stage.work}/members",
              "--event-log", str(stage.work / "events"))
    meet(a, b)
    path = f"/v1/events/{quote(name, safe='')}"
    streams = Stream(b, path), Stream(b, "/v1/events")

    assert call(a, "POST", path, payload) == {}
    for stream in streams:
        while (event := stream.next_data())["event"] != "user":
            pass
        assert (event["name"], event["payload"], event["from"]) == (name, encoded(payload), "n1")
    within("the handler has the payload", lambda: content_of(stage.work / "payload") == payload + b"\n")
    assert (stage.work / "name").read_text() == name and not (stage.work / "injected").exists()

    call(a, "PUT", f"/v1/self/tags/{quote(name, safe='')}", "one\ttwo\nthree")
    within("the handler has the tag", lambda: b"three" in content_of(stage.work / "members"))
    assert tags_of(b, "n1") == {name: "one\ttwo\nthree"}
    assert {line.count(b"\t") for line in content_of(stage.work / "members").splitlines()} == {3}

    call(a, "POST", f"/v1/queries/{quote(name, safe='')}?timeout=1ms")
    for agent in a, b:
        agent.stop()
        assert "\nevent: forged" not in agent.log.read_text() and "\x1b" not in agent.log.read_text()
    assert name in [json.loads(line).get("name") for line in (stage.work / "events").read_text().splitlines()]


def only_marked_events_are_coalesced(stage):
    a = start(stage, 1, "--event-handler", f"user=cat >>{stage.work}/handled")
    for target, payload in ("plain", "p1"), ("plain", "p2"), ("last?coalesce", "c1"), ("last?coalesce", "c2"), ("last?coalesce", "c3"):
        call(a, "POST", f"/v1/events/{target}", payload)

    within("the last event is handled", lambda: b"c3" in content_of(stage.work / "handled"))
    handled = content_of(stage.work / "handled").split()
    assert handled[:2] == [b"p1", b"p2"] and len(handled) < 5, handled


def tags_and_services_change_one_by_one_and_survive_a_restart(stage):
    def states():
        return {instance["id"]: instance["state"] for instance in a.get("/v1/services/worker")["services"]}

    a = start(stage, 1, "--tag", "zone=a", "--data-dir", str(stage.work / "data"))
    for key, value in ("role", "web"), ("role", "cache"), ("empty", ""), ("gone", "1"):
        call(a, "PUT", f"/v1/self/tags/{key}", value)
    for _ in range(2):
        call(a, "DELETE", "/v1/self/tags/gone")

    call(a, "POST", "/v1/self/services", WORKER)
    two_checks = [{"name": "disk", "ttl": "10m"}, {"name": "queue", "ttl": "10m"}]
    call(a, "POST", "/v1/self/services", json.dumps({"name": "worker", "id": "second", "checks": two_checks}))
    call(a, "PUT", "/v1/self/health/worker?state=warning", "nearly full")
    refused(400, "name one of them", a, "PUT", "/v1/self/health/second?state=passing")
    for check in "disk", "queue":
        call(a, "PUT", f"/v1/self/health/second?state=passing&check={check}")
    within("the reports count", lambda: states() == {"worker": "warning", "second": "passing"})
    assert "nearly full" in json.dumps(a.get("/v1/services/worker"))

    for _ in range(2):
        call(a, "DELETE", "/v1/self/services/second")
    refused(404, "register it again", a, "PUT", "/v1/self/health/second?state=passing")

    a.stop(9)
    a.start()
    assert tags_of(a, "n1") == {"zone": "a", "role": "cache", "empty": ""}
    within("the service is back", lambda: list(states()) == ["worker"])


def a_change_that_cannot_be_saved_says_so(stage):
    (stage.work / "tags").mkdir()
    a = start(stage, tags_file=str(stage.work / "tags/tags.json"))
    (stage.work / "tags").rename(stage.work / "moved")
    (stage.work / "tags").touch()

    refused(503, "done, but it may not survive a restart", a, "PUT", "/v1/self/tags/role", "web")
    assert tags_of(a, "n1") == {"role": "web"}


def an_agent_says_what_it_lacks(stage):
    unjoined = start(stage, 2)
    for target in "/v1/owners/k", "/v1/owners/k?service=worker":
        refused(503, "ask another agent", unjoined, "GET", target)
    unjoined.stop()

    plain = Agent(stage, "plain", 3, "--http-commands", "--protocol-personality", "memberlist")
    plain.flags.remove("--store")
    plain.start()
    for method, target in [*COMMANDS, ("GET", "/v1/owners/k?service=worker")]:
        if "services" in target or "health" in target or "owners" in target:
            refused(501, "start it with --store", plain, method, target, WORKER)
        elif "counters" in target or "gauges" in target:
            refused(501, "start it with --store", plain, method, target, "1")
        elif method != "GET" and "answers" not in target:
            refused(501, "--protocol-personality", plain, method, target)


def bad_requests_name_the_remedy(stage):
    a = start(stage, services=[{"name": "configured"}])
    script = json.dumps({"name": "s", "checks": [{"args": ["touch", str(stage.work / "ran")], "interval": "1s"}]})
    for status, words, method, target, body in [
        (400, "put it after /v1/events/", "POST", "/v1/events/", None),
        (400, "put it after /v1/events/", "GET", "/v1/events/", None),
        (400, "UTF-8", "POST", "/v1/events/%ff", None),
        (400, "not 00", "POST", "/v1/events/a%00b", None),
        (400, "true or false", "POST", "/v1/events/x?coalesce=maybe", None),
        (400, "known are coalesce,after_writes", "POST", "/v1/events/x?payload=1", None),
        (400, "the only parameter is since", "GET", "/v1/events/x?name=y", None),
        (413, "512 bytes", "POST", "/v1/events/x", bytes(500)),
        (413, "user_event_size_limit", "POST", f"/v1/events/{'x' * 5000}", None),
        (400, "such as 2s", "POST", "/v1/queries/x?timeout=2", None),
        (400, "such as 2s", "POST", "/v1/queries/x?timeout=0s", None),
        (400, "at most 10m", "POST", "/v1/queries/x?timeout=601s", None),
        (400, "above 0", "POST", "/v1/queries/x?limit=0", None),
        (400, "as in tag=role=", "POST", "/v1/queries/x?tag=role", None),
        (400, "as in tag=role=", "POST", "/v1/queries/x?tag==web", None),
        (400, "as in tag=role=", "POST", "/v1/queries/x?tag=role=(", None),
        (400, "once", "POST", "/v1/queries/x?tag=role=a&tag=role=b", None),
        (400, "at most 32 parameters", "POST", f"/v1/queries/x?{'node=a&' * 32}node=a", None),
        (413, "query_size_limit", "POST", "/v1/queries/x", bytes(1024)),
        (413, "query_size_limit", "POST", "/v1/queries/x?watch", bytes(1024)),
        (400, "the only parameter is since", "GET", "/v1/queries/x?limit=1", None),
        (400, "id is missing", "POST", "/v1/answers/x", None),
        (404, "left_ms", "POST", "/v1/answers/x?id=nonsense", None),
        (400, "base64", "PUT", "/v1/self/tags/x", b"a\0b"),
        (400, "base64", "PUT", "/v1/self/tags/x", b"\xff"),
        (413, "delete another", "PUT", "/v1/self/tags/x", b"x" * 512),
        (400, "put it after", "DELETE", "/v1/self/tags/", None),
        (400, "send it as the body", "POST", "/v1/self/services", None),
        (400, "correct its JSON definition: line 1", "POST", "/v1/self/services", "name=web"),
        (400, "prot", "POST", "/v1/self/services", '{"name": "web", "prot": 80}'),
        (400, "configuration", "POST", "/v1/self/services", script),
        (400, "remove it there", "DELETE", "/v1/self/services/configured", None),
        (400, "passing, warning or critical", "PUT", "/v1/self/health/configured?state=fine", None),
        (400, "with a ttl", "PUT", "/v1/self/health/configured?state=passing", None),
        (400, "give the key once", "GET", "/v1/owners/", None),
        (400, "give the key once", "GET", "/v1/owners/a?key=b", None),
        (400, "base64", "GET", "/v1/owners/?key_base64=!", None),
        (400, "1 to 1000", "GET", "/v1/owners/k?count=1001", None),
        (400, "tag=role&value=cache", "GET", "/v1/owners/k?tag=role=cache", None),
        (400, "tag=role&value=cache", "GET", "/v1/owners/k?value=cache", None),
        (400, "give one of them", "GET", "/v1/owners/k?tag=role&service=web", None),
        (400, "service=worker", "GET", "/v1/owners/k?service=", None),
    ]:
        refused(status, words, a, method, target, body)

    for target, allowed in [("/v1/events/x", "GET, HEAD, POST"), ("/v1/queries/x", "GET, HEAD, POST"), ("/v1/answers/x", "POST"),
                            ("/v1/self/tags/x", "PUT, DELETE"), ("/v1/self/services", "POST"), ("/v1/self/services/x", "DELETE"),
                            ("/v1/self/health/x", "PUT"), ("/v1/owners/x", "GET, HEAD"), ("/v1/events", "GET, HEAD")]:
        answer = send(a, "PATCH", target).getresponse()
        assert (answer.status, answer.headers["allow"]) == (405, allowed), target

    refused(413, "1 MiB", a, "POST", "/v1/events/x", headers={"Content-Length": "2000000"})  # before the body has come
    assert exchange(a, "POST", "/v1/events/x", bytes(471))[0] == 200
    assert tags_of(a, "n1") == {} and not (stage.work / "ran").exists()


play([commands_need_the_switch, commands_without_a_token_must_not_widen_access, no_token_steers_the_agents, names_and_payloads_stay_data,
      only_marked_events_are_coalesced, tags_and_services_change_one_by_one_and_survive_a_restart, a_change_that_cannot_be_saved_says_so,
      an_agent_says_what_it_lacks, bad_requests_name_the_remedy])
