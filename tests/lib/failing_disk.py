# SPDX-License-Identifier: MIT
#
# Fails chosen file operations of a process, by preloading failing_disk.c.
#
# A site is a kind of call on one file, such as "rename data/keyring.json" or "read items/.hearsay/ID.data". Calls are counted per site, so a
# fault hits the same call in each run although threads race.
from pathlib import Path
from typing import NamedTuple, Optional

from preload import preloading


class Fault(NamedTuple):
    sites: str  # a pattern as for Bash's extglob
    first: int  # the number of the first such call that fails, from 1
    error: int
    calls: int = 1  # how many such calls fail
    lasts: bool = False  # until the repair, a full disk fails all calls that need room. EIO fails all changes, and reads if it began with one
    is_short: bool = False  # half of the first write succeeds, and the failures follow


class Call(NamedTuple):
    kind: str
    file: str
    has_failed: bool


class FailingDisk:
    """All files below `root`."""

    def __init__(self, root: Path) -> None:
        self.root, self.journal = root, root.with_suffix(".calls")
        self.journal.touch()

    def variables(self, fault: Optional[Fault], sync_ms: int = 0) -> list[str]:
        """The arguments for `env`. Slow syncs make the store's transactions large."""
        plan = f"{fault.first} {fault.calls} {fault.error} {fault.lasts:d} {fault.is_short:d} {fault.sites}" if fault else ""
        return [*preloading("failing_disk"), f"FAILING_DISK={sync_ms} {self.root}", f"FAILING_DISK_FAULT={plan}"]

    def calls(self) -> list[Call]:
        lines = self.journal.read_text().split("\n")[:-1]
        return [Call(kind, file, result == "fails") for kind, file, result in map(str.split, lines)]

    def has_failed(self) -> bool:
        return b" fails\n" in self.journal.read_bytes()

    def repair(self) -> None:
        self.root.with_suffix(".repaired").touch()
