#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Whatever the agent accepts, we can read back: awkward_text.py PROGRAM [TEST…]. Awkward text goes through each field, and each command
# reads it on two members, before and after a restart. HEARSAY_SEED chooses other texts.
import json
import os
import random
import re
import signal
import sys
from base64 import b64decode
from typing import Any
from urllib.parse import quote

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from clients import CONSUL, HANDSHAKE, IP, OWN, RPC, agent, ask, pack, read_until, rpc, send
from stage import Agent, Stage, call, play, within

SEED, ROUNDS = int(os.environ.get("HEARSAY_SEED", 1)), 12
PIECES = [b"\0", b"\n", b"\r", b"\t", b"\x1b[2J", b"\x7f", b"\xc2\x9b", b"\xff", b"\xc3", b"\xed\xa0\x80", b"\xf0\x9f\x98\x80", b"\xe2\x80\xa8",
          b'"', b"\\", b"\\u0000", b"%s%n", b"%", b"'", b"$(x)", b" ", b"=", b",", b"/", b"{", b"x" * 100]
TABLES = ["members --detailed", "status", "info", "why a", "why b", "top --once", "items --all", "kv list", "kv status", "service list",
          "service list web", "service list --unhealthy", "service checks"]


def awkward(rng: random.Random, number: int) -> bytes:
    """Each piece comes in some round. The end shows whether a reader has stopped early."""
    pieces = PIECES[number::ROUNDS] + rng.sample(PIECES, 2)
    return b"<" + b"".join(rng.sample(pieces, len(pieces))) + b">end"


def as_text(data: bytes) -> str:
    return data.decode(errors="replace").replace("\0", "")


def request(stage: Stage, command: str, **body: object) -> bool:
    """Returns whether the agent has accepted it."""
    with send(stage, RPC, HANDSHAKE + rpc(command, **body).replace(pack(Command=command, Seq=1), pack(Command=command, Seq=2))) as client:
        return b"\xa5Error\xa0\xa3Seq\x02" in read_until(client, b"\xa3Seq\x02")


def output_of(member: Agent, command: str, *words: str) -> bytes:
    done = call([sys.argv[1], *command.split(), *words], text=False, env={**os.environ, "HEARSAY_RPC_ADDR": member.ip})
    assert done.returncode == 0 or (command == "status" and not done.stderr), done
    return bytes(done.stdout)


def json_of(member: Agent, command: str) -> Any:
    name, _, argument = command.partition(" ") if command.startswith("why") else (command, "", "")
    return json.loads(output_of(member, name, "--format", "json", *argument.split()))


def read_everything(member: Agent) -> None:
    for command in TABLES:
        table = output_of(member, command).decode()
        assert not re.search("[\0-\b\v-\x1f\x7f-\x9f]", table), f"{command} prints a control character: {table!r}"
        json_of(member, command)

    for path in "members", "services/web", "status", "problems", "why/a":
        member.get(f"/v1/{path}")


def report(stage: Stage, way: int, service: str, output: bytes) -> None:
    in_json = output.replace(b"\\", b"\\\\").replace(b'"', b'\\"').replace(b"\xff", b"\\ud800")
    if way == 0:
        assert request(stage, "service-report", ID=service, State=2, Output=output)
        return

    port, path, body = [(OWN, f"/v1/self/health/{service}?state=critical", output),
                        (CONSUL, f"/v1/agent/check/fail/service:{service}?note={quote(output, safe='%')}", b""),
                        (CONSUL, f"/v1/agent/check/update/service:{service}", b'{"Status": "critical", "Output": "%s"}' % in_json)][way - 1]
    status, answer, _ = ask(port, "PUT", path, body.decode("latin-1"))
    assert status == 200, (path, body, answer)


