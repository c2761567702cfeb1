# SPDX-License-Identifier: MIT
#
# Web hosts with a handler for the query `deploy`, and an agent that asks them, for the tests of `hearsay query --batch`.
import sys

from stage import PATIENCE_S, Agent, within


class Command:
    def __init__(self, stage, words):
        self.log = stage.work / f"command{len(stage.logs)}.log"
        self.process = stage.spawn(self.log, words)

    def said(self):
        return self.log.read_text()

    def wait(self):
        return self.process.wait(PATIENCE_S)


class Cluster:
    """Each handler notes its host in a journal. It then runs the script that is given under the host's name, or waits for `release`."""

    def __init__(self, stage, names, flags=None, common=(), **scripts):
        self.stage, self.journal, self.hosts = stage, stage.work / "journal", {}
        self.journal.touch()
        self.asker = Agent(stage, "asker", 1, *common).start()

        for number, name in enumerate(names, 2):
            wait = f"while [ -e {self.journal} ] && [ ! -e {stage.work}/go-{name} ]; do sleep 0.1; done"
            handler = f"query:deploy=echo {name} >>{self.journal}; {scripts.get(name, wait)}"
            self.hosts[name] = Agent(stage, name, number, "--join", self.asker.ip, "--tag", "role=web", "--event-handler", handler, *common,
                                     *(flags or {}).get(name, [])).start()

        for agent in self.asker, *self.hosts.values():
            within(f"{agent.name} knows all", lambda: agent.run("members").count("alive") == len(names) + 1)

    def asked(self):
        return self.journal.read_text().split()

    def release(self, *names):
        for name in names:
            (self.stage.work / f"go-{name}").touch()

    def run(self, *flags):
        return self.asker.call("query", *flags, "--tag", "role=^web$", "deploy", "v2")

    def begin(self, *flags):
        return Command(self.stage, [sys.argv[1], "query", "--rpc-addr", f"{self.asker.ip}:7373", *flags, "--tag", "role=^web$", "deploy", "v2"])
