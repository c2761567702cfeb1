#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The Python package under gevent, eventlet and gunicorn. They come from Debian, so the programs run with Debian's Python.
# Runs without: iproute2
import re
import signal
import subprocess
import sys
import unittest
import urllib.request

from programs import NET, PATIENCE_S, ProgramTest, within

PYTHON = "/usr/bin/python3"
PATCHERS = {"gevent": ("from gevent import monkey", "monkey.patch_all()"), "eventlet": ("import eventlet", "eventlet.monkey_patch()")}

START = """
import hearsay
try:
    a = hearsay.Node("a", bind="127.0.0.1:0")
except hearsay.Error as error:
    print(error)
    raise SystemExit
"""

USE = """
a.send_event("hello")
print(a.send("a", b"hello").wait(), next(event.name for event in a if event.type == hearsay.EventType.USER_EVENT))
"""

APPLICATION = """
import hearsay

node = hearsay.Node("web", bind="127.0.0.1:0", data_dir="data")
node.store.put("key", b"value")

def application(environment, start_response):
    start_response("200 OK", [])
    return [b"closed" if node.closed else b"open"]
"""

# gunicorn 20 does not log how a worker has ended.
CONFIGURATION = """
import os

wait = os.waitpid
def waitpid(*arguments):
    pid, status = wait(*arguments)
    if pid:
        print("worker ended with", status, flush=True)
    return pid, status
os.waitpid = waitpid
"""


class Servers(ProgramTest):
    def test_patched_threads_are_refused_with_a_remedy_that_works(self):
        for name, (load, patch) in PATCHERS.items():
            error = self.run_python(f"{load}; {patch}\n{START}", python=PYTHON)
            self.assertIn(f"{name} has replaced Python's threads", error)

            remedy = re.search(r"patch with (\S+\))", error)[1]
            self.assertEqual(self.run_python(f"{load}; {remedy}\n{START}{USE}a.close()", python=PYTHON), "True hello")

    def test_a_node_survives_a_later_patch(self):
        for load, patch in PATCHERS.values():
            self.assertEqual(self.run_python(f"{START}{load}; {patch}\n{USE}", python=PYTHON), "True hello")

    def test_the_workers_of_a_preloaded_application_end_cleanly(self):
        (self.work / "web.py").write_text(APPLICATION)
        (self.work / "gunicorn.conf.py").write_text(CONFIGURATION)
        log = self.work / "log"
        with log.open("w") as file:
            server = self.spawn(PYTHON, "-B", "-m", "gunicorn", "--preload", "--max-requests=1", "--graceful-timeout=1",
                                f"--bind={NET}.1:8000", "web", stdout=file, stderr=file)
        within("gunicorn starts", lambda: "Booting worker" in log.read_text())

        for _ in range(3):
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{NET}.1:8000", timeout=PATIENCE_S) as answer:
                self.assertEqual(answer.read(), b"closed")
        within("three workers have ended", lambda: log.read_text().count("worker ended") == 3)
        self.assertEqual(re.findall(r"worker ended with (\d+)", log.read_text()), ["0"] * 3)

        server.send_signal(signal.SIGINT)
        self.assertEqual(server.wait(PATIENCE_S), 0)


if subprocess.run([PYTHON, "-c", "import eventlet, gevent, gunicorn"], capture_output=True).returncode != 0:
    print("skipped: python3-eventlet, python3-gevent or gunicorn is not installed")
    sys.exit(77)
unittest.main()
