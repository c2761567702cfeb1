#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The agent's servers over IPv6, clients that idle or send too much, and host names that change. networking.py PROGRAM [TEST…]
import http.client
import json
import socket
import struct
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from own_host import enter, hearsay, mount
from stage import PATIENCE_S, Agent, Stage, play_side_by_side, within

KEY = "AAECAwQFBgcICQoLDA0ODw=="
DNS_IDLE_S, STATSD_REFRESH_S = 10, 30
MDNS_GROUPS = "224.0.0.251", "ff02::fb"
MIB = 1 << 20


def question(name: str) -> bytes:
    """For an address of IPv4."""
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    return struct.pack(">6H", 7, 0, 1, 0, 0, 0) + labels + struct.pack(">BHH", 0, 1, 1)


def own_hosts_file(stage: Stage, lines: str) -> Path:
    """From now on, names come only from this file."""
    hosts, switch = stage.work / "hosts", stage.work / "nsswitch.conf"
    hosts.write_text(lines)
    switch.write_text("passwd: files\ngroup: files\nhosts: files\n")
    mount(stage, "/etc/hosts", "--bind", hosts)
    mount(stage, "/etc/nsswitch.conf", "--bind", switch)
    return hosts


def dns_over_ipv6_answers_from_the_address_that_was_asked(stage: Stage) -> None:
    subprocess.run("ip address add fd00::53/128 dev lo nodad".split(), check=True)
    agent = Agent(stage, "a", 1, "--dns-addr", "[::]:8600").start()

    client = stage.enter_context(socket.socket(socket.AF_INET6, socket.SOCK_DGRAM))
    client.settimeout(PATIENCE_S)
    client.bind(("::1", 0))
    client.sendto(question("a.node.hearsay"), ("fd00::53", 8600))
    answer, source = client.recvfrom(512)
    assert source[0] == "fd00::53" and socket.inet_aton(agent.ip) in answer, (source, answer)


def an_idle_dns_connection_is_closed(stage: Stage) -> None:
    agent, asked = Agent(stage, "a", 1, "--dns-addr", "127.0.0.1:8600").start(), question("a.node.hearsay")
    client = stage.enter_context(socket.create_connection(("127.0.0.1", 8600), PATIENCE_S))

    began = time.monotonic()
    client.sendall(struct.pack(">H", len(asked)) + asked + b"\0")  # and the first byte of the next
    received = stage.enter_context(client.makefile("rb")).read()
    assert socket.inet_aton(agent.ip) in received and time.monotonic() - began > DNS_IDLE_S - 1


def rpc_over_ipv6_recognises_the_user(stage: Stage) -> None:
    """Without a token, only root and the agent's own user may see keys."""
    stage.spawn("a", [sys.argv[1], "agent", "--node", "a", "--bind", "127.0.0.1", "--rpc-addr", "[::1]:7373", "--encrypt", KEY])
    within("the agent answers", lambda: hearsay("info", "--rpc-addr", "[::1]:7373").returncode == 0)
    assert KEY in hearsay("keys", "list", "--rpc-addr", "[::1]:7373").stdout


def a_chunked_body_has_the_same_limit(stage: Stage) -> None:
    agent = Agent(stage, "a", 1).start()

    def put(size: int) -> tuple[int, str]:
        client = http.client.HTTPConnection(agent.ip, 7380, timeout=PATIENCE_S)
        stage.callback(client.close)
        client.request("PUT", "/v1/kv/key", (b"x" * min(4096, size - at) for at in range(0, size, 4096)))
        answer = client.getresponse()
        return answer.status, answer.read().decode()

    assert put(10_000)[0] == 200
    for size in MIB + 1, 2 * MIB:
        status, text = put(size)
        assert status == 413 and "larger than 1 MiB" in text, (status, text)
    assert agent.run("kv get", "key") == "x" * 10_000


