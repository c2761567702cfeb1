# SPDX-License-Identifier: MIT
"""A host is down while values, services and a file change, and while an event is sent. Then it returns."""
import signal
from pathlib import Path

from scene import cluster, expect, lines_of, need, play, soon, timed, with_data


def user():
    first, second, absent = cluster(3, with_data)
    first.run("kv", "put", "--copies", "3", "app/mode", "slow")
    first.run("kv", "put", "--copies", "3", "app/banner", "sale")
    first.run("service", "register", "web", "--port", "80")
    need("the host knows the service", lambda: absent.providers("web") == ["n1"])
    absent.stop(signal.SIGKILL)
    need("the others miss it", lambda: len(first.alive()) == 2)

    first.run("kv", "put", "app/mode", "fast")
    first.run("kv", "delete", "app/banner")
    first.run("service", "deregister", "web")
    second.run("service", "register", "web", "--port", "80")
    first.run("event", "--coalesce=false", "deploy")
    Path("app.conf").write_text("workers = 4\n")
    expect("exit code of send", first.code("send", "--ignore-failed", "app.conf"), 0)

    absent.start()
    with timed("catching up"):
        expect("it gets the values", soon(lambda: absent.values() == {"app/mode": "fast"}))
        expect("it gets the services", soon(lambda: absent.providers("web") == ["n2"]))
        expect("it gets the file", soon(lambda: lines_of("n3.item") == ["workers = 4"]))
        expect("it runs the event once", soon(lambda: lines_of("n3.events") == ["deploy"]))
    expect("the deleted key stays away", first.values(), {"app/mode": "fast"})


play(user)
