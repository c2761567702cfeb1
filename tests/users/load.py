# SPDX-License-Identifier: MIT
"""A client that writes, deletes and sends events all the time, at any host that runs. It keeps in `values` what the store should have."""
import random
import threading

from scene import lines_of, need


class Load:
    def __init__(self, agents, values):
        self.running, self.values, self.failures, self.steps = list(agents), values, [], 0
        self.events = {agent.name: [] for agent in agents}
        self.turn, self.is_over = threading.Lock(), threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def step(self, chance, number):
        agent, key = chance.choice(self.running), f"app/{chance.randrange(40)}"
        if number % 5 == 0:
            agent.run("kv", "delete", key)
            self.values.pop(key, None)
        elif number % 7 == 0:
            agent.run("kv", "put", "--ttl", "1s", key, "soon gone")
            self.values.pop(key, None)
        else:
            value = f"{number}." * chance.choice([1, 1, 1000, 5000])
            agent.run("kv", "put", key, value)
            self.values[key] = value

        agent.run("event", "--coalesce=false", f"{agent.name}-{number}")
        self.events[agent.name].append(f"{agent.name}-{number}")

    def run(self):
        chance = random.Random(1)
        while not self.is_over.wait(0.05):
            self.steps += 1
            with self.turn:
                try:
                    self.step(chance, self.steps)
                except Exception as error:
                    self.failures.append(str(error))

    def await_steps(self, count):
        goal = self.steps + count
        need("the load goes on", lambda: self.steps >= goal)

    def stop(self):
        self.is_over.set()
        self.thread.join()

    def events_at(self, agent):
        handled = lines_of(f"{agent.name}.events")
        return {sender: [event for event in handled if event.startswith(f"{sender}-")] for sender in self.events}
