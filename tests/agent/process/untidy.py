#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Untidy use of three agents. Clients of RPC, HTTP, Consul's API and DNS come and go without waiting for their answers, while the agents
# reload, pause, lose a folder and stop. No agent may crash or hang, and each orderly stop must end with exit code 0. Some faults show only
# under sanitizers.
#
#   [UNTIDY_SEED=N] [UNTIDY_STEPS=N] tests/agent/process/untidy.py build-asan/hearsay
#
# The seed decides the steps and their order. The moment at which an agent handles a step is still up to the machine.
import base64
import json
import os
import random
import shutil
import signal
import socket
import struct
import sys
import time
from contextlib import suppress

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from clients import encode
from stage import NET, Agent, Stage, play, within

SEED = int(os.environ.get("UNTIDY_SEED", 1))
STEPS = int(os.environ.get("UNTIDY_STEPS", 6000 if os.environ.get("HEARSAY_LONG") else 600))
STEP_S = 0.01
RPC, HTTP, CONSUL, DNS = 7373, 7380, 8500, 8600
NODES = ["n1", "n2", "n3"]
WORDS = ["a", "web", "Web", "w" * 60]
KEYS = [base64.b64encode(bytes([n]) * 32).decode() for n in range(3)]
HANDLERS = ["sleep 0.2", "user=sleep 1", "query=echo yes", "query=sleep 0.3; head -c 3000 /dev/zero", "item=sleep 0.5", "item=false",
            "judge=sleep 0.3", "events-missed=true"]
# An agent starts with some of these limits, so that refusals and full queues are common.
LIMITS = ["response_bytes_max=1", "response_bytes_max=100", "response_bytes_max=220", "query_bytes_max=200", "event_bytes_max=60",
          "queue_max=16", "streams_max=4", "recorder_records=1", "event_buffer=2", "store_changes=64", "packet_bytes_max=512",
          "tombstone_grace_ms=0", "restart_grace_ms=0", "copies_timeout_ms=100", "event_history_s=1", "event_bytes_per_second=1024"]


