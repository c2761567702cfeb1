# SPDX-License-Identifier: MIT
"""An upgraded host registers a canary and a standby beside a member of the last release. Then it is rolled back, and upgraded again.

A build without weights registers plain instances. So both runs expect the same lists, and a lost instance counts as worse.
"""
import json
from pathlib import Path

from scene import BUILD, LAST_RELEASE, cluster, expect, need, play, soon

FLAGS = {"canary": (), "heavy": ("--weight", "99"), "spare": ("--standby",)}
WEIGHTS = {"canary": (1, False), "heavy": (99, False), "spare": (1, True)}


def knows_weights(agent):
    usage = agent.call("service", "register", "--help")
    return "--standby" in usage.stdout + usage.stderr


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
        host.run("service", "register", "web", "--id", name, "--port", str(port), *(flags if knows_weights(host) else ()))
    need("it lists its instances", lambda: instances(host).keys() == FLAGS.keys())
    registered = instances(host)
    expect("it has the weights that it knows", not knows_weights(host) or registered == WEIGHTS)

    expect("the last release lists all instances", soon(lambda: instances(member).keys() == FLAGS.keys()))
    expect("a release without standbys offers one like any other", "spare" in instances(member, "?healthy"), not knows_weights(member))
    member.run("leave")
    need("the host is alone", lambda: len(host.alive()) == 1)

    restart_alone(host, LAST_RELEASE)
    expect("the rollback keeps the registrations", soon(lambda: instances(host).keys() == FLAGS.keys()))
    host.run("service", "register", "db")  # so the last release writes its files

    restart_alone(host, BUILD)
    expect("the next upgrade has the weights again", soon(lambda: instances(host) == registered))


play(user)
