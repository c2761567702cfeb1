# SPDX-License-Identifier: MIT
"""Ages real agents of any release: time is skipped for all at once, so the retentions keep their defaults. See aged_clock.c."""
import mmap
import subprocess
import time
from pathlib import Path

MINUTE, HOUR, DAY = 60, 3600, 86400
AWAKE, FALLING_ASLEEP, ASLEEP = range(3)
AGENT_FLAGS = ("--set", "attended_time=0")  # otherwise an agent takes each step for a pause of its own, and stops its timers
UPTIME_AT_START_S = 20
REST_S = 1


class AgedClock:
    """Hosts have numbers from 1."""

    def __init__(self, folder: Path) -> None:
        self.library, self.file = folder / "aged_clock.so", folder / "aged_clock.page"
        source = Path(__file__).with_suffix(".c")
        subprocess.run(["cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", str(self.library), str(source), "-ldl"], check=True)

        self.file.write_bytes(bytes(4096))
        with self.file.open("r+b") as file:
            self.page = memoryview(mmap.mmap(file.fileno(), 0)).cast("q")

    @property
    def skipped_s(self) -> int:
        return self.page[0]

    def boot(self, host: int) -> list[str]:
        """Returns the start of a command line that runs with the clocks of a host that has just booted."""
        booted_at_s = self.skipped_s + int(time.monotonic()) - UPTIME_AT_START_S
        return ["env", f"LD_PRELOAD={self.library}", f"AGED_PAGE={self.file}", f"AGED_HOST={host}", f"AGED_BOOTED_AT_S={booted_at_s}",
                "ASAN_OPTIONS=verify_asan_link_order=0"]

    def skip(self, seconds: int, steps: int = 1) -> None:
        """The agents run for a moment after each step, so that the end of one retention can start the next."""
        for _ in range(steps):
            self.page[0] += seconds // steps
            time.sleep(REST_S)

    def suspend(self, host: int) -> None:
        self.page[host] = FALLING_ASLEEP

    def is_asleep(self, host: int) -> bool:
        return self.page[host] == ASLEEP

    def resume(self, host: int) -> None:
        self.page[host] = AWAKE
