#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Runs play_stories.mjs against a real simulator: play_stories.py PROGRAM.
import subprocess
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from play_client import Server
from stage import need, play


def the_stories_are_true(stage):
    subprocess.run(["node", f"{sys.path[0]}/play_stories.mjs", Server(stage).url], check=True)


need("node")
play([the_stories_are_true])
