# SPDX-License-Identifier: MIT
#
# The variables that give a process a wrong wall clock. A test that imports this is skipped without libfaketime.
import glob
from pathlib import Path

from stage import skip

# Its command fails if a killed process once had the same id, so we load the library ourselves.
LIBRARY = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1") or skip("libfaketime is not installed")
LOADED = {"LD_PRELOAD": LIBRARY[0], "DONT_FAKE_MONOTONIC": "1", "ASAN_OPTIONS": "verify_asan_link_order=0"}


def clock(offset: str) -> dict[str, str]:
    """The offset is such as "+90" or "-2h"."""
    return {**LOADED, "FAKETIME": offset}


def clock_of_samples() -> dict[str, str]:
    """It is earlier than all stored event journals, so their events have not waited too long."""
    return clock("@2026-12-26 00:00:00")


def clock_in(file: object) -> dict[str, str]:
    """The file holds the offset, which set_clock may change at any time."""
    return {**LOADED, "FAKETIME_TIMESTAMP_FILE": str(file), "FAKETIME_NO_CACHE": "1"}


def set_clock(file: object, offset: str) -> None:
    draft = Path(f"{file}.new")
    draft.write_text(offset)
    draft.replace(str(file))
