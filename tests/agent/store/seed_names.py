#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# A new store waits for every address of the names that are its seeds, but never for its own host.
import os
import socket
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from own_host import enter, mount
from stage import NET, Agent, Stage, need, play_side_by_side, within


def set_hosts(stage: Stage, *lines: str) -> None:
    (stage.work / "hosts").write_text("".join(line + "\n" for line in lines))


def use_hosts(stage: Stage, *lines: str) -> None:
    set_hosts(stage, *lines)
    (stage.work / "nsswitch.conf").write_text("hosts: files\n")
    (stage.work / "host.conf").write_text("multi on\n")
    for name in "hosts", "nsswitch.conf", "host.conf":
        mount(stage, os.path.realpath(f"/etc/{name}"), "--bind", stage.work / name)


def start(stage: Stage, number: int, *seeds: str) -> Agent:
    joins = [word for seed in seeds for word in ("--retry-join", seed)]
    return Agent(stage, f"n{number}", number, "--data-dir", str(stage.work / f"data{number}"), "--retry-interval", "1s", *joins).start()


def is_ready(agent: Agent) -> bool:
    return agent.call("status", "--ready").returncode == 0


def waits_for(agent: Agent, seed: str) -> bool:
    return any("store-waiting" in line and seed in line for line in agent.log.read_text().splitlines())


def the_first_host_waits_for_a_name_that_does_not_exist(stage: Stage) -> None:
    use_hosts(stage, f"{NET}.1 n1.test")
    first = start(stage, 1, "n1.test", "n2.test")
    within("it names the seed", lambda: waits_for(first, "n2.test"))
    assert not is_ready(first)

    set_hosts(stage, f"{NET}.1 n1.test", f"{NET}.2 n2.test")
    start(stage, 2, "n1.test", "n2.test")
    within("it is ready", lambda: is_ready(first))


def an_address_counts_until_it_leaves_the_name(stage: Stage) -> None:
    running = f"{NET}.1 seeds.test", f"{NET}.2 seeds.test"
    use_hosts(stage, *running, f"{NET}.3 seeds.test")
    agents = [start(stage, number, "seeds.test") for number in (1, 2)]
    within("it names the address", lambda: waits_for(agents[0], f"{NET}.3"))
    assert not any(map(is_ready, agents))

    set_hosts(stage, *running)
    within("both are ready", lambda: all(map(is_ready, agents)))


def a_single_join_looks_its_name_up_again(stage: Stage) -> None:
    running = f"{NET}.1 seeds.test", f"{NET}.2 seeds.test"
    use_hosts(stage, *running, f"{NET}.3 seeds.test")
    start(stage, 1, "seeds.test")
    second = Agent(stage, "n2", 2, "--data-dir", str(stage.work / "data2"), "--join", "also.test", "--join", f"{NET}.1")
    set_hosts(stage, *running, f"{NET}.3 seeds.test", f"{NET}.1 also.test", f"{NET}.4 also.test")
    second.start()
    within("it names the address", lambda: waits_for(second, f"{NET}.4"))

    set_hosts(stage, *running, f"{NET}.3 seeds.test", f"{NET}.1 also.test")
    within("it no longer does", lambda: f"{NET}.4" not in second.call("status", "--format", "json").stdout)


def serve_srv(stage: Stage, *hosts: str) -> None:
    """The targets n1.test and n2.test resolve only by these lines of /etc/hosts."""
    need("dnsmasq")
    use_hosts(stage, *hosts)
    (stage.work / "resolv.conf").write_text("nameserver 127.0.0.1\n")
    mount(stage, os.path.realpath("/etc/resolv.conf"), "--bind", stage.work / "resolv.conf")
    stage.spawn("dnsmasq", ["dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-hosts", "--no-resolv", "--listen-address=127.0.0.1",
                            "--bind-interfaces", *(f"--srv-host=_hearsay._tcp.test,n{number}.test,7946" for number in (1, 2))])


def an_srv_target_without_an_address_is_awaited(stage: Stage) -> None:
    own = f"{NET}.9 n1.test"  # the host's other address
    serve_srv(stage, own)
    first = start(stage, 1, "srv:_hearsay._tcp.test")
    within("it names the target", lambda: waits_for(first, "n2.test"))
    assert not is_ready(first)

    set_hosts(stage, own, f"{NET}.2 n2.test")
    start(stage, 2, first.ip)
    within("it is ready", lambda: is_ready(first))


def a_host_does_not_wait_for_its_own_names(stage: Stage) -> None:
    host = socket.gethostname()
    use_hosts(stage, f"{NET}.9 n1.example.test first-seed", f"{NET}.8 other N1 {host}")
    agent = start(stage, 1, "n1.example.test", "first-seed", "N1", host)
    within("it is ready", lambda: is_ready(agent))


def the_name_of_the_host_may_mean_a_second_agent(stage: Stage) -> None:
    host = socket.gethostname()
    use_hosts(stage, f"{NET}.1 {host}")
    first = start(stage, 1)
    second = start(stage, 2, host)
    within("it has joined", lambda: first.ip in second.run("members"))


enter("test -e /etc/nsswitch.conf -a -e /etc/host.conf")
play_side_by_side([
    the_first_host_waits_for_a_name_that_does_not_exist,
    an_address_counts_until_it_leaves_the_name,
    a_single_join_looks_its_name_up_again,
    an_srv_target_without_an_address_is_awaited,
    a_host_does_not_wait_for_its_own_names,
    the_name_of_the_host_may_mean_a_second_agent,
])
