#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Without a token, other local users can only look: other_users.py PROGRAM [TEST…]
# It needs root. Each test has a network of its own. $NO_NETLINK is the program of tests/embed/no_netlink.c.
import json
import os
import re
import resource
import shlex
import shutil
import socket
import sys
from http.client import HTTPResponse
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from clients import CONSUL, HANDSHAKE, IP, OWN, RPC, pack, read_until, rpc
from firewall import add_rules
from own_host import enter
from stage import PATIENCE_S, Agent, call, need, play_side_by_side, within

SOURCE = Path(__file__).resolve().parents[3] / "src/agent"
KEY = "A" * 22 + "=="
OTHER, FRIEND, OWNER = 1234, 1235, 1500
DENIED = "Permission denied"

# A request or route that is added to the agent must be refused, or else be added here.
OPEN_REQUESTS = {"handshake", "auth", "stop", "members", "members-filtered", "stats", "get-coordinate", "health", "problems", "why", "seeds",
                 "tags-kept", "kv-status", "service-list", "service-watch", "service-checks"}
OPEN_PATHS = {
    OWN: {"/", "/healthz", "/readyz", "/metrics", "/v1/members", "/v1/problems", "/v1/status", "/v1/store", "/v1/why/", "/v1/owners/",
          "/v1/services", "/v1/services/", "/v1/token"},
    CONSUL: {"/v1/catalog/services", "/v1/catalog/service/", "/v1/catalog/nodes", "/v1/catalog/node/", "/v1/catalog/datacenters",
             "/v1/health/service/", "/v1/health/checks/", "/v1/health/node/", "/v1/health/state/", "/v1/agent/service/", "/v1/agent/services",
             "/v1/agent/checks", "/v1/agent/health/service/id/", "/v1/agent/health/service/name/", "/v1/agent/self", "/v1/agent/members",
             "/v1/status/leader", "/v1/status/peers"},
}


def become(user):
    return ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups"]


def start(stage, *flags, under=()):
    """Other users may not be allowed to read the build folder, so they get a copy."""
    stage.work.chmod(0o777)
    os.chdir(stage.work)
    built = Path(sys.argv[1]).resolve()
    shutil.copy(built, "hearsay")
    os.makedirs("src/agent/http", exist_ok=True)
    shutil.copy(built.parent / "src/agent/http/hearsay-http.so", "src/agent/http")

    program = stage.work / "agent"
    program.write_text(f'#!/bin/sh\nexec {shlex.join([*under, str(stage.work / "hearsay")])} "$@"\n')
    program.chmod(0o755)
    os.environ["HEARSAY_RPC_ADDR"] = os.environ["SERF_RPC_ADDR"] = f"{IP}:{RPC}"
    return Agent(stage, "a", 1, "--consul-addr", IP, "--http-commands", "--encrypt", KEY, *flags).start(str(program))


def run_as(user, line, under=()):
    return call([*become(user), *under, *line.split()], timeout=PATIENCE_S, stdin=open(os.devnull))


def works(user, line, under=()):
    done = run_as(user, line, under)
    assert done.returncode == 0, done
    return done.stdout


def refusal(user, line):
    done = run_as(user, line)
    assert done.returncode != 0, done
    return done.stdout + done.stderr


def connect(stage, user, port, family=socket.AF_INET, device=b""):
    os.seteuid(user)  # a socket belongs to whoever creates it
    client = stage.enter_context(socket.socket(family))
    os.seteuid(0)
    client.settimeout(PATIENCE_S)
    client.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, device)
    client.connect((IP if family == socket.AF_INET else f"::ffff:{IP}", port))
    return client


def ask_http(client, method, path):
    client.sendall(f"{method} {path} HTTP/1.1\r\nHost: {IP}\r\n\r\n".encode())
    answer = HTTPResponse(client, method=method)
    answer.begin()
    return answer.status, answer.read().decode(errors="replace")


def greet(stage, user):
    client = connect(stage, user, RPC)
    client.sendall(HANDSHAKE)
    read_until(client, b"Seq\x01")
    return client


def ask_rpc(stage, user, request):
    """A further request follows, which shows that the connection is still in step."""
    client = greet(stage, user)
    client.sendall(request + pack(Command="tags-kept", Seq=99))
    return read_until(client, b"Seq\x63").decode(errors="replace")


