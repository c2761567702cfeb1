# SPDX-License-Identifier: MIT
#
# Many real agents on one core. Their clock waits for them, so a small machine only needs longer.
import math
import mmap
import os
import re
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

from fleet.rehearsed import ASKER, Rehearsed, address_of, name_of
from harness import firewall, freeze, soon, spawn

SEEDS = (1, 2, 3)


class Cluster(Rehearsed):
    def __init__(self, program: Path, size: int, has_store: bool) -> None:
        super().__init__(program, "libfleet-paced.so", size, has_store)
        for end in "dport", "sport":
            firewall(f"add rule ip bench in meta l4proto {{ tcp, udp }} th {end} 7946 counter accept")

        os.sched_setaffinity(0, [max(os.sched_getaffinity(0))])
        self.ticker = spawn(program.parent / "bench/fleet-ticker", stderr=None)

    def close(self) -> None:
        self.ticker.kill()
        self.ticker.wait()
        self.crash(list(self.agents))

    def count_healthy(self) -> int:
        return len(self.agents)

    def let_pass(self, seconds: float) -> None:
        until = self.now() + seconds
        soon(lambda: self.now() >= until or self.ticker.poll() is not None, min(seconds / 2, 0.1), math.inf)
        if self.now() < until:
            sys.exit("bench fleet: the clock has stopped")

    def start(self, number: int) -> None:
        role = ("web", "api", "worker")[number % 3]
        settings: dict[str, Any] = {"retry_join": [address_of(seed) for seed in SEEDS], "tags": {"role": role, "rack": f"r{number // 20}"}}
        if self.settings["store"]:
            checks = [{"ttl": "1h", "initial": "passing"}]
            settings["services"] = [{"name": name, "port": 8000, "checks": checks} for name in ("exporter", role, f"app{number % 10}")]

        self.start_agent(number, node_name=name_of(number), **settings)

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

    def is_up_to_date(self, number: int) -> bool:
        if not self.lists_the_healthy(number):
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

    def sent_bytes(self) -> int:
        rules = subprocess.check_output(["nft", "list chain ip bench in"], text=True)
        return sum(map(int, re.findall(r"bytes (\d+)", rules)))

    def cpu_seconds(self) -> float:
        """Of all running agents. The id is that of clock_getcpuclockid(3), which Python lacks."""
        return sum(time.clock_gettime(~agent.pid << 3 | 2) for agent in self.agents.values())

    def private_bytes(self) -> int:
        """The resident memory of all agents, without mapped files."""
        pages = (Path(f"/proc/{agent.pid}/statm").read_text().split() for agent in self.agents.values())
        return sum(int(resident) - int(shared) for _, resident, shared, *_ in pages) * mmap.PAGESIZE
