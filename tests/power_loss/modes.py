# SPDX-License-Identifier: MIT
"""Each mode lists its trials. README.md explains them."""
from __future__ import annotations

import errno
import random
from argparse import Namespace
from typing import Iterable, Iterator

import disk
from disk import Entry, Image
from failing_disk import Fault
from hosts import Host
from preload import library
from recording import Operation
from runner import Trial
from trials import Recording, boot_alone, boot_damaged, boot_together, cut_repeatedly, fail_calls, orphaned_names
from workload import NEVER, allowed

WITHOUT_CHECKSUM = ('data/services.json', 'data/services.journal', 'data/runtime-tags.json')


def crash_states(operations: list[Operation], chance: random.Random) -> Iterable[tuple[str, float, Image]]:
    """Returns all different (label, moment, image). The moment is the latest at which the image is possible, since most is promised by then."""
    model_disk, latest = disk.Disk(), {}
    known: dict[Entry, Entry] = {}  # images share their contents, to save memory
    for index, operation in enumerate(operations):
        model_disk.apply(operation)
        moment = operations[index + 1].time if index + 1 < len(operations) else NEVER
        for model in disk.MODELS:
            image = {path: known.setdefault(entry, entry) for path, entry in model_disk.image(model, chance).items()}
            latest[hash(tuple(image.items()))] = f'{model} after #{index} {operation}', moment, image
    return latest.values()


def alone(recorded: Recording, options: Namespace, chance: random.Random) -> Iterator[Trial]:
    requests, operations = recorded
    for request in requests:  # a missing fsync shows best right after a confirmation
        image = disk.replay(operations[0], until=request.confirmed).image('synced')
        label = f'n1 synced after the confirmation of {", ".join(request.changes)}'
        yield Trial(label, boot_alone, (0, image, allowed(requests, request.confirmed + 1e-6)), is_in_every_sample=True)

    for number in (0, 1):
        for label, moment, image in crash_states(operations[number], chance):
            values = allowed(requests, moment, only_everywhere=number > 0)
            yield Trial(f'n{number + 1} {label}', boot_alone, (number, image, values), is_in_every_sample=bool(orphaned_names(image)))


def together(recorded: Recording, options: Namespace, chance: random.Random) -> Iterator[Trial]:
    requests, operations = recorded

    def trial(hosts: list[Host], moment: float, models: list[str], seed: float) -> None:
        images = [disk.replay(own, until=moment).image(model, random.Random(seed)) for own, model in zip(operations, models)]
        boot_together(hosts, images, allowed(requests, moment))

    for index, operation in enumerate(operations[0]):
        for models in ([chance.choice(disk.MODELS), 'cache', 'cache'], chance.choices(disk.MODELS, k=3)):
            yield Trial(f'{"/".join(models)} after #{index} {operation}', trial, (operation.time, models, chance.random()))


def live(recorded: Recording, options: Namespace, chance: random.Random) -> Iterator[Trial]:
    for seed in range(options.seed, options.seed + (options.sample or 8)):
        yield Trial(f'seed {seed}', cut_repeatedly, (seed,))


def errors(recorded: Recording, options: Namespace, chance: random.Random) -> Iterator[Trial]:
    library('failing_disk')
    _, operations = recorded
    for number in (0, 1):
        for first in range(1, 1 + sum(operation.kind in ('write', 'sync', 'rename') for operation in operations[number])):
            error, count = chance.choice((errno.EIO, errno.ENOSPC)), chance.choice((1, 1, 10, 1000000))
            label = f'n{number + 1} {errno.errorcode[error]} for {count} calls from #{first}'
            yield Trial(label, fail_calls, (number, Fault('@(write|sync|rename) *', first, error, count), options.seed))


def damaged_contents(content: bytes, chance: random.Random) -> Iterator[tuple[str, bytes | None]]:
    yield 'missing', None
    if content:
        yield 'empty', b''
        yield 'zeros', bytes(len(content))
        for at in chance.choices(range(len(content)), k=2):
            yield f'cut at {at}', content[:at]
        for at in chance.choices([at for at, byte in enumerate(content) if byte], k=6):
            bit = chance.randrange(8)
            yield f'bit {bit} of byte {at}', content[:at] + bytes([content[at] ^ 1 << bit]) + content[at + 1:]


def damage(recorded: Recording, options: Namespace, chance: random.Random) -> Iterator[Trial]:
    requests, operations = recorded
    stopped, *others = (disk.replay(own).image('cache') for own in operations)
    killed = disk.replay(operations[0], until=requests[-1].confirmed).image('cache')
    values = allowed(requests)
    for request in requests:  # only n1 knows its services and tags, so it may lose them; it must not invent any
        for fact, value in request.changes.items():
            if fact.startswith(('service/', 'maintenance/', 'tag/')):
                values[fact] |= {None, value}

    files = [('killed', killed, path) for path in disk.contents(killed)] + [('stopped', stopped, 'data/store.db')] * 5
    for ending, image, path in files:
        for label, damaged in damaged_contents(disk.contents(image)[path], chance):
            if label.startswith('bit') and path in WITHOUT_CHECKSUM:
                continue
            if damaged is None:
                changed = {other: entry for other, entry in image.items() if other != path}
            else:
                changed = {other: (entry[0], damaged) if entry and entry is image[path] else entry for other, entry in image.items()}
            yield Trial(f'{ending}, {path}: {label}', boot_damaged, ([changed, *others], values))

    # A snapshot has all files from one moment, and rsync each from its own.
    joined = sum(operation.time < requests[1].confirmed for operation in operations[0])  # an older disk has another cluster's id
    for index in range(joined, len(operations[0]), 15):
        moments = [disk.replay(operations[0][:index + step]).image('cache') for step in (0, 10, 40, 150)]
        mixed = {path: chance.choice(moments).get(path, entry) for path, entry in moments[0].items()}
        for label, old in (('snapshot', moments[0]), ('rsync copy', mixed)):
            unlinked = {path: entry and (path, entry[1]) for path, entry in old.items()}
            yield Trial(f'{label} from #{index}', boot_damaged, ([unlinked, *others], values))
