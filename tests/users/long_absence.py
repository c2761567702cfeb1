# SPDX-License-Identifier: MIT
"""A host is off for four days while keys are deleted. It returns after an upgrade, after a rollback, or reinstalled from an image.

Days pass by restarts under a later clock, so forget_after_ms keeps its default. Each situation has a cluster of its own.
"""
import json
import shutil
import time
from concurrent.futures import ThreadPoolExecutor

from scene import BUILD, LAST_RELEASE, Agent, expect, need, play, soon
from wrong_clock import clock

DAY_S = 86400
DAYS = 4
KEPT = {f"app/config/{number}": "1" for number in range(3)}
DELETED = {f"app/token/{number}": "1" for number in range(3)}


def store_of(agent):
    return json.loads(agent.get("/v1/store")[1])["store"]


class Fleet:
    """Its third host has been off for four days. The others have purged the tombstones of DELETED."""

    def __init__(self, first, build):
        self.day = 0
        self.agents = [Agent(number, "--store", "--data-dir", f"n{number}.data", "--set", "tombstone_grace_ms=1000")
                       for number in range(first, first + 3)]
        *self.stayers, self.absent = self.agents
        writer = self.stayers[0]
        for agent in self.agents:
            agent.flags += ["--retry-join", writer.ip, "--retry-interval", "1s"]
        self.start(self.agents, build)

        self.let_epochs_pass()
        for key, value in (KEPT | DELETED).items():
            writer.run("kv", "put", "--copies", "3", key, value)
        self.let_epochs_pass()
        self.absent.stop()

        for key in DELETED:
            writer.run("kv", "delete", "--copies", "2", key)
        while self.day < DAYS:
            self.day += 1
            self.restart_stayers(build)
        need("the tombstones are purged", lambda: all(store_of(agent)["tombstones"] == 0 for agent in self.stayers))
        self.write_to_both_disks()

    def let_epochs_pass(self):
        """Members trust no sync point within the clock drift of a store's creation, and save sync points every five seconds."""
        epoch = time.time() + 12
        need("the epochs are sealed", lambda: all(store_of(agent)["root_epoch"] >= epoch for agent in self.agents))

    def write_to_both_disks(self):
        need("a write is confirmed", lambda: self.stayers[0].code("kv", "put", "--copies", "2", "day", str(self.day)) == 0)

    def start(self, agents, build):
        for agent in agents:
            agent.launch(build, **clock(f"+{self.day * DAY_S}"), NO_FAKE_STAT="1")
        need("the agents are ready", lambda: all(agent.is_ready() for agent in agents))

    def restart_stayers(self, build):
        for agent in self.stayers:
            agent.stop()
        self.start(self.stayers, build)
        self.write_to_both_disks()

    def values_after_return(self, build):
        self.start([self.absent], build)
        soon(lambda: len({store_of(agent)["root"] for agent in self.agents}) == 1)
        return [agent.values() for agent in self.agents]


def missed_upgrade():
    fleet = Fleet(1, LAST_RELEASE)
    fleet.restart_stayers(BUILD)
    expect("values after a missed upgrade", fleet.values_after_return(LAST_RELEASE), [KEPT] * 3)


def rollback():
    fleet = Fleet(11, BUILD)
    fleet.restart_stayers(LAST_RELEASE)
    expect("values after a rollback", fleet.values_after_return(LAST_RELEASE), [KEPT] * 3)


def reinstall_among_older_agents():
    fleet = Fleet(21, LAST_RELEASE)
    folder = f"{fleet.absent.name}.data"
    shutil.rmtree(folder)

    image = Agent(29, "--store", "--data-dir", folder)
    fleet.start([image], BUILD)
    image.run("service", "register", "web", "--port", "80")
    need("the service is in the Merkle tree", lambda: store_of(image)["root_entries"] > 0)
    image.stop()

    expect("values after a reinstall", fleet.values_after_return(BUILD), [KEPT] * 3)


def user():
    with ThreadPoolExecutor() as pool:
        for situation in [pool.submit(each) for each in (missed_upgrade, rollback, reinstall_among_older_agents)]:
            situation.result()


play(user)
