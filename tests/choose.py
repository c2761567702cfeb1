# SPDX-License-Identifier: MIT
"""Tells ./dev test what to run and to build.

choose.py names BUILD [ARGUMENT…]   prints the tests that `meson test` would run with these arguments
choose.py targets BUILD             reads names of tests, and prints the targets of Ninja that they need
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import Any


def introspect(build: Path, kind: str) -> Any:
    return json.loads((build / f"meson-info/intro-{kind}.json").read_text())


def names(build: Path, arguments: list[str]) -> list[str]:
    listing = subprocess.run(["meson", "test", "-C", str(build), "--no-rebuild", "--list", *arguments], stdout=subprocess.PIPE, text=True)
    known = {test["name"] for test in introspect(build, "tests")}
    # A line is "PROJECT:SUITE / NAME", or "SUITE - PROJECT:NAME" in newer versions of Meson.
    listed = [re.sub(r".* / |.*:", "", line) for line in listing.stdout.splitlines()]
    chosen = [name for name in listed if name in known]
    if not chosen:
        sys.exit(f"dev: no test matches '{' '.join(arguments)}'; meson test -C {build} --list shows the names")
    return chosen


def targets(build: Path, chosen: list[str]) -> list[str]:
    by_id = {target["id"]: target for target in introspect(build, "targets")}
    needed = []
    for test in introspect(build, "tests"):
        if test["name"] not in chosen:
            continue
        needed += [by_id[dependency] for dependency in test["depends"]]
        if str(build) in test["cmd"]:  # a test that gets the whole build may install it
            needed += [target for target in by_id.values() if target["installed"]]
    if any(target["name"] == "hearsay" and target["type"] == "executable" for target in needed):  # it loads the module at run time
        needed += [target for target in by_id.values() if target["name"] == "hearsay-http"]
    return sorted({os.path.relpath(file, build) for target in needed for file in target["filename"]})


if __name__ == "__main__":
    folder = Path(sys.argv[2]).resolve()
    lines = names(folder, sys.argv[3:]) if sys.argv[1] == "names" else targets(folder, sys.stdin.read().splitlines())
    print("\n".join(lines))
