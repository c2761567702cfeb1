#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Starts real agents on the states that a power loss, an I/O error or damage may leave. README.md explains the modes."""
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
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(1, f'{sys.path[0]}/../lib')
import disk
from hosts import Host
from modes import Trial, alone, damage, errors, live, together
from own_host import contain, enter, mount
from stage import Stage
from trials import record_workload

MODES = {mode.__name__: mode for mode in (alone, together, live, errors, damage)}

# The workers inherit these.
OPTIONS = argparse.Namespace()
TRIALS: list[Trial] = []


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
            shutil.copy(host.log, folder)


def run_numbered_trial(number: int) -> tuple[str | None, Any]:
    return run_trial(TRIALS[number])


def read_options() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('program', help='the path of hearsay')
    parser.add_argument('mode', choices=MODES)
    parser.add_argument('--seed', type=int, default=1)
    parser.add_argument('--sample', type=int, metavar='N', help='run only N random trials, and the essential ones')
    parser.add_argument('--only', default='', metavar='REGEXP', help='run only trials with such a label')
    parser.add_argument('--pause', type=float, default=2.5, metavar='SECONDS', help='in the workload; 60 includes a checkpoint of the store')
    parser.add_argument('--jobs', type=int, default=4)
    parser.add_argument('--keep', type=Path, metavar='FOLDER', help='save the disks and logs of failed trials')
    parser.parse_args(namespace=OPTIONS)


def run_mode() -> bool:
    failure, recorded = run_trial(Trial('the recording', record_workload, (OPTIONS.seed, OPTIONS.pause)))
    if failure:
        print('FAILED', failure)
        return False

    chance = random.Random(OPTIONS.seed)
    matching = [trial for trial in MODES[OPTIONS.mode](recorded, OPTIONS, chance) if re.search(OPTIONS.only, trial.label)]
    sample = set(chance.sample(range(len(matching)), min(len(matching), OPTIONS.sample or len(matching))))
    TRIALS.extend(trial for number, trial in enumerate(matching) if number in sample or trial.is_in_every_sample)
    print(f'running {len(TRIALS)} of {len(matching)} trials', flush=True)

    failures, notes = 0, collections.Counter[str]()
    with multiprocessing.get_context('fork').Pool(OPTIONS.jobs) as pool:
        for failure, result in pool.imap_unordered(run_numbered_trial, range(len(TRIALS))):
            notes.update(result or ())
            if failure:
                failures += 1
                print('FAILED', failure, flush=True)

    for note, count in sorted(notes.items()):
        print(f'{count:6} x {note}')
    print(f'{failures} of {len(TRIALS)} trials failed')
    return failures == 0 and len(TRIALS) > 0


if __name__ == '__main__':
    read_options()
    enter('unshare --time strace true', needs_root=False)
    contain()
    with Stage() as outer:
        tempfile.tempdir = os.path.realpath(mount(outer, outer.work, '-t', 'tmpfs', 'none'))
        if not run_mode():
            sys.exit(f'Run it again with: {shlex.join(sys.argv)} --keep failed-trials')
