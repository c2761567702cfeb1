#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The host that is first among its seeds begins a store if the other names do not exist, but not if its name server is down.
import os
import sys
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from own_host import enter, mount
from stage import NET, Agent, Stage, need, play_side_by_side, within


def first_host(stage: Stage, sources: str) -> Agent:
    for name, text in {"hosts": f"{NET}.1 n1.test", "resolv.conf": "nameserver 127.0.0.1", "nsswitch.conf": f"hosts: {sources}"}.items():
        (stage.work / name).write_text(text + "\n")
        mount(stage, os.path.realpath(f"/etc/{name}"), "--bind", stage.work / name)

    seeds = "--retry-join", "n1.test", "--retry-join", "n2.test", "--retry-interval", "1s"
    return Agent(stage, "n1", 1, "--data-dir", str(stage.work / "data"), *seeds).start()


def is_ready(agent: Agent) -> bool:
    return agent.call("status", "--ready").returncode == 0


def without_name_servers_the_hosts_file_decides(stage: Stage) -> None:
    agent = first_host(stage, "files")
    within("it is ready", lambda: is_ready(agent))


def a_later_source_does_not_hide_that_the_name_server_is_down(stage: Stage) -> None:
    """Red Hat's "files dns myhostname" has such a source."""
    need("dnsmasq")
    agent = first_host(stage, "dns files")
    within("it has decided", lambda: is_ready(agent) or "store-waiting" in agent.call("status").stdout)
    assert not is_ready(agent)

    stage.spawn("dnsmasq", ["dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-hosts", "--no-resolv", "--listen-address=127.0.0.1",
                            "--bind-interfaces", "--local=/#/"])
    within("it has learned that the name does not exist", lambda: is_ready(agent))


enter("test -e /etc/nsswitch.conf")
play_side_by_side([without_name_servers_the_hosts_file_decides, a_later_source_does_not_hide_that_the_name_server_is_down])
