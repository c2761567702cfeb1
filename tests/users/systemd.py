# SPDX-License-Identifier: MIT
"""systemd starts, reloads, restarts and stops the agent as packaging/hearsay.service.in says, while a handler runs."""
import json
import os
import signal
import socket
from pathlib import Path

from scene import PATIENCE_S, Agent, expect, lines_of, need, play, soon, timed

TIMEOUT_STOP_S = 20


def start(agent):
    Path("notify").unlink(missing_ok=True)
    notify = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    notify.bind("notify")
    notify.settimeout(PATIENCE_S)
    agent.launch(NOTIFY_SOCKET=os.path.abspath("notify"))
    while b"READY=1" not in notify.recv(4096):
        pass
    return notify


def user():
    seed, config = Agent(1).start(), Path("agent.json")
    config.write_text("{}")
    agent = Agent(2, "--data-dir", "data", "--retry-join", seed.ip, "--config-file", str(config),
                  "--event-handler", "user=echo $SERF_USER_EVENT >>runs; sleep 3")
    with start(agent):
        expect("it answers once it has said READY=1", agent.answers())
        need("it joins", lambda: len(seed.alive()) == 2 and agent.is_ready())
        config.write_text(json.dumps({"tags": {"role": "db"}}))
        agent.process.send_signal(signal.SIGHUP)
        expect("a reload sets the tags", soon(lambda: "role=db" in seed.run("members")))

        seed.run("event", "--coalesce=false", "backup")
        need("the handler runs", lambda: lines_of("runs"))
        with timed("the stop for a restart"):
            expect("exit code at a restart", agent.stop(signal.SIGTERM, TIMEOUT_STOP_S), 0)

    with start(agent):
        expect("it is a member again", soon(lambda: len(agent.alive()) == 2 and len(seed.alive()) == 2))
        with timed("the stop"):
            expect("exit code at a stop", agent.stop(signal.SIGINT, TIMEOUT_STOP_S), 0)
    expect("it has left", soon(lambda: "n2" in seed.run("members", "--status", "left")))
    expect("the handler ran once", lines_of("runs"), ["backup"])


play(user)
