#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Real agents live through a year with the default retentions, and so cross every point at which they forget something. After each absence
# all must agree again, as doc/guarantees.md promises. Stories that end with a cluster apart run beside the year.
import signal
import sys
import time

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from aging import World, expect, expect_group, new_key
from aged_clock import DAY, HOUR, MINUTE
from lab import PATIENCE_S, play, throughout, within

SEEDS = (1, 2, 3)


class Company(World):
    """A cluster, and what its hosts should have."""

    def __init__(self, lab):
        super().__init__(lab)
        self.servers = [self.host(f"server{number}", number, seeds=SEEDS) for number in SEEDS]
        self.branch = [self.host(f"branch{number}", number, seeds=SEEDS) for number in (4, 5)]
        self.laptop = self.host("laptop", 6, seeds=SEEDS)
        self.kiosk = self.host("kiosk", 7, "--join", "10.8.0.1")
        self.spare = self.host("spare", 8, seeds=SEEDS)

        self.values, self.expiries, self.services, self.release = {}, {}, {}, 0

    @property
    def hosts(self):
        """All but the spare, which is off for the whole year."""
        return [*self.servers, *self.branch, self.laptop, self.kiosk]

    def put(self, host, key, value, copies=1, days=0):
        host.run("kv", "put", f"--copies={copies}", *([f"--ttl={24 * days}h"] if days else []), f"app/{key}", value)
        self.values[f"app/{key}"] = value
        if days:
            self.expiries[f"app/{key}"] = self.clock.skipped_s + days * DAY

    def delete(self, host, key):
        host.run("kv", "delete", f"app/{key}")
        del self.values[f"app/{key}"]

    def register(self, host, service):
        host.run("service", "register", service, "--port", "80")
        self.services.setdefault(service, set()).add(host.name)

    def deregister(self, host, service):
        host.run("service", "deregister", service)
        self.services[service].remove(host.name)

    def work(self):
        """The servers change keys, services and items, and send an event."""
        expect_contact(*self.servers)
        self.release += 1
        number, server = self.release, self.servers[self.release % 3]

        self.put(server, "release", str(number), copies=3)
        self.put(server, f"notes/{number}", "kept")
        self.put(server, f"lease/{number}", "brief", days=2)
        self.delete(server, f"old/{number}")

        for host in self.servers:
            if host.name in self.services.get("canary", ()):
                self.deregister(host, "canary")
        self.register(server, "canary")

        server.send_item("app.conf", number, "--keep")
        server.send_item(f"build-{number}.tar", number)
        server.send_event(f"deploy-{number}", self.servers)

    def expect_agreement(self, *guests):
        hosts = [*self.hosts, *guests]
        expect_group(*hosts)

        values = {key: value for key, value in self.values.items() if self.expiries.get(key, float("inf")) > self.clock.skipped_s}
        for host in hosts:
            expect(f"the store of {host.name}", host.values, values)
            for service, providers in self.services.items():
                expect(f"{service} at {host.name}", lambda: host.providers(service), providers & {each.name for each in hosts})
            expect(f"app.conf at {host.name}", lambda: host.recorded("installed-app.conf")[-1:], [str(self.release)])
            within(f"{host.name} is ready", host.is_ready)

        expect_contact(*hosts)
        hosts[-1].send_event(f"hello-{self.release}", hosts)
        for host in hosts:
            expect_no_step_back(host)


def expect_contact(*hosts):
    """`keys list` is a query that each living member must answer."""
    within("all answer a query", lambda: f"[{len(hosts[0].members())}/" in hosts[0].ask("keys", "list").stdout)


def expect_no_step_back(host):
    events = host.recorded("events")
    assert len(set(events)) == len(events), f"{host.name} has handled an event twice: {events}"

    deploys = [event.removeprefix("deploy-") for event in events if event.startswith("deploy-")]
    for versions in deploys, host.recorded("installed-app.conf"), host.recorded("installed-motd"):
        assert versions == sorted(set(versions), key=int), f"{host.name} went back to an older version: {versions}"


