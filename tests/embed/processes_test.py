#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# A node does not harm the process around it: at a fork, without standard streams, and while Python shuts down.
# Argument: the example one_call.
# Runs without: iproute2
import os
import sys
import unittest

import hearsay
from programs import NET, PATIENCE_S, ProgramTest, within

ONE_CALL = os.path.abspath(sys.argv.pop(1))

FORKS = """
import os, sys, warnings, hearsay
warnings.simplefilter("ignore")  # newer Pythons warn of a fork beside threads

def write(folder):
    node = hearsay.Node(folder, bind="127.0.0.1:0", data_dir=folder)
    node.store.put("key", b"value")
    return node

with write("parent") as node:
    for has_own_node in False, True:
        if os.fork() == 0:
            if has_own_node:
                write("child").close()
            sys.exit(0)
        print(os.waitstatus_to_exitcode(os.wait()[1]), flush=True)
    node.store.put("later", b"value")
"""

LATE_CLOSES = ["""
class Service:
    def __init__(self):
        self.node = hearsay.Node("a", bind="127.0.0.1:0")
    def __del__(self):
        self.node.close()
kept = Service()
""", """
def events():
    with hearsay.Node("a", bind="127.0.0.1:0") as node:
        yield from node
kept = events()
next(kept)
""", """
class Empty(hearsay.Table):
    list = read = merge = staticmethod(lambda *_: [])
def sets():
    with hearsay.Node("a", bind="127.0.0.1:0") as node, hearsay.ReplicatedSet(node, "rows", Empty()) as rows:
        yield rows
kept = sets()
next(kept)
""", """
def members():
    with hearsay.Node("a", bind="127.0.0.1:0") as node:
        try:
            yield node.members()
        finally:
            try:
                node.send_event("bye")
            except hearsay.Closed:
                pass
kept = members()
next(kept)
"""]


class Processes(ProgramTest):
    def test_a_forked_child_exits_cleanly_and_may_have_its_own_store(self):
        self.assertEqual(self.run_python(FORKS).split(), ["0", "0"])

    def test_close_returns_while_python_shuts_down(self):
        for program in LATE_CLOSES:
            self.run_python("import hearsay\n" + program)

    def expect_leave_without_streams(self, *words):
        with hearsay.Node("witness", bind=f"{NET}.1", leave_propagate_ms=0) as witness:
            process = self.spawn("sh", "-c", 'exec "$@" <&- >&- 2>&-', "-", *words)
            within("the program joins", lambda: len(witness.members()) == 2)
            for stream in range(3):  # a new libffi keeps its own file open, and Python loads it before hearsay
                self.assertRegex(os.readlink(f"/proc/{process.pid}/fd/{stream}"), r"^/dev/null$|/libffi\.so")

            process.terminate()
            self.assertEqual(process.wait(PATIENCE_S), 0)

    def test_a_c_program_runs_with_closed_standard_streams(self):
        self.expect_leave_without_streams(ONE_CALL, "c", f"{NET}.2", f"{NET}.1")

    def test_a_python_program_runs_with_closed_standard_streams(self):
        program = f"""
import signal, sys, hearsay
signal.signal(signal.SIGTERM, lambda *_: sys.exit())
with hearsay.Node("python", bind="{NET}.2", seeds="{NET}.1", data_dir="data") as node:
    list(node)
"""
        self.expect_leave_without_streams(sys.executable, "-B", "-c", program)


unittest.main()
