#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The problem services-stale: a node comes back without its store, and its services stay. lost_store.py PROGRAM [TEST…]
# With HEARSAY_EARLIER=PROGRAM the rolling restart is an upgrade from that release, and it must accept a prune.
import json
import os
import signal
import sys
from typing import Any

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import NET, Agent, Stage, need, play_side_by_side, throughout, within

PROBLEM = "services-stale"
BEYOND_PATIENCE_S = 8
# Such agents seldom ping each other, like any two members of a large cluster.
ALOOF = ("--set", "probe_interval_ms=0", "--set", "watch_connections=0")


def agent(stage: Stage, number: int, *flags: str) -> Agent:
    return Agent(stage, f"n{number}", number, "--retry-join", f"{NET}.1", "--retry-interval", "1s", "--data-dir", str(stage.work / f"n{number}"), *flags)


def reports(a: Agent) -> list[Any]:
    return [one for one in json.loads(a.call("status", "--format", "json").stdout)["problems"] if one["id"] == PROBLEM]


def has_reported(a: Agent) -> bool:
    return f"problem {PROBLEM}:" in a.log.read_text()


def healthy(a: Agent) -> set[str]:
    return {one["node"] for one in a.get("/v1/services/web")["services"] if one["healthy"]}


def offer_web(*agents: Agent) -> None:
    for each in agents:
        each.register({"name": "web"})
    for each in agents:
        within(f"{each.name} has all instances", lambda: len(healthy(each)) == len(agents))


def restart(a: Agent, has_store: bool) -> None:
    a.stop()
    a.flags = [flag for flag in a.flags if flag != "--store"] + ["--store"] * has_store
    a.start()


def it_lasts_until_the_store_is_back(stage: Stage) -> None:
    a, b = agent(stage, 1).start(), agent(stage, 2).start()
    within("n2 has joined", lambda: any(m["name"] == "n2" and m["hearsay"] for m in a.get("/v1/members")))
    assert "is running" in a.call("service prune", "n2").stderr, "also without services"
    offer_web(a, b)

    restart(b, has_store=False)
    for each in a, b:
        [report] = within(f"status on {each.name} shows it", lambda: reports(each))
        assert report["about"] == "n2" and "such as web" in report["text"], report
        assert "--store" in report["remedy"] and "`hearsay service prune n2`" in report["remedy"], report
    assert a.call("status").returncode != 0
    assert healthy(a) == {"n1", "n2"}

    restart(b, has_store=True)
    within("it ends", lambda: not reports(a))
    assert "is running" in a.call("service prune", "n2").stderr
    assert healthy(a) == {"n1", "n2"}


def serf_takes_the_place(stage: Stage) -> None:
    need("serf")
    a, b = agent(stage, 1).start(), agent(stage, 2).start()
    offer_web(a, b)

    b.stop(signal.SIGKILL)
    serf = stage.spawn(stage.work / "serf.log", ["serf", "agent", "-node", "n2", "-bind", b.ip, "-rpc-addr", f"{b.ip}:7373", "-join", a.ip], {})
    within("status shows it", lambda: reports(a))
    newcomer = agent(stage, 3).start()
    within("an agent that never met the store reports it too", lambda: has_reported(newcomer))

    assert a.run("service prune", "n2") == "Removed 1 service.\n"
    within("it ends", lambda: not reports(a) and healthy(newcomer) == {"n1"})
    assert a.run("service prune", "n2") == "Removed 0 services.\n"

    serf.kill()
    serf.wait()
    b.start()
    within("the agent publishes its service again", lambda: healthy(a) == {"n1", "n2"})


def prune_works_where_the_loss_is_not_known_yet(stage: Stage) -> None:
    a = agent(stage, 1).start(os.environ.get("HEARSAY_EARLIER"))
    b, c = agent(stage, 2, *ALOOF).start(), agent(stage, 3, *ALOOF).start()
    offer_web(a, b, c)

    restart(c, has_store=False)
    within("n3 is back", lambda: all(each.run("members").count("alive") == 3 for each in (b, c)))
    assert b.run("service prune", "n3") == "Removed 1 service.\n"
    within("the others take the delete", lambda: healthy(a) == {"n1", "n2"})
    for name in "n1", "n2":
        assert "is running" in b.call("service prune", name).stderr


def a_node_that_gains_a_store_raises_no_alarm(stage: Stage) -> None:
    a, b, c = agent(stage, 1).start(), agent(stage, 2, *ALOOF).start(), agent(stage, 3, *ALOOF)
    c.flags.remove("--store")
    c.start()
    within("n2 knows that n3 is hearsay", lambda: any(m["name"] == "n3" and m["hearsay"] for m in b.get("/v1/members")))

    restart(c, has_store=True)
    offer_web(a, b, c)
    throughout(BEYOND_PATIENCE_S, "nobody reports it", lambda: not any(map(has_reported, (a, b, c))))


def a_rolling_restart_raises_no_alarm(stage: Stage) -> None:
    agents = [agent(stage, number).start(os.environ.get("HEARSAY_EARLIER")) for number in (1, 2, 3)]
    for each in agents:
        within(f"{each.name} has joined", lambda: each.run("members").count("alive") == 3)
        each.register({"name": "web"})

    for each, how in zip(agents, (signal.SIGTERM, signal.SIGKILL, signal.SIGINT)):
        each.stop(how)
        each.start()
        within(f"{each.name} has all instances", lambda: len(healthy(each)) == 3)
        throughout(BEYOND_PATIENCE_S, "nobody reports it", lambda: not any(map(has_reported, agents)))


play_side_by_side([a_rolling_restart_raises_no_alarm, it_lasts_until_the_store_is_back, serf_takes_the_place,
                   prune_works_where_the_loss_is_not_known_yet, a_node_that_gains_a_store_raises_no_alarm])