def expect_lasting(what, is_so):
    """An agent looks for problems every three seconds at most."""
    within(what, is_so)
    throughout(4, what, is_so)


# ---- the year ----

def the_first_day(c):
    c.expect_health(*c.hosts, c.spare)
    for number in range(20):
        c.put(c.spare, f"old/{number}", "from the first day", copies=8)
    c.put(c.spare, "licence", "valid", days=200)
    for host in *c.hosts, c.spare:
        c.register(host, "ssh")

    c.spare.send_item("motd", 1, "--keep")
    c.work()
    c.expect_agreement(c.spare)

    c.cut_off(c.spare)
    c.spare.run("kv", "put", "app/unshared", "only on the spare")
    c.spare.switch_off(signal.SIGKILL)


def almost_an_hour(c):
    c.branch[0].switch_off()
    c.cut_off(c.branch[1])
    c.laptop.suspend()
    c.await_verdicts([*c.servers, c.kiosk])
    c.work()
    c.clock.skip(45 * MINUTE)

    c.branch[0].switch_on()
    c.connect(c.branch[1])
    c.laptop.resume()
    c.expect_agreement()
    for host in c.hosts:
        within(f"{host.name} catches up on events", lambda: f"deploy-{c.release}" in host.recorded("events"))
    c.servers[0].send_item("motd", 2)  # it expires, while the spare keeps version 1


def a_week(c):
    leaver, victim = c.host("leaver", 9, seeds=SEEDS), c.host("victim", 10, seeds=SEEDS)
    within("all have handled the joins", lambda: all({leaver.name, victim.name} <= set(host.recorded("joins")) for host in c.hosts))
    c.laptop.suspend()
    c.cut_off(*c.branch)
    c.cut_off(c.kiosk)
    victim.switch_off(signal.SIGKILL)

    c.await_verdicts([*c.servers, leaver])
    leaver.retire()
    c.servers[0].run("force-leave", "--prune", victim.name)
    c.work()
    c.put(c.branch[0], "sales", "from the branch", copies=2)
    c.delete(c.branch[1], "old/19")

    c.forget_the_absent(c.servers, c.branch, [c.kiosk])
    c.clock.skip(3 * DAY, steps=3)
    expect_lasting("the outage still shows", lambda: not c.kiosk.is_ready() and all(host.problems() for host in c.branch))
    within("both sites still serve", lambda: all(host.is_ready() for host in (*c.servers, *c.branch)))

    for host in c.hosts:
        host.file("joins").write_text("")
    c.laptop.resume()
    c.connect(*c.branch, c.kiosk)
    c.expect_agreement()
    c.expect_health(*c.hosts)
    for host in c.hosts:
        assert not {leaver.name, victim.name} & {*host.recorded("joins"), *host.members("failed")}, f"{host.name} revived a member"
    for host in *c.branch, c.kiosk, c.laptop:
        assert f"deploy-{c.release}" not in host.recorded("events"), f"{host.name} ran last week's event"


def two_rotations_and_the_holidays(c):
    c.work()
    for _ in range(2):  # the key files stay one rotation behind
        for host in c.hosts:
            host.file("key").write_text(c.key)
        c.clock.skip(30 * DAY, steps=2)
        c.key = new_key()
        expect_group(*c.hosts)
        c.servers[0].run("keys", "rotate", c.key)
    c.servers[0].file("key").write_text(c.key)

    c.laptop.switch_off()
    running = [host for host in c.hosts if host is not c.laptop]
    expect_group(*running)
    c.servers[0].send_event("poweroff", running)
    for host in running:
        host.switch_off()
    c.clock.skip(14 * DAY)

    for host in c.hosts:
        host.switch_on()
    c.expect_agreement()
    c.servers[0].send_event("good-morning", c.hosts)
    assert "poweroff" not in c.laptop.recorded("events")