class Requests:
    """Draws well-formed requests. Names come from short lists, so that requests meet. All addresses are those of the test's agents."""

    def __init__(self, chance):
        self.chance, self.any = chance, chance.choice

    def data(self, *sizes):
        return self.chance.randbytes(self.any(sizes))

    def address(self):
        return f"{NET}.{self.chance.randint(1, len(NODES))}"

    def service_id(self):
        return f"s{self.chance.randrange(4)}"

    def service(self, name, *scripts):
        timing = {"interval": self.any(["200ms", "1s"]), "timeout": self.any(["100ms", "1s"])}
        checks = [{"ttl": "300ms"}, {"ttl": "300ms", "deregister_critical_service_after": "300ms"}, {"tcp": f"{self.address()}:{RPC}", **timing},
                  {"http": f"http://{self.address()}:{HTTP}/{self.any(['readyz', 'v1/events', 'nothing'])}", **timing},
                  *({"script": script, **timing} for script in scripts)]
        return {"id": name, "name": self.any(WORDS), "port": 80, "checks": self.chance.sample(checks, self.chance.randrange(3))}

    def cluster_command(self):
        """These wait for other members."""
        node, name = self.any(NODES), self.any(WORDS)
        return self.any([
            ("list-keys", None), ("install-key", {"Key": self.any(KEYS)}), ("remove-key", {"Key": self.any(KEYS)}), ("use-key", {"Key": KEYS[0]}),
            ("problems", {"Fresh": True}), ("top", None), ("spread", {"Name": self.any(["", name]), "Items": self.any([False, True])}),
            ("document", {"Node": node, "Name": self.any(["problems", "timeline", "none"])}), ("documents", {"Name": "problems"}),
            ("query", {"Name": name, "RequestAck": True, "Timeout": self.any([0, 10**8]), "Payload": self.data(0, 700)}),
            ("join", {"Existing": [self.address()]}), ("kv-repair", {"Timeout": self.any([0, 10])}), ("item-retry", {"Name": name}),
            ("kv-put", {"Key": name, "Value": self.data(0, 9, 100000), "Copies": self.any([1, 2, 3]), "TTL": self.any([0, 500])}),
            ("kv-delete", {"Key": name, "Copies": self.any([1, 3]), "Timeout": self.any([0, 50])})])

    def local_command(self):
        name, item = self.any(WORDS), self.data(0, 5, 70000)
        return self.any([
            ("event", {"Name": name, "Payload": self.data(0, 400)}), ("event-large", {"Name": name, "Payload": self.data(0, 3000, 100000)}),
            ("respond", {"ID": self.chance.randrange(3), "Payload": self.data(1, 2000)}), ("stream", {"Type": "*"}), ("reload", None),
            ("monitor", {"LogLevel": "debug"}), ("stop", {"Stop": self.chance.randrange(5)}), ("tags", {"Tags": {"role": name}}),
            ("why", {"Node": self.any(NODES)}), ("health", None), ("kv-list", {"Values": True}), ("kv-watch", {"After": 0}),
            ("item-send", {"Name": name, "Size": len(item) * self.any([1, 1, 2]), "Offset": 0, "Data": item}), ("item-withdraw", {"Name": name}),
            ("service-register", {"Definition": json.dumps(self.service(self.service_id()))}), ("service-deregister", {"ID": self.service_id()}),
            ("service-maint", {"ID": self.service_id(), "Off": self.any([False, True])}), ("service-watch", {"Name": ""}),
            ("service-report", {"ID": self.service_id(), "State": self.chance.randrange(3), "Output": self.data(0, 5000)})])

    def rpc(self):
        commands = [("handshake", {"Version": 1})]
        commands += [self.any([self.cluster_command, self.local_command])() for _ in range(self.chance.randint(1, 4))]
        return RPC, b"".join(encode({"Command": name, "Seq": seq}) + (b"" if body is None else encode(body))
                             for seq, (name, body) in enumerate(commands))

    def http(self, port, reads, writes):
        line, body = self.any([(f"GET /{path}", b"") for path in reads] + writes)
        return port, f"{line} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body

    def waiting(self):
        return f"index={self.any([0, 1, 2**40])}&wait={self.any(['100ms', '30s'])}"

    def web(self):
        name, copies = self.any(WORDS), f"copies={self.any([1, 3])}&timeout={self.any(['50ms', '20s'])}"
        reads = ["metrics", "v1/members?health=ask", "v1/problems?all", f"v1/why/{self.any(NODES)}?ask", "v1/spread", f"v1/spread/{name}",
                 "v1/events", "v1/timeline", "v1/kv/?watch", "v1/services?watch", f"v1/kv/{name}?{self.waiting()}",
                 f"v1/services/{name}?{self.waiting()}"]
        return self.http(HTTP, reads, [(f"PUT /v1/kv/{name}?{copies}", self.data(9, 100000)), (f"DELETE /v1/kv/{name}?{copies}", b"")])

    def consul(self):
        name, service = self.any(WORDS), self.service_id()
        reads = [f"v1/{path}?{self.waiting()}" for path in ("catalog/services", f"health/service/{name}", "health/state/any", f"kv/{name}")]
        return self.http(CONSUL, reads, [("PUT /v1/agent/service/register", json.dumps(self.service(service)).encode()),
                                         (f"PUT /v1/agent/service/deregister/{service}", b""), (f"PUT /v1/kv/{name}", b"v")])

    def dns(self):
        labels = b"".join(bytes([len(label)]) + label.encode() for label in (self.any(WORDS), "service", "hearsay", ""))
        question = struct.pack(">6H", 7, 0, 1, 0, 0, 0) + labels + struct.pack(">2H", self.any([1, 16, 33]), 1)
        return DNS, (struct.pack(">H", len(question)) + question) * self.chance.randint(1, 3)


