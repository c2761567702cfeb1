# SPDX-License-Identifier: MIT
"""An upgraded host registers a canary and a standby beside a member of the last release. Then it is rolled back, and upgraded again.
"""
import json
from pathlib import Path

from scene import BUILD, LAST_RELEASE, cluster, expect, need, play, soon

FLAGS = {"canary": (), "heavy": ("--weight", "99"), "spare": ("--standby",)}
WEIGHTS = {"canary": (1, False), "heavy": (99, False), "spare": (1, True)}


def instances(agent, query=""):
    status, body = agent.get(f"/v1/services/web{query}")
    return {one["id"]: (one.get("weight"), one.get("standby")) for one in json.loads(body)["services"]} if status == 200 else {}


def restart_alone(agent, build):
    """Without its store, the agent can get the instances only from its registrations."""
    agent.stop()
    for file in Path(f"{agent.name}.data").glob("store.db*"):
        file.unlink()
    agent.start(build)


def user():
    host, member = cluster(2, lambda name: ("--store", "--data-dir", f"{name}.data"), LAST_RELEASE)
    host.stop()
    need("the upgraded host is ready", host.start(BUILD).is_ready)
    for port, (name, flags) in enumerate(FLAGS.items(), 80):
        host.run("service", "register", "web", "--id", name, "--port", str(port), *flags)
    need("it lists its instances", lambda: instances(host).keys() == FLAGS.keys())
    registered = instances(host)
    expect("it has their weights", registered == WEIGHTS)

    expect("the last release lists all instances", soon(lambda: instances(member) == WEIGHTS))
    expect("it holds the standby back", "spare" not in instances(member, "?healthy"))
    member.run("leave")
    need("the host is alone", lambda: len(host.alive()) == 1)

    restart_alone(host, LAST_RELEASE)
    expect("the rollback keeps the registrations", soon(lambda: instances(host) == WEIGHTS))
    host.run("service", "register", "db")  # so the last release writes its files

    restart_alone(host, BUILD)
    expect("the next upgrade keeps them too", soon(lambda: instances(host) == registered))


play(user)
