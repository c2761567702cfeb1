#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# An RPC token and the modes of files keep other local users out, and the agent's own scripts need no flag: local_users.py PROGRAM.
# tests/operate/manual.sh tries the package and its file.
import json
import os
import signal
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from clients import HANDSHAKE, RPC, read_until, rpc, send
from stage import NET, Agent, play, within

PROGRAM = os.path.realpath(sys.argv[1])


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


def new_files_with_values_are_closed_to_others(stage):
    data, items, file = stage.work / "data", stage.work / "items", stage.work / "file"
    for folder in data, items:
        folder.mkdir(0o755)
    file.write_text("s3cret")
    a = Agent(stage, "a", 1, "--data-dir", str(data), "--items-dir", str(items), "--event-log", str(data / "log"), "--record",
              str(data / "tape"), "--event-handler", "user=true").start()
    a.run("kv put", "key", "s3cret")
    a.run("event", "name", "s3cret")
    a.run("send", str(file))
    a.register({"name": "web", "meta": {"key": "s3cret"}})
    a.run("kv backup", str(data / "backup"))
    assert [(data / name).stat().st_mode & 0o777 for name in ("store.db", "store.db-wal")] == [0o640, 0o640]

    a.stop()
    holders = [path for path in (*data.rglob("*"), *items.rglob("*")) if path.is_file() and b"s3cret" in path.read_bytes()]
    assert len(holders) >= 4 and not [path for path in holders if path.stat().st_mode & 0o007], holders

    (data / "store.db").chmod(0o664)
    assert a.start().run("kv get", "key") == "s3cret" and (data / "store.db").stat().st_mode & 0o777 == 0o664


def the_log_of_a_join_has_no_secret(stage):
    a = Agent(stage, "a", 1).start()
    for entries in ["provider=x key=s3cret"], ["provider=x", "key=s3cret"], [f"http://user:s3cret@{NET}.9/?token=s3cret"]:
        read_until(send(stage, RPC, HANDSHAKE + rpc("join", Existing=entries)), b"Num")
    a.stop()
    assert a.log.read_text().count("agent: joining") == 3 and "s3cret" not in a.log.read_text()


play([scripts_reach_their_own_agent_only, new_files_with_values_are_closed_to_others, the_log_of_a_join_has_no_secret])
