# SPDX-License-Identifier: MIT
#
# Rounds of random faults, for agents with small disks and wrong clocks. A seed decides the faults, but not their exact timing.
import argparse
import signal
import subprocess
import sys
import traceback
from collections import Counter
from collections.abc import Callable
from functools import partial

import stage
from firewall import FIREWALL
from own_host import contain, enter, mount
from wrong_clock import clock

TOTALS: Counter[str] = Counter()
within = partial(stage.within, seconds=120)


class Host(stage.Agent):
    def __init__(self, place: stage.Stage, program: str, number: int, disk_size: str) -> None:
        super().__init__(place, f"a{number}", number, ip=f"127.0.1.{number}")
        self.program, self.site = program, place.work / self.name
        (self.site / "disk").mkdir(parents=True)
        self.disk = mount(place, self.site / "disk", "-t", "tmpfs", "-o", f"size={disk_size}", "none")

    def boot(self, clock_s: int, *flags: str) -> None:
        """It does not wait, so the next fault may hit the start."""
        own = "--node", self.name, "--bind", self.ip, "--rpc-addr", f"{self.ip}:7373", "--profile", "local", "--retry-interval", "300ms"
        variables = {"SITE": str(self.site), "NO_FAKE_STAT": "1", **(clock(f"{clock_s:+}") if clock_s else {})}
        self.process = self.stage.spawn(self.log, [self.program, "agent", *own, *flags], variables)

    def kill(self, how: int = signal.SIGKILL) -> None:
        assert self.runs(), f"{self.name} ended by itself with code {self.process.returncode}"
        self.process.send_signal(how)
        self.process.wait()


def play_rounds(parser: argparse.ArgumentParser, new_round: Callable[[argparse.Namespace, int], stage.Stage]) -> None:
    """A round is a stage with a method `live`."""
    parser.add_argument("program")
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--seed", type=int, default=1, help="of the first round")
    parser.add_argument("--old", help="an earlier release, which one agent runs in every third round")
    options = parser.parse_args()
    enter(FIREWALL, needs_root=False)
    contain()
    subprocess.run(["mount", "-t", "tmpfs", "none", "/dev/shm"], check=True)  # libfaketime leaves files there when its process is killed

    failed = 0
    for seed in range(options.seed, options.seed + options.rounds):
        try:
            stage.perform(lambda this: this.live(), new_round(options, seed), *sys.argv, "--rounds 1 --seed", seed)
        except AssertionError:
            traceback.print_exc()
            failed += 1
    print(f"{options.rounds} rounds, {failed} failed:", ", ".join(f"{count} {what}" for what, count in sorted(TOTALS.items())))
    sys.exit(failed > 0)
