# SPDX-License-Identifier: MIT
#
# For tests that run users' programs as processes. The Python package and its library come from PYTHONPATH and HEARSAY_LIBRARY.
import os
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(1, str(Path(__file__).resolve().parents[1] / "lib"))
from stage import NET, PATIENCE_S, Stage, within

ROOT = Path(__file__).resolve().parents[2]


class ProgramTest(unittest.TestCase):
    def setUp(self):
        self.stage = Stage()
        self.addCleanup(self.stage.close)
        self.work = self.stage.work

    def spawn(self, *words, **options):
        """Its output goes to that of the test."""
        return self.stage.spawn(Path(os.devnull), words, **{"cwd": self.work, "text": True, "stdout": None, "stderr": None, **options})

    def run_python(self, program, *words, python=sys.executable):
        """Returns what the program prints. It must end by itself, with the exit code 0 and without a complaint."""
        done = subprocess.run([python, "-B", "-c", program, *words], cwd=self.work, capture_output=True, text=True, timeout=PATIENCE_S)
        self.assertEqual((done.returncode, done.stderr), (0, ""), program)
        return done.stdout.strip()
