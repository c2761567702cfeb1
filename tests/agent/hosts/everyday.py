#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The guides' answers to everyday questions: a new name or address, IPv6 alone, the keys of services, and deleting a prefix.
import json
import re
import sys
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from own_host import Namespace, enter
from stage import Agent, Stage, call, need, play, within

DOC = Path(sys.path[0]).parents[2] / "doc"


def members(agent: Agent) -> dict[str, tuple[str, str]]:
    return {member["name"]: (member["addr"], member["status"]) for member in json.loads(agent.run("members --format json"))["members"]}


def seed_and_stopped_host(stage: Stage) -> tuple[Agent, list[str]]:
    """Returns the seed, and the flags that the other host keeps."""
    seed = Agent(stage, "seed", 1).start()
    flags = ["--data-dir", str(stage.work / "data"), "--retry-join", seed.ip]
    host = Agent(stage, "old", 2, *flags).start()
    within("the host is ready", lambda: "old" in members(seed) and host.call("status --ready").returncode == 0)
    host.stop()
    return seed, flags


def a_renamed_host_marks_its_former_name_as_left(stage: Stage) -> None:
    seed, flags = seed_and_stopped_host(stage)
    Agent(stage, "new", 2, *flags).start()
    within("the names have changed", lambda: {name: status for name, (_, status) in members(seed).items()} ==
           {"seed": "alive", "old": "left", "new": "alive"})


def a_host_returns_at_a_new_address(stage: Stage) -> None:
    seed, flags = seed_and_stopped_host(stage)
    moved = Agent(stage, "old", 3, *flags).start()
    within("the seed has the new address", lambda: members(seed)["old"] == (f"{moved.ip}:7946", "alive"))
    within("the host is ready", lambda: moved.call("status --ready").returncode == 0)


def the_default_address_works_with_ipv6_alone(stage: Stage) -> None:
    a, b = Namespace(stage), Namespace(stage)
    a.shell(f"ip link add eth0 type veth peer name eth0 netns {b.pid}")
    key = call([sys.argv[1], "keygen"]).stdout.strip()
    for number, host in enumerate((a, b), 1):
        host.shell(f"ip address add fd00::{number}/64 dev eth0 nodad; ip link set eth0 up")
        flags = "--node", f"n{number}", "--encrypt", key, "--retry-join", "[fd00::1]:7946", "--retry-interval", "1s"
        stage.spawn(f"n{number}", [*host.inside, sys.argv[1], "agent", *flags])

    both = "n1 [fd00::1]:7946 alive n2 [fd00::2]:7946 alive".split()
    for host in a, b:
        within("both advertise IPv6", lambda: sorted(host.call(sys.argv[1], "members").stdout.split()) == sorted(both))


def only_the_service_commands_change_the_keys_of_services(stage: Stage) -> None:
    agent = Agent(stage, "a", 1).start()
    agent.run("service register web")
    key = within("the list has the service", lambda: re.findall(r"^_service/\S+", agent.run("kv list"), re.MULTILINE))[0]
    assert key in agent.run("kv backup -")

    for refusal in agent.call("kv put", key, "x"), agent.call("kv put _service/other x"), agent.call("kv delete", key):
        assert refusal.returncode == 1 and "service" in refusal.stderr, refusal.stderr
    agent.run("service deregister web")
    within("the key is gone", lambda: key not in agent.run("kv list"))


def consuls_api_deletes_a_prefix(stage: Stage) -> None:
    need("curl")
    agent = Agent(stage, "a", 1, "--consul-addr", "127.0.0.1:8500").start()
    for key in "app/a", "app/b/c", "apple":
        agent.run("kv put", key, "x")

    [command] = re.findall(r"^curl -X DELETE .*", (DOC / "consul.md").read_text(), re.MULTILINE)
    assert call(["sh", "-c", f"{command} --noproxy '*'"]).stdout.strip() == "true"
    assert re.findall(r"^app\S*", agent.run("kv list"), re.MULTILINE) == ["apple"]


enter("ip link add v0 type veth peer name v1 && ip address add fd00::1/64 dev v0", needs_root=False)
play([a_renamed_host_marks_its_former_name_as_left, a_host_returns_at_a_new_address, the_default_address_works_with_ipv6_alone,
      only_the_service_commands_change_the_keys_of_services, consuls_api_deletes_a_prefix])
