#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Compares two versions in two parts, and exits with 1 if the newer one is worse.

The part `figures` simulates the built-in scenarios, with and without sites, and lists each figure that is more than a fifth worse.
The part `users` runs the scripts of tests/users with real processes. A version is a release, a commit or the path of a program;
for the part `users`, that program must be in its build folder.
"""
import argparse
import json
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Iterator

ROOT = Path(__file__).resolve().parent.parent
BUILD = Path(os.environ.get('HEARSAY_BUILD', ROOT / 'build'))
RELEASES = {'0.3.0': '08f33ed3', '0.4.0': '43b564ec', '0.5.0': '63846b92', '0.6.0': 'ffa09aac', '0.7.0': 'cde56c1f',
            '0.8.0': 'd99589da', '0.9.0': '5db5ac22', '0.10.0': '18638e4a', '0.11.0': 'f13b7320', '0.12.0': 'f6a3c32f',
            '0.13.0': 'd10a0f92', '0.14.0': 'e52aea54', '0.15.0': '5197ebf3'}
SITES = {'sites': [{'name': 'a'}, {'name': 'b'}, {'name': 'c'}], 'between': [{'latency': 0.04}]}
TOLERANCE = 1.2
Json = dict[str, Any]


def program_of(version: str) -> Path:
    """Builds a release or a commit, unless that was done before."""
    if Path(version).is_file():
        return Path(version).resolve()
    found = subprocess.run(['git', '-C', ROOT, 'rev-parse', '--verify', '--quiet', RELEASES.get(version, version) + '^{commit}'],
                           capture_output=True, text=True, check=False)
    if found.returncode != 0:
        sys.exit(f'compare: {version} is no program, release or commit. A shallow clone needs git fetch --unshallow')
    tree = BUILD / 'releases' / found.stdout.strip()
    if not (tree / 'built').exists():
        print(f'building {version}', file=sys.stderr)
        shutil.rmtree(tree, ignore_errors=True)
        tree.mkdir(parents=True)
        subprocess.run(['tar', '-xC', tree], input=subprocess.check_output(['git', '-C', ROOT, 'archive', tree.name]), check=True)
        subprocess.run(['meson', 'setup', 'build', '-Dtests=false', '-Ddebug=false'], cwd=tree, stdout=subprocess.DEVNULL, check=True)
        subprocess.run(['ninja', '-C', 'build'], cwd=tree, stdout=subprocess.DEVNULL, check=True)
        (tree / 'built').touch()
    return tree / 'build/hearsay'


def scenarios(names: list[str]) -> Iterator[tuple[str, Json]]:
    for path in sorted((ROOT / 'src/sim/scenarios').glob('*.json')):
        scenario = json.loads(path.read_text())
        if not names or path.stem in names:
            yield path.stem, scenario
            if 'sites' not in scenario:
                yield path.stem + ' with sites', scenario | SITES


def figures_of(report: Json) -> dict[str, float]:
    """Less is better in each. What never happens counts as taking the whole run."""
    def seconds(value: float | None) -> float:
        return float(report['duration_s'] if value is None or value < 0 else value)

    figures = {
        'bytes per node and second': report['wire_bytes_per_node_second'],
        'packets per node and second': report['packets_per_node_second'],
        'bytes per second between sites': report.get('between_sites', {}).get('bytes_per_s', 0),
        'wrong verdicts': report['false_positives'],
        'wrong verdicts about healthy members': report['false_positives_about_healthy'],
        'seconds until all agree': seconds(report['converged_s']),
    }
    if 'busiest_node' in report:
        figures['bytes per second of the busiest node'] = report['busiest_node']['bytes_per_s']
    known = [seconds(death['last_s']) for death in report['deaths'] if death['seen'] > 0]
    figures['seconds until the last knows of a failure'] = max(known, default=0)
    for kind in 'event', 'write':
        if reach := report.get(kind + '_reach'):
            figures[f'{kind}s that miss a node'] = reach[kind + 's'] - reach['100'][kind + 's']
            figures[f'mean seconds until all have each {kind}'] = reach['100']['mean_s']
            figures[f'most seconds until all have each {kind}'] = reach['100']['max_s']
    return figures


def measure(program: Path, scenario: Json, nodes: int, seeds: int) -> dict[str, list[float]]:
    with tempfile.NamedTemporaryFile('w', suffix='.json') as file, ThreadPoolExecutor(os.cpu_count()) as pool:
        json.dump(scenario, file)
        file.flush()
        command = [str(program), 'sim', 'cluster', '--warm', '--nodes', str(nodes), '--scenario', file.name, '--format', 'json', '--seed']
        runs = list(pool.map(lambda seed: figures_of(json.loads(subprocess.check_output([*command, str(seed)]))), range(1, seeds + 1)))
    return {name: [run[name] for run in runs] for name in runs[0]}


def spread(values: list[float]) -> str:
    return f'{statistics.mean(values):.4g} ({min(values):.4g} to {max(values):.4g})'


def are_figures_worse(programs: tuple[Path, Path], args: argparse.Namespace) -> bool:
    compared = worse = 0
    for name, scenario in scenarios(args.scenario):
        old, new = (measure(program, scenario, args.nodes, args.seeds) for program in programs)
        for figure in sorted(old.keys() & new.keys()):
            compared += 1
            if statistics.mean(new[figure]) > TOLERANCE * statistics.mean(old[figure]):
                worse += 1
                print(f'{name}: {figure}: {spread(old[figure])} before, {spread(new[figure])} now', flush=True)
    print(f'{worse} of {compared} figures are more than a fifth worse; each is the mean of {args.seeds} seeds with {args.nodes} nodes',
          flush=True)
    return worse > 0


def are_users_worse_off(programs: tuple[Path, Path], args: argparse.Namespace) -> bool:
    builds = [str(program.parent) for program in programs]
    chosen = [f'--user={user}' for user in args.user]
    return subprocess.run([sys.executable, str(ROOT / 'tests/users/run.py'), *builds, *chosen], check=False).returncode != 0


def main() -> int:
    parts = {'figures': are_figures_worse, 'users': are_users_worse_off}
    parser = argparse.ArgumentParser(prog='./dev compare', description=__doc__)
    parser.add_argument('old', nargs='?', default=list(RELEASES)[-1], help='default: the last release')
    parser.add_argument('new', nargs='?', default=str(BUILD / 'hearsay'), help='default: this build')
    parser.add_argument('--only', choices=list(parts), help='only this part')
    parser.add_argument('--nodes', type=int, default=100)
    parser.add_argument('--seeds', type=int, default=5)
    parser.add_argument('--scenario', action='append', default=[], help='only this scenario; may be repeated')
    parser.add_argument('--user', action='append', default=[], help='only this user; may be repeated')
    args = parser.parse_args()
    if args.seeds < 1 or not list(scenarios(args.scenario)):
        parser.error('nothing to run: give at least one seed, and a scenario of src/sim/scenarios')

    is_named = {'figures': args.only == 'figures' or args.scenario, 'users': args.only == 'users' or args.user}
    chosen = [name for name in parts if is_named[name]] or list(parts)
    programs = program_of(args.old), program_of(args.new)
    verdicts = [parts[name](programs, args) for name in chosen]
    return int(any(verdicts))


if __name__ == '__main__':
    sys.exit(main())
