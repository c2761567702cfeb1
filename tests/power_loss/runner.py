# SPDX-License-Identifier: MIT
"""Chooses trials and runs them side by side, each in a network of its own. tests/disk_errors and tests/call_errors use it too."""
from __future__ import annotations

import argparse
import collections
import multiprocessing
import os
import random
import re
import shlex
import shutil
import sys
import tempfile
from pathlib import Path
from typing import Any, Callable, Iterable, Iterator, NamedTuple

import disk
from hosts import Host
from own_host import contain, enter, mount
from stage import Stage


class Trial(NamedTuple):
    label: str
    function: Callable[..., Any]  # gets three hosts that are off, and the arguments
    arguments: tuple[Any, ...]
    is_in_every_sample: bool = False


# The workers inherit these.
OPTIONS = argparse.Namespace()
TRIALS: list[Trial] = []


def option_parser(description: str | None, jobs: int) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument('program', help='the path of hearsay')
    parser.add_argument('--seed', type=int, default=1)
    parser.add_argument('--sample', type=int, metavar='N', help='run only N random trials, and the essential ones')
    parser.add_argument('--only', default='', metavar='REGEXP', help='run only trials with such a label')
    parser.add_argument('--jobs', type=int, default=jobs)
    parser.add_argument('--keep', type=Path, metavar='FOLDER', help='save the disks and logs of failed trials')
    return parser


def chance_of(label: str) -> random.Random:
    """Depends only on the seed and the label, so that one more trial does not change which others are drawn."""
    return random.Random(f'{OPTIONS.seed} {label}')


def run_trial(trial: Trial) -> tuple[str | None, Any]:
    """Returns (failure, result)."""
    label, function, arguments, _ = trial
    enter()
    try:
        with Stage() as stage:
            hosts = [Host(OPTIONS.program, stage, number) for number in (1, 2, 3)]
            try:
                result = function(hosts, *arguments)
                stage.expect_no_crash()
            except AssertionError:
                if OPTIONS.keep:
                    keep_evidence(hosts, OPTIONS.keep / re.sub(r'\W+', '-', label))
                raise
        return None, result
    except AssertionError as failure:
        return f'{label}: {failure}', None


def keep_evidence(hosts: list[Host], folder: Path) -> None:
    for host in hosts:
        if host.has_booted:
            disk.write_image(folder / host.name, host.booted_from)
            for record in filter(Path.exists, (host.log, host.root.with_suffix('.calls'))):
                shutil.copy(record, folder)


def run_numbered_trial(number: int) -> tuple[int, tuple[str | None, Any]]:
    return number, run_trial(TRIALS[number])


def run_side_by_side(trials: Iterable[Trial]) -> Iterator[tuple[Trial, Any]]:
    """Prints the failures, and returns the other trials with their results."""
    TRIALS[:] = trials
    with multiprocessing.get_context('fork').Pool(OPTIONS.jobs) as pool:
        for number, (failure, result) in pool.imap_unordered(run_numbered_trial, range(len(TRIALS))):
            if failure:
                print('FAILED', failure, flush=True)
            else:
                yield TRIALS[number], result


def run_sample(trials: Iterable[Trial]) -> bool:
    """A trial may return notes, which are counted."""
    matching = sorted((trial for trial in trials if re.search(OPTIONS.only, trial.label)), key=lambda trial: chance_of(trial.label).random())
    sample = [trial for rank, trial in enumerate(matching) if rank < (OPTIONS.sample or len(matching)) or trial.is_in_every_sample]
    print(f'running {len(sample)} of {len(matching)} trials', flush=True)

    results = [result for _, result in run_side_by_side(sample)]
    for note, count in sorted(collections.Counter(note for result in results for note in result or ()).items()):
        print(f'{count:6} x {note}')
    print(f'{len(sample) - len(results)} of {len(sample)} trials failed')
    return len(results) == len(sample) > 0


def run_contained(succeeds: Callable[[], bool], *tries: str) -> None:
    """Gives a run its own namespaces and its own tmpfs. It is skipped if the system refuses them, or one of these shell commands."""
    enter(*tries, needs_root=False)
    contain()
    with Stage() as outer:
        tempfile.tempdir = os.path.realpath(mount(outer, outer.work, '-t', 'tmpfs', 'none'))
        if not succeeds():
            sys.exit(f'Run it again with: {shlex.join(sys.argv)} --keep failed-trials')
