#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Greenlets read the store, whether gevent patches before or after the node starts. It comes from Debian, and so needs Debian's Python.
import sys

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import PATIENCE_S, call, skip

PYTHON = "/usr/bin/python3"
PROGRAM = """
import gevent
from gevent import monkey

{before}
import hearsay
from test_reads import await_direct_reads

def work(key):
    for number in range(20):
        node.store[key] = b"%d" % number
        gevent.sleep(0.001)
        assert (node.store[key], node.owners(key)) == (b"%d" % number, ["a"])

node = hearsay.Node("a", bind="127.0.0.1:0", store=True)
{after}
await_direct_reads(node)
gevent.joinall([gevent.spawn(work, key) for key in "abc"], raise_error=True)
print(*node.store.values())
"""

if call([PYTHON, "-c", "import gevent"]).returncode != 0:
    skip("python3-gevent is not installed")

for before, after in ("monkey.patch_all(thread=False)", ""), ("", "monkey.patch_all(ssl=False)"):
    done = call([PYTHON, "-B", "-c", PROGRAM.format(before=before, after=after)], timeout=PATIENCE_S)
    assert (done.returncode, done.stdout, done.stderr) == (0, "b'19' b'19' b'19'\n", ""), done
