#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Requests through the HAProxy of examples/haproxy during a rolling deploy, a power loss and errors of the application.
# The agents get the flags that the example's README prints.
import csv
import re
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
import firewall
import own_host
from stage import DIRECT, NET, PATIENCE_S, Agent, Stage, call, play, within

EXAMPLE = Path(__file__).resolve().parents[3] / "examples/haproxy"
SERVER_FLAGS, BALANCER_FLAGS, _ = re.findall(r"^hearsay agent (.*)", (EXAMPLE / "README.md").read_text().replace("\\\n", ""), re.MULTILINE)
GUIDE = (EXAMPLE.parents[1] / "doc/deploys.md").read_text()
BALANCER = f"{NET}.4"
BELOW_SERVER_TIMEOUT_S = 25

# Answers with its name, and notes each request in a file that all servers share.
APPLICATION = r"""
import http.server, socketserver, sys, time
address, name, journal = sys.argv[1], sys.argv[2], open(sys.argv[3], "ab", buffering=0)

class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        journal.write(f"{self.command} {self.path}\n".encode())
        time.sleep(0.05)
        self.wfile.write(f"HTTP/1.1 {500 if self.path == '/broken' else 200} X\r\nContent-Length: {len(name)}\r\n\r\n{name}".encode())

    do_POST = do_GET

socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer((address, 8000), Handler).serve_forever()
"""


def start_agent(stage: Stage, number: int, flags: str, *more: str) -> Agent:
    def localize(text: str) -> str:
        return text.replace("10.0.0.", f"{NET}.").replace("127.0.0.1", f"{NET}.{number}")

    config = stage.work / f"web{number}.json"
    config.write_text(localize((EXAMPLE / "web.json").read_text()).replace("500ms", "20s"))  # the machine may be busy
    flags = localize(flags).replace("web.json", str(config)).replace("/var/lib/hearsay", f"{stage.work}/data{number}")

    key = stage.work / "cluster.key"
    if not key.exists():
        key.write_text(call([sys.argv[1], "keygen"]).stdout)
    return Agent(stage, f"n{number}", number, *flags.replace(key.name, str(key)).split(), *more).start()


class Server:
    def __init__(self, stage: Stage, number: int) -> None:
        self.stage, self.number, self.ip = stage, number, f"{NET}.{number}"
        self.start("old")

    def start(self, version: str) -> None:
        self.name = f"{version}{self.number}"
        self.process = self.stage.spawn(self.name, [sys.executable, "-c", APPLICATION, self.ip, self.name, self.stage.work / "journal"])
        within(f"{self.name} answers", lambda: fetch(f"http://{self.ip}:8000/") == self.name)


def fetch(url: str) -> str:
    try:
        with DIRECT.open(url, timeout=PATIENCE_S) as answer:
            return str(answer.read().decode())
    except OSError:
        return ""


def servers_in_use() -> int:
    """Those that get new requests, or still have one."""
    rows = csv.DictReader(fetch(f"http://{BALANCER}:8404/;csv").splitlines())
    return sum(row["svname"].startswith("web") and ("MAINT" not in row["status"] or row["scur"] != "0") for row in rows)


def start_haproxy(stage: Stage, *files: Path) -> None:
    places = {"WEB": f"{BALANCER}:8080", "FIGURES": f"{BALANCER}:8404", "HEARSAY_DNS": f"{BALANCER}:8600"}
    stage.spawn("haproxy", ["haproxy", "-db", "--", *files], places)
    within("HAProxy answers", lambda: fetch(f"http://{BALANCER}:8080/"))


def start_example(stage: Stage, *flags: str) -> tuple[list[Server], list[Agent]]:
    """The last agent is the balancer's."""
    servers = [Server(stage, number) for number in (1, 2, 3)]
    agents = [start_agent(stage, server.number, SERVER_FLAGS, *flags) for server in servers]
    agents.append(start_agent(stage, 4, BALANCER_FLAGS, *flags))

    start_haproxy(stage, EXAMPLE / "haproxy.cfg")
    within("HAProxy uses all servers", lambda: servers_in_use() == 3)
    return servers, agents


def connect(stage: Stage) -> HTTPConnection:
    return stage.enter_context(closing(HTTPConnection(BALANCER, 8080, timeout=BELOW_SERVER_TIMEOUT_S)))


def ask(client: HTTPConnection, method: str, path: str = "/", status: int = 200) -> str:
    client.request(method, path)
    answer = client.getresponse()
    assert answer.status == status, f"{method} {path} got the status {answer.status}"
    return answer.read().decode()


def journal(stage: Stage) -> list[str]:
    return (stage.work / "journal").read_text().splitlines()


def a_rolling_deploy_loses_and_repeats_no_request(stage: Stage) -> None:
    """The deploy also restarts each agent, and at last the balancer's."""
    servers, agents = start_example(stage)
    answered: dict[str, str] = {}
    is_over = threading.Event()

    def send_requests(number: int, method: str, client: HTTPConnection) -> None:
        while not is_over.is_set():
            path = f"/load/{number}/{len(answered)}"
            answered[f"{method} {path}"] = ask(client, method, path)

    def await_load() -> None:
        count, names = len(answered), {server.name for server in servers}

        def has_reached_all() -> bool:
            for load in loads:
                assert not load.done(), load.exception()
            return len(answered) > count + 60 and set(list(answered.values())[count:]) == names
        within(f"{names} get requests", has_reached_all)

    pool = stage.enter_context(ThreadPoolExecutor(4))
    loads = [pool.submit(send_requests, number, method, connect(stage)) for number, method in enumerate(["GET", "POST", "POST", "POST"])]
    stage.callback(is_over.set)
    await_load()

    for server, agent in zip(servers, agents):
        agent.run("service maint", "web", "--reason", "deploy")
        within("the server is drained", lambda: servers_in_use() == 2)

        server.process.kill()
        server.process.wait()
        agent.stop()
        agent.start()
        server.start("new")

        agent.run("service maint", "web", "--off")
        await_load()

    agents[-1].stop()
    await_load()
    agents[-1].start()
    await_load()

    is_over.set()
    for load in loads:
        load.result()
    assert sorted(line for line in journal(stage) if "/load/" in line) == sorted(answered)
    print(len(answered), "requests")