def three_months_in_which_all_seeds_are_replaced(c):
    c.laptop.suspend()
    c.cut_off(*c.branch)
    c.forget_the_absent([*c.servers, c.kiosk], c.branch)
    c.put(c.branch[0], "sales", "from the branch again", copies=2)
    c.deregister(c.branch[1], "ssh")

    for place, number in enumerate(SEEDS):
        c.servers[place].retire()
        c.servers[place] = c.host(f"newer{number}", number, seeds=SEEDS)
        c.expect_health(*c.servers, c.kiosk)
        c.work()
        c.clock.skip(30 * DAY, steps=2)

    c.laptop.resume()
    c.connect(*c.branch)
    c.expect_agreement()
    expect_group(*c.hosts, status="any")


def the_spare_returns(c):
    c.work()
    c.clock.skip(366 * DAY - c.clock.skipped_s, steps=5)

    c.spare.file("key").write_text(c.key)
    c.connect(c.spare)
    c.spare.switch_on()
    c.values["app/unshared"] = "only on the spare"
    c.expect_agreement(c.spare)
    assert [event for event in c.spare.recorded("events") if event.startswith("deploy-")] == ["deploy-1"]

    within("the spare reports the items that expired without it", lambda: "item-missing" in c.spare.problems())
    assert not any(server.recorded("installed-motd") for server in c.servers), "a new host has installed a replaced version"
    c.servers[0].send_item("motd", 3)
    for number in range(2, c.release + 1):
        c.servers[0].run("items", "withdraw", f"build-{number}.tar")
    c.expect_health(*c.hosts, c.spare)


def a_year(lab):
    company, began = Company(lab), time.monotonic()
    for chapter in (the_first_day, almost_an_hour, a_week, two_rotations_and_the_holidays, three_months_in_which_all_seeds_are_replaced,
                    the_spare_returns):
        print(f"day {company.clock.skipped_s // DAY}, after {time.monotonic() - began:.0f} s: {chapter.__name__}", flush=True)
        chapter(company)


# ---- shorter stories ----

def small_cluster(lab, count, **settings):
    """The first host is the only seed."""
    world = World(lab)
    hosts = [world.host(f"n{number}", number, seeds=[1], **settings) for number in range(1, count + 1)]
    world.expect_health(*hosts)
    return world, hosts


def force_leave_ends_an_outage_after_the_reap(lab):
    world, (seed, loner, *site) = small_cluster(lab, 4)
    world.cut_off(loner)
    world.cut_off(*site)
    world.forget_the_absent([seed], [loner], site)
    expect_lasting("the outage still shows", lambda: not loner.is_ready() and all(host.problems() for host in site))
    world.expect_health(seed)  # it has no seed but itself

    for group in [loner], site:
        group[0].run("force-leave", seed.name)
        world.expect_health(*group)


def a_seed_that_has_left_is_not_missed(lab):
    world, (seed, loner, *site) = small_cluster(lab, 5)
    seed.retire()
    for host in loner, *site:
        within(f"{host.name} hears the goodbye", lambda: seed.name in host.members("left"))

    world.cut_off(loner)
    world.forget_the_absent([loner], site)
    world.clock.skip(60 * DAY, steps=2)
    expect_lasting("nobody complains", lambda: all(host.is_ready() and not host.problems() for host in (loner, *site)))


def a_lost_host_refuses_a_foreign_cluster_at_its_seed(lab):
    world, (*others, loner) = small_cluster(lab, 4)
    loner.run("kv", "put", "--copies=4", "app/owner", "ours")
    world.cut_off(loner)
    world.forget_the_absent(others, [loner])

    world.cut_off(*others)
    strangers = [world.host(f"stranger{number}", number, seeds=[1]) for number in (1, 2)]
    world.expect_health(*strangers)
    strangers[0].run("kv", "put", "app/owner", "theirs")
    world.connect(loner)
    world.clock.skip(MINUTE, steps=2)  # to its next round of joins
    within("it meets the strangers", lambda: loner.logged("another cluster"))
    expect_lasting("it stays out", lambda: not loner.is_ready() and loner.name not in strangers[0].members("any"))

    world.cut_off(*strangers)
    world.connect(*others)
    world.expect_health(loner, *others)
    assert loner.values() == {"app/owner": "ours"}


