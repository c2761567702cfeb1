#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Programs for Windows are members beside Linux agents: cluster.py PROGRAM. wine.sh builds them into the folder $WINDOWS_PROGRAMS.
# Wine does not share a UDP port among addresses, so each has a port of its own.
import base64
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../lib")
import firewall
import own_host
from stage import NET, PATIENCE_S, Agent, play, within

PROGRAMS = Path(os.environ["WINDOWS_PROGRAMS"])
KEY = base64.b64encode(os.urandom(32)).decode()


class Windows:
    def __init__(self, stage, program, name, bind, seed):
        self.stage, self.log = stage, stage.work / f"{name}.log"
        self.words = ["wine", PROGRAMS / program, name, bind, seed]
        self.start()

    def start(self):
        self.process = self.stage.spawn(self.log, self.words, {"CLUSTER_KEY": KEY}, cwd=self.stage.work, stdin=subprocess.DEVNULL)

    def lines(self):
        return self.log.read_text().split("\n")[:-1]

    def expect(self, line):
        within(f"{self.log.name} has '{line}'", lambda: line in self.lines())

    def confirmed(self):
        return {line.split()[1] for line in self.lines() if line.startswith("confirmed ")}


def agent(stage, name, number, *flags):
    return Agent(stage, name, number, "--encrypt", KEY, *flags).start()


def agent_on_lan(stage, name, number):
    new = Agent(stage, name, number, "--encrypt", KEY)
    new.flags[new.flags.index("--bind") + 1] = f"10.9.0.{number}"
    return new.start()


def lists(observer, name, status):
    within(f"{observer.name} lists {name} as {status}", lambda: re.search(rf"(?m)^{name}\s", observer.run("members", "--status", status)))


def the_guides_member_finds_its_address_and_leaves_at_ctrl_c(stage):
    a = agent_on_lan(stage, "a", 1)
    member = Windows(stage, "guide.exe", "guide", "0.0.0.0:7950", "10.9.0.1")
    member.expect("ready")
    lists(a, "guide", "alive")
    assert "10.9.0.1:7950" in a.run("members")

    member.process.send_signal(signal.SIGINT)
    assert member.process.wait(PATIENCE_S) == 0
    lists(a, "guide", "left")


def static_and_dll_members_take_part_in_everything(stage):
    a = agent(stage, "a", 1)
    members = Windows(stage, "static.exe", "static", f"{NET}.2:7950", a.ip), Windows(stage, "dll.exe", "dll", f"{NET}.3:7951", a.ip)
    members[0].expect("member-join dll")
    members[1].expect("member-join static")

    for member, name in zip(members, ("static", "dll")):
        a.run("event", "--coalesce=false", "tell", name)
        member.expect("message of 10 bytes")
        member.expect("message of 1048576 bytes")
        within(f"the agent has keys of {name}", lambda name=name: f"{name}/" in a.call("kv list").stdout)

    assert a.run("query", "--timeout", "5s", "count").count("counted ") == 2
    within("the agent has their counts", lambda: a.run("counter get", "queries").split()[0] == "2")
    assert not [line for member in members for line in member.lines() if line.startswith(("refused", "disk", "unconfirmed"))]


def confirmed_writes_survive_a_partition_and_a_crash(stage):
    a = agent(stage, "a", 1)
    b = agent(stage, "b", 2, "--join", a.ip)
    member = Windows(stage, "static.exe", "win", f"{NET}.3:7950", a.ip)
    member.expect("member-join b")
    within("it writes", member.confirmed)
    a.run("event", "before")
    member.expect("event before")

    stage.callback(firewall.mend)
    firewall.separate([f"{NET}.3"], [a.ip, b.ip])
    firewall.drop("udp sport 7950")  # Wine sends datagrams from 127.0.0.1
    shared = member.confirmed()
    member.expect("member-failed a")
    member.expect("member-failed b")
    lists(a, "win", "failed")
    a.run("event", "meanwhile")

    member.process.kill()
    member.process.wait()
    confirmed = member.confirmed()
    assert len(confirmed - shared - set(a.run("kv list").split())) > 10  # only its own disk has these

    member.start()
    within("it writes again", lambda: member.confirmed() > confirmed)
    firewall.mend()
    for other in a, b:
        lists(other, "win", "alive")
        within(f"{other.name} has all confirmed writes", lambda other=other: confirmed <= set(other.call("kv list").stdout.split()))

    member.expect("event meanwhile")
    assert member.lines().count("event before") == 1  # the journal knows it
    assert not [line for line in member.lines() if line.startswith("disk")]


def a_member_follows_its_network_to_a_new_address(stage):
    a = agent_on_lan(stage, "a", 1)
    subprocess.run("ip address add 10.9.1.1/24 dev two", shell=True, check=True)
    member = Windows(stage, "guide.exe", "mover", "10.9.1.0/24:7950", "10.9.0.1")
    member.expect("ready")

    # On the same card, Wine would refuse the port while the old socket is open.
    subprocess.run("ip address del 10.9.1.1/24 dev two && ip address add 10.9.1.2/24 dev one", shell=True, check=True)
    within("it has moved", lambda: "10.9.1.2:7950" in a.run("members", "--status", "alive"))
    agent_on_lan(stage, "b", 2).run("join", "10.9.1.2:7950")
    member.expect("member-join b")


own_host.enter(firewall.FIREWALL, "ip link add one type veth peer name two")
subprocess.run("ip link add one type veth peer name two && ip link set one up && ip link set two up && "
               "ip address add 10.9.0.1/24 dev one && ip address add 10.9.0.2/24 dev one", shell=True, check=True)

# Wine's server makes the sockets, so it must start in this network.
subprocess.run(["wineserver", "--persistent"], check=True)
try:
    subprocess.run(["wine", "cmd", "/c", "exit"], check=True)
    play([the_guides_member_finds_its_address_and_leaves_at_ctrl_c, static_and_dll_members_take_part_in_everything,
          confirmed_writes_survive_a_partition_and_a_crash, a_member_follows_its_network_to_a_new_address])
finally:
    subprocess.run(["wineserver", "--kill"], check=False)
