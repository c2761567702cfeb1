# SPDX-License-Identifier: MIT
#
# Machines with several network cards, for tests of addresses. Each machine is a network namespace, and each network is a bridge in one more
# namespace. So agents run with their default ports, and tests that mostly wait run side by side.
import multiprocessing
import os
import signal
import sys
from contextlib import contextmanager

from firewall import drop, mend
from member_list import fetch_members
from own_host import Namespace, enter
from stage import PATIENCE_S, Member, Stage, chosen, exit_like, perform, throughout, within

PROGRAM = os.path.abspath(sys.argv[1])


class Lab(Stage):
    def __init__(self):
        super().__init__()
        self.switch, self.networks, self.machines, self.has_serf = Namespace(self), set(), [], False

    def report(self):
        super().report()
        for machine in self.machines:
            print(f"---- the members of {machine.name}", machine.ask("members").stdout, sep="\n")


def beside_serf(test):
    """The same test, in which each witness is an agent of Serf."""
    def variant(lab):
        lab.has_serf = True
        test(lab)
    variant.__name__ = test.__name__ + "_beside_serf"
    return variant


class Machine(Namespace, Member):
    """Cards are "NAME NETWORK ADDRESS/LENGTH…"; the system lists them in this order."""

    def __init__(self, lab, name, *cards):
        super().__init__(lab)
        self.lab, self.name, self.log, self.data = lab, name, lab.work / f"{name}.log", lab.work / name
        self.process = None
        lab.machines.append(self)
        for card in cards:
            self.plug(*card.split())

    def plug(self, card, network, *addresses):
        if network not in self.lab.networks:
            self.lab.networks.add(network)
            self.lab.switch.shell(f"ip link add {network} up type bridge mcast_snooping 0")
        self.lab.switch.shell(f"ip link add {self.name}-{card} up master {network} type veth peer name {card} netns {self.pid}")
        self.shell("".join(f"ip address add {a} dev {card}{' nodad' * (':' in a)}; " for a in addresses) + f"ip link set {card} up")
        within("the kernel reports the carrier", lambda: "state UP" in self.shell(f"ip link show {card}"))

    def unplug(self, card):
        self.lab.switch.shell(f"ip link set {self.name}-{card} down")

    def route_to_nowhere(self, gateway, card="eth0"):
        self.shell(f"ip route add default via {gateway}; ip neighbour add {gateway} lladdr 02:00:00:00:00:01 dev {card}")

    def drop(self, rule):
        drop(rule, inside=self.inside)

    def mend(self):
        mend(inside=self.inside)

    def spawn(self, *words):
        return self.lab.spawn(self.log, [*self.inside, *words])

    def launch(self, *flags, node=None):
        self.flags = flags
        self.process = self.spawn(PROGRAM, "agent", "--node", node or self.name, *flags)
        return self

    def answers(self):
        try:
            fetch_members(self.pid)
        except ConnectionError:
            return False
        return True

    def await_start(self):
        within(f"{self.name} answers", lambda: not self.runs() or self.answers())
        assert self.runs(), f"{self.name} did not start"
        return self

    def start(self, *flags, node=None):
        return self.launch(*flags, node=node).await_start()

    def start_with_data(self, *flags, node=None):
        return self.start("--store", "--data-dir", str(self.data), *flags, node=node)

    def start_witness(self, address, *flags):
        """An agent at a fixed address, with flags that both programs take."""
        self.process = self.spawn("serf" if self.lab.has_serf else PROGRAM, "agent", "-node", self.name, "-bind", address, *flags)
        return self.await_start()

    def restart(self):
        self.stop()
        return self.start(*self.flags)

    def ask(self, *words):
        return self.call(PROGRAM, *words)

    def run(self, *words):
        done = self.ask(*words)
        assert done.returncode == 0, f"{self.name}: {words}: {done.stdout}{done.stderr}"
        return done.stdout

    def members(self, status="alive"):
        """Their addresses without ports, by name. The status may be "any"."""
        return {name: address for name, address, listed_as in fetch_members(self.pid) if status in (listed_as, "any")}

    def get(self, url):
        """Returns the status, and headers and body."""
        answer = self.call("curl", "-si", "--noproxy", "*", url).stdout
        return int(answer.split()[1]), answer

    def logged(self, text):
        return self.log.read_text(errors="replace").count(text)


@contextmanager
def unseen_by(*machines):
    """Members rightly report a slow restart as a failure. These stand still meanwhile, so a restart of any length looks quick to them."""
    for machine in machines:
        machine.freeze()
    try:
        yield
    finally:
        for machine in machines:
            machine.thaw()


def expect_cluster(addresses):
    """Each machine sees all at these addresses."""
    wanted = {machine.name: address for machine, address in addresses.items()}
    for machine in addresses:
        within(f"{machine.name} sees {wanted}", lambda: machine.members() == wanted)


def expect_no_departure(*machines):
    for machine in machines:
        assert machine.logged("EventMemberFailed") + machine.logged("EventMemberLeave") == 0, f"{machine.name} saw a member fail or leave"


def play(quick, slow=()):
    """Runs the quick tests, with --long the slow ones, or those that are named behind the program."""
    enter("ip link add lan type bridge")
    tests = {(): quick, ("--long",): slow}.get(tuple(sys.argv[2:])) or chosen([*quick, *slow])

    forks = multiprocessing.get_context("fork")  # a new interpreter costs more than most of these tests
    places = forks.Semaphore(12)

    def run(test):
        with places:
            perform(test, Lab(), *sys.argv[:2], test.__name__)
        print("ok", test.__name__, flush=True)

    children = [forks.Process(target=run, args=[test], daemon=True) for test in tests]
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # which ends the children
    for child in children:
        child.start()
    for child in children:
        child.join()
    exit_like([child.exitcode for child in children])
