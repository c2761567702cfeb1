# SPDX-License-Identifier: MIT
"""A cluster under load goes from the last release to this build and back, host by host.

A client writes, deletes and sends events all the time, at any host that runs. Some of its keys expire. Each host stops while a handler
runs. While it is down, a file and a large value change, and a key that it holds expires. An empty host of the other version joins last.
"""
import random
from pathlib import Path

from load import Load
from scene import BUILD, LAST_RELEASE, Agent, cluster, exit_code, expect, lines_of, need, play, soon, timed, with_data

LARGE_SIZES = {"n1": 15_000, "n2": 70_000, "n3": 300_000, "n4": 1 << 20}
HOSTS = len(LARGE_SIZES)
OUTLIVED = "n2"  # its handler ends only under the next agent, which makes the stop slow


def flags(name):
    job = f"read -r job; echo begins $job >>{name}.jobs; until [ -e {name}.$job ]; do sleep 0.2; done; echo ends $job >>{name}.jobs"
    return (*with_data(name), "--event-handler", f"user:job-{name}={job}", "--set", "tombstone_grace_ms=1000")


def stop_amid_job(agent, job):
    agent.run("event", "--coalesce=false", f"job-{agent.name}", job)
    need("the handler runs", lambda: f"begins {job}" in lines_of(f"{agent.name}.jobs"))

    agent.process.terminate()
    if agent.name != OUTLIVED:
        Path(f"{agent.name}.{job}").touch()
    return exit_code(agent.process)


def change_without(absent, writer, step):
    Path(f"{absent}.large").write_bytes(random.randbytes(LARGE_SIZES[absent]))
    writer.run("kv", "put", "--file", f"{absent}.large", f"large/{absent}")
    writer.run("kv", "put", "--ttl", "1s", f"lease/{absent}", "ends")

    Path("app.conf").write_text(f"{step} {absent}\n" + "#\n" * 200_000)
    writer.run("send", "--ignore-failed", "app.conf")


def has_large_values(agent):
    return all(agent.get(f"/v1/kv/large/{host}") == (200, Path(f"{host}.large").read_bytes()) for host in LARGE_SIZES)


def has_no_lease(agent):
    return all(agent.get(f"/v1/kv/lease/{host}")[0] == 404 for host in LARGE_SIZES)


def admit_newcomer(seed, build, load, step):
    newcomer = Agent(HOSTS + 1, "--store", "--join", seed.ip).start(build)
    expect(f"a new host of the other version gets all values after the {step}",
           soon(lambda: newcomer.is_ready() and newcomer.values() == load.values and has_large_values(newcomer) and has_no_lease(newcomer)))
    newcomer.run("leave")


def replace(agent, build, load, step):
    with load.turn:
        load.running.remove(agent)
    agent.run("service", "register", step, "--port", "80")
    agent.run("kv", "put", f"lease/{agent.name}", "lasts")

    code = stop_amid_job(agent, step)
    change_without(agent.name, load.running[0], step)
    agent.start(build)
    Path(f"{agent.name}.{step}").touch()

    need(f"{agent.name} is back", lambda: agent.is_ready() and all(len(other.alive()) == HOSTS for other in (agent, *load.running)))
    with load.turn:
        load.running.append(agent)
    return code


def roll(agents, build, load, services):
    name, hosts = services[-1], [agent.name for agent in agents]
    jobs, former_build = [f"{edge} {step}" for step in services for edge in ("begins", "ends")], agents[0].build
    with timed(f"the {name}"):
        expect(f"exit codes in the {name}", [replace(agent, build, load, name) for agent in agents], [0] * HOSTS)

    with load.turn:
        def expect_of_all(what, is_so):
            soon(lambda: all(map(is_so, agents)))
            expect(f"hosts that after the {name} lack {what}", [agent.name for agent in agents if not is_so(agent)], [])

        expect_of_all("the last values", lambda agent: agent.values() == load.values)
        expect_of_all("the large values", has_large_values)
        expect_of_all("the end of the leases", has_no_lease)
        expect_of_all("one whole run of each job", lambda agent: lines_of(f"{agent.name}.jobs") == jobs)
        expect_of_all("each event once and in order", lambda agent: load.events_at(agent) == load.events)
        expect_of_all("all services", lambda agent: all(agent.providers(service) == hosts for service in services))
        expect_of_all("the last file", lambda agent: lines_of(f"{agent.name}.item") == lines_of("app.conf"))
        expect(f"failed commands in the {name}", load.failures[:3], [])
        load.failures.clear()
        admit_newcomer(agents[0], former_build, load, name)


def user():
    agents = cluster(HOSTS, flags, LAST_RELEASE)
    load = Load(agents, {})
    need("the load has begun", lambda: len(load.values) >= 20)

    roll(agents, BUILD, load, ["upgrade"])
    roll(agents, LAST_RELEASE, load, ["upgrade", "rollback"])

    load.stop()
    expect("status is 0 in the end", soon(lambda: agents[0].code("status") == 0))


play(user)
