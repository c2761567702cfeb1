#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# `kv delete --prefix` refuses a prefix that ends within the name of a folder. But check_unambiguous of src/cli/kv/kv_put.c takes any
# punctuation at its end for a separator, as in "session:" and "USER#". The remedy is to end the prefix with its slash.
#
#     tests/limits/prefixes.py build/hearsay [TEST]
import sys

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import Agent, Stage, play


def an_empty_folder_whose_name_ends_in_punctuation_takes_a_longer_name_with_it(stage: Stage) -> None:
    a = Agent(stage, "a", 1, "--store").start()
    a.run("kv put", "languages/c++17/flag", "x")

    a.run("kv delete", "--prefix", "languages/c++/")
    assert "c++17" in a.run("kv list")

    a.run("kv delete", "--prefix", "languages/c++")
    assert "c++17" not in a.run("kv list")


play([an_empty_folder_whose_name_ends_in_punctuation_takes_a_longer_name_with_it])
