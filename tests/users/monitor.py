# SPDX-License-Identifier: MIT
"""A monitor runs `hearsay status` and reads /metrics, while one member leaves and another crashes."""
import json
import signal

from scene import cluster, expect, need, note, play, soon, timed


def user():
    watched, leaver, victim = cluster(3, lambda name: ("--store",))
    expect("status is 0 for a healthy cluster", soon(lambda: watched.code("status") == 0))
    with timed("hearsay status"):
        report = json.loads(watched.call("status", "--format", "json").stdout)
    expect("its JSON has no problems", report["problems"], [])
    note("keys of its JSON", sorted(report))
    expect("/metrics", watched.get("/metrics")[0], 200)

    leaver.run("leave")
    need("the leave is known", lambda: "n2" in watched.run("members", "--status", "left"))
    expect("exit code of status after a leave", watched.code("status"), 0)

    victim.stop(signal.SIGKILL)
    need("the crash is known", lambda: "n3" in watched.run("members", "--status", "failed"))
    expect("status names the crashed member", soon(lambda: "n3" in watched.call("status").stdout))
    note("exit code of status after a crash", watched.code("status"))

    watched.run("force-leave", "n3")
    expect("status is 0 after its removal", soon(lambda: watched.code("status") == 0))
    watched.stop()
    expect("status fails without an agent", watched.code("status") != 0)
    note("exit code of status without an agent", watched.code("status"))


play(user)
