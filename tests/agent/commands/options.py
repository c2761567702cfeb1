#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Flags and inputs that few people use have the effect that the help describes. options.py PROGRAM [TEST…]
import base64
import json
import ssl
import struct
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import NET, Agent, Stage, call, need, play_side_by_side, within

ACK = bytes.fromhex("0282a75061796c6f6164c0a55365714e6f01")
LINK_ETHERNET, LINK_COOKED_2 = 1, 276


def hearsay(*words: str) -> "subprocess.CompletedProcess[str]":
    return call([sys.argv[1], *words])


def instances(agent: Agent, name: str) -> list[dict[str, object]]:
    return list(json.loads(agent.run("service list", "--format", "json", name))["services"])


def states(agent: Agent, name: str) -> list[object]:
    return [instance["state"] for instance in instances(agent, name)]


def the_bare_program_prints_its_help_as_an_error(stage: Stage) -> None:
    done = hearsay()
    assert (done.returncode, done.stdout, done.stderr) == (2, "", hearsay("--help").stdout) and "Usage:" in done.stderr


def keygen_closes_only_a_new_file_that_all_can_read(stage: Stage) -> None:
    file = stage.work / "key"
    for before, content, after in (0o644, "", 0o600), (0o666, "", 0o600), (0o640, "", 0o640), (0o644, "a log\n", 0o644):
        file.write_text(content)
        file.chmod(before)
        with file.open("a") as out:
            assert call([sys.argv[1], "keygen"], stdout=out).returncode == 0
        assert (file.stat().st_mode & 0o777, file.stat().st_size) == (after, len(content) + 45), oct(before)


def keygen_makes_keys_of_each_size(stage: Stage) -> None:
    for size in 16, 24, 32:
        assert len(base64.b64decode(hearsay("keygen", "--size", str(size)).stdout)) == size
    for wrong in "20", "16x", "":
        done = hearsay("keygen", "--size", wrong)
        assert (done.returncode, done.stdout) == (2, "") and "16, 24 or 32" in done.stderr, done


def advice_depends_only_on_its_seed(stage: Stage) -> None:
    first, again, other = (hearsay("sim", "advise", "--nodes", "8", "--within", "2s", "--format", "json", "--seed", seed) for seed in "112")
    assert first.returncode == other.returncode == 0 and first.stdout == again.stdout != other.stdout


def the_cassandra_profile_replicates_in_its_own_rounds(stage: Stage) -> None:
    done = hearsay("agent", "--store-profile", "scylla", "--bind", f"{NET}.1", "--rpc-addr", f"{NET}.1")
    assert done.returncode == 1 and "must be default or cassandra" in done.stderr, done

    settings = stage.work / "settings.json"
    settings.write_text(json.dumps({"store_profile": "cassandra"}))
    a = Agent(stage, "a", 1, "--store-profile", "cassandra", "--set", "store_eager=0").start()
    b = Agent(stage, "b", 2, "--config-file", str(settings), "--set", "store_eager=0", "--join", a.ip).start()
    usual = Agent(stage, "usual", 3).start()

    def rounds(agent: Agent) -> list[object]:
        status = agent.get("/v1/status")["store"]
        return [status[key] for key in ("mode", "fanout", "interval_ms")]

    assert rounds(a) == rounds(b) == ["push-pull", 1, 1000] != rounds(usual)
    within("b is ready", lambda: b.call("status", "--ready").returncode == 0)
    a.run("kv put", "key", "value")
    within("a round carries the write", lambda: b.call("kv get", "key").stdout == "value")


def thresholds_count_results_in_a_row(stage: Stage) -> None:
    agent = Agent(stage, "a", 1).start()
    agent.run("service register", "web", "--port", "80", "--ttl", "1h", "--success-threshold", "2", "--failure-threshold", "3",
              "--weight", "10", "--warning-weight", "4")

    for result, state in ("pass", "critical"), ("pass", "passing"), ("fail", "passing"), ("fail", "passing"), ("fail", "critical"):
        agent.run(f"service {result}", "web")
        assert [check["state"] for check in json.loads(agent.run("service checks", "--format", "json"))["services"]] == [state], result
    assert instances(agent, "web")[0]["weights"] == {"passing": 10, "warning": 4}


def a_service_that_stays_critical_is_removed(stage: Stage) -> None:
    agent = Agent(stage, "a", 1).start()
    agent.run("service register", "kept", "--port", "80", "--ttl", "1h")
    agent.run("service register", "web", "--port", "80", "--ttl", "1h", "--deregister-critical-service-after", "1s")
    agent.run("service fail", "web")
    within("web is gone", lambda: "web" not in agent.run("service checks"))
    assert states(agent, "kept") == ["critical"]


