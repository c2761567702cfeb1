# SPDX-License-Identifier: MIT
"""What the users' scripts share. run.py starts each with two build folders: the one to try, and that of the last release.

A script asserts nothing. It reports what it saw as lines of JSON, and run.py compares the reports of two builds.
"""
import base64
import contextlib
import ctypes
import http.client
import json
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(1, str(Path(__file__).resolve().parents[1] / "lib"))
import stage

BUILD, LAST_RELEASE = Path(sys.argv[1]), Path(sys.argv[2])
PROGRAM = BUILD / "hearsay"
NET, STAGE = stage.NET, stage.Stage()
PATIENCE_S = 60
PR_SET_CHILD_SUBREAPER = 36


# ---- reports ----

def report(**fields):
    print(json.dumps(fields, default=repr), flush=True)


def expect(what, got, wanted=True):
    """The user relies on this result."""
    report(what=what, got=got, is_right=got == wanted)


def note(what, got):
    """A user may notice this result, but no value is wrong."""
    report(what=what, got=got)


@contextlib.contextmanager
def timed(what):
    began = time.monotonic()
    yield
    report(what=what, seconds=time.monotonic() - began)


# ---- waiting ----

def soon(is_so, seconds=PATIENCE_S):
    return bool(stage.soon(is_so, seconds, 0.2))


def need(what, is_so):
    """The script cannot go on without this."""
    if not soon(is_so):
        raise TimeoutError(f"waited in vain: {what}")


def exit_code(process, seconds=PATIENCE_S):
    try:
        return process.wait(seconds)
    except subprocess.TimeoutExpired:
        return f"still running after {seconds} s"


def lines_of(name):
    return Path(name).read_text().splitlines() if Path(name).exists() else []


# ---- agents ----

class Agent(stage.Member):
    """The agent nNUMBER at NET.NUMBER. `inside` is a command that runs it and its clients, such as nsenter."""

    def __init__(self, number, *flags, bind=None, inside=()):
        self.name, self.ip, self.inside, self.build = f"n{number}", f"{NET}.{number}", inside, BUILD
        self.flags = ["--node", self.name, "--bind", bind or self.ip, "--rpc-addr", f"{self.ip}:7373", "--http-addr", f"{self.ip}:7380", *flags]

    def launch(self, build=BUILD, **variables):
        self.build = build
        words = [*self.inside, build / "hearsay", "agent", *self.flags]
        self.process = STAGE.spawn(Path(f"{self.name}.log"), words, env={**os.environ, **variables})
        return self

    def starts(self, build=BUILD):
        self.launch(build)
        return soon(lambda: self.process.poll() is not None or self.answers()) and self.process.poll() is None

    def start(self, build=BUILD):
        if not self.starts(build):
            raise RuntimeError(f"{self.name} does not start: {lines_of(f'{self.name}.log')[-1:]}")
        return self

    def stop(self, how=signal.SIGTERM, seconds=PATIENCE_S):
        self.process.send_signal(how)
        return exit_code(self.process, seconds)

    def call(self, *words):
        return stage.call([*self.inside, self.build / "hearsay", *words], timeout=2 * PATIENCE_S,
                          env={**os.environ, "HEARSAY_RPC_ADDR": f"{self.ip}:7373"})

    def code(self, *words):
        return self.call(*words).returncode

    def run(self, *words):
        done = self.call(*words)
        if done.returncode != 0:
            raise RuntimeError(f"hearsay {' '.join(words)} at {self.name}: {done.stderr.strip() or done.stdout}")
        return done.stdout

    def answers(self):
        return self.code("info") == 0

    def get(self, path, port=7380):
        """The status, which is 0 without an answer, and the body."""
        try:
            with contextlib.closing(http.client.HTTPConnection(self.ip, port, timeout=PATIENCE_S)) as connection:
                connection.request("GET", path)
                answer = connection.getresponse()
                return answer.status, answer.read()
        except (OSError, http.client.HTTPException):
            return 0, b""

    def is_ready(self):
        return self.get("/readyz")[0] == 200

    def alive(self):
        """The address of each living member, by name."""
        rows = (line.split() for line in self.call("members", "--status", "alive").stdout.splitlines())
        return {row[0]: row[1].rpartition(":")[0] for row in rows}

    def values(self):
        values, after = {}, ""
        while True:
            status, body = self.get(f"/v1/kv/app/?prefix{after}")
            if status != 200:
                return None

            page = json.loads(body)
            values |= {entry["key"]: base64.b64decode(entry["value"]).decode() for entry in page["entries"]}
            if not page["more"]:
                return values
            after = f"&after={base64.b64decode(page['next']).decode()}"

    def providers(self, service):
        """The nodes that have a healthy instance."""
        return sorted(line.split()[0] for line in self.call("service", "list", service, "--healthy").stdout.splitlines()[1:])


def cluster(count, flags=lambda name: (), build=BUILD):
    """Starts agents that join through the first, and waits until all are ready and see each other."""
    agents = [Agent(number, *flags(f"n{number}")) for number in range(1, count + 1)]
    for agent in agents[1:]:
        agent.flags += ["--retry-join", agents[0].ip, "--retry-interval", "1s"]
    for agent in agents:
        agent.start(build)
    need("the cluster forms", lambda: all(agent.is_ready() and len(agent.alive()) == count for agent in agents))
    return agents


def with_data(name):
    """The flags of a host that keeps everything. Its handlers write events to NAME.events, and install items as NAME.item."""
    return ("--store", "--data-dir", f"{name}.data", "--items-dir", f"{name}.items",
            "--event-handler", f"user=echo $SERF_USER_EVENT >>{name}.events", "--event-handler", f'item=cp "$HEARSAY_ITEM_PATH" {name}.item')


# ---- a script's life ----

def end_descendants():
    """Orphans become our children, so this also ends scripts and daemons."""
    while children := [int(pid) for file in Path("/proc/self/task").glob("*/children") for pid in lines_of(file) for pid in pid.split()]:
        for pid in children:
            with contextlib.suppress(ProcessLookupError, ChildProcessError):
                os.kill(pid, signal.SIGKILL)
                os.waitpid(pid, 0)


def play(user):
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    signal.signal(signal.SIGINT, signal.default_int_handler)  # if it was ignored, agents would inherit that
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        with STAGE:
            user()
        report(what="the script reaches its end", got=True, is_right=True)
    except Exception as error:
        report(what="the script reaches its end", got=repr(error), is_right=False)
    finally:
        end_descendants()
        os._exit(0)  # nodes of the library need not leave
