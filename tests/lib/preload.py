# SPDX-License-Identifier: MIT
#
# Loads one of the C files in this folder into a process.
import functools
import os
import subprocess
import tempfile
from pathlib import Path

from stage import sync_guard


@functools.lru_cache
def library(name: str) -> Path:
    """Compiles NAME.c into the temporary folder. Call it before you start workers."""
    path = Path(tempfile.mkdtemp()) / f"{name}.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-o", path, Path(__file__).with_name(f"{name}.c"), "-ldl"], check=True)
    return path


def preloading(name: str) -> list[str]:
    """The arguments for `env`."""
    return [f"LD_PRELOAD={sync_guard()}:{library(name)}", f"ASAN_OPTIONS={os.environ.get('ASAN_OPTIONS', '')}:verify_asan_link_order=0"]
