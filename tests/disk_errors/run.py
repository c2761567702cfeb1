#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Fails each file operation of a real agent in turn, and checks what is left after a restart. README.md explains the trials."""
import collections
import errno
import itertools
import os
import re
import sys
from typing import Iterator

sys.dont_write_bytecode = True
sys.path[1:1] = f'{sys.path[0]}/../lib', f'{sys.path[0]}/../power_loss'
from failing_disk import Call, Fault
from preload import library
from runner import OPTIONS, Trial, chance_of, option_parser, run_contained, run_sample, run_side_by_side
from trial import ENDINGS, Prepared, fail_call, list_calls, prepare
from workloads import WORKLOADS

TAKING_ROOM = 'write', 'sync', 'allocate', 'create', 'rename', 'link', 'mkdir'

# Every sample has these trials, each of which once found a fault.
ESSENTIAL = [
    'key-changes create data/keyring.json.new 3 ENOSPC lasting repeat-kill',
    'first-start create data/keyring.seed.new 1 ENOSPC once repair-kill',
    'start read data/keyring.json 1 EIO once term',
    'start read data/runtime-tags.json 1 EIO once term',
    'start stat items/.hearsay/ID.manifest 1 EIO once term',
    'evicted-items read items/.hearsay/remembered 1 EIO once term',
    'members read data/cluster 1 EIO once term',
]


def read_options() -> None:
    parser = option_parser(__doc__, jobs=16)  # trials mostly wait
    parser.add_argument('workloads', nargs='*', metavar='WORKLOAD', help='any of ' + ', '.join(WORKLOADS))
    parser.add_argument('--per-site', type=int, default=40, metavar='N', help='try at most N calls of one kind on one file')
    parser.add_argument('--variants', type=int, default=2, metavar='N', help='try N combinations of error, mode and ending for each call')
    parser.add_argument('--light', action='store_true', help='leave out the workloads that write many megabytes')
    parser.parse_intermixed_args(namespace=OPTIONS)

    for name in set(OPTIONS.workloads) - set(WORKLOADS):
        parser.error(f'there is no workload {name}')


def variants(prepared: Prepared, name: str, kind: str, file: str, number: int) -> Iterator[Trial]:
    errors = (errno.EIO, errno.ENOSPC, errno.EDQUOT) if kind in TAKING_ROOM else (errno.EIO,)
    modes = ('once', 'lasting', 'short-once', 'short-lasting') if kind == 'write' else ('once', 'lasting')
    for error, mode, ending in itertools.product(errors, modes, ENDINGS):
        label = f'{name} {kind} {file} {number} {errno.errorcode[error]} {mode} {ending}'
        fault = Fault(f'{kind} {file}', number, error, lasts=mode.endswith('lasting'), is_short=mode.startswith('short'))
        yield Trial(label, fail_call, (prepared, label, fault, ending, label in ESSENTIAL), label in ESSENTIAL)


def trials_of(name: str, prepared: Prepared, calls: list[Call]) -> Iterator[Trial]:
    """The limit per site keeps the thousands of writes to the store from crowding out the rare calls."""
    counts = collections.Counter((kind, file) for kind, file, _ in calls if re.search(prepared.workload.files, file))
    for (kind, file), count in counts.items():
        numbers = sorted(range(1, count + 1), key=lambda number: chance_of(f'{name} {kind} {file} {number}').random())
        choices = ([trial for trial in variants(prepared, name, kind, file, number) if re.search(OPTIONS.only, trial.label)] for number in numbers)
        for trials in itertools.islice(filter(None, choices), OPTIONS.per_site):
            chance_of(trials[0].label).shuffle(trials)
            yield from (trial for rank, trial in enumerate(trials) if rank < OPTIONS.variants or trial.is_in_every_sample)


def run_workloads() -> bool:
    os.umask(0o077)  # the agent warns of a keyring that others can read
    library('failing_disk')
    names = [name for name in OPTIONS.workloads or WORKLOADS if not (OPTIONS.light and WORKLOADS[name].is_heavy)]

    preparations = run_side_by_side(Trial(name, prepare, (WORKLOADS[name],)) for name in names)
    prepared = {trial.label: result for trial, result in preparations}
    first_runs = run_side_by_side(Trial(name, list_calls, (prepared[name], name)) for name in prepared)
    calls = {trial.label: result for trial, result in first_runs}
    if len(calls) < len(names):
        return False

    trials = [trial for name in names for trial in trials_of(name, prepared[name], calls[name])]
    wanted = {label for label in ESSENTIAL if label.split()[0] in names and re.search(OPTIONS.only, label)}
    missing = wanted - {trial.label for trial in trials}
    for label in missing:
        print(f'FAILED {label}: the agent no longer makes this call, so correct ESSENTIAL in run.py')
    return run_sample(trials) and not missing


if __name__ == '__main__':
    read_options()
    run_contained(run_workloads)