def expect_safe_retries(stage: Stage, victim: Server) -> None:
    """The client keeps its connection, as a browser does. The victim's host ends without power."""
    client = connect(stage)
    ask(client, "POST", "/broken", 500)
    ask(client, "GET", "/broken", 500)
    assert (journal(stage).count("POST /broken"), journal(stage).count("GET /broken")) == (1, 4)

    assert victim.name in {ask(client, "GET") for _ in range(6)}
    stage.callback(firewall.mend)
    firewall.drop(f"ip saddr {victim.ip}", f"ip daddr {victim.ip}")
    for method in ["POST"] * 3 + ["GET"] * 3:
        ask(client, method)


def dns_drops_a_dead_host_before_the_verdict_and_retries_are_safe(stage: Stage) -> None:
    servers, agents = start_example(stage, "--set", "suspicion_mult=1000")
    expect_safe_retries(stage, servers[0])
    within("HAProxy drops the suspect", lambda: servers_in_use() == 2)
    assert "failed" not in agents[-1].run("members")


def retries_are_also_safe_with_a_written_list(stage: Stage) -> None:
    servers = [Server(stage, number) for number in (1, 2, 3)]
    upstreams = stage.work / "upstreams.cfg"
    upstreams.write_text("backend web\n balance roundrobin\n" + "".join(f" server {server.name} {server.ip}:8000\n" for server in servers))
    start_haproxy(stage, EXAMPLE / "frontend.cfg", upstreams)
    expect_safe_retries(stage, servers[0])


def install_recipe(stage: Stage, server: Server) -> Path:
    """Gives the server the scripts of doc/deploys.md, and returns the folder that stands for its file system."""
    root = stage.work / f"host{server.number}"
    for folder in "bin", "run", "web/releases/new", "web/releases/broken":
        (root / folder).mkdir(parents=True)
    (root / "bin/hearsay").symlink_to(Path(sys.argv[1]).resolve())

    changes = {"/srv/shop": f"{root}/web", "/run/hearsay": f"{root}/run", "shop": "web", "--reason": "--timeout 5s --reason"}
    for name in "ask-systemd", "deploy-shop":
        script = GUIDE.split(f"cat >/usr/local/bin/{name} <<'END'\n")[1].split("\nEND\n")[0]
        (root / "bin" / name).write_text(re.sub("|".join(changes), lambda found: changes[found[0]], script))
        (root / "bin" / name).chmod(0o755)
    return root


def the_deploy_of_the_guide_loses_no_request_and_a_broken_release_touches_one_host(stage: Stage) -> None:
    servers = {}
    for server in [Server(stage, number) for number in (1, 2, 3, 5)]:
        root = servers[server] = install_recipe(stage, server)
        handler = f"query:deploy=PATH={root}/bin:$PATH HEARSAY_RPC_ADDR={server.ip} deploy-shop"
        start_agent(stage, server.number, SERVER_FLAGS, "--tag", "role=web", "--event-handler", handler)
    balancer = start_agent(stage, 4, BALANCER_FLAGS)
    start_haproxy(stage, EXAMPLE / "haproxy.cfg")
    within("HAProxy uses all servers", lambda: servers_in_use() == 4)

    def play_systemd() -> None:
        for server, root in servers.items():
            if (root / "run/restart-web").exists():
                server.process.kill()
                server.process.wait()
                server.name = "down"
                if (root / "web/current").readlink().name == "new":
                    server.start("new")
                (root / "run/restart-web").rename(root / "run/restart-web.done")

    def deploy(release: str) -> "subprocess.CompletedProcess[str]":
        command = pool.submit(balancer.call, "query", "--batch", "1", "--tag", "role=^web$", "deploy", release)
        within("the deploy ends", lambda: play_systemd() or command.done(), seconds=2 * PATIENCE_S)
        return command.result()

    def send_requests(method: str, client: HTTPConnection) -> set[str]:
        names = set()
        while not is_over.is_set():
            names.add(ask(client, method))
        return names

    is_over, pool = threading.Event(), stage.enter_context(ThreadPoolExecutor(5))
    loads = [pool.submit(send_requests, method, connect(stage)) for method in ["GET", "POST", "POST", "POST"]]
    stage.callback(is_over.set)

    done = deploy("new")
    assert done.returncode == 0 and [server.name for server in servers] == ["new1", "new2", "new3", "new5"], done.stdout

    done = deploy("broken")
    assert done.returncode == 1 and "n1 failed" in done.stdout and "Not asked (untouched): n2, n3, n5" in done.stdout, done.stdout
    assert [server.name for server in servers] == ["down", "new2", "new3", "new5"] and servers_in_use() == 3

    is_over.set()
    assert set().union(*(load.result() for load in loads)) >= {"old5", "new1", "new2", "new3", "new5"}
    print(len(journal(stage)), "requests")


own_host.enter(firewall.FIREWALL, "haproxy -v", needs_root=False)
play([a_rolling_deploy_loses_and_repeats_no_request, dns_drops_a_dead_host_before_the_verdict_and_retries_are_safe,
      retries_are_also_safe_with_a_written_list, the_deploy_of_the_guide_loses_no_request_and_a_broken_release_touches_one_host])