def a_result_goes_to_the_named_check_and_a_watcher_sees_the_trouble(stage: Stage) -> None:
    agent, log = Agent(stage, "a", 1).start(), stage.work / "watch.log"
    agent.register({"name": "web", "checks": [{"name": name, "ttl": "1h", "initial": "passing"} for name in ("disk", "queue")]})
    stage.spawn(log, [sys.argv[1], "service", "watch", "--unhealthy", "--format", "json", "--rpc-addr", f"{agent.ip}:7373"])

    def troubles() -> object:
        lines = log.read_text().split("\n")[:-1]
        return [instance["output"] for instance in json.loads(lines[-1])["services"]] if lines else None

    within("the watcher sees no trouble", lambda: troubles() == [])
    assert agent.call("service fail", "web").returncode == 1 and agent.call("service fail", "web", "--check", "cpu").returncode == 1

    agent.run("service fail", "web", "--check", "queue", "--note", "too long")
    agent.run("service warn", "web", "--check", "disk")
    within("the watcher sees the failure", lambda: troubles() == ["too long"])

    agent.run("service pass", "web", "--check", "queue")
    within("the other check remains", lambda: states(agent, "web") == ["warning"])


class Healthy(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(204)
        self.end_headers()

    def log_message(self, format: str, *arguments: object) -> None:
        pass


def a_check_asks_for_the_given_server_name(stage: Stage) -> None:
    key, certificate = stage.work / "key", stage.work / "certificate"
    need("openssl")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=web.test", "-keyout", key, "-out", certificate],
                   check=True, capture_output=True)
    asked: set[object] = set()
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificate, key)
    tls.sni_callback = lambda connection, name, context: asked.add(name)

    server = stage.enter_context(ThreadingHTTPServer((f"{NET}.2", 8443), Healthy))
    server.socket = tls.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    stage.callback(server.shutdown)

    agent = Agent(stage, "a", 1).start()
    agent.run("service register", "web", "--port", "8443", "--http", f"https://{NET}.2:8443/", "--interval", "1s", "--tls-skip-verify",
              "--tls-server-name", "web.test")
    within("the check passes", lambda: states(agent, "web") == ["passing"])
    assert asked == {"web.test"}


def send_names_its_item_in_json(stage: Stage) -> None:
    agent, file = Agent(stage, "a", 1, "--items-dir", str(stage.work / "items")).start(), stage.work / "prices"
    file.write_text("1, 2, 3")
    answer = json.loads(agent.run("send", "--no-wait", "--format", "json", str(file)))
    assert answer.keys() == {"item"} and len(answer["item"]) == 64 and answer["item"][:12] in agent.run("items"), answer


def decode_reads_captures_of_all_interfaces_and_of_vlans(stage: Stage) -> None:
    udp = struct.pack(">4H", 7946, 7947, 8 + len(ACK), 0) + ACK
    ip = struct.pack(">BBHIBBH8B", 0x45, 0, 20 + len(udp), 0, 64, 17, 0, 10, 0, 0, 1, 10, 0, 0, 2) + udp
    ethernet, capture = bytes(12), stage.work / "capture.pcap"

    for link, head in ((LINK_COOKED_2, struct.pack(">HHIHBB8x", 0x0800, 0, 2, 1, 0, 6)),
                       (LINK_ETHERNET, ethernet + struct.pack(">3H", 0x8100, 7, 0x0800)),
                       (LINK_ETHERNET, ethernet + struct.pack(">5H", 0x88a8, 100, 0x8100, 7, 0x0800))):
        frame = head + ip
        capture.write_bytes(struct.pack("<IHHQII4I", 0xa1b2c3d4, 2, 4, 0, 65535, link, 1, 0, len(frame), len(frame)) + frame)
        done = hearsay("decode", str(capture))
        assert done.returncode == 0 and all(part in done.stdout for part in ("10.0.0.1:7946", "10.0.0.2:7947", "sequence=1")), done


def the_banner_follows_the_option_compression(stage: Stage) -> None:
    agent = Agent(stage, "a", 1, "--set", "compression=0").start()
    within("the banner says so", lambda: "Message Compression Enabled: false" in agent.log.read_text())


def the_event_log_may_be_in_a_new_data_directory(stage: Stage) -> None:
    log = stage.work / "data/events.jsonl"
    Agent(stage, "a", 1, "--data-dir", str(log.parent), "--event-log", str(log)).start().run("event", "deploy")
    within("the log has the event", lambda: '"name":"deploy"' in log.read_text())


def keys_install_names_the_quotes_around_a_key(stage: Stage) -> None:
    key = hearsay("keygen").stdout.strip()
    done = Agent(stage, "a", 1, "--encrypt", key).start().call("keys install", f'"{key}"')
    assert done.returncode == 1 and "the key is in quotes" in done.stderr, done


play_side_by_side([
    the_banner_follows_the_option_compression, the_event_log_may_be_in_a_new_data_directory, keys_install_names_the_quotes_around_a_key,
    the_bare_program_prints_its_help_as_an_error, keygen_closes_only_a_new_file_that_all_can_read, keygen_makes_keys_of_each_size, the_cassandra_profile_replicates_in_its_own_rounds,
    thresholds_count_results_in_a_row, a_service_that_stays_critical_is_removed, a_check_asks_for_the_given_server_name,
    a_result_goes_to_the_named_check_and_a_watcher_sees_the_trouble, advice_depends_only_on_its_seed,
    send_names_its_item_in_json, decode_reads_captures_of_all_interfaces_and_of_vlans])