def each_rpc_request_is_refused_unless_it_only_looks(stage):
    a = start(stage)
    kinds = re.findall(r'^ +\{"([a-z-]+)", (true|false),', (SOURCE / "rpc/requests.c").read_text(), re.MULTILINE)
    assert len(kinds) > 50 and OPEN_REQUESTS <= dict(kinds).keys()
    for name, has_body in kinds:
        answer = ask_rpc(stage, OTHER, rpc(name) if has_body == "true" else pack(Command=name, Seq=1))
        assert ("use sudo" in answer) == (name not in OPEN_REQUESTS) and KEY not in answer, (name, answer)

    looks = [rpc("stream", Type="member-join,member-failed"), rpc("document", Name="status"), rpc("query", Name="hearsay-why", Payload="a")]
    others = [*(rpc("stream", Type=kind) for kind in ("*", "user", "member-join,query", "events-missed", "item")),
              rpc("stream", Type="member-join", After=[]),
              *(rpc("document", Name=name) for name in ("log", "settings", "timeline", "status,log")),
              *(rpc("query", Name=name) for name in ("deploy", "hearsay-why\0", "hearsay-document", "hearsay-batch", "_serf_list-keys"))]
    for request in looks + others:
        assert (DENIED in ask_rpc(stage, OTHER, request)) == (request in others), request

    assert "\0" * 16 in ask_rpc(stage, 0, pack(Command="seeds", Seq=1)) and "\0" * 16 not in ask_rpc(stage, OTHER, pack(Command="seeds", Seq=1))
    assert a.runs()


def each_route_is_refused_unless_it_only_looks(stage):
    start(stage)
    for port, table in (OWN, "web/web.c"), (CONSUL, "consul/consul.c"):
        routes = re.findall(r'^ +\{"([A-Z]+)", "(/[^"]*)",', (SOURCE / table).read_text(), re.MULTILINE)
        assert len(routes) > 25 and OPEN_PATHS[port] <= {path for _, path in routes}
        for method, path in routes:
            status, body = ask_http(connect(stage, OTHER, port), method, path + "x" * path.endswith("/"))
            if method == "GET" and path in OPEN_PATHS[port]:
                assert status != 403, (method, path, body)
            else:
                assert status == 403 and all(word in body for word in ("sudo", "token", "trusted_users")), (method, path, body)
    assert ask_http(connect(stage, OTHER, OWN), "HEAD", "/v1/kv/x")[0] == 403


def an_untidy_path_does_not_tell_whether_a_key_exists(stage):
    start(stage).run("kv put", "../status/leader", "1")
    assert '"Key"' in ask_http(connect(stage, 0, CONSUL), "GET", "/v1/kv/../status/leader")[1]
    assert [ask_http(connect(stage, OTHER, CONSUL), "GET", f"/v1/kv/../status/{name}")[0] for name in ("leader", "peers")] == [200, 200]


def commands_show_health_or_name_the_remedy(stage):
    need("serf")
    a = start(stage, "--items-dir", "items", "--event-handler", "user,query=touch ran # s3cret")
    a.register({"name": "web", "port": 80})
    Path("lines").write_text('{"key":"a","value":"Yg=="}\n')

    for words in "members", "info", "status --ready", "service list web", "service checks", "kv status", "rtt a":
        assert "s3cret" not in works(OTHER, f"./hearsay {words}")
    for words in "members", "info":
        assert "s3cret" not in works(OTHER, f"serf {words}")
    assert DENIED not in run_as(OTHER, "./hearsay why a").stderr
    assert "s3cret" in works(0, "serf info")

    shared = "event x", "query x", f"join {IP}", "monitor", "force-leave b", "leave", "reachability"
    ours = ("kv get a", "kv put a b", "kv import lines", "kv watch a", "kv backup backup", "tags --set a=b", "send lines", "spread", "top --once",
            "debug", "reload", "maint", "service register db --port 1", "query --batch 1 x", "kv delete --prefix a")
    for line in *(f"./hearsay {words}" for words in (*shared, *ours)), *(f"serf {words}" for words in (*shared, "tags -set a=b")):
        said = refusal(OTHER, line)
        assert all(word in said for word in (f"user {OTHER}", "sudo", "token", "trusted_users")), (line, said)
    assert a.runs() and not Path("ran").exists()