class Member(Agent):
    def __init__(self, stage, number, requests):
        self.home, self.requests, self.chance = stage.work / NODES[number - 1], requests, requests.chance
        self.keyring = self.home / ("keys" * 30) / "keyring"  # a complaint about it exceeds small limits
        ip = f"{NET}.{number}"
        super().__init__(stage, NODES[number - 1], number, "--profile", "local", "--config-file", f"{self.home}/config",
                         "--keyring-file", str(self.keyring),
                         "--consul-addr", f"{ip}:{CONSUL}", "--dns-addr", f"{ip}:{DNS}", "--items-dir", f"{self.home}/items",
                         "--handler-timeout", "2s", "--retry-interval", "200ms", "--retry-join", f"{NET}.{number % len(NODES) + 1}")
        self.usual, self.paused_steps = self.flags, 0

    def configure(self):
        services = [self.requests.service(f"c{n}", "true", "sleep 3", "trap '' TERM; sleep 1") for n in range(self.chance.randrange(3))]
        config = {"event_handlers": self.chance.sample(HANDLERS, self.chance.randrange(4)), "services": services}
        (self.home / "new").write_text(json.dumps(config))
        (self.home / "new").rename(self.home / "config")

    def begin(self):
        self.keyring.parent.mkdir(parents=True, exist_ok=True)
        self.keyring.write_text(json.dumps(KEYS[:1]))
        self.configure()
        extras = [("--set", limit) for limit in self.chance.sample(LIMITS, 3)]
        extras += self.chance.sample([("--data-dir", f"{self.home}/data"), ("--event-log", f"{self.home}/events"), ("--auto-reload",),
                                      ("--handler-limit", "1")], 2)
        self.flags = self.usual + [word for extra in extras for word in extra]
        self.start()

    def reload(self):
        self.configure()
        self.process.send_signal(signal.SIGHUP)

    def lose_keyring(self):
        shutil.rmtree(self.keyring.parent, ignore_errors=True)

    def pause(self):
        self.paused_steps = self.chance.randint(10, 100)
        self.freeze()

    def resume(self):
        self.paused_steps = 0
        self.thaw()

    def end(self, how):
        self.process.send_signal(how)
        self.resume()
        within(f"{self.name} ends after {how.name}", lambda: self.process.poll() is not None)
        assert self.process.returncode == (-how if how == signal.SIGKILL else 0), f"{self.name} ends with {self.process.returncode} after {how.name}"

    def tick(self):
        assert self.process.poll() is None, f"{self.name} has ended by itself with {self.process.returncode}"
        self.paused_steps -= 1
        if self.paused_steps == 0:
            self.resume()


class Clients:
    def __init__(self, stage, requests):
        self.requests, self.chance, self.open, self.answered = requests, requests.chance, [], set()
        stage.callback(lambda: [client.close() for client, _ in self.open])

    def come(self, member):
        port, request = self.chance.choice([self.requests.rpc] * 4 + [self.requests.web] * 3 + [self.requests.consul, self.requests.dns])()
        size = self.chance.randrange(len(request)) if self.chance.random() < 0.05 else len(request)
        client = socket.socket()
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        client.settimeout(0.1)
        self.open.append((client, port))
        with suppress(OSError):  # a paused agent takes nothing
            client.connect((member.ip, port))
            client.sendall(request[:size])
        if len(self.open) > 30:
            self.go()

    def go(self):
        if not self.open:
            return
        client, port = self.open.pop(self.chance.randrange(len(self.open)))
        resets = self.chance.random() < 0.3
        with client, suppress(OSError):
            client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", resets, 0))
            client.setblocking(False)
            if client.recv(100):
                self.answered.add(port)


def restart_amid_use(member, others, clients):
    """Half of the time another member is silent, so that questions to all are still open."""
    if member.chance.random() < 0.5:
        member.chance.choice(others).pause()
    for _ in range(member.chance.randrange(20)):
        clients.come(member)
    time.sleep(member.chance.random() * 0.2)
    member.end(member.chance.choice([signal.SIGTERM] * 6 + [signal.SIGINT, signal.SIGKILL]))
    member.begin()


def nothing_crashes_or_hangs(stage: Stage) -> None:
    print(f"UNTIDY_SEED={SEED} UNTIDY_STEPS={STEPS} before the command repeats these steps", flush=True)
    chance = random.Random(SEED)
    requests = Requests(chance)
    members, clients = [Member(stage, number, requests) for number in (1, 2, 3)], Clients(stage, requests)
    for member in members:
        member.begin()
    within("they meet", lambda: all(len(member.get("/v1/members")) == len(members) for member in members))
    for _ in range(STEPS):
        member, *others = chance.sample(members, len(members))
        steps = {lambda: clients.come(member): 70, clients.go: 25, member.reload: 3, member.pause: 0.5, member.lose_keyring: 2,
                 lambda: restart_amid_use(member, others, clients): 1.5}
        chance.choices(list(steps), list(steps.values()))[0]()
        time.sleep(STEP_S)
        for member in members:
            member.tick()
    assert clients.answered == {RPC, HTTP, CONSUL, DNS}, f"only these ports have answered: {clients.answered}"
    for member in members:
        member.resume()
        member.run("info")
        member.end(signal.SIGTERM)


play([nothing_crashes_or_hangs])