def write_everything(stage: Stage, rng: random.Random) -> dict[bytes, bytes]:
    """Returns the entries of the store."""
    entries = {}
    for number in range(ROUNDS):
        def text() -> bytes:
            return awkward(rng, number)

        key = text()
        entries[key] = text()
        assert request(stage, "kv-put", Key=key, Value=entries[key])
        request(stage, "tags", Tags={text()[:20]: text()[-20:]})
        request(stage, "event", Name=text(), Payload=text(), Coalesce=False)
        request(stage, "query", Name=text(), Payload=text(), Timeout=10**6)
        request(stage, "item-send", Name=text(), Size=1, Offset=0, Data=b"x")
        request(stage, "service-register", Definition=json.dumps({"name": as_text(text()), "id": as_text(text())}))
        request(stage, "service-register", Definition=json.dumps({"name": "web", "id": f"odd-{number}", "tags": [as_text(text())]}))
        request(stage, "service-register", Definition=json.dumps({"name": "web", "id": f"meta-{number}", "meta": {"key": as_text(text())}}))

        check = {"ttl": "1h", "name": as_text(text())[:40], "notes": as_text(text())}
        request(stage, "service-register", Definition=json.dumps({"name": "web", "id": f"noted-{number}", "checks": [check]}))
        request(stage, "service-maint", ID=f"noted-{number}", Reason=text())

        for way in range(4):
            service = f"web-{number}-{way}"
            assert request(stage, "service-register", Definition=json.dumps({"name": "web", "id": service, "checks": [{"ttl": "1h"}]}))
            report(stage, way, service, text())
    return entries


def services_of(member: Agent) -> dict[str, Any]:
    return {s["id"]: (s["state"], s.get("tags"), s.get("meta"), s.get("output", "").endswith(">end"))
            for s in member.get("/v1/services/web")["services"]}


def each_field_is_read_back(stage: Stage) -> None:
    a = agent(stage, "--http-commands", "--data-dir", str(stage.work / "a"), "--items-dir", str(stage.work / "items")).start()
    b = Agent(stage, "b", 2, "--join", IP, "--items-dir", str(stage.work / "items-b")).start()
    entries = write_everything(stage, random.Random(SEED))
    within("each output is whole", lambda: sum(name.startswith("web-") and s[3] for name, s in services_of(a).items()) == 4 * ROUNDS)
    services, tags = services_of(a), json_of(a, "members")["members"][0]["tags"]

    for is_restarted in False, True:
        if is_restarted:
            a.stop()
            a.start().run("join", b.ip)

        for member in a, b:
            within(f"{member.name} has all", lambda: member.call("kv export").returncode == 0 and services_of(member) == services)
            read_everything(member)
            lines = map(json.loads, output_of(member, "kv export").splitlines())
            stored = {b64decode(e["key_base64"]) if "key_base64" in e else e["key"].encode(): b64decode(e["value"]) for e in lines}
            assert entries.items() <= stored.items()

        assert json_of(a, "members")["members"][0]["tags"] == tags
        assert json.loads(ask(CONSUL, "GET", "/v1/health/service/web")[1])

    a.stop(signal.SIGKILL)
    assert "[ERR]" not in a.log.read_text()


def a_table_shows_what_follows_a_nul(stage: Stage) -> None:
    a = agent(stage).start()
    a.register({"name": "web", "checks": [{"ttl": "1h"}]})
    report(stage, 0, "web", b"before\0after")
    for command in "service list web", "service list --unhealthy", "service checks", "status":
        within(command, lambda: b"after" in output_of(a, command))


def a_long_note_does_not_stop_a_report(stage: Stage) -> None:
    a = agent(stage).start()
    a.register({"name": "web", "checks": [{"ttl": "1h"}]})
    a.run("service warn", "--note", "x" * 100_000 + "end", "web")
    check = json_of(a, "service checks")["services"][0]["checks"][0]
    assert check["state"] == "warning" and check["output"].endswith("xend")


def a_deep_definition_loses_no_service(stage: Stage) -> None:
    a = agent(stage, "--http-commands", "--data-dir", str(stage.work / "a")).start()
    accepted = set()
    for depth in 1000, *range(2028, 2049):
        body = f'{{"Name": "deep-{depth}", "TaggedAddresses": {"[" * depth}{"]" * depth}}}'
        status, answer, _ = ask(CONSUL, "PUT", "/v1/agent/service/register", body)
        assert status == 200 or b"nested more than" in answer, answer
        accepted |= {f"deep-{depth}"} if status == 200 else set()

    for how in signal.SIGKILL, signal.SIGTERM:
        a.stop(how)
        assert {service["id"] for service in json_of(a.start(), "service checks")["services"]} == accepted >= {"deep-1000"}


play([each_field_is_read_back, a_table_shows_what_follows_a_nul, a_long_note_does_not_stop_a_report, a_deep_definition_loses_no_service])
