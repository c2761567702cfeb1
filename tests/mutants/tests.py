#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
#
# Prints a line for each test of a build: its name, the targets that it needs, and its command, with tabs between them. tests.py BUILD
# run.sh starts tests by these commands, because Meson takes longer to start than most of them take to run.
import json
import shlex
import sys
from pathlib import Path

build = Path(sys.argv[1]).resolve()
files = {target["id"]: target["filename"][0] for target in json.loads((build / "meson-info/intro-targets.json").read_text())}
for test in json.loads((build / "meson-info/intro-tests.json").read_text()):
    targets = [str(Path(files[target]).relative_to(build)) for target in test["depends"]]
    variables = [f"{name}={value}" for name, value in test["env"].items()]
    print(test["name"], " ".join(targets), shlex.join(["env", *variables, *test["cmd"]]), sep="\t")
