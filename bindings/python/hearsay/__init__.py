# SPDX-License-Identifier: MIT
"""Cluster membership by gossip, compatible with memberlist and Serf. Start with `Node`."""

from .compare import Difference, Sums, fingerprint
from .errors import Busy, Closed, Error, Incomplete
from .events import Event, EventType, Reason, State, Status
from .messages import Delivery
from .node import Member, Node, Problem
from .owners import owners
from .receipts import Receipt
from .sets import Change, ReplicatedSet, SetStats, Table
from .store import Completeness, Store
from .totals import Counter, Gauge, Total
from .watch import Update, Watch

__all__ = ["Closed", "Completeness", "Error", "Event", "EventType", "Incomplete", "Member", "Node", "Reason", "Status", "Store"]
__all__ += ["Change", "Difference", "ReplicatedSet", "SetStats", "Sums", "Table", "fingerprint"]
__all__ += ["Busy", "Delivery", "Problem", "State", "Update", "Watch", "owners"]
__all__ += ["Counter", "Gauge", "Receipt", "Total"]
