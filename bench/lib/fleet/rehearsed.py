# SPDX-License-Identifier: MIT
#
# What the clusters of both rehearsals share. Their real agents are set up as in doc/operations.md, have the receive buffer of a stock
# kernel, and follow the clock of shared_clock.h.
import base64
import json
import os
import subprocess
import sys
import tempfile
from abc import ABC, abstractmethod
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Callable, Iterator

from fleet.clock import create_clock
from harness import enter_own_network, spawn

ASKER = 4  # the agent that takes the commands
PATIENCE_S = 180
FAILING_HANDLER = "user:deploy=exit 1"


def address_of(number: int) -> str:
    return f"127.1.{number // 250}.{number % 250 + 1}"


def name_of(number: int) -> str:
    return f"prod-host-{number:04}"


def new_key() -> str:
    return base64.b64encode(os.urandom(32)).decode()


@contextmanager
def own_place() -> Iterator[None]:
    """A network namespace and an empty working directory, which a cluster needs."""
    enter_own_network()
    subprocess.run(["ip", "link", "set", "lo", "mtu", "1500"], check=True)
    os.umask(0o077)

    with tempfile.TemporaryDirectory(dir="/dev/shm") as work:  # the clock would not wait for a disk
        os.chdir(work)
        yield


class Rehearsed(ABC):
    def __init__(self, program: Path, library: str, agent_count: int, has_store: bool) -> None:
        self.program = program
        self.settings: dict[str, Any] = {"label": "production", "encrypt_key": new_key(), "store": has_store}
        self.agents: dict[int, subprocess.Popen[bytes]] = {}
        self.environment = {**os.environ, "LD_PRELOAD": str(program.parent / "bench" / library)}
        self.clock = create_clock(agent_count)

    @abstractmethod
    def let_pass(self, seconds: float) -> None: ...

    @abstractmethod
    def count_healthy(self) -> int: ...

    @abstractmethod
    def sent_bytes(self) -> int:
        """Of all members, with IP headers."""

    def take_longest_turn_ms(self) -> float | None:
        """The CPU time of the asker's longest turn since the last call, if that is measured."""
        return None

    def now(self) -> float:
        return int(self.clock.now_ns) / 1e9

    def wait_for(self, what: str, holds: Callable[[], bool], pause_s: float = 0.5) -> None:
        """As that of the harness, but on the agents' clock."""
        deadline = self.now() + PATIENCE_S
        while not holds():
            if self.now() > deadline:
                sys.exit(f"{sys.argv[0]}: waited {PATIENCE_S} s in vain until {what}")
            self.let_pass(pause_s)

    def start_agent(self, number: int, **settings: Any) -> None:
        config = {**self.settings, "bind": address_of(number), "rpc_addr": address_of(number), "rejoin_after_leave": True,
                  "data_dir": f"data{number}", "event_handlers": [FAILING_HANDLER], **settings}
        Path(f"{number}.json").write_text(json.dumps(config))

        self.agents[number] = spawn(self.program, "agent", "--config-file", f"{number}.json", log=Path(f"{number}.log"),
                                    env={**self.environment, "FLEET_AGENT": str(number)})

    def run(self, command: str, number: int = ASKER, **variables: str) -> "subprocess.CompletedProcess[str]":
        environment = {**self.environment, "HEARSAY_RPC_ADDR": f"{address_of(number)}:7373", **variables}
        return subprocess.run([self.program, *command.split()], env=environment, capture_output=True, text=True)

    def lists_the_healthy(self, number: int = ASKER) -> bool:
        return self.run("members --status alive", number).stdout.count(" alive") == self.count_healthy()

    def dropped_datagrams(self) -> int:
        names, values = (line.split() for line in Path("/proc/net/snmp").read_text().splitlines() if line.startswith("Udp:"))
        return int(values[names.index("RcvbufErrors")])
