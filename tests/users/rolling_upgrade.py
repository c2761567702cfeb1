# SPDX-License-Identifier: MIT
"""A cluster under load goes from the last release to this build and back, host by host.

A client writes, deletes and sends events all the time, at any host that runs. While a host is down, a file and a service change too.
"""
import random
import threading
from pathlib import Path

from scene import BUILD, LAST_RELEASE, cluster, expect, lines_of, need, play, soon, timed, with_data

HOSTS = 4


class Load:
    def __init__(self, agents):
        self.running, self.values, self.failures = list(agents), {}, []
        self.events = {agent.name: [] for agent in agents}
        self.turn, self.is_over = threading.Lock(), threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def step(self, chance, number):
        agent, key = chance.choice(self.running), f"app/{chance.randrange(40)}"
        if number % 5 == 0:
            agent.run("kv", "delete", key)
            self.values.pop(key, None)
        else:
            value = f"{number}." * chance.choice([1, 1, 1, 1000])
            agent.run("kv", "put", key, value)
            self.values[key] = value

        agent.run("event", "--coalesce=false", f"{agent.name}-{number}")
        self.events[agent.name].append(f"{agent.name}-{number}")

    def run(self):
        chance, number = random.Random(1), 0
        while not self.is_over.wait(0.05):
            number += 1
            with self.turn:
                try:
                    self.step(chance, number)
                except Exception as error:
                    self.failures.append(str(error))

    def events_at(self, agent):
        handled = lines_of(f"{agent.name}.events")
        return {sender: [event for event in handled if event.startswith(f"{sender}-")] for sender in self.events}


def replace(agent, build, load, service):
    with load.turn:
        load.running.remove(agent)
    agent.run("service", "register", service, "--port", "80")
    code = agent.stop()

    Path("app.conf").write_text(f"{service} {agent.name}\n" + "#\n" * 200_000)
    load.running[0].run("send", "--ignore-failed", "app.conf")

    agent.start(build)
    need(f"{agent.name} is back", lambda: agent.is_ready() and all(len(other.alive()) == HOSTS for other in (agent, *load.running)))
    with load.turn:
        load.running.append(agent)
    return code


def roll(agents, build, load, services):
    name, hosts = services[-1], [agent.name for agent in agents]
    with timed(f"the {name}"):
        expect(f"exit codes in the {name}", [replace(agent, build, load, name) for agent in agents], [0] * HOSTS)

    with load.turn:
        def expect_of_all(what, is_so):
            soon(lambda: all(map(is_so, agents)))
            expect(f"hosts that after the {name} lack {what}", [agent.name for agent in agents if not is_so(agent)], [])

        expect_of_all("the last values", lambda agent: agent.values() == load.values)
        expect_of_all("each event once and in order", lambda agent: load.events_at(agent) == load.events)
        expect_of_all("all services", lambda agent: all(agent.providers(service) == hosts for service in services))
        expect_of_all("the last file", lambda agent: lines_of(f"{agent.name}.item") == lines_of("app.conf"))
        expect(f"failed commands in the {name}", load.failures[:3], [])
        load.failures.clear()


def user():
    agents = cluster(HOSTS, with_data, LAST_RELEASE)
    load = Load(agents)
    need("the load has begun", lambda: len(load.values) >= 20)

    roll(agents, BUILD, load, ["upgrade"])
    roll(agents, LAST_RELEASE, load, ["upgrade", "rollback"])

    load.is_over.set()
    load.thread.join()
    expect("status is 0 in the end", soon(lambda: agents[0].code("status") == 0))


play(user)
