#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# A Python log handler that calls the node can deadlock. It holds its lock while it waits for the reply. The thread that reads the replies
# (bindings/python/hearsay/channel.py) also logs the node's warnings, and for that it needs the same lock. The remedy is a QueueHandler.
#
#     PYTHONPATH=bindings/python HEARSAY_LIBRARY=build/src/driver/libhearsay.so tests/limits/log_handler.py build/hearsay [TEST]
# Runs without: iproute2
import json
import subprocess
import sys
from typing import Callable

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import NET, Stage, play, throughout, within

# The handler lets the node's join fail, and calls the node once the warning about that is on its way.
PROGRAM = """
import json, logging.handlers, queue, socket, sys, threading, traceback
import hearsay

net, has_queue = sys.argv[1], sys.argv[2] == "True"
is_warning, has_reply = threading.Event(), threading.Event()

class Handler(logging.Handler):
    def emit(self, record):
        if record.name == "program":
            seed.close()
            is_warning.wait()
            node.members()
            has_reply.set()

handler = Handler()
if has_queue:
    records = queue.SimpleQueue()
    logging.handlers.QueueListener(records, handler).start()
    handler = logging.handlers.QueueHandler(records)
logging.getLogger().addHandler(handler)
logging.getLogger("hearsay").addFilter(lambda record: is_warning.set() or True)

seed = socket.create_server((f"{net}.2", 7946))
node = hearsay.Node("a", bind=f"{net}.1", seeds=f"{net}.2", stream_timeout_ms=600000)
threading.Thread(target=logging.getLogger("program").warning, args=["hello"], name="program").start()

for _ in sys.stdin:
    frames = sys._current_frames()
    stacks = {t.name: [call.name for call in traceback.extract_stack(frames[t.ident])] for t in threading.enumerate() if t.ident in frames}
    print(json.dumps({"has_reply": has_reply.is_set(), **stacks}), flush=True)
"""


def start_program(stage: Stage, has_queue: bool) -> Callable[[], dict]:
    """Returns a function that fetches the stacks of its threads, and whether the handler has its reply."""
    words = sys.executable, "-B", "-c", PROGRAM, NET, str(has_queue)
    program = stage.spawn("program", words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def look() -> dict:
        print(file=program.stdin, flush=True)
        return json.loads(program.stdout.readline())
    return look


def a_handler_that_calls_the_node_deadlocks(stage: Stage) -> None:
    look = start_program(stage, has_queue=False)

    def each_waits_for_the_other() -> bool:
        stacks = look()
        caller, reader = stacks["program"], stacks["hearsay a"]
        return {"emit", "members", "get"} <= set(caller) and "warning" in reader and reader[-1] in ("handle", "acquire")

    within("the handler waits for the reader, and the reader for the handler's lock", each_waits_for_the_other)
    throughout(3, "both still wait", each_waits_for_the_other)


def behind_a_queue_it_gets_its_reply(stage: Stage) -> None:
    look = start_program(stage, has_queue=True)
    within("the handler has its reply", lambda: look()["has_reply"])


play([a_handler_that_calls_the_node_deadlocks, behind_a_queue_it_gets_its_reply])
