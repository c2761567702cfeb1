# SPDX-License-Identifier: MIT
"""Who owns which shard. Only the operator changes that; a failure or a restart does not.

A move has two steps. A layout with different `old` and `new` names makes both hold a shard. When the rows are copied, the next layout
has only the new names.
"""

from __future__ import annotations

import dataclasses
import functools
from collections.abc import Iterable
from typing import Any

import hearsay

SHARDS = 16
REPLICAS = 3
QUORUM = 2
SHARD_WIDTH = 2**63 // SHARDS  # positions have 63 bits, because SQLite's integers have a sign

Names = frozenset[str]
Message = dict[str, Any]


class Refused(Exception):
    """Its text says what is wrong, and what to do."""


@functools.lru_cache(maxsize=8 * SHARDS)
def owners(shard: int, names: Names) -> Names:
    return frozenset(hearsay.owners(str(shard), REPLICAS, among=names))


def listed(names: Iterable[str]) -> str:
    return ", ".join(sorted(names))


@dataclasses.dataclass(frozen=True)
class Layout:
    number: int = 0  # 0: none yet
    old: Names = frozenset()
    new: Names = frozenset()
    gone: Names = frozenset()  # an old owner whose rows are lost, so nobody waits for it

    @staticmethod
    def load(data: Message) -> Layout:
        return Layout(int(data["number"]), frozenset(data["old"]), frozenset(data["new"]), frozenset(data["gone"]))

    def dump(self) -> Message:
        return {"number": self.number, "old": sorted(self.old), "new": sorted(self.new), "gone": sorted(self.gone)}

    @property
    def members(self) -> Names:
        return (self.old | self.new) - self.gone

    @property
    def moving(self) -> list[int]:
        return [shard for shard in range(SHARDS) if owners(shard, self.old) != owners(shard, self.new)]

    def keepers(self, shard: int) -> Names:
        """Those whose rows count. All others erase the shard when they take this layout."""
        return owners(shard, self.old) - self.gone

    def holders(self, shard: int) -> Names:
        return self.keepers(shard) | owners(shard, self.new)

    def is_quorum(self, shard: int, names: Iterable[str]) -> bool:
        """During a move, a request needs a quorum of the old owners and one of the new."""
        answered = set(names)
        return all(len(answered & owners(shard, side)) >= QUORUM for side in (self.old, self.new))

    def changed(self, add: Names, remove: Names, lost: Names) -> Layout:
        """Begins a move, changes the present one, or calls it off."""
        new = (self.new | add) - remove - lost
        gone = self.gone | (lost & self.old)
        if len(new) < REPLICAS:
            raise Refused(f"only {listed(new)} would remain, but each shard needs {REPLICAS} nodes; add one first")
        if len(gone) > 1:
            raise Refused(f"{listed(gone)} cannot be lost in one move, because rows may be only there; bring one of them back")
        if add & gone:
            raise Refused(f"{listed(add & gone)} is lost in this move; add it when the move is done")
        if (new, gone) == (self.new, self.gone):
            return self
        return Layout(self.number + 1, self.old, new, gone)

    def finished(self) -> Layout:
        return Layout(self.number + 1, self.new, self.new)