def a_host_that_wakes_without_its_seed_is_unready_until_force_leave(lab):
    world, (seed, other, laptop) = small_cluster(lab, 3)  # the woken half of a pair would be ready
    laptop.run("kv", "put", "--copies=3", "app/owner", "ours")
    laptop.suspend()
    seed.switch_off()
    other.switch_off()
    world.clock.skip(7 * DAY)

    laptop.resume()
    expect_lasting("it waits for its seed", lambda: "seed-lost" in laptop.problems() and not laptop.is_ready())
    laptop.run("force-leave", seed.name)
    world.expect_health(laptop)
    assert laptop.values() == {"app/owner": "ours"}


def an_eviction_outlasts_a_suspension(lab):
    world, (*others, evicted) = small_cluster(lab, 3)
    others[0].run("evict", evicted.name)
    within("it knows of its eviction", lambda: "evicted" in evicted.problems())
    evicted.suspend()
    world.forget_the_absent(others)

    evicted.resume()
    world.clock.skip(HOUR, steps=4)
    throughout(10, "it stays out", lambda: "evicted" in evicted.problems() and evicted.name not in others[0].members())


def a_returning_sender_replays_no_event(lab):
    world, workers = small_cluster(lab, 2, has_data=False)
    sender = world.host("sender", 3, seeds=[1])
    world.expect_health(*workers, sender)
    sender.send_event("deploy-1", [*workers, sender])
    for host in sender, *workers:
        host.switch_off()
    world.clock.skip(6 * DAY)

    world.expect_health(*(worker.switch_on() for worker in workers))
    workers[0].send_event("deploy-2", workers)
    world.clock.skip(DAY)

    expect_group(*workers, sender.switch_on())
    sender.send_event("hello", workers)
    for worker in workers:
        assert worker.recorded("events") == ["deploy-1", "deploy-2", "hello"], worker.recorded("events")


def a_queued_event_is_missed_after_a_year(lab):
    world, gate, jobs = World(lab), lab.work / "gate", lab.work / "n1.jobs"
    host = world.host("n1", 1, "--event-handler", f"user=echo $SERF_USER_EVENT >>{jobs}; until [ -e {gate} ]; do sleep 0.2; done")
    lab.callback(gate.touch)
    for name in "running", "queued":
        host.run("event", "--coalesce=false", name)
    expect("the jobs", lambda: host.recorded("jobs"), ["running"])

    host.switch_off()
    gate.touch()
    world.clock.skip(366 * DAY)
    assert host.recorded("jobs") == ["running"]

    host.switch_on()
    within("it reports the queued event", lambda: host.logged("events were missed: numbers 2 to 2"))
    host.run("event", "next")
    expect("the jobs", lambda: host.recorded("jobs"), ["running", "next"])


def a_leave_during_a_rejoin_arrives_or_says_that_it_did_not(lab):
    world, (seed, near, far) = small_cluster(lab, 3)
    for host in near, far:
        host.switch_off()
    expect_group(seed)
    world.clock.skip(12 * HOUR)

    near.switch_on().retire()
    within("the seed hears the goodbye", lambda: near.name in seed.members("left"))

    world.cut_off(far)
    leave = far.switch_on().ask("leave")
    assert leave.returncode == 0 and "told" in leave.stdout + leave.stderr, leave
    assert far.process.wait(PATIENCE_S) == 0


play([a_year, force_leave_ends_an_outage_after_the_reap, a_seed_that_has_left_is_not_missed, a_lost_host_refuses_a_foreign_cluster_at_its_seed,
      an_eviction_outlasts_a_suspension, a_returning_sender_replays_no_event, a_queued_event_is_missed_after_a_year,
      a_leave_during_a_rejoin_arrives_or_says_that_it_did_not, a_host_that_wakes_without_its_seed_is_unready_until_force_leave])
