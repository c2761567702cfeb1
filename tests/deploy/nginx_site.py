# SPDX-License-Identifier: MIT
#
# Hosts with the deploy of doc/deploys.md behind the nginx of examples/nginx. No request may fail. nginx may not even have to repeat one,
# since its retries would hide a server that stops too early.
import json
import os
import re
import shutil
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path

from shop import GUIDE, ROOT, install_script
from stage import NET, PATIENCE_S, Agent, call, need, within

EXAMPLE = ROOT / "examples/nginx"
COMMAND = re.search(r"^hearsay query (.*) deploy v2$", GUIDE, re.MULTILINE)[1].split()
BALANCER = f"{NET}.1"
os.environ["PATH"] += ":/usr/sbin"

APPLICATION = r"""
import socket, sys, threading, time
def answer(client):
    with client:
        request = client.recv(65536)
        if request and b" /crash " not in request:
            time.sleep(0.1)
            client.sendall(f"HTTP/1.0 200 OK\r\n\r\n{sys.argv[2]}".encode())

server = socket.create_server((sys.argv[1], 8000))
while True:
    threading.Thread(target=answer, args=[server.accept()[0]]).start()
"""


class Host:
    """Its folder stands for its file system, and `inner` for its own 127.0.0.1, where its check asks."""

    def __init__(self, stage, number, is_configured=True):
        self.stage, self.name, self.root = stage, f"n{number}", stage.work / f"host{number}"
        self.ip, self.inner, self.processes = f"{NET}.{number}", f"{NET}.{100 + number}", []
        for folder in "run", "shop/releases/v1", "shop/releases/v2", "shop/releases/v3":
            (self.root / folder).mkdir(parents=True)
        (self.root / "shop/current").symlink_to("releases/v1")
        self.restart()

        changes = {"/srv/shop": self.root / "shop", "/run/hearsay": self.root / "run", "--reason": "--timeout 10s --reason"}
        for script in "ask-systemd", "deploy-shop":
            install_script(script, self.root / "bin", changes)
        (self.root / "bin/hearsay").symlink_to(Path(sys.argv[1]).resolve())

        (self.root / "shop.json").write_text("{}")
        if is_configured:
            self.configure()

        self.variables = {"PATH": f"{self.root}/bin:{os.environ['PATH']}", "HEARSAY_RPC_ADDR": self.ip}
        flags = "--retry-join", BALANCER, "--config-file", f"{self.root}/shop.json", "--data-dir", f"{self.root}/data"
        self.agent = Agent(stage, self.name, number, *flags).start(**self.variables)

    def configure(self):
        config = GUIDE.split("cat >/etc/hearsay/shop.json <<END\n")[1].split("\nEND\n")[0]
        (self.root / "shop.json").write_text(config.replace("127.0.0.1", self.inner).replace("/usr/local/bin", f"{self.root}/bin"))

    def stop(self):
        for process in self.processes:
            process.kill()
            process.wait()

    def restart(self):
        self.stop()
        release = (self.root / "shop/current").resolve()
        addresses = [self.inner] if (release / "only-on-loopback").exists() else [self.inner, self.ip]
        self.processes = [self.stage.spawn(self.name, [sys.executable, "-IS", "-c", APPLICATION, address, f"{self.name}:{release.name}"])
                          for address in addresses]

    def play_systemd(self):
        if (self.root / "run/restart-shop").exists():
            self.restart()
            (self.root / "run/restart-shop").rename(self.root / "run/restart-shop.done")


class Site:
    def __init__(self, stage, count=2):
        need("nginx", "jq")
        self.stage, self.folder = stage, shutil.copytree(EXAMPLE, stage.work / "nginx")
        self.start_balancer()
        self.hosts = [Host(stage, number) for number in range(2, 2 + count)]

        self.answers, self.is_over = [], threading.Event()
        self.pool = stage.enter_context(ThreadPoolExecutor(8))
        stage.callback(self.is_over.set)
        within("all hosts are listed", lambda: self.listed() == count)
        within("nginx uses all", lambda: {self.ask("GET")[1] for _ in range(2 * count)} == {f"{host.name}:v1" for host in self.hosts})

        self.log_start = len(self.log())
        self.loads = [self.pool.submit(self.send_requests, method) for method in ("GET", "POST", "POST", "POST")]

    def start_balancer(self):
        """With the commands of the README. An ordinary user may not write to the folders that nginx was built with."""
        config = self.folder / "nginx.conf"
        folders = "".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        config.write_text(config.read_text().replace("127.0.0.1", BALANCER).replace("//web", "//shop").replace("http {", "http {" + folders))

        readme = re.sub(r"\bweb\b", "shop", (EXAMPLE / "README.md").read_text())
        first, nginx = readme.split("```sh\n")[1].splitlines()[:2]
        assert call(["sh", "-ec", first], cwd=self.folder).returncode == 0
        process = self.stage.spawn("nginx", ["sh", "-c", f"exec {nginx} -g 'daemon off;'"], cwd=self.folder)
        self.stage.callback(lambda: (process.terminate(), process.wait()))  # only the master ends its workers
        within("nginx answers without servers", lambda: self.ask("GET")[0] == 502)

        selector, script = re.search("--event-handler '(.*?)=(.*)'", readme).groups()
        self.balancer = Agent(self.stage, "n1", 1, "--event-handler", f"{selector}=cd {self.folder} && {script}").start()

    def listed(self):
        return (self.folder / "upstreams.conf").read_text().count(":8000 ")

    def log(self):
        return (self.stage.work / "nginx.log").read_text()

    def ask(self, method, path="/"):
        try:
            with closing(HTTPConnection(BALANCER, 8080, timeout=PATIENCE_S)) as client:
                client.request(method, path)
                answer = client.getresponse()
                return answer.status, answer.read().decode()
        except OSError as error:
            return 0, str(error)

    def send_requests(self, method):
        while not self.is_over.is_set():
            self.answers.append(self.ask(method))

    def run(self, *commands):
        """Runs them at once, and returns their results."""
        running = [self.pool.submit(command) for command in commands]
        within("the deploys end", lambda: [host.play_systemd() for host in self.hosts] and all(one.done() for one in running),
               seconds=2 * PATIENCE_S)
        return [one.result() for one in running]

    def deploy(self, release, *flags):
        return self.balancer.call("query", *COMMAND, *flags, "deploy", release)

    def expect(self, **releases):
        """These hosts, and no others, serve these releases. No request has been lost so far."""
        wanted = {(200, f"{name}:{release}") for name, release in releases.items()}
        count = len(self.answers)
        within(f"only {releases} answer", lambda: len(self.answers) > count + 20 and set(self.answers[-20:]) == wanted)

        members = json.loads(self.balancer.run("members", "--format", "json"))["members"]
        assert {member["name"]: member["tags"].get("release", "v1") for member in members if member["name"] in releases} == releases

        lost = [answer for answer in self.answers if answer[0] != 200]
        assert not lost and not any(load.done() for load in self.loads), f"{len(lost)} of {len(self.answers)} are lost: {set(lost)}"
        assert "upstream" not in self.log()[self.log_start:], self.log()
        print(len(self.answers), "requests, none lost:", releases, flush=True)
