# SPDX-License-Identifier: MIT
#
# For tests that run users' programs as processes. The Python package and its library come from PYTHONPATH and HEARSAY_LIBRARY.
import os
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
NET = f"127.{os.getpid() // 250 % 250 + 1}.{os.getpid() % 250 + 1}"
PATIENCE_S = 60


def within(what, is_so):
    end = time.monotonic() + PATIENCE_S
    while not is_so():
        assert time.monotonic() < end, f"waited in vain: {what}"
        time.sleep(0.05)


class ProgramTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.work = Path(folder.name)

    def spawn(self, *words, **options):
        process = subprocess.Popen(words, **{"cwd": self.work, "text": True, **options})
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        return process

    def run_python(self, program, *words, python=sys.executable):
        """Returns what the program prints. It must end by itself, with the exit code 0 and without a complaint."""
        done = subprocess.run([python, "-B", "-c", program, *words], cwd=self.work, capture_output=True, text=True, timeout=PATIENCE_S)
        self.assertEqual((done.returncode, done.stderr), (0, ""), program)
        return done.stdout.strip()
