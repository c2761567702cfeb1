# SPDX-License-Identifier: MIT
#
# An agent that runs as a user of its own, whose real limits a test can lower. It changes into the test's folder.
import os
import shutil
import sys
from contextlib import contextmanager
from pathlib import Path
from typing import Iterator

from stage import Agent, Stage, call, skip, within

sys.argv[:2] = map(os.path.abspath, sys.argv[:2])

USER = 20_000 + os.getpid() % 20_000  # the limit counts all processes of a user
AS_USER = ["setpriv", f"--reuid={USER}", f"--regid={USER}", "--clear-groups"]


class Cramped(Agent):
    """It comes with a peer, which sends the work and asks for the status."""

    def __init__(self, stage: Stage, *handlers: str) -> None:
        if call([*AS_USER, "true"]).returncode != 0:
            skip("may not become another user")
        os.chdir(stage.work)
        stage.work.chmod(0o777)
        shutil.copy(sys.argv[1], "hearsay")
        shutil.copy(Path(sys.argv[1]).parent / "src/agent/http/hearsay-http.so", ".")
        Path("as-user").write_text(f'#!/bin/sh\nexec {" ".join(AS_USER)} ./hearsay "$@"\n')
        Path("as-user").chmod(0o755)

        self.peer = Agent(stage, "peer", 2, "--items-dir", "sent").start()
        super().__init__(stage, "a", 1, "--join", self.peer.ip, "--data-dir", "data", "--items-dir", "items",
                         "--coalesce-period", "0", *(word for handler in handlers for word in ("--event-handler", handler)))
        self.start("./as-user")
        within("they meet", lambda: self.peer.run("members").count("alive") == 2)

    def prlimit(self, *words: str) -> str:
        done = call([*AS_USER, "prlimit", "--pid", str(self.process.pid), *words])
        assert done.returncode == 0, done.stderr
        return done.stdout.strip()

    @contextmanager
    def limit(self, resource: str, most: int) -> Iterator[None]:
        before = self.prlimit(f"--{resource}", "--output=SOFT", "--noheadings")
        self.prlimit(f"--{resource}={most}:")
        yield
        self.prlimit(f"--{resource}={before}:")

    @contextmanager
    def room_for_one_shell(self) -> Iterator[None]:
        """A shell can start, but cannot fork. The agent needs a handler that writes its events to the file `got`."""
        self.send(0)
        within("the first event has started the keeper and the threads", lambda: lines("got"))
        within("only the keeper is left", lambda: len(call(["ps", "-u", str(USER), "-o", "pid="]).stdout.split()) == 2)

        tasks = len(call(["ps", "-L", "-u", str(USER), "-o", "lwp="]).stdout.split())
        with self.limit("nproc", tasks + 2):  # for the standby reader and that shell
            yield

    def await_blocked(self) -> None:
        within("the wait is a problem", lambda: "problem handlers-blocked" in self.log.read_text())

    def send(self, *payloads: object) -> None:
        for payload in payloads:
            self.peer.run("event", "--coalesce=false", "deploy", str(payload))


def lines(name: str) -> list[str]:
    return Path(name).read_text().splitlines() if Path(name).exists() else []
