#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The preloaded libraries do not call dlsym for each read and write, which could deadlock an agent in its signal handler (real_call.h).
import sys
import tempfile

sys.path.insert(1, f"{sys.path[0]}/../lib")
from preload import preloading
from stage import Stage, call, need


def count_lookups(name: str, copies: int) -> int:
    done = call(["env", *preloading(name), "LD_DEBUG=bindings", "dd", "if=/dev/zero", "of=/dev/null", "bs=1", f"count={copies}"])
    assert done.returncode == 0, done.stderr[-1000:]
    return sum(done.stderr.count(f"symbol `{function}'") for function in ("read", "write"))


need("cc")
with Stage() as stage:
    tempfile.tempdir = str(stage.work)
    for library in "failing_calls", "failing_disk":
        few, many = count_lookups(library, 1), count_lookups(library, 100)
        assert 0 < few == many, f"{library} makes {few} lookups for one byte, and {many} for 100"
