# SPDX-License-Identifier: MIT
#
# Starts `hearsay sim play` and asks it for films, and replays their scenarios with `hearsay sim cluster`.
import json
import random
import re
import subprocess
import sys
import urllib.error
import urllib.request

from stage import DIRECT, PATIENCE_S

SMALL = {"nodes": 8, "seed": 3, "duration": 12, "warm": True, "latency": 0.07, "options": {"store": 1},
         "faults": [{"at": 1, "fault": "write", "nodes": "2-2"}, {"at": 2, "fault": "switch_off", "nodes": "3-3"}]}


def replay(stage, scenario, *flags):
    """Returns the digest."""
    file = stage.work / "replayed.json"
    file.write_text(json.dumps(scenario))
    return json.loads(subprocess.check_output([sys.argv[1], "sim", "cluster", "--scenario", file, "--format", "json", *flags]))["digest"]


def spread(mode, nodes, fanout):
    """The figures of `hearsay sim spread`."""
    flags = ["--mode", mode, "--nodes", str(nodes), "--fanout", str(fanout), "--format", "json"]
    return json.loads(subprocess.check_output([sys.argv[1], "sim", "spread", *flags]))


def version():
    return re.search(r"\d+\.\d+\.\d+", subprocess.check_output([sys.argv[1], "version"], text=True))[0]


def odd_scenarios(count):
    """Small scenarios, each with one odd value. They are the same in every run."""
    chance = random.Random(1)
    odd = [None, True, -1, 0, 0.5, 1, 2, 7, 1e30, "1-2", "50%", "x", [], {}]
    keys = [*SMALL, "loss", "duplication", "jitter", "bytes_per_second", "timer_grain", "play", "at", "for", "others", "spacing", "rate"]
    for _ in range(count):
        scenario = json.loads(json.dumps({**SMALL, "nodes": 4, "duration": 4}))
        chance.choice([scenario, scenario, scenario["options"], *scenario["faults"]])[chance.choice(keys)] = chance.choice(odd)
        yield scenario


class Server:
    def __init__(self, stage, *flags):
        self.process = stage.spawn("server", [sys.argv[1], "sim", "play", *flags], stdout=subprocess.PIPE, text=True)
        stage.callback(self.stop)
        self.url = self.process.stdout.readline().strip()
        assert self.url.startswith("http://127.0.0.1:"), self.url

    def stop(self):
        self.process.terminate()
        assert self.process.wait() == 0

    def ask(self, path, body=None, **headers):
        if isinstance(body, dict):
            body = json.dumps(body).encode()
        try:
            with DIRECT.open(urllib.request.Request(self.url + path, body, headers), timeout=PATIENCE_S) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    def film(self, scenario, since_us=0):
        status, text = self.ask(f"film?from={since_us}", scenario)
        assert status == 200, text
        return json.loads(text)
