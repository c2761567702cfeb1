# SPDX-License-Identifier: MIT
#
# One real agent among the stand-ins of stand_ins/crowd.h. The agent pays for its CPU time on the shared clock.
import subprocess
import sys
from pathlib import Path

from fleet.rehearsed import ASKER, FAILING_HANDLER, Rehearsed, address_of
from harness import firewall, spawn, wait_for

METERED = {"FLEET_AGENT": "0"}  # the variables of a command that pays for its CPU time too


def stand_in_address(member: int) -> str:
    return f"127.64.{member // 250}.{member % 250 + 1}"


class Crowd(Rehearsed):
    def __init__(self, program: Path, size: int, mode: str = "") -> None:
        """The size includes the agent. The mode is "", "store" or "serf"."""
        super().__init__(program, "libfleet-metered.so", ASKER, mode == "store")
        self.running = size - 1
        self.process = spawn(program.parent / "bench/fleet-crowd", self.running, self.settings["encrypt_key"], mode,
                             stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=None, text=True, bufsize=1)
        self.tell("mark", range(self.running))

    def close(self) -> None:
        for process in self.process, *self.agents.values():
            process.kill()
            process.wait()

    def tell(self, verb: str, members: range = range(0), ms: float = 0) -> int:
        """Gives a command to stand_ins/main.c, and returns its reply."""
        assert self.process.stdin and self.process.stdout
        self.process.stdin.write(f"{verb} {members.start} {members.stop} {round(ms)}\n")
        return int(self.process.stdout.readline() or sys.exit("bench thousands: the stand-ins have ended; did they run out of memory?"))

    def let_pass(self, seconds: float) -> None:
        self.tell("hurry", ms=1000 * seconds)

    def count_healthy(self) -> int:
        return self.running + 1

    def sent_bytes(self) -> int:
        return self.tell("count")

    def take_longest_turn_ms(self) -> float:
        agent = self.clock.agents[ASKER]
        longest_ns, agent.longest_turn_ns = agent.longest_turn_ns, 0
        return int(longest_ns) / 1e6

    def cpu_ms(self) -> float:
        """Of the agent's event loop."""
        return int(self.clock.agents[ASKER].cpu_ns) / 1e6

    def start(self) -> None:
        self.start_agent(ASKER, node_name="asker", retry_join=[f"{stand_in_address(seed)}:7947" for seed in range(3)],
                         http_addr=address_of(ASKER), dns_addr=f"{address_of(ASKER)}:8600",
                         event_handlers=[FAILING_HANDLER, "query:load=echo 0.1"])

        wait_for("the agent answers", lambda: self.run("info").returncode == 0)
        self.wait_for("the agent lists all members", self.lists_the_healthy)

    def stop(self) -> None:
        self.agents[ASKER].terminate()
        self.agents.pop(ASKER).wait()

    def switch_off(self, count: int) -> None:
        """The hosts of the last members fall silent."""
        members = range(self.running - count, self.running)
        firewall(f"add rule ip bench in ip daddr {stand_in_address(members[0])}-{stand_in_address(members[-1])} drop")
        self.tell("crash", members)
        self.running -= count
