#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# New agents that reach only each other do not take their empty store for the cluster's.
import shutil
import sys
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import NET, Agent, Stage, play, within

SAMPLE = Path(sys.path[0], "../samples/store-2-waiting.db")
SEEDS = [word for number in range(1, 6) for word in ("--retry-join", f"{NET}.{number}")]


def host(stage: Stage, number: int) -> Agent:
    return Agent(stage, f"n{number}", number, "--data-dir", str(stage.work / f"d{number}"), "--retry-interval", "1s", *SEEDS)


def a_stored_wait_lasts_until_the_cluster_answers(stage: Stage) -> None:
    (stage.work / "d4").mkdir()
    shutil.copyfile(SAMPLE, stage.work / "d4/store.db")
    restarted, new = host(stage, 4).start(), host(stage, 5).start()

    for agent in (restarted, new):
        within("it says for whom it waits", lambda: f"3 of 5 have never answered ({NET}.1:7946; {NET}.2:7946; {NET}.3:7946)" in " ".join(agent.call("status").stdout.split()))
        assert "waits for seeds" in agent.call("kv get", "motd").stderr
        assert agent.call("status", "--ready").returncode == 1
    assert restarted.run("kv get", "early").strip() == "write"

    seed = Agent(stage, "n1", 1).start()
    seed.run("kv put", "motd", "hello")
    for agent in (restarted, new):
        within("it has the key", lambda: "hello" in agent.call("kv get", "motd").stdout)
        within("it is ready", lambda: agent.call("status", "--ready").returncode == 0)


play([a_stored_wait_lasts_until_the_cluster_answers])
