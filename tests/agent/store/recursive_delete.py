#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# A recursive delete of Consul's API works in pages of 256 keys, and answers after the last. recursive_delete.py PROGRAM [TEST…]
import json
import signal
import sys
from urllib.request import Request

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import DIRECT, NET, PATIENCE_S, Agent, Stage, play

NEIGHBOURS = {"app", "app.", "app0", "zone/app/1"}


def keys_of(agent: Agent) -> set[str]:
    return {json.loads(line)["key"] for line in agent.run("kv export").splitlines()}


def all_pages_are_deleted_for_good(stage: Stage) -> None:
    a = Agent(stage, "a", 1, "--consul-addr", f"{NET}.1", "--data-dir", str(stage.work / "data")).start()
    for count in 256, 257, 512, 1000:
        keys = NEIGHBOURS | {f"app/{i}" for i in range(count)}
        (stage.work / "lines").write_text("".join(json.dumps({"key": key, "value": "eA=="}) + "\n" for key in keys))
        a.run("kv import", str(stage.work / "lines"))

        with DIRECT.open(Request(f"http://{a.ip}:8500/v1/kv/app/?recurse", method="DELETE"), timeout=PATIENCE_S) as answer:
            assert json.load(answer) is True
        if count == 1000:
            a.stop(signal.SIGKILL)
            a.start()
        assert keys_of(a) == NEIGHBOURS, count


play([all_pages_are_deleted_for_good])
