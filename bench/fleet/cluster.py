# SPDX-License-Identifier: MIT
#
# Many real agents on one core, set up as in doc/operations.md, with the receive buffer of a stock kernel. They follow the clock of
# shared_clock.h, so a small machine only needs longer. The caller provides a network namespace and an empty working directory.
import base64
import json
import math
import mmap
import os
import re
import struct
import subprocess
import sys
import time
from pathlib import Path
from typing import Any, Callable

from harness import firewall, freeze, soon, spawn

SEEDS = (1, 2, 3)
ASKER = 4  # takes the commands
CLOCK_BYTES = 1 << 20
PATIENCE_S = 180


def address_of(number: int) -> str:
    return f"127.1.{number // 250}.{number % 250 + 1}"


def name_of(number: int) -> str:
    return f"prod-host-{number:04}"


def new_key() -> str:
    return base64.b64encode(os.urandom(32)).decode()


class Cluster:
    def __init__(self, program: Path, size: int, has_store: bool) -> None:
        self.program = program
        self.settings: dict[str, Any] = {"label": "production", "encrypt_key": new_key(), "store": has_store}
        self.agents: dict[int, subprocess.Popen[bytes]] = {}
        self.environment = {**os.environ, "LD_PRELOAD": str(program.parent / "bench/libfleet-paced.so")}

        subprocess.run(["ip", "link", "set", "lo", "mtu", "1500"], check=True)
        for end in "dport", "sport":
            firewall(f"add rule ip bench in meta l4proto {{ tcp, udp }} th {end} 7946 counter accept")

        with open("clock", "w+b") as file:
            file.truncate(CLOCK_BYTES)
            self.clock = mmap.mmap(file.fileno(), 0)
        struct.pack_into("qqq", self.clock, 0, time.monotonic_ns(), time.time_ns() - time.monotonic_ns(), size)

        os.sched_setaffinity(0, [max(os.sched_getaffinity(0))])
        self.ticker = spawn(program.parent / "bench/fleet-ticker", stderr=None)

    def close(self) -> None:
        self.ticker.kill()
        self.ticker.wait()
        self.crash(list(self.agents))

    def now(self) -> float:
        return int(struct.unpack_from("q", self.clock)[0]) / 1e9

    def let_pass(self, seconds: float) -> None:
        until = self.now() + seconds
        soon(lambda: self.now() >= until or self.ticker.poll() is not None, min(seconds / 2, 0.1), math.inf)
        if self.now() < until:
            sys.exit("bench fleet: the clock has stopped")

    def wait_for(self, what: str, holds: Callable[[], bool], pause_s: float = 0.5) -> None:
        """As that of the harness, but on the agents' clock."""
        deadline = self.now() + PATIENCE_S
        while not holds():
            if self.now() > deadline:
                sys.exit(f"bench fleet: waited {PATIENCE_S} s in vain until {what}")
            self.let_pass(pause_s)

    def start(self, number: int) -> None:
        role = ("web", "api", "worker")[number % 3]
        config = {**self.settings, "node_name": name_of(number), "bind": address_of(number), "rpc_addr": address_of(number),
                  "retry_join": [address_of(seed) for seed in SEEDS], "rejoin_after_leave": True, "data_dir": f"data{number}",
                  "tags": {"role": role, "rack": f"r{number // 20}"}, "event_handlers": ["user:deploy=exit 1"]}
        if self.settings["store"]:
            checks = [{"ttl": "1h", "initial": "passing"}]
            config["services"] = [{"name": name, "port": 8000, "checks": checks} for name in ("exporter", role, f"app{number % 10}")]
        Path(f"{number}.json").write_text(json.dumps(config))

        self.agents[number] = spawn(self.program, "agent", "--config-file", f"{number}.json", log=Path(f"{number}.log"),
                                    env={**self.environment, "FLEET_AGENT": str(number)})

    def restart(self, number: int) -> None:
        self.agents[number].terminate()
        self.wait_for(f"{name_of(number)} has stopped", lambda: self.agents[number].poll() is not None, 0.05)

        self.start(number)
        self.wait_for(f"{name_of(number)} is ready", lambda: self.run("status --ready", number).returncode == 0, 0.1)

    def crash(self, numbers: list[int]) -> None:
        """Freezes them first, so that none of them reacts to the end of the others."""
        for number in numbers:
            if self.agents[number].poll() is None:
                freeze(self.agents[number])
        for number in numbers:
            self.agents[number].kill()
            self.agents.pop(number).wait()

    def run(self, command: str, number: int = ASKER) -> "subprocess.CompletedProcess[str]":
        environment = {**self.environment, "HEARSAY_RPC_ADDR": f"{address_of(number)}:7373"}
        return subprocess.run([self.program, *command.split()], env=environment, capture_output=True, text=True)

    def is_up_to_date(self, number: int) -> bool:
        if self.run("members --status alive", number).stdout.count(" alive") != len(self.agents):
            return False
        if not self.settings["store"]:
            return True

        healthy = re.findall(r"(\d+) of \d+", self.run("service list", number).stdout)
        return sum(map(int, healthy)) == 3 * len(self.agents)

    def settle(self) -> None:
        """Waits until the asker and ten other agents list exactly the running members and their services."""
        for number in ASKER, *sorted(self.agents, reverse=True)[::len(self.agents) // 10]:
            self.wait_for(f"{name_of(number)} is up to date", lambda: self.is_up_to_date(number))

    def receive_buffer_bytes(self) -> int:
        """Of the asker. The kernel reports twice what it has granted."""
        details = subprocess.check_output(["ss", "-uamn", "src", f"{address_of(ASKER)}:7946"], text=True)
        return int(re.findall(r"rb(\d+)", details)[0]) // 2

    def dropped_datagrams(self) -> int:
        names, values = (line.split() for line in Path("/proc/net/snmp").read_text().splitlines() if line.startswith("Udp:"))
        return int(values[names.index("RcvbufErrors")])

    def sent_bytes(self) -> int:
        """Of all agents, with IP headers."""
        rules = subprocess.check_output(["nft", "list chain ip bench in"], text=True)
        return sum(map(int, re.findall(r"bytes (\d+)", rules)))

    def cpu_seconds(self) -> float:
        """Of all running agents. The id is that of clock_getcpuclockid(3), which Python lacks."""
        return sum(time.clock_gettime(~agent.pid << 3 | 2) for agent in self.agents.values())

    def private_bytes(self) -> int:
        """The resident memory of all agents, without mapped files."""
        pages = (Path(f"/proc/{agent.pid}/statm").read_text().split() for agent in self.agents.values())
        return sum(int(resident) - int(shared) for _, resident, shared, *_ in pages) * mmap.PAGESIZE
