# SPDX-License-Identifier: MIT
#
# Starts `hearsay sim play` and asks it for films, and replays their scenarios with `hearsay sim cluster`.
import json
import subprocess
import sys
import urllib.error
import urllib.request

from stage import DIRECT, PATIENCE_S


def replay(stage, scenario, *flags):
    """Returns the digest."""
    file = stage.work / "replayed.json"
    file.write_text(json.dumps(scenario))
    return json.loads(subprocess.check_output([sys.argv[1], "sim", "cluster", "--scenario", file, "--format", "json", *flags]))["digest"]


class Server:
    def __init__(self, stage, *flags):
        self.process = subprocess.Popen([sys.argv[1], "sim", "play", *flags], stdout=subprocess.PIPE, text=True)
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