def root_the_owner_and_trusted_users_command_the_agent(stage, under=()):
    start(stage, "--trusted-user", str(FRIEND), "--trusted-user", "daemon", "--event-handler", "user=./hearsay kv put handled 1",
          under=[*under, *become(OWNER)])
    for user in 0, OWNER, FRIEND, 1:
        works(user, "./hearsay event x")
        assert (KEY in run_as(user, "./hearsay keys list").stdout) == (user in (0, OWNER))
        for port in OWN, CONSUL:
            assert ask_http(connect(stage, user, port), "PUT", "/v1/kv/a")[0] == 200
    within("the handler has written", lambda: run_as(0, "./hearsay kv get handled").returncode == 0)

    kinds = [{}, {"device": b"lo"}, *([{"family": socket.AF_INET6}] if Path("/proc/net/tcp6").exists() else [])]
    for kind in kinds:
        assert [ask_http(connect(stage, user, OWN, **kind), "GET", "/v1/kv/a")[0] for user in (OWNER, OTHER)] == [200, 403], kind


def the_same_holds_without_sock_diag(stage):
    root_the_owner_and_trusted_users_command_the_agent(stage, [os.environ["NO_NETLINK"]])


def all_users_can_be_trusted_but_not_with_keys(stage):
    start(stage, "--trusted-user", "all")
    works(OTHER, "./hearsay kv put a b")
    assert ask_http(connect(stage, OTHER, OWN), "GET", "/v1/kv/a") == (200, "b")
    assert "keys are for root" in refusal(OTHER, "./hearsay keys list")

    for wrong in "no-such-user", "1,2", "-1", "4294967295":
        Path("wrong.json").write_text(json.dumps({"trusted_users": [wrong]}))
        assert f"this host has no user '{wrong}'" in refusal(0, "./hearsay validate wrong.json")


def ineffective(a):
    listed = json.loads(a.call("status", "--format", "json").stdout)["problems"]
    return " ".join(one["text"] for one in listed if (one["id"], one["about"]) == ("setting-ineffective", "trusted_users"))


def a_trusted_user_without_an_account_admits_nobody(stage):
    users, others = stage.work / "passwd", Path("/etc/passwd").read_text()
    users.write_text(others)
    users.chmod(0o644)
    with_users = ["unshare", "-m", "sh", "-c", f'mount --bind {users} /etc/passwd && exec "$@"', "sh"]
    a = start(stage, "--trusted-user", "former-staff", "--trusted-user", str(FRIEND), under=with_users)

    for has_account in False, True, False:
        assert ("'former-staff'" in ineffective(a)) != has_account
        assert (call([*become(OTHER), "./hearsay", "kv", "put", "a", "1"]).returncode == 0) == has_account
        works(FRIEND, "./hearsay kv put a 2")

        users.write_text(others + ("" if has_account else f"former-staff:x:{OTHER}:{OTHER}::/:/bin/sh\n"))
        a.run("reload")


def trusted_users_are_reported_if_every_api_has_a_token(stage):
    os.environ["HEARSAY_RPC_AUTH"] = "s3cret"
    a = start(stage, "--trusted-user", str(FRIEND), "--http-token", "s3cret")
    assert "has no effect" in ineffective(a)

    for settings, has_effect in [({}, False), ({"http_addr": IP}, True), ({"consul_addr": IP}, True),
                                 ({"http_addr": IP, "http_read_token": "other"}, False)]:
        Path("users.json").write_text(json.dumps({"trusted_users": [str(FRIEND)], **settings}))
        done = call(["./hearsay", "validate", "users.json"])
        assert done.returncode == 0 and ("has no effect" in done.stderr) != has_effect, done


def a_token_or_rpc_open_counts_instead_of_the_user(stage):
    a = start(stage, "--rpc-open", "--http-token", "s3cret")
    assert KEY in works(OTHER, "./hearsay keys list")
    assert ask_http(connect(stage, OTHER, CONSUL), "PUT", "/v1/kv/a?token=s3cret")[0] == 200
    assert ask_http(connect(stage, 0, OWN), "PUT", "/v1/kv/a")[0] == 401 and a.runs()


