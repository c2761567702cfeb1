# SPDX-License-Identifier: MIT
"""The trials. Each starts real agents on some disks, and raises Failure if they break a promise."""
import random
import re
import threading
import time

import disk
import recording
from disk import Image
from failing_disk import FailingDisk, Fault
from hosts import Failure, Host
from recording import Operation
from stage import freeze, soon
from workload import NEVER, Request, User, Values, allowed, violations

SETTLE_SECONDS = 30
Recording = tuple[list[Request], list[list[Operation]]]  # the operations of each host


# ---- checks ----

def orphaned_names(image: Image) -> list[str]:
    """An agent would take such an item for a user's file, and never replace it."""
    known = [image.get(path.removesuffix('.manifest') + '.data') for path in image if path.endswith('.manifest')]
    return [path for path, entry in image.items() if re.match('items/[^.]', path) and entry not in known]


def await_facts(hosts: list[Host], values: Values, seconds: float = SETTLE_SECONDS) -> None:
    def complaints() -> list[str]:
        seen = [host.facts() for host in hosts]
        found = [f'at {host.name}, {text}' for host, facts in zip(hosts, seen) for text in violations(facts, values)]
        disputed = {fact for facts in seen for fact, _ in facts.items() ^ seen[0].items()} - {'key'}  # a rotation may stay half done
        return found or [f'the agents disagree about {fact}' for fact in sorted(disputed)]

    if not soon(lambda: not complaints(), seconds):
        raise Failure('; '.join(complaints()))


def await_cluster(hosts: list[Host]) -> None:
    for host in hosts:
        host.await_start()
    if not soon(lambda: all(host.is_ready() for host in hosts), SETTLE_SECONDS):
        raise Failure('no cluster: ' + ', '.join(f'{host.name} sees {len(host.members())}, {host.http("GET", "/readyz")}' for host in hosts))


def check_cluster(hosts: list[Host], values: Values) -> None:
    """The agents meet, pass on new events and writes, and agree on allowed values."""
    await_cluster(hosts)
    for host in hosts:
        name = f'probe-{time.time_ns()}'
        host.run('event', '--coalesce=false', name)
        if not soon(lambda: all(other.runs_of('event ' + name) for other in hosts), SETTLE_SECONDS):
            raise Failure(f'a new event of {host.name} does not reach all')
    if not soon(lambda: hosts[0].http('DELETE', '/v1/kv/probe?copies=3')[0] == 200, SETTLE_SECONDS):
        raise Failure('a new write does not reach all')
    await_facts(hosts, values)


# ---- trials: each gets three hosts that are off, and may return notes about what the manual allows ----

def record_workload(hosts: list[Host], seed: float, pause: float) -> Recording:
    for host in hosts:
        host.boot({}, records=True)
    await_cluster(hosts)
    user = User(hosts[0], random.Random(seed), timeout='25s')
    user.do_everything(pause)
    time.sleep(4)  # the recording also covers the files that agents write with a delay
    await_facts(hosts, allowed(user.requests))
    for host in hosts:  # the power may also fail during an orderly stop
        host.process.terminate()
    for host in hosts:
        host.process.wait()

    for request in user.requests:
        if request.confirmed == NEVER:
            raise Failure(f'the request about {", ".join(request.changes)} has failed')
    return user.requests, [host.operations() for host in hosts]


def boot_alone(hosts: list[Host], number: int, image: Image, values: Values) -> None:
    if orphans := orphaned_names(image):
        raise Failure(f'{orphans[0]} has no manifest')

    hosts[number].boot(image)
    hosts[number].await_start()
    time.sleep(0.3)  # the agent reviews its services and items after its start
    await_facts([hosts[number]], values, 15)


def boot_together(hosts: list[Host], images: list[Image], values: Values) -> None:
    for host, image in zip(hosts, images):
        host.boot(image)
    check_cluster(hosts, values)


def boot_damaged(hosts: list[Host], images: list[Image], values: Values) -> list[str]:
    """n1 may refuse a damaged store, but the remedy that it names must work."""
    notes = []
    for host in hosts:  # the manual tells operators to update the key after a rotation
        host.given_key, = map(str, values['key'])
    hosts[0].boot(images[0])
    try:
        hosts[0].await_start()
    except Failure as failure:
        if not re.search('store.db.*move th.* away', str(failure)):
            raise
        notes.append('n1 refused its store, and the remedy worked')
        hosts[0].boot({path: entry for path, entry in disk.read_image(hosts[0].root).items() if 'store.db' not in path})

    for host, image in zip(hosts[1:], images[1:]):
        host.boot(image)
    check_cluster(hosts, values)
    time.sleep(2)
    await_facts(hosts, values, 15)
    return notes


def fail_calls(hosts: list[Host], number: int, fault: Fault, seed: float) -> list[str]:
    """One disk fails for a while. The cluster must heal without a restart, and then survive a power loss."""
    victim, user = hosts[number], User(hosts[0], random.Random(seed))
    failing = FailingDisk(victim.root)
    for host in hosts:
        host.boot({}, True, failing.variables(fault) if host is victim else ())
    try:
        victim.await_start()
    except Failure:
        if victim.process.returncode != 1:
            raise
        victim.boot(disk.read_image(victim.root), True)  # as a supervisor would
    soon(lambda: all(host.is_ready() for host in hosts), 10)
    user.do_everything()
    failing.repair()

    first_fault = next((f'{call.kind} {call.file}' for call in failing.calls() if call.has_failed), 'nothing')
    try:
        check_cluster(hosts, allowed(user.requests))
        boot_together(hosts, cut_power(hosts, 'synced', random.Random(seed)), allowed(user.requests))
    except Failure as failure:
        raise Failure(f'after a failed {first_fault}: {failure}') from None
    return ['the first failure hit ' + first_fault]


def cut_power(hosts: list[Host], model: str, chance: random.Random) -> list[Image]:
    freeze(*(host.process.pid for host in hosts if host.process.poll() is None))  # all at the same instant
    for host in hosts:
        host.kill()
    return [disk.replay(recording.read(host.trace, host.root), host.booted_from).image(model, chance) for host in hosts]


def cut_repeatedly(hosts: list[Host], seed: float) -> list[str]:
    """Some hosts lose power in the middle of random work, and perhaps again while they recover. The others keep running."""
    chance = random.Random(seed)
    user, notes = User(hosts[0], random.Random(seed)), []
    for host in hosts:
        host.boot({}, records=True)
    await_cluster(hosts)

    def work(is_cut: threading.Event) -> None:
        for _ in range(60):
            if not is_cut.is_set():
                user.do_something()

    for _ in range(5):
        is_cut = threading.Event()
        worker = threading.Thread(target=work, args=(is_cut,))
        worker.start()
        time.sleep(chance.uniform(0.2, 2))
        is_cut.set()
        victims = chance.sample(hosts, chance.choice((1, 1, 2, 3)))
        for _ in range(chance.choice((1, 2))):
            for host, image in zip(victims, cut_power(victims, chance.choice(disk.MODELS), chance)):
                host.trace.unlink()
                host.boot(image, records=True)
            notes.append('a power loss')
            soon(lambda: all(host.trace.exists() for host in victims), 10)
            time.sleep(chance.uniform(0.05, 0.5))
        worker.join()
        check_cluster(hosts, allowed(user.requests))

    runs = [host.runs_of('event ' + name) for host in hosts for name in user.events]
    return notes + ['a confirmed event ran ' + ('never', 'once', 'twice', 'more than twice')[min(count, 3)] for count in runs]
