#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Starts real agents on the states that a power loss, an I/O error or damage may leave. README.md explains the modes."""
import argparse
import collections
import ctypes
import multiprocessing
import os
import random
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
import disk
from hosts import Failure, Host
from modes import Trial, alone, damage, errors, live, together
from trials import record_workload

CLONE_NEWNET = 0x40000000
SKIPPED = 77
MODES = {mode.__name__: mode for mode in (alone, together, live, errors, damage)}

# The workers inherit these.
OPTIONS = argparse.Namespace()
TRIALS: list[Trial] = []


def run_trial(trial: Trial) -> tuple[str | None, Any]:
    """Returns (failure, result)."""
    label, function, arguments, _ = trial
    if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
        raise OSError('no network namespace')
    subprocess.run(['ip', 'link', 'set', 'lo', 'up'], check=True)

    folder = Path(tempfile.mkdtemp())
    hosts = [Host(OPTIONS.program, folder, number) for number in (1, 2, 3)]
    try:
        return None, function(hosts, *arguments)
    except Failure as failure:
        if OPTIONS.keep:
            keep_evidence(hosts, OPTIONS.keep / re.sub(r'\W+', '-', label))
        return f'{label}: {failure}', None
    finally:
        for host in hosts:
            host.kill()
        shutil.rmtree(folder, ignore_errors=True)


def keep_evidence(hosts: list[Host], folder: Path) -> None:
    for host in hosts:
        if host.has_booted:
            disk.write_image(folder / host.name, host.booted_from)
            shutil.copy(host.log, folder)


def run_numbered_trial(number: int) -> tuple[str | None, Any]:
    return run_trial(TRIALS[number])


def enter_namespaces() -> None:
    """Runs this program again in new namespaces, with a tmpfs of its own. So nothing outlives it."""
    if 'POWER_LOSS_FOLDER' not in os.environ:
        unshare = ['unshare', '--net', '--mount', '--pid', '--fork', '--mount-proc', '--kill-child', *(['-r'] if os.geteuid() else [])]
        if subprocess.run([*unshare, 'unshare', '--time', 'strace', 'ip', 'link'], capture_output=True).returncode != 0:
            print('skipped: needs strace, ip, and the right to create namespaces')
            sys.exit(SKIPPED)
        with tempfile.TemporaryDirectory() as folder:
            command = [*unshare, 'sh', '-c', '"$@"; exit', 'sh', sys.executable, *sys.argv]  # the shell reaps orphans
            sys.exit(subprocess.call(command, env=os.environ | {'POWER_LOSS_FOLDER': folder}))

    tempfile.tempdir = os.path.realpath(os.environ['POWER_LOSS_FOLDER'])
    subprocess.run(['mount', '-t', 'tmpfs', 'none', tempfile.tempdir], check=True)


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
    enter_namespaces()
    if not run_mode():
        sys.exit(f'Run it again with: {shlex.join(sys.argv)} --keep failed-trials')