def a_service_is_critical_until_its_name_resolves(stage: Stage) -> None:
    hosts, agent = own_hosts_file(stage, ""), Agent(stage, "a", 1).start()
    agent.register({"name": "db", "address": "db.test", "port": 5432})

    def instance() -> str:
        return json.dumps(agent.get("/v1/services/db")["services"])

    within("it says why", lambda: "cannot resolve db.test" in instance() and '"critical"' in instance())
    hosts.write_text("10.0.0.7 db.test\n")
    within("it recovers", lambda: "10.0.0.7" in instance() and '"critical"' not in instance())

    hosts.write_text("")
    within("it keeps the address", lambda: "it keeps its last address" in agent.log.read_text())
    assert "10.0.0.7" in instance() and '"critical"' not in instance()


def statsd_is_followed_to_its_new_address(stage: Stage) -> None:
    former, later = (stage.enter_context(socket.socket(type=socket.SOCK_DGRAM)) for _ in range(2))
    for server, address in (former, "127.0.0.2"), (later, "127.0.0.3"):
        server.bind((address, 8125))
        server.settimeout(STATSD_REFRESH_S + PATIENCE_S)

    hosts = own_hosts_file(stage, "127.0.0.2 statsd.test\n")
    Agent(stage, "a", 1, "--statsd", "statsd.test:8125").start()
    assert former.recv(2000).startswith(b"serf-agent.")

    hosts.write_text("127.0.0.3 statsd.test\n")
    assert later.recv(2000).startswith(b"serf-agent.")


def discovery_uses_only_the_chosen_family_and_card(stage: Stage) -> None:
    subprocess.run("ip link add lan up type bridge && ip address add 10.9.0.1/24 dev lan && ip address add fd00::1/64 dev lan nodad",
                   shell=True, check=True)

    def cards_in_the_group(flags: list[str]) -> set[tuple[str, str]]:
        agent = Agent(stage, "a", 1, "--discover", "shops", "--mdns-iface", "lan", *flags).start()
        cards = json.loads(subprocess.check_output(["ip", "-json", "maddress"]))
        agent.stop()
        return {(card["ifname"], group["address"]) for card in cards for group in card["maddr"] if group.get("address") in MDNS_GROUPS}

    assert cards_in_the_group(["--mdns-disable-ipv6"]) == {("lan", MDNS_GROUPS[0])}
    assert cards_in_the_group(["--mdns-disable-ipv4"]) == {("lan", MDNS_GROUPS[1])}

    done = hearsay("agent", "--bind", "10.9.0.1", "--discover", "shops", "--mdns-disable-ipv4", "--mdns-disable-ipv6")
    assert done.returncode == 1 and "both disabled" in done.stderr, done


def doctor_tells_parts_of_loki_from_another_namespace(stage: Stage) -> None:
    subprocess.run("ip address add 10.9.0.1/24 dev lo".split(), check=True)
    cluster, members = stage.work / "cluster", Path(__file__).resolve().parents[2] / "interop/dskit_members.py"
    cluster.write_text("".join(f"member w-{n} 10.9.0.{n}\ninstance ring w-{n} 10.9.0.{n} 3 ACTIVE\n" for n in (2, 3)))
    stage.spawn("members", [sys.executable, "-B", members, "serve", cluster])
    within("the members listen", lambda: "listening" in (stage.work / "members.log").read_text())
    hosts = own_hosts_file(stage, "")

    def diagnosis(second_pod: str) -> str:
        hosts.write_text(f"10.9.0.2 w-2.write.prod.svc.test write.prod.svc.test\n10.9.0.3 {second_pod}\n")
        report = hearsay("doctor", "--all", "--timeout", "30s", "write.prod.svc.test").stdout
        assert report.startswith("2 of 2 members"), report
        return " ".join(report.split())

    assert "not behind the name" not in diagnosis("w-3.read.prod.svc.test")
    merged = diagnosis("w-3.write.staging.svc.test")
    assert "two clusters seem to have merged: w-3" in merged, merged


enter("ip link add lan type bridge && ip address add fd00::53/128 dev lan")
play_side_by_side([
    dns_over_ipv6_answers_from_the_address_that_was_asked, an_idle_dns_connection_is_closed, rpc_over_ipv6_recognises_the_user,
    a_chunked_body_has_the_same_limit, a_service_is_critical_until_its_name_resolves, statsd_is_followed_to_its_new_address,
    discovery_uses_only_the_chosen_family_and_card, doctor_tells_parts_of_loki_from_another_namespace])
