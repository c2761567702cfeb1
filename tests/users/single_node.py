# SPDX-License-Identifier: MIT
"""One agent without seeds serves clients. Somebody tries to join it to a host that hangs. Later it restarts."""
import socket
from concurrent.futures import ThreadPoolExecutor

from scene import NET, Agent, expect, lines_of, need, note, play, soon, timed, with_data


def user():
    agent = Agent(1, *with_data("n1"), "--consul-addr", f"{NET}.1:8500").start()

    def serves():
        return agent.is_ready() and agent.get("/v1/health/service/web", 8500)[0] == 200

    need("it serves", serves)
    expect("exit code of kv put", agent.code("kv", "put", "app/mode", "fast"), 0)
    expect("exit code of service register", agent.code("service", "register", "web", "--port", "80"), 0)
    expect("exit code of event", agent.code("event", "deploy"), 0)
    expect("its handler runs", soon(lambda: lines_of("n1.events") == ["deploy"]))

    with socket.create_server((f"{NET}.9", 7946)), ThreadPoolExecutor() as pool, timed("the failed join"):
        join = pool.submit(agent.code, "join", f"{NET}.9")
        soon(lambda: join.done() or not serves())
        expect("it serves during a join that fails", join.done())
        expect("exit code of that join", join.result(), 1)
    expect("it serves after that join", serves())
    note("exit code of status after that join", agent.code("status"))

    expect("exit code of the agent", agent.stop(), 0)
    agent.start()
    expect("it has its data after a restart", soon(lambda: agent.values() == {"app/mode": "fast"} and agent.providers("web") == ["n1"]))


play(user)
