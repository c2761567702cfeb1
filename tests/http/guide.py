#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Types doc/other-languages.md into one shell, and tries its worker: guide.py PROGRAM [TEST…]. A command must print the lines below it, apart
# from ids and times, and "…" stands for anything. Only the loopback addresses change. Commands that look are repeated, and where the page
# sleeps or leaves a person time, the test waits for the result.
import json
import os
import re
import signal
import subprocess
import sys
from contextlib import suppress
from pathlib import Path

from api import ROOT, meet, start
from guide_worker import JOBS, NODE, WORKER, Worker, share
from stage import CRASHES, DIRECT, NET, PATIENCE_S, play, within

BLOCKS = re.findall(r"^```(\w+)\n(.*?)^```$", (ROOT / "doc/other-languages.md").read_text(), re.M | re.S)
# As on the page, also after a failure. The shell passes on the exit code of a job that has crashed.
LAST_STEP = f"""jobs=$(jobs -p); kill $jobs
for job in $jobs; do wait $job; code=$?; case $code in {"|".join(str(128 + crash) for crash in CRASHES)}) exit $code; esac; done"""


class Shell:
    def __init__(self, stage):
        folder = stage.work / "bin"
        folder.mkdir()
        (folder / "hearsay").symlink_to(Path(sys.argv[1]).resolve())
        (folder / "node").symlink_to(NODE)
        variables = {"PATH": f"{folder}:{os.environ['PATH']}", "HEARSAY_RPC_ADDR": f"{NET}.1", "no_proxy": "*"}
        self.process = stage.spawn("shell", ["bash"], variables, stdin=subprocess.PIPE, stdout=subprocess.PIPE, cwd=stage.work, text=True)
        stage.callback(self.process.communicate, LAST_STEP, PATIENCE_S)

    def type(self, command):
        print(f"{command}\nprintf '\\n<done>\\n'", file=self.process.stdin, flush=True)
        output = ""
        while (line := self.process.stdout.readline()) != "<done>\n":
            assert line, f"the shell has ended at: {command}"
            output += line
        return output


def mask(text):
    return re.sub(r'\d{13}(-\d+)?|"left_ms":\d+', "N", text).strip()


def is_shown(output, shown):
    return re.fullmatch(".*".join(map(re.escape, mask(shown).split("…"))), mask(output), re.S)


def have_met():
    with suppress(OSError):
        for number in 1, 2, 3:
            DIRECT.open(f"http://{NET}.{number}:7380/readyz").close()
            with DIRECT.open(f"http://{NET}.{number}:7380/v1/members") as answer:
                if len(json.load(answer)) < 3:
                    return False
        return True
    return False


def type_step(stage, shell, command, shown):
    def prints_it():
        outputs.append(shell.type(command))
        return is_shown(outputs[-1], shown)

    outputs = []
    is_request = command.startswith("curl") and (" -d " in command or " -X " in command)
    try:
        if shown and not is_request:
            within(command, prints_it)
        else:
            assert prints_it(), command
    except AssertionError:
        print(f"$ {command}\n{outputs[-1]}")
        raise

    if stream := re.fullmatch(r"curl -sN .* >(\S+) &", command):
        file = stage.work / stream[1]
        within("the stream has begun", lambda: file.exists() and file.read_text())


def the_guide_works_as_printed(stage):
    shell = Shell(stage)
    for language, text in BLOCKS:
        text = text.replace("127.0.0.", f"{NET}.") if language != "js" else text
        if language == "sh":
            shell.type(re.sub(r"^sleep .*\n", "", text, flags=re.M))
            within("the agents meet", have_met)
        elif language == "js":
            assert all(part in WORKER.read_text() for part in text.split("\n\n")), "the guide quotes examples/worker.mjs"
            (stage.work / "worker.mjs").write_text(WORKER.read_text())
        elif language == "console":
            for step in re.split(r"^\$ ", text, flags=re.M)[1:]:
                command, _, shown = step.partition("\n")
                if not command.startswith("sleep"):
                    type_step(stage, shell, command, shown)

    assert "my jobs" in (stage.work / "w3.log").read_text(), "the page has run its workers"


def workers_with_the_token_of_the_guide_survive_mishaps(stage):
    (stage.work / "worker.token").touch(0o600)
    (stage.work / "worker.token").write_text("secret\n")
    settings = json.loads(dict(BLOCKS)["json"].replace("/etc/hearsay", str(stage.work)))
    _, b, c = agents = [start(stage, number, **settings) for number in (1, 2, 3)]
    meet(*agents)
    first, second, third = [Worker(agent, token="secret") for agent in agents]
    within("three workers share the jobs", lambda: share(JOBS, first, second, third))

    c.stop(signal.SIGKILL)
    within("a worker without its agent gives up its jobs", lambda: share(JOBS, first, second) and not third.jobs())
    c.start()
    within("it registers again", lambda: share(JOBS, first, second, third))

    second.stop()
    assert "worker" not in b.run("service checks"), "a worker that is stopped deregisters"
    within("the others take over", lambda: share(JOBS, first, third))


play([the_guide_works_as_printed, workers_with_the_token_of_the_guide_survive_mishaps])
