#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Runs the first program of each embedding guide as printed, with the guide's own commands: three copies, in every order of starts. Then
# one copy gets SIGTERM and another SIGKILL. Only the loopback address differs, so that all orders can run at once.
# Arguments: hearsay, and the example own_thread.
# Runs without: iproute2
import itertools
import os
import re
import shutil
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import hearsay
from programs import NET, PATIENCE_S, ROOT, ProgramTest, within

PROGRAM, OWN_THREAD = os.path.abspath(sys.argv.pop(1)), os.path.abspath(sys.argv.pop(1))
LIBRARY = os.path.dirname(os.path.abspath(os.environ["HEARSAY_LIBRARY"]))
FLAGS = f"-Wall -Wextra -Werror -I{ROOT}/include -L{LIBRARY} -Wl,-rpath,{LIBRARY} -lhearsay $(pkg-config --cflags --libs libuv)"
os.environ.update(PATH=f"{os.path.dirname(PROGRAM)}:{os.environ['PATH']}", PYTHONDONTWRITEBYTECODE="1")


class Guide:
    """The first section of a guide has the program, the commands that prepare and start it, and the end of the first copy's log."""

    def __init__(self, page):
        section = (ROOT / "doc" / page).read_text().split("\n## ")[1]
        self.file = re.search(r"Save it as `(.*?)`", section)[1]
        self.program, commands, self.ending = re.findall(r"```\w+\n(.*?)```", section, re.S)

        *self.preparation, loop = commands.replace("$(pkg-config --cflags --libs hearsay)", FLAGS).splitlines()
        self.start, self.log = re.fullmatch(r"for n in 1 2 3; do (.*) >(\S+) & done", loop).groups()


class FirstPrograms(ProgramTest):
    def try_order(self, guide, order, host):
        folder = self.work / host
        shutil.copytree(self.work / "prepared", folder)
        exports = "".join(f"{line}\n" for line in guide.preparation if line.startswith("export "))
        logs = {n: folder / guide.log.replace("$n", str(n)) for n in order}

        def lines(n):
            return logs[n].read_text().splitlines() if logs[n].exists() else []

        def joins(n):
            return sum(re.match("member.join", line, re.I) is not None for line in lines(n))

        # Each copy is ready before the next one starts, so the first has found none of its seeds.
        copies = {}
        for n in order:
            script = f"{exports}n={n}\nexec {guide.start} >{guide.log} 2>>errors".replace("127.0.0.1", host)
            copies[n] = self.spawn("sh", "-c", script, cwd=folder)
            within(f"copy {n} of {order} is ready", lambda: "ready" in lines(n) or copies[n].poll() is not None)
            self.assertIsNone(copies[n].poll(), (folder / "errors").read_text())
        within(f"the copies of {order} meet", lambda: all(joins(n) == 3 for n in order))

        with hearsay.Node("stranger", bind=f"{host}:0") as without_key:
            self.assertRaises(hearsay.Error, without_key.join, f"{host}:7951")

        left, failed = guide.ending.splitlines()
        copies[3].terminate()
        self.assertEqual(copies[3].wait(PATIENCE_S), 0)
        within(f"copy 1 of {order} prints {left}", lambda: lines(1)[-1] == left)

        copies[2].kill()
        within(f"copy 1 of {order} prints {failed}", lambda: lines(1)[-2:] == [left, failed])

        copies[1].terminate()
        self.assertEqual(copies[1].wait(PATIENCE_S), 0)
        self.assertNotIn("Traceback", (folder / "errors").read_text())

    def follow(self, page):
        guide, prepared = Guide(page), self.work / "prepared"
        prepared.mkdir()
        (prepared / guide.file).write_text(guide.program)
        subprocess.run(["sh", "-ec", "\n".join(guide.preparation)], cwd=prepared, check=True)

        orders = list(itertools.permutations((1, 2, 3)))
        with ThreadPoolExecutor(len(orders)) as pool:
            for run in [pool.submit(self.try_order, guide, order, f"{NET}.{number}") for number, order in enumerate(orders, 1)]:
                run.result()

    def test_the_c_guide(self):
        self.follow("library.md")

    def test_the_python_guide(self):
        self.follow("python.md")

    def test_a_node_on_its_own_thread(self):
        key = subprocess.check_output(["hearsay", "keygen"], text=True)
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "env": {**os.environ, "CLUSTER_KEY": key}}
        services = [self.spawn(OWN_THREAD, f"n{n}", f"{NET}.{n}", f"{NET}.3", **pipes) for n in (1, 2)]

        def ask(service):
            print("report", file=service.stdin, flush=True)
            return service.stdout.readline().strip()

        self.assertRegex(ask(services[0]), "^not ready: ")
        with hearsay.Node("seed", bind=f"{NET}.3", keys=key) as seed:
            [owner] = hearsay.owners("report", among=["n1", "n2", "seed"])
            within("both know the owner", lambda: all(ask(service) == f"report belongs to {owner}" for service in services))

            services[0].stdin.close()
            within("n2 waits for input", lambda: Path(f"/proc/{services[1].pid}/stat").read_text().split()[2] == "S")
            services[1].terminate()
            self.assertEqual([service.wait(PATIENCE_S) for service in services], [0, 0])
            within("both have left", lambda: [member.status for member in seed.members()].count(hearsay.Status.LEFT) == 2)

    def test_the_example_of_a_thread_is_also_cpp(self):
        subprocess.run(["sh", "-ec", f"c++ -std=c++11 -x c++ {ROOT}/examples/own_thread.c {FLAGS} -pthread"], cwd=self.work, check=True)


unittest.main()
