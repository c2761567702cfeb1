#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Runs all searches, stories and histories with fresh seeds, and prints the command that replays each failure.

It continues after a failure, and then exits with 1. Batches that have begun when the time is up still run to their end.
"""
from __future__ import annotations

import argparse
import os
import random
import re
import shlex
import subprocess
import sys
import time
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from dataclasses import dataclass
from pathlib import Path

BUILD = Path(os.path.relpath(os.environ.get('HEARSAY_BUILD', Path(__file__).resolve().parent.parent / 'build')))
SEARCH = 'hearsay sim search --threads 1 --seeds {first}..{last}'
BATCH_LIMIT_S = 1800
PROGRESS_S = 30
USUAL_SHARE = 0.55  # of the time; the margin covers the batches that end last


@dataclass
class Check:
    name: str
    command: str  # relative to the build folder
    batch: int    # seeds in one run of the command
    share: int    # of the time, relative to the other usual or unusual checks
    drawn: int = 0
    finished: int = 0
    failures: int = 0
    spent_s: float = 0

    @property
    def is_usual(self) -> bool:
        return '--default-options' in self.command

    def takes_longer_than(self, seconds: float) -> bool:
        return self.finished > 0 and self.spent_s * self.batch / self.finished > seconds


def usual_clusters() -> list[Check]:
    """Most people run 3 to 100 nodes with the default options, so those get a little more than half of the time."""
    search = SEARCH + ' --default-options'
    return [
        Check('usual small', search + ' --nodes 3..12 --duration 240', 20, 1),
        Check('usual medium', search + ' --nodes 13..29 --duration 240', 4, 2),
        Check('usual large', search + ' --nodes 30..100 --duration 240', 1, 4),
        Check('usual store', search + ' --store --nodes 3..12 --duration 240', 5, 2),
        Check('usual store large', search + ' --store --nodes 13..100 --duration 120 --writes 2', 1, 1),
    ]


def all_checks() -> list[Check]:
    stories = [Check('story ' + path.name[len('story_'):-len('_test')], f'{path.relative_to(BUILD)} --seed {{first}}', 1, 1)
               for path in sorted(BUILD.glob('tests/*/story_*_test'))]
    unusual = [
        Check('histories', 'tests/sim/histories --seed {first} --depth 4', 1, 12),
        Check('search small', SEARCH + ' --nodes 4..10 --duration 240', 20, 12),
        Check('search medium', SEARCH + ' --nodes 11..29 --duration 240', 4, 6),
        Check('search large', SEARCH, 1, 8),
        Check('search store', SEARCH + ' --store --nodes 3..5 --duration 240', 10, 20),
        Check('search store large', SEARCH + ' --store --nodes 6..40 --duration 120 --writes 2', 1, 4),
        Check('search store memory', SEARCH + ' --store --nodes 3..5 --duration 240 --allocation-failures 0.01', 10, 4),
        Check('search operators', SEARCH + ' --operators --duration 240', 10, 12),
        Check('search hubs', SEARCH + ' --hubs', 10, 12),
        Check('absence', 'tests/sim/absence {first}', 1, 1),
        Check('incidents', 'tests/sim/incidents_test {first} 285 --fresh', 285, 2),
        Check('items', 'tests/items/items_swarm_test {first}', 1, 1),
        *(Check(f'fuzz {name}', f'tests/fuzz/fuzz_{name} --seeds {{first}}..{{last}}', 100, 1) for name in ('clients', 'history', 'members')),
        *stories,
    ]
    return [*usual_clusters(), *unusual]


@dataclass
class Batch:
    check: Check
    first: int
    failure: str = ''
    output: str = ''
    took_s: float = 0

    def command(self) -> list[str]:
        program, *arguments = self.check.command.format(first=self.first, last=self.first + self.check.batch - 1).split()
        return [os.path.join(BUILD, program), *arguments]

    def run(self) -> None:
        began = time.monotonic()
        try:
            done = subprocess.run(self.command(), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                  errors='replace', timeout=BATCH_LIMIT_S, check=False)
            self.output = done.stdout
            if done.returncode != 0:
                self.failure = f'exit code {done.returncode}' if done.returncode > 0 else f'signal {-done.returncode}'
        except (OSError, subprocess.TimeoutExpired) as error:
            self.failure = self.output = str(error)
        self.took_s = time.monotonic() - began

    def replays(self) -> list[str]:
        """A program that crashes names no command, so the whole batch is its replay."""
        named = re.findall(r'\b(?:again|again with|replay): (.+)', self.output)
        commands = [os.path.join(BUILD, command) if command.startswith('hearsay ') else command for command in named]
        return commands if commands and self.failure.startswith('exit') else [*commands, shlex.join(self.command())]


class Soak:
    def __init__(self, checks: list[Check], seed: int) -> None:
        self.checks, self.seed = checks, seed
        self.replays: list[str] = []

    def usual_share(self) -> float:
        spent_s = sum(check.spent_s for check in self.checks)
        return sum(check.spent_s for check in self.checks if check.is_usual) / spent_s if spent_s > 0 else 0

    def draw(self, left_s: float) -> Batch:
        """Each check runs once. Then the usual checks come next if they have had too little time, and otherwise the unusual ones.

        Within that group, it takes the idle check that fits into the time left and is furthest behind its share.
        """
        wants_usual = self.usual_share() < USUAL_SHARE
        check = min(self.checks, key=lambda c: (c.drawn > 0, c.takes_longer_than(left_s), c.is_usual != wants_usual,
                                                c.drawn > c.finished, c.spent_s / c.share))
        check.drawn += check.batch
        return Batch(check, self.seed + check.drawn - check.batch)

    def record(self, batch: Batch) -> None:
        check = batch.check
        check.finished += check.batch
        check.spent_s += batch.took_s
        if not batch.failure:
            return

        log = BUILD / 'soak' / f'{check.name.replace(" ", "-")}-{batch.first}.log'
        log.parent.mkdir(exist_ok=True)
        log.write_text(batch.output)

        replays = batch.replays()
        check.failures += len(replays)
        self.replays += replays
        print(f'FAILED: {check.name} ({batch.failure}); see {log}', *replays, sep='\n  again: ', flush=True)

    def totals(self) -> str:
        tried = sum(check.finished > 0 for check in self.checks)
        return f'{sum(check.finished for check in self.checks)} seeds in {tried} of {len(self.checks)} checks, {len(self.replays)} failed'

    def run(self, minutes: float, jobs: int) -> None:
        began = shown = time.monotonic()
        until = began + 60 * minutes
        with ThreadPoolExecutor(jobs) as pool:
            running: dict[Future[None], Batch] = {}
            while True:
                while len(running) < jobs and (time.monotonic() < until or any(c.drawn == 0 for c in self.checks)):
                    batch = self.draw(until - time.monotonic())
                    running[pool.submit(batch.run)] = batch
                if not running:
                    return

                if time.monotonic() >= shown + PROGRESS_S:
                    shown = time.monotonic()
                    names = ', '.join(batch.check.name for batch in running.values())
                    print(f'{(shown - began) / 60:.1f} of {minutes:g} minutes: {self.totals()}; now {names}', flush=True)

                for future in wait(running, shown + PROGRESS_S - time.monotonic(), FIRST_COMPLETED).done:
                    future.result()
                    self.record(running.pop(future))

    def report(self) -> None:
        print(f'\n{"check":24} {"seeds":>8} {"seconds":>8} {"failed":>7}')
        for check in self.checks:
            print(f'{check.name:24} {check.finished:8} {check.spent_s:8.0f} {check.failures:7}')
        print(f'\nThe usual clusters had {100 * self.usual_share():.0f} % of the time.')
        print(f'soak: {self.totals()}', *self.replays, sep='\n  again: ')


def main() -> int:
    parser = argparse.ArgumentParser(prog='./dev soak', description=__doc__)
    parser.add_argument('minutes', type=float, help='how long to draw seeds; each check runs at least once, even with 0')
    parser.add_argument('--only', action='append', metavar='WORD', help='only the checks with this word in their names; may be repeated')
    parser.add_argument('--seed', type=int, default=random.randrange(10**6, 10**9), help='the first seed (default: a random one)')
    parser.add_argument('--jobs', type=int, default=os.cpu_count() or 1, help='processes at once (default: one for each core)')
    args = parser.parse_args()
    if not args.minutes >= 0 or args.seed < 0 or args.jobs < 1:
        parser.error('the minutes and --seed must be at least 0, and --jobs at least 1')

    checks = all_checks()
    for word in args.only or []:
        if not any(word in check.name for check in checks):
            parser.error(f"--only {word} matches none of these checks: {', '.join(check.name for check in checks)}")
    checks = [check for check in checks if any(word in check.name for word in args.only or [''])]

    soak = Soak(checks, args.seed)
    print(f'soak: {len(checks)} checks for {args.minutes:g} minutes, with seeds from {args.seed} on', flush=True)
    try:
        soak.run(args.minutes, args.jobs)
    except KeyboardInterrupt:
        return 130
    finally:
        soak.report()
    return 1 if soak.replays else 0


if __name__ == '__main__':
    sys.exit(main())
