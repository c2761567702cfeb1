#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Weights, standbys, watches and tokens, as glibc, curl, HAProxy, Traefik and the consul command see them. The tests count the requests
# that reach the backends. The tests have a network and a resolver of their own, since glibc sorts only addresses of a real subnet.
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import threading
import time
from collections import Counter
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from firewall import drop, mend
from own_host import enter
from stage import NET, Agent, Stage, play, within

ROOT = Path(__file__).resolve().parents[3]
PEERS = Path(subprocess.check_output(["sh", ROOT / "packaging/peers.sh", "where"], text=True).strip())
CLIENT = "10.0.0.1"
BACKENDS = {"old": "10.0.0.12", "canary": "10.0.0.2", "spare": "10.0.0.13"}  # glibc prefers the longest common prefix: the canary's
PROXY = "http://127.0.0.1:8080/"


class Backend(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        name = next(name for name, address in BACKENDS.items() if address == self.connection.getsockname()[0])
        self.wfile.write(f"HTTP/1.0 200 OK\r\nContent-Length: {len(name) + 1}\r\n\r\n{name}\n".encode())


def build_network() -> None:
    commands = ["link add lan up type veth peer name other", "link set other up", f"address add {CLIENT}/24 dev lan",
                f"route add local 10.0.0.0/28 dev lo src {CLIENT}"]
    subprocess.run(["ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)
    threading.Thread(target=ThreadingHTTPServer(("", 80), Backend).serve_forever, daemon=True).start()


def start(stage: Stage, *flags: str) -> Agent:
    return Agent(stage, "a", 1, "--dns-addr", "127.0.0.1:53", "--consul-addr", "127.0.0.1:8500", *flags).start()


def register_as_in_the_manual(agent: Agent, *flags: str) -> None:
    for name, address in BACKENDS.items():
        recipe = re.search(rf"^hearsay service register shop --id {name} --address \S+ (.*)", (ROOT / "doc/services.md").read_text(), re.M)
        agent.run("service register", "web", "--id", name, "--address", address, *recipe[1].split(), "--ttl", "1h", "--initial", "passing", *flags)


def spawn(stage: Stage, *words: object) -> None:
    process = stage.spawn("client", words, cwd=stage.work)
    if "-W" in words:  # a master of HAProxy must end its workers
        stage.callback(process.wait)
        stage.callback(process.terminate)


def spawn_traefik(stage: Stage, *flags: str) -> None:
    spawn(stage, PEERS / "clients/bin/traefik", "--global.checknewversion=false", "--entrypoints.web.address=127.0.0.1:8080",
          "--providers.providersthrottleduration=100ms", *flags)


def consul(*words: str) -> str:
    return subprocess.check_output([PEERS / "bin/consul", *words], text=True)


def requests(url: str, count: int) -> Counter:
    done = subprocess.run(["curl", "-q", "-fs", "--noproxy", "*", "-m", "60", f"{url}?[1-{count}]"], capture_output=True, text=True)
    return Counter(done.stdout.split())


def has_shares(**expected: int) -> bool:
    """Shares are exact only over whole rounds of the proxy. One extra request makes each try begin at another point of a round."""
    requests(PROXY, 1)
    return requests(PROXY, sum(expected.values())) == expected


GLIBC_CLIENT = """
import socket
for _ in range(3000):
    with socket.create_connection(("web.service.hearsay", 80)) as connection:
        connection.sendall(b"GET / HTTP/1.0\\r\\n\\r\\n")
        print(connection.makefile().read().split()[-1])
"""


def a_canary_gets_little_although_getaddrinfo_prefers_it(stage: Stage) -> None:
    for name, text in ("resolv.conf", "nameserver 127.0.0.1\n"), ("nsswitch.conf", "hosts: files dns\n"):
        (stage.work / name).write_text(text)
        subprocess.run(["mount", "--bind", stage.work / name, f"/etc/{name}"], check=True)
    a = start(stage)
    register_as_in_the_manual(a)

    reached = Counter(subprocess.check_output([sys.executable, "-c", GLIBC_CLIENT], text=True).split())
    assert set(reached) == {"old", "canary"} and reached["canary"] <= 90, reached  # chance fails this once in 10^13 runs

    for failing, remaining in ("old", "canary"), ("canary", "spare"):
        a.run("service fail", failing)
        within(f"curl reaches {remaining}", lambda: requests("http://web.service.hearsay/", 5) == {remaining: 5})


def haproxy_gives_the_canary_one_percent(stage: Stage) -> None:
    a = start(stage)
    register_as_in_the_manual(a)
    spawn(stage, "env", "HEARSAY_DNS=127.0.0.1:53", "haproxy", "-db", "-f", ROOT / "examples/haproxy/haproxy.cfg")
    within("the shares are exact", lambda: has_shares(old=198, canary=2))

    a.run("service fail", "old")
    a.run("service fail", "canary")
    within("the standby takes over", lambda: requests(PROXY, 10) == {"spare": 10})


def a_client_of_passing_instances_gets_the_standby_after_warnings(stage: Stage) -> None:
    def reached() -> Counter:
        lists = file.read_text().split("\n")[:-1] if file.exists() else []
        return sum((requests(f"http://{one['Service']['Address']}/", 1) for one in json.loads(["[]", *lists][-1])), Counter())

    a, file = start(stage), stage.work / "lists"
    register_as_in_the_manual(a)
    spawn(stage, PEERS / "bin/consul", "watch", "-type=service", "-service=web", "-passingonly=true", f"cat >>{file}")
    within("both regular instances are used", lambda: reached() == {"old": 1, "canary": 1})

    for report, name, expected in ("warn", "old", "canary"), ("warn", "canary", "spare"), ("pass", "old", "old"):
        a.run(f"service {report}", name)
        within(f"only {expected} is used", lambda: reached() == {expected: 1})


def traefik_ignores_weights_and_standbys_as_the_manual_says(stage: Stage) -> None:
    register_as_in_the_manual(start(stage), "--tag", "traefik.http.routers.web.rule=PathPrefix(`/`)")
    spawn_traefik(stage, "--providers.consulcatalog.endpoint.address=127.0.0.1:8500")
    within("all get the same share", lambda: has_shares(old=10, canary=10, spare=10))


def traefik_follows_its_keys_with_a_token_for_their_directory(stage: Stage) -> None:
    config = stage.work / "tokens.json"
    config.touch(0o600)
    config.write_text(json.dumps({"http_tokens": [{"token": "proxy", "allow": ["read:traefik/"]}]}))
    a = start(stage, "--config-file", str(config))
    a.run("kv put", "traefik-staging/password", "hidden")
    a.run("kv put", "traefik/http/routers/web/rule", "PathPrefix(`/`)")
    a.run("kv put", "traefik/http/routers/web/service", "web")
    spawn_traefik(stage, "--providers.consul.endpoints=127.0.0.1:8500", "--providers.consul.token=proxy")

    for name, address in BACKENDS.items():
        a.run("kv put", "traefik/http/services/web/loadbalancer/servers/0/url", f"http://{address}/")
        within(f"Traefik routes to {name}", lambda: requests(PROXY, 5) == {name: 5})
    exported = json.loads(consul("kv", "export", "-token=proxy", "traefik"))
    assert [entry["key"].split("/")[0] for entry in exported] == ["traefik"] * 3


def an_export_of_consul_is_imported(stage: Stage) -> None:
    def import_text(export: str) -> subprocess.CompletedProcess:
        (stage.work / "export").write_text(export)
        return a.call("kv import", str(stage.work / "export"))

    a = Agent(stage, "a", 1, "--consul-addr", "127.0.0.1:8510").start()
    spawn(stage, PEERS / "bin/consul", "agent", "-dev", "-node=n1", "-hcl=disable_update_check=true")
    within("Consul has a leader", lambda: '"n1",' in requests("http://127.0.0.1:8500/v1/catalog/nodes", 1))
    for words in ["shop/"], ["shop/größe & <more>", "12"], ["-base64", "shop/binary", "AP8K"]:
        consul("kv", "put", *words)

    export = consul("kv", "export")
    for form in export, json.dumps(json.loads(export)):
        assert import_text(form).returncode == 0
        assert consul("kv", "export", "-http-addr=127.0.0.1:8510") == export

    consul("kv", "put", "-flags=3304740253564472344", "shop/lock", "")
    refused = import_text(consul("kv", "export"))
    assert refused.returncode == 1 and "flags must be 0" in refused.stderr and "shop/lock" not in a.run("kv list"), refused


def balancer(stage: Stage, *flags: str) -> Agent:
    """Its handler also notes how many servers each list had."""
    script = f"cd {stage.work}; {ROOT}/examples/haproxy/write-upstreams upstreams.cfg haproxy.pid; grep -c 'server ' upstreams.cfg >>counts; :"
    (stage.work / "counts").touch()
    return Agent(stage, "a", 1, "--coalesce-quiet", "50ms", "--event-handler", f"service:web={script}", *flags)


def counts(stage: Stage) -> list[str]:
    return (stage.work / "counts").read_text().split()


def serve_behind(stage: Stage, seed: Agent, *settings: str) -> list[Agent]:
    servers = []
    for number, name in enumerate(("old", "canary"), 2):
        flags = ["--bind", BACKENDS[name], "--retry-join", CLIENT] if CLIENT in seed.flags else ["--retry-join", seed.ip]
        servers.append(Agent(stage, name, number, *flags, "--retry-interval", "10s", "--set", "healing_interval_ms=100", *settings).start())
        servers[-1].register({"name": "web", "address": BACKENDS[name], "port": 80})
    within("both are listed", lambda: counts(stage)[-1:] == ["2"])

    spawn(stage, "haproxy", "-W", "-db", "-p", "haproxy.pid", "-f", ROOT / "examples/haproxy/frontend.cfg", "-f", "upstreams.cfg")
    within("both get requests", lambda: has_shares(old=2, canary=2))
    return servers


def a_handler_drops_a_dead_server_although_the_disk_is_full(stage: Stage) -> None:
    data = stage.work / "data"
    data.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=4m", "none", data], check=True)
    stage.callback(subprocess.run, ["umount", "-l", data])
    a = balancer(stage, "--data-dir", str(data), "--set", "min_members=2").start()
    old, canary = serve_behind(stage, a)

    subprocess.run(["cp", "/dev/zero", data / "filler"], capture_output=True)
    old.run("kv put", "unrelated", "x" * 20000)
    within("the store lacks a key", lambda: a.get("/v1/kv/?keys&partial").get("complete") is False)
    canary.stop(signal.SIGKILL)
    within("the dead server gets nothing", lambda: requests(PROXY, 4) == {"old": 4})

    old.stop(signal.SIGKILL)
    within("the agent has lost both", lambda: not any(one["offered"] for one in a.get("/v1/services/web")["services"]))
    a.stop()  # this would deliver a state that is due
    assert counts(stage)[-1] == "1", "below min_members, the list stays"


def a_handler_drops_a_dead_server_during_a_large_import(stage: Stage) -> None:
    def is_importing() -> bool:
        return a.get("/v1/kv/none/?keys&partial").get("complete") is False

    a = balancer(stage).start()
    old, canary = serve_behind(stage, a)

    # Large packets do not reach the balancer, so the import lasts for as long as the test needs.
    drop(f"ip daddr {a.ip} meta length > 2000")
    stage.callback(mend)

    lines = (json.dumps({"key": f"unrelated/{number}", "value": os.urandom(3000).hex()}) + "\n" for number in range(1000))
    (stage.work / "lines").write_text("".join(lines))
    old.run("kv import", str(stage.work / "lines"))
    within("the store lacks keys", is_importing)

    canary.stop(signal.SIGKILL)
    within("the dead server gets nothing", lambda: requests(PROXY, 4) == {"old": 4})
    assert is_importing()


def expect_whole_first_states(stage: Stage, seed: Agent, how: int, witnesses: list[Agent], **wanted: str) -> None:
    """Restarts the seed once the witnesses miss it. Its handlers must write only the wanted word into each file.

    A seed without a data directory waits 5 s, and the others need up to 3 s to find it. So if a stall uses up the whole wait, it gets
    two more attempts."""
    def written(name: str) -> list[str]:
        return (stage.work / name).read_text().split()

    for attempts_left in 2, 1, 0:
        seed.stop(how)
        within("the others miss it", lambda: all(len(one.run("members", "--status", "alive").splitlines()) == 2 for one in witnesses))
        for name in wanted:
            (stage.work / name).write_text("")

        began = time.monotonic()
        seed.start()
        within("a handler runs", lambda: any(map(written, wanted)))
        has_waited = time.monotonic() - began >= 5 and "--data-dir" not in seed.flags
        within("all handlers have the state", lambda: all(written(name)[-1:] == [word] for name, word in wanted.items()))
        if all(set(written(name)) == {word} for name, word in wanted.items()):
            break
        assert has_waited and attempts_left, (how, list(map(written, wanted)))
    within("both get requests", lambda: has_shares(old=2, canary=2))


def restart_seed(stage: Stage, seed: Agent, *signals: int, settings: tuple[str, ...] = ()) -> list[Agent]:
    servers = serve_behind(stage, seed.start(), *settings)
    for how in signals:
        witnesses = [] if how == signal.SIGTERM else servers  # that restart is too quick for them to notice
        expect_whole_first_states(stage, seed, how, witnesses, counts="2")
    return servers


def a_seed_that_has_left_waits_for_its_servers_but_not_for_ever(stage: Stage) -> None:
    seed = balancer(stage, "--data-dir", str(stage.work / "data"))
    servers = restart_seed(stage, seed, signal.SIGINT, settings=("--set", "healing=0"))  # only their next join finds it

    for agent in seed, *servers:
        agent.stop(signal.SIGINT)
    seed.flags += ["--retry-interval", "1s"]
    seed.start()
    within("the handler gets the empty list", lambda: counts(stage)[-1] == "0")


def a_seed_without_a_data_directory_waits_for_its_servers(stage: Stage) -> None:
    restart_seed(stage, balancer(stage, "--bind", CLIENT), signal.SIGKILL, signal.SIGTERM)


def a_seed_that_remembers_nothing_gets_its_keys_and_servers_even_after_a_leave(stage: Stage) -> None:
    keys = stage.work / "keys"
    seed = balancer(stage, "--event-handler", f"kv:config/=jq '.entries | length' >>{keys}").start()
    servers = serve_behind(stage, seed, "--retry-interval", "1h")
    seed.run("kv put", "config/mode", "fast")
    within("all have the key", lambda: all("config/mode" in one.call("kv list").stdout for one in servers))

    for how in signal.SIGINT, signal.SIGTERM, signal.SIGKILL:
        expect_whole_first_states(stage, seed, how, [], counts="2", keys="1")


def a_seed_that_joins_itself_waits_for_its_servers(stage: Stage) -> None:
    restart_seed(stage, balancer(stage, "--join", f"{NET}.1"), signal.SIGKILL)


if not (PEERS / "clients/bin/traefik").exists() or not all(map(shutil.which, ("curl", "haproxy", "jq", "nft"))):
    print("skipped: it needs curl, jq, nftables, HAProxy, Consul and Traefik (./dev setup, with micromamba)")
    sys.exit(77)
enter("ip link add type veth")
for variable in [name for name in os.environ if name.lower().endswith("_proxy")]:
    del os.environ[variable]

build_network()
play([a_canary_gets_little_although_getaddrinfo_prefers_it, haproxy_gives_the_canary_one_percent,
      a_client_of_passing_instances_gets_the_standby_after_warnings, traefik_ignores_weights_and_standbys_as_the_manual_says,
      traefik_follows_its_keys_with_a_token_for_their_directory, an_export_of_consul_is_imported,
      a_handler_drops_a_dead_server_although_the_disk_is_full, a_seed_that_has_left_waits_for_its_servers_but_not_for_ever,
      a_seed_without_a_data_directory_waits_for_its_servers, a_seed_that_joins_itself_waits_for_its_servers,
      a_seed_that_remembers_nothing_gets_its_keys_and_servers_even_after_a_leave, a_handler_drops_a_dead_server_during_a_large_import])
