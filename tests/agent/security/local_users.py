#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# An RPC token keeps other local users out, and the agent's own scripts need no flag: local_users.py PROGRAM. tests/operate/manual.sh tries
# the package and its file.
import json
import os
import signal
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import NET, Agent, play, within

PROGRAM = os.path.realpath(sys.argv[1])
WARNING = "RPC has no token"


class Locked(Agent):
    def call(self, command, *words):
        return super().call(command, "--rpc-auth", f"@{self.stage.work / 'token'}", *words)


def scripts_reach_their_own_agent_only(stage):
    token, out = stage.work / "token", stage.work / "out"
    token.touch(0o600)
    token.write_text("first-s3cret\n")
    Locked(stage, "same-token", 2, "--rpc-auth", f"@{token}").start()
    Agent(stage, "open", 3).start()

    asks = "; ".join(f"{PROGRAM} members --rpc-addr {NET}.{number}" for number in (1, 2, 3))
    check = {"script": f"{PROGRAM} members --rpc-addr {NET}.1", "interval": "1s"}
    (stage.work / "a.json").write_text(json.dumps({"event_handlers": [f"user:look=(cd /; {asks}; env) >{out}.new 2>&1; mv {out}.new {out}"],
                                                   "services": [{"name": "web", "port": 80, "checks": [check]}]}))
    a = Locked(stage, "own", 1, "--rpc-auth", f"@{os.path.relpath(token)}", "--config-file", str(stage.work / "a.json")).start()
    within("the check passes", lambda: "passing" in a.run("service checks"))

    for secret in ("first-s3cret", "second-s3cret"):
        out.unlink(missing_ok=True)
        a.run("event", "--coalesce=false", "look")
        within("the handler has run", out.exists)
        own, refusal, other = out.read_text().splitlines()[:3]
        assert own.startswith("own ") and "Authentication required" in refusal and other.startswith("open "), out.read_text()
        assert secret not in out.read_text()

        token.write_text("second-s3cret\n")
        a.process.send_signal(signal.SIGHUP)
        within("the new token is in use", lambda: a.call("info").returncode == 0)
    assert WARNING not in a.log.read_text()


def an_open_agent_says_so_once(stage):
    file = stage.work / "a.json"
    file.write_text("{}")
    a = Agent(stage, "a", 1, "--config-file", str(file)).start()
    assert WARNING not in a.log.read_text()

    file.write_text(json.dumps({"event_handlers": ["user:deploy=true"]}))
    a.run("reload")
    a.run("reload")
    b = Agent(stage, "b", 2, "--items-dir", str(stage.work / "items")).start()
    for agent in (a, b):
        within(f"{agent.name} says so", lambda: WARNING in agent.log.read_text())
        agent.stop()
        assert agent.log.read_text().count(WARNING) == 1


play([scripts_reach_their_own_agent_only, an_open_agent_says_so_once])
