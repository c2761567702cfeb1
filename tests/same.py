#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Proves that a change keeps the core's behaviour: runs the same simulations with this tree and with an earlier commit.

A digest covers every packet, event and counter of a run. The exit code is 1 if one differs.
"""
import argparse
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Callable

ROOT = Path(__file__).resolve().parent.parent
BUILD = Path(os.environ.get('HEARSAY_BUILD', ROOT / 'build')).resolve()
KEPT = BUILD / 'same'
SEARCHES = [('1..24', '--nodes 4..10 --duration 240'), ('1..10', '--store --nodes 3..6 --duration 240'),
            ('1..10', '--operators --duration 240'), ('1..4', '--nodes 33..48 --duration 120'),
            ('1..2', '--store --nodes 33..40 --duration 90 --writes 2')]
Digests = dict[str, str]  # by the command that replays the run, as typed in the project's root


def git(*words: str) -> str:
    return subprocess.run(['git', '-C', ROOT, *words], capture_output=True, text=True, check=False).stdout.strip()


def output_of(build: Path, program: str, *words: str) -> str:
    """A run that fails has a digest too."""
    environment = {name: value for name, value in os.environ.items() if name != 'HEARSAY_LONG'} | {'HEARSAY_DIGEST': '1'}
    return subprocess.run([build / program, *words], cwd=ROOT, env=environment, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                          text=True, errors='replace', check=False).stdout


def of_stories(build: Path, program: str) -> Digests:
    found = re.findall(r'^(\w+) seed (\d+) digest (\w+)$', output_of(build, program, '--digest'), re.MULTILINE)
    return {f'build/{program} --story {title} --seed {seed} --trace': digest for title, seed, digest in found}


def of_search(build: Path, seeds: str, flags: str) -> Digests:
    lines = output_of(build, 'hearsay', 'sim', 'search', '--threads', '1', '--format', 'json', '--seeds', seeds, *flags.split())
    runs = [json.loads(line) for line in lines.splitlines()]
    return {f'build/hearsay sim search --seed {run["seed"]} {flags} --trace': run['digest'] for run in runs if 'digest' in run}


def of_stored(build: Path, path: Path) -> Digests:
    name = str(path.relative_to(ROOT))
    found = re.findall(r' digest (\w+)$', output_of(build, 'tests/sim/stored', '1', name), re.MULTILINE)
    return {f'HEARSAY_TRACE=1 build/tests/sim/stored 1 {name}': digest for digest in found}


def of_scenarios(build: Path) -> Digests:
    """Leaves out what depends on the sizes of structs: the figures of memory, and the searches in which allocations fail."""
    found = re.findall(r'^((?:cluster|spread) .*?) ([0-9a-f]{16})', output_of(build, 'tests/sim/digests', '1'), re.MULTILINE)
    return {f"build/tests/sim/digests 1 | grep '^{name} '": digest for name, digest in found}


def of_incidents(build: Path) -> Digests:
    """Covers the evidence and every sentence of the diagnosis. A miss prints the program's path, which differs between builds."""
    shown = output_of(build, 'tests/sim/incidents_test', '1', '111', '--show').replace(str(build), 'build')
    return {'build/tests/sim/incidents_test 1 111 --show': hashlib.sha256(shown.encode()).hexdigest()}


def measure(build: Path) -> Digests:
    subprocess.check_output(['ninja', '-C', build, 'build.ninja'])  # the list of stories may have changed
    targets = subprocess.check_output(['ninja', '-C', build, '-t', 'targets', 'all'], text=True)
    stories = re.findall(r'^(tests/\w+/story_\w+_test): ', targets, re.MULTILINE)
    made = subprocess.run(['ninja', '-C', build, 'hearsay', 'tests/sim/digests', 'tests/sim/stored', 'tests/sim/incidents_test', *stories],
                          stdout=subprocess.PIPE, text=True, check=False)
    if made.returncode != 0:
        sys.exit(f'{made.stdout[-4000:]}\nsame: the build in {build} failed')

    jobs: list[tuple[Callable[..., Digests], tuple[object, ...]]] = [(of_search, search) for search in SEARCHES]
    jobs += [(of_scenarios, ()), (of_incidents, ())] + [(of_stories, (story,)) for story in stories]
    jobs += [(of_stored, (path,)) for path in sorted((ROOT / 'tests/sim/stored').glob('*.txt'))]
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        parts = [pool.submit(measure_part, build, *arguments) for measure_part, arguments in jobs]
        return {command: digest for part in parts for command, digest in part.result().items()}


def measure_commit(commit: str) -> Digests:
    """Builds and runs a commit, unless its digests are kept from an earlier call."""
    kept = KEPT / f'{commit}.json'
    if not kept.exists():
        print(f'building {commit[:12]}', file=sys.stderr)
        tree = KEPT / 'tree'
        shutil.rmtree(tree, ignore_errors=True)
        tree.mkdir()
        subprocess.run(['tar', '-xC', tree], input=subprocess.check_output(['git', '-C', ROOT, 'archive', commit]), check=True)
        subprocess.run(['meson', 'setup', 'build'], cwd=tree, stdout=subprocess.DEVNULL, check=True)
        kept.write_text(json.dumps(measure(tree / 'build')))
    digests: Digests = json.loads(kept.read_text())
    return digests


def main() -> int:
    parser = argparse.ArgumentParser(prog='./dev same', description=__doc__)
    parser.add_argument('rev', nargs='?', help='the earlier commit (default: HEAD if the tree has changes, else its parent)')
    is_clean = git('status', '--porcelain') == ''
    rev = parser.parse_args().rev or ('HEAD^' if is_clean else 'HEAD')
    commit = git('rev-parse', '--verify', '--quiet', rev + '^{commit}')
    if commit == '':
        sys.exit(f'same: {rev} is no commit. A shallow clone needs git fetch --unshallow')
    if git('ls-tree', commit, 'tests/same.py') == '':
        sys.exit(f'same: {rev} is older than this command, and computes its digests otherwise. Use ./dev compare for it')

    KEPT.mkdir(exist_ok=True)
    now = measure(BUILD)
    if is_clean:
        (KEPT / f'{git("rev-parse", "HEAD")}.json').write_text(json.dumps(now))
    before = measure_commit(commit)

    differing = [command for command in now if before.get(command, now[command]) != now[command]]
    gone = [command for command in before if command not in now]
    for command in differing:
        print(f'differs: {command}')
    for command in gone:
        print(f'no longer runs: {command}')
    print(f'{len(differing)} of {len(now.keys() & before.keys())} runs differ from {commit[:12]}; '
          f'{len(gone)} no longer run, and {len(now.keys() - before.keys())} are new')
    return 1 if differing or gone else 0


if __name__ == '__main__':
    sys.exit(main())
