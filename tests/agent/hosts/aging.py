# SPDX-License-Identifier: MIT
#
# Hosts for tests that skip days and months. A host can be absent in three ways, and they fail differently:
#
#   switched off   it gets a new boot id, and its uptime starts again
#   suspended      its wall clock and its uptime advance, but its monotonic clock does not
#   cut off        all its clocks advance
import base64
import http.client
import json
import os
import signal
import uuid
from contextlib import closing

from aged_clock import AGENT_FLAGS, DAY, MINUTE, AgedClock
from lab import PATIENCE_S, PROGRAM, Machine, within
from member_list import socket_beside

BUSY_MACHINE = {"cpu-starved", "frozen", "slow"}


def new_key():
    return base64.b64encode(os.urandom(32)).decode()


def expect(what, look, wanted):
    try:
        within(what, lambda: look() == wanted)
    except AssertionError:
        raise AssertionError(f"{what}: {look()} instead of {wanted}") from None


class World:
    def __init__(self, lab):
        self.lab, self.clock, self.key = lab, AgedClock(lab.work), new_key()

    def host(self, name, number, *flags, seeds=(), has_data=True):
        joins = [f"--retry-join=10.8.0.{seed}" for seed in seeds]
        return Host(self, name, number, (*flags, *joins), has_data).switch_on()

    def cut_off(self, *hosts):
        """They still reach each other."""
        island = f"island{len(self.lab.networks)}"
        self.lab.networks.add(island)
        self.lab.switch.shell(f"ip link add {island} up type bridge")
        self.connect(*hosts, network=island)

    def connect(self, *hosts, network="lan"):
        self.lab.switch.shell("; ".join(f"ip link set {host.name}-eth0 master {network}" for host in hosts))

    def await_verdicts(self, *groups):
        """Waits until the hosts of each group see only each other alive. Time runs faster meanwhile, since a suspicion can last 30 s."""
        for _ in range(20):
            if any(len(host.members()) > len(group) for group in groups for host in group):
                self.clock.skip(4)
        for group in groups:
            expect_group(*group)

    def forget_the_absent(self, *groups):
        """Lets three days pass, after which the hosts of each group list only each other."""
        self.await_verdicts(*groups)
        self.clock.skip(3 * DAY, steps=4)
        for group in groups:
            expect_group(*group, status="any")

    def expect_health(self, *hosts):
        expect_group(*hosts)
        for host in hosts:
            within(f"{host.name} is ready", host.is_ready)

        # Some warnings outlast their cause. One can also begin with a skip, as when that ends the search for an expired event.
        for _ in range(3):
            self.clock.skip(15 * MINUTE)
            if not hosts[0].complaints():
                return
            self.clock.skip(MINUTE, steps=4)

        self.clock.skip(15 * MINUTE)
        expect(f"the complaints of `status` at {hosts[0].name}", hosts[0].complaints, [])


class Host(Machine):
    """Its handlers record events, items and joins."""

    def __init__(self, world, name, number, flags, has_data):
        super().__init__(world.lab, name, f"eth0 lan 10.8.0.{number}/24")
        self.shell(f"ip link set eth0 address 02:00:00:00:00:{number:02x}")  # the kernel's ARP caches do not age with our clock
        self.world, self.number, self.network = world, number, self.inside

        self.file("key").touch(0o600)
        self.file("key").write_text(world.key)
        self.flags = ["--bind", f"10.8.0.{number}", "--http-addr", "127.0.0.1:7380", "--encrypt", f"@{self.file('key')}", *AGENT_FLAGS,
                      "--event-handler", f"user=echo $SERF_USER_EVENT >>{self.file('events')}",
                      "--event-handler", f"member-join=cut -f 1 >>{self.file('joins')}", *flags]
        if has_data:
            self.flags += ["--store", "--data-dir", str(self.data), "--items-dir", str(self.file("items")),
                           "--event-handler", f"item=cat $HEARSAY_ITEM_PATH >>{self.file('installed-')}$HEARSAY_ITEM_NAME"]

    def file(self, kind):
        return self.lab.work / f"{self.name}.{kind}"

    def recorded(self, kind):
        return self.file(kind).read_text().split() if self.file(kind).exists() else []

    def switch_on(self):
        self.inside = [*self.network, *self.world.clock.boot(self.number)]
        self.file("boot").write_text(f"{uuid.uuid4()}\n")
        mount = f'mount --bind {self.file("boot")} /proc/sys/kernel/random/boot_id && exec "$@"'

        self.process = self.spawn("unshare", "-m", "sh", "-c", mount, "-", PROGRAM, "agent", "--node", self.name, *self.flags)
        return self.await_start()

    def switch_off(self, how=signal.SIGTERM):
        self.stop(how)

        book = self.data / "addresses"
        if book.exists():  # the next agent reads from its date how long the host was off
            written_at = book.stat().st_mtime + self.world.clock.skipped_s
            os.utime(book, (written_at, written_at))

    def retire(self):
        self.run("leave")
        assert self.process.wait(PATIENCE_S) == 0, f"{self.name} crashed"
        self.unplug("eth0")

    def suspend(self):
        self.world.clock.suspend(self.number)
        within(f"{self.name} is asleep", lambda: self.world.clock.is_asleep(self.number))
        self.world.cut_off(self)

    def resume(self):
        self.world.connect(self)
        self.world.clock.resume(self.number)

    def fetch(self, path):
        with closing(http.client.HTTPConnection("127.0.0.1", 7380)) as connection:
            connection.sock = socket_beside(self.pid)
            connection.sock.settimeout(PATIENCE_S)
            connection.sock.connect(("127.0.0.1", 7380))

            connection.request("GET", path)
            answer = connection.getresponse()
            return answer.status, answer.read()

    def is_ready(self):
        return self.fetch("/readyz")[0] == 200

    def problems(self):
        return {problem["id"] for problem in json.loads(self.fetch("/v1/problems")[1])["problems"]} - BUSY_MACHINE

    def complaints(self):
        """Why `status` fails, apart from the pauses that a busy test machine causes."""
        status = self.ask("status")
        kinds = {line.split()[1] for line in status.stdout.splitlines() if line.startswith(("warning ", "critical "))}
        return [] if status.returncode == 0 or set() < kinds <= BUSY_MACHINE else (status.stdout + status.stderr).splitlines()

    def values(self):
        """None while the store is incomplete."""
        status, body = self.fetch("/v1/kv/app/?prefix")
        return {e["key"]: base64.b64decode(e["value"]).decode() for e in json.loads(body)["entries"]} if status == 200 else None

    def providers(self, service):
        return {line.split()[0] for line in self.ask("service", "list", service, "--healthy").stdout.splitlines()[1:]}

    def send_event(self, name, receivers):
        self.run("event", "--coalesce=false", name)
        for host in receivers:
            within(f"{host.name} handles {name}", lambda: name in host.recorded("events"))

    def send_item(self, name, content, *flags):
        (self.lab.work / name).write_text(f"{content}\n")
        self.run("send", "--ignore-failed", *flags, str(self.lab.work / name))


def expect_group(*hosts, status="alive"):
    for host in hosts:
        expect(f"the members at {host.name} with status {status}", lambda: set(host.members(status)), {each.name for each in hosts})
