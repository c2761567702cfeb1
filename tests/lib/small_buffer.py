# SPDX-License-Identifier: MIT
#
# Caps the receive buffers of agents, since a kernel with a large net.core.rmem_max hides overflows. See small_buffer.c.
import os
import subprocess
from pathlib import Path

from stage import Stage

STOCK_BYTES = 212992


def small_buffer(stage: Stage, most_bytes: int = STOCK_BYTES) -> dict[str, str]:
    """Returns the variables for Agent.start."""
    library = stage.work / "small_buffer.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, Path(__file__).with_suffix(".c")], check=True)

    sanitizer = os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"
    return {"LD_PRELOAD": str(library), "RMEM_MAX": str(most_bytes), "ASAN_OPTIONS": sanitizer}
