# SPDX-License-Identifier: MIT
#
# Fails a chosen socket, process or thread call of a process, by preloading failing_calls.c.
#
# A site is a kind of call with its three nearest callers in the program. Calls are counted per site, so a fault hits the same call in each
# run although threads race. A lasting shortage also fails the other calls that need the same resource, and a lasting EMFILE lowers the
# real limit of open files.
import collections
import resource
import subprocess
from pathlib import Path
from typing import Iterable, NamedTuple, Optional

from preload import preloading


class Site(NamedTuple):
    kind: str
    callers: str  # their offsets in the program, such as "1a2b,3c4d"


class Fault(NamedTuple):
    site: Site
    number: int  # of the call from that site that fails, from 1
    error: int
    lasts_ms: int = 0


def name_callers(program: str, sites: Iterable[Site]) -> dict[Site, str]:
    """Such as "spawn<child_start<start_one". The names depend on what the compiler has inlined."""
    offsets = {site: site.callers.split(",") for site in sites}
    all_offsets = sorted({offset for some in offsets.values() for offset in some})
    lines = subprocess.check_output(["addr2line", "--functions", "--exe", program, *all_offsets], text=True).splitlines()
    names = dict(zip(all_offsets, lines[::2]))
    return {site: "<".join(names[offset] for offset in some) for site, some in offsets.items()}


class FailingCalls:
    """It keeps its files beside `root`."""

    def __init__(self, root: Path) -> None:
        self.root, self.journal, self.held = root, root.with_suffix(".calls"), root.with_suffix(".held")
        self.journal.touch()

    def variables(self, fault: Optional[Fault]) -> list[str]:
        """The arguments for `env`. Without a fault, all calls are noted."""
        plan = f"{fault.site.kind} {fault.site.callers} {fault.number} {fault.error} {fault.lasts_ms}" if fault else ""
        return [*preloading("failing_calls"), f"FAILING_CALLS={self.root}", f"FAILING_CALLS_FAULT={plan}"]

    def count_calls(self) -> dict[Site, int]:
        return collections.Counter(Site(*line.split()[:2]) for line in self.journal.read_text().split("\n")[:-1])

    def has_failed(self) -> bool:
        return b" fails\n" in self.journal.read_bytes()

    def hold_fault(self) -> None:
        """A fault that has not begun yet does not begin until `allow_fault`."""
        self.held.touch()

    def allow_fault(self) -> None:
        self.held.unlink()

    def restore_limit(self, pid: int) -> None:
        ours = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.prlimit(pid, resource.RLIMIT_NOFILE, max(ours, resource.prlimit(pid, resource.RLIMIT_NOFILE)))
