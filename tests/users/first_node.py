# SPDX-License-Identifier: MIT
"""The first host of a new cluster starts while the other seeds are still down."""
from scene import NET, Agent, expect, note, play, soon, timed


def user():
    flags = ("--store", "--retry-interval", "1s", *(word for number in (1, 2, 3) for word in ("--retry-join", f"{NET}.{number}")))
    first = Agent(1, *flags).start()
    expect("it lists itself", list(first.alive()), ["n1"])
    expect("/healthz", first.get("/healthz")[0], 200)
    expect("exit code of service register", first.code("service", "register", "web", "--port", "80"), 0)
    note("/readyz while it is alone", first.get("/readyz")[0])
    note("exit code of kv put while it is alone", first.code("kv", "put", "app/early", "1"))

    second = Agent(2, *flags).start()
    with timed("until both are ready"):
        expect("two of three seeds become ready", soon(lambda: first.is_ready() and second.is_ready()))
    expect("exit code of kv put", first.code("kv", "put", "--copies", "2", "app/mode", "fast"), 0)
    expect("the second finds the service", soon(lambda: second.providers("web") == ["n1"]))
    expect("exit code of leave", second.code("leave"), 0)
    expect("exit code of the agent", first.stop(), 0)


play(user)
