#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Python's garbage collector may run a finalizer on the thread that reads the node's replies (bindings/python/hearsay/channel.py). If that
# finalizer logs just while a log handler waits for the node, it needs the handler's lock, and both hang. The remedy is a QueueHandler.
#
#     PYTHONPATH=bindings/python HEARSAY_LIBRARY=build/src/driver/libhearsay.so tests/limits/logging_finalizer.py build/hearsay [TEST]
# Runs without: iproute2
import subprocess
import sys

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import NET, Stage, play, throughout, within

# The handler makes the reader run the finalizer. For each line of input, the program prints how far the two have come.
PROGRAM = """
import logging.handlers, queue, sys, threading
import hearsay

steps = []

class Garbage:
    def __del__(self):
        steps.append("finalizer")
        logging.getLogger("finalizer").warning("bye")

class Handler(logging.Handler):
    def emit(self, record):
        if record.name == "program":
            node._channel.post("state", on_reply=lambda _: Garbage())
            node.members()
            steps.append("reply")

handler = Handler()
if sys.argv[2] == "True":
    records = queue.SimpleQueue()
    logging.handlers.QueueListener(records, handler).start()
    handler = logging.handlers.QueueHandler(records)
logging.getLogger().addHandler(handler)

node = hearsay.Node("a", bind=sys.argv[1])
threading.Thread(target=logging.getLogger("program").warning, args=["hello"]).start()
for _ in sys.stdin:
    print(*steps, flush=True)
"""


def start_program(stage: Stage, has_queue: bool):
    words = sys.executable, "-B", "-c", PROGRAM, f"{NET}.1", str(has_queue)
    program = stage.spawn("program", words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def steps() -> list[str]:
        print(file=program.stdin, flush=True)
        return program.stdout.readline().split()

    return steps


def the_finalizer_and_the_handler_wait_for_each_other(stage: Stage) -> None:
    steps = start_program(stage, has_queue=False)
    within("the finalizer runs", lambda: "finalizer" in steps())
    throughout(3, "the handler has no reply", lambda: steps() == ["finalizer"])


def behind_a_queue_the_handler_gets_its_reply(stage: Stage) -> None:
    steps = start_program(stage, has_queue=True)
    within("the handler has its reply", lambda: steps() == ["finalizer", "reply"])


play([the_finalizer_and_the_handler_wait_for_each_other, behind_a_queue_the_handler_gets_its_reply])
