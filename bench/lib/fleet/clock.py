# SPDX-License-Identifier: MIT
#
# Creates the clock of shared_clock.h in the working directory, and reads it.
import ctypes
import mmap
import time
from typing import Any

CLOCK_BYTES = 1 << 20


class Follower(ctypes.Structure):
    _fields_ = [(name, ctypes.c_int64)
                for name in ("pid", "due_ns", "cpu_ns", "longest_turn_ns", "is_working", "is_ahead", "calls", "calls_seen")]


def create_clock(agent_count: int) -> Any:
    """Returns the struct shared_clock."""
    class SharedClock(ctypes.Structure):
        _fields_ = [("now_ns", ctypes.c_int64), ("wall_offset_ns", ctypes.c_int64), ("agent_count", ctypes.c_int64),
                    ("percent", ctypes.c_uint32), ("stops", ctypes.c_uint32), ("agents", Follower * (agent_count + 1))]

    with open("clock", "w+b") as file:
        file.truncate(CLOCK_BYTES)
        clock = SharedClock.from_buffer(mmap.mmap(file.fileno(), 0))

    clock.now_ns, clock.wall_offset_ns = time.monotonic_ns(), time.time_ns() - time.monotonic_ns()
    clock.agent_count, clock.percent = agent_count, 100
    return clock