def users_outside_a_rootless_container_are_not_its_own(stage):
    a = start(stage, under=[*become(OWNER), "unshare", "-U", "--map-user=65534", "--map-group=65534"])
    inside = ["nsenter", "-U", "--preserve-credentials", "-t", str(a.process.pid)]
    assert KEY in works(OWNER, "./hearsay keys list", inside)
    for user in 0, OTHER, 65534:
        works(user, "./hearsay info")
        for said in refusal(user, "./hearsay keys list"), refusal(user, "./hearsay event x"), ask_http(connect(stage, user, OWN), "PUT", "/v1/kv/a")[1]:
            assert "user namespace" in said and "token" in said and "sudo" not in said, said


def a_closed_socket_is_not_taken_for_roots(stage):
    a = start(stage)
    greeted, blind, web = greet(stage, 0), connect(stage, OTHER, RPC), connect(stage, OTHER, OWN)
    a.freeze()
    greeted.sendall(rpc("tags", Tags={"greeted": "yes"}))
    blind.sendall(HANDSHAKE + rpc("tags", Tags={"blind": "yes"}))
    web.sendall(f"PUT /v1/self/tags/web HTTP/1.1\r\nHost: {IP}\r\nContent-Length: 3\r\n\r\nyes".encode())
    for client in greeted, blind, web:
        client.close()
    a.thaw()

    within("the log has both refusals", lambda: a.log.read_text().count("the client has closed its connection") == 2)
    within("root is obeyed", lambda: "greeted=yes" in a.run("members"))
    assert a.run("members").count("=yes") == 1


def a_client_behind_address_translation_is_not_taken_for_a_listener(stage):
    need("nft")
    start(stage)
    stage.enter_context(socket.create_server(("127.0.0.9", 7000)))
    add_rules("postrouting", f"tcp dport {OWN} snat to 127.0.0.9:7000", kind="nat", table="ip translated")
    status, said = ask_http(connect(stage, OTHER, OWN), "PUT", "/v1/kv/a")
    assert status == 403 and "address translation" in said and "token" in said and "sudo" not in said, said


def root_is_recognised_when_no_descriptor_is_left(stage):
    a = start(stage)
    client = connect(stage, 0, OWN)
    assert ask_http(client, "GET", "/healthz")[0] == 200
    resource.prlimit(a.process.pid, resource.RLIMIT_NOFILE, (3, resource.prlimit(a.process.pid, resource.RLIMIT_NOFILE)[1]))
    assert ask_http(client, "PUT", "/v1/kv/a")[0] == 200


def the_log_names_a_refused_user_once(stage):
    a = start(stage)
    for _ in range(20):
        assert DENIED in ask_rpc(stage, OTHER, rpc("event", Name="x"))
    a.stop()
    lines = [line for line in a.log.read_text().splitlines() if "RPC refused event" in line]
    assert len(lines) == 1 and f"user {OTHER}" in lines[0] and "trusted_users" in lines[0], lines


sys.argv[1] = os.path.abspath(sys.argv[1])
if "NO_NETLINK" in os.environ:
    os.environ["NO_NETLINK"] = os.path.abspath(os.environ["NO_NETLINK"])
enter(shlex.join([*become(OWNER), "unshare", "-U", "true"]))
play_side_by_side([
    each_rpc_request_is_refused_unless_it_only_looks,
    each_route_is_refused_unless_it_only_looks,
    an_untidy_path_does_not_tell_whether_a_key_exists,
    commands_show_health_or_name_the_remedy,
    root_the_owner_and_trusted_users_command_the_agent,
    the_same_holds_without_sock_diag,
    all_users_can_be_trusted_but_not_with_keys,
    a_trusted_user_without_an_account_admits_nobody,
    trusted_users_are_reported_if_every_api_has_a_token,
    a_token_or_rpc_open_counts_instead_of_the_user,
    users_outside_a_rootless_container_are_not_its_own,
    a_closed_socket_is_not_taken_for_roots,
    a_client_behind_address_translation_is_not_taken_for_a_listener,
    root_is_recognised_when_no_descriptor_is_left,
    the_log_names_a_refused_user_once,
], at_once=3)
