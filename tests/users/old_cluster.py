# SPDX-License-Identifier: MIT
"""A cluster that has run the last release for four months goes to this build and back, host by host, under load.

It has forgotten deletes, expired keys and items, and former services. One member has been off since the first week, and returns after the
upgrade. Another is off from then on, while two more months pass, and returns after the rollback. As doc/upgrades.md says, each
returns with the version that it had.
"""
from pathlib import Path

from load import Load
from scene import BUILD, LAST_RELEASE, Agent, expect, lines_of, need, play, soon, with_data
from aged_clock import AGENT_FLAGS, DAY, MINUTE, AgedClock

HOSTS = 4
AGREEMENT_S = 30


class Cluster:
    def __init__(self):
        self.clock, self.month = AgedClock(Path.cwd()), 0
        seeds = [f"--retry-join={Agent(number).ip}" for number in (1, 2)]
        self.running = [Agent(number, *with_data(f"n{number}"), *seeds, *AGENT_FLAGS, inside=self.clock.boot(number)).start(LAST_RELEASE)
                        for number in range(1, HOSTS + 1)]
        self.await_members()

        self.values = {}
        for number in range(30):
            self.put(f"app/old/{number}", "from the first day")
        for agent in self.running:
            agent.run("service", "register", "ssh", "--port", "22")
        self.release()

    def await_members(self):
        need("all see each other", lambda: all(agent.is_ready() and len(agent.alive()) == len(self.running) for agent in self.running))

    def put(self, key, value, *flags):
        self.running[0].run("kv", "put", f"--copies={len(self.running)}", *flags, key, value)
        self.values[key] = value

    def release(self):
        self.running[1].run("service", "register", f"web{self.month}", "--port", "80")
        Path("app.conf").write_text(f"month {self.month}\n")
        self.running[0].run("send", "--ignore-failed", "--keep", "app.conf")

    def live_a_month(self):
        self.running[1].run("service", "deregister", f"web{self.month}")
        self.month += 1

        deleted, expiring, changed = (f"app/old/{self.month + offset}" for offset in (0, 10, 20))
        self.running[1].run("kv", "delete", deleted)
        self.put(expiring, "for two days", "--ttl=48h")
        self.put(changed, f"from month {self.month}")
        self.put(f"app/report/{self.month}", "large " * 5000)
        del self.values[deleted], self.values[expiring]

        Path("build.tar").write_text(f"build {self.month}\n")
        self.running[0].run("send", "--ignore-failed", "build.tar")
        self.release()

        self.clock.skip(4 * DAY, steps=3)
        self.clock.skip(26 * DAY, steps=2)
        self.await_members()

    def switch_off(self, agent):
        self.running.remove(agent)
        agent.stop()
        self.await_members()

    def switch_on(self, agent):
        self.running.append(agent.start(agent.build))
        self.await_members()

    def roll(self, build, step):
        for agent in self.running:
            Path(f"{agent.name}.events").write_text("")
        load, codes = Load(self.running, self.values), []

        for agent in self.running:
            with load.turn:
                load.running.remove(agent)
            codes.append(agent.stop())
            load.await_steps(10)

            agent.start(build)
            self.await_members()
            with load.turn:
                load.running.append(agent)
            load.await_steps(10)

        load.stop()
        expect(f"exit codes in the {step}", codes, [0] * len(self.running))
        expect(f"failed commands in the {step}", load.failures[:3], [])
        self.expect_none(f"hosts without each event once and in order after the {step}",
                         lambda agent: [agent.name] if load.events_at(agent) != load.events else [])
        self.expect_agreement(f"after the {step}")

    def expect_none(self, what, faults_at):
        def faults():
            return sorted({fault for agent in self.running for fault in faults_at(agent)})

        soon(lambda: not faults(), AGREEMENT_S)
        expect(what, faults(), [])

    def expect_agreement(self, when):
        services = {f"web{month}": [] for month in range(self.month)}
        services |= {f"web{self.month}": [self.running[1].name], "ssh": sorted(agent.name for agent in self.running)}

        self.expect_none(f"lost writes {when}", lambda agent: dict(self.values.items() - (agent.values() or {}).items()))
        self.expect_none(f"revived keys {when}", lambda agent: (agent.values() or {}).keys() - self.values.keys())
        self.expect_none(f"wrong services {when}", lambda agent: [name for name in services if agent.providers(name) != services[name]])
        self.expect_none(f"hosts without the last file {when}",
                         lambda agent: [agent.name] if lines_of(f"{agent.name}.item") != lines_of("app.conf") else [])


def user():
    cluster = Cluster()
    third, fourth = cluster.running[2:]

    for absent, months, build, step in (fourth, 4, BUILD, "upgrade"), (third, 2, LAST_RELEASE, "rollback"):
        cluster.clock.skip(5 * DAY, steps=5)
        cluster.switch_off(absent)
        for _ in range(months):
            cluster.live_a_month()
        cluster.roll(build, step)

        cluster.switch_on(absent)
        cluster.expect_agreement(f"when a member returns after the {step}")

        absent.stop()
        absent.start(build)
        cluster.await_members()
        cluster.expect_agreement(f"after that member's own {step}")

    third.run("items", "withdraw", "build.tar")
    cluster.clock.skip(15 * MINUTE)  # some warnings outlast their cause
    expect("status is 0 in the end", soon(lambda: third.code("status") == 0))


play(user)
