#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Starts real agents on the states that a power loss, an I/O error or damage may leave. README.md explains the modes."""
import random
import sys

sys.dont_write_bytecode = True
sys.path.insert(1, f'{sys.path[0]}/../lib')
from modes import alone, damage, errors, live, together
from runner import OPTIONS, Trial, option_parser, run_contained, run_sample, run_trial
from trials import record_workload

MODES = {mode.__name__: mode for mode in (alone, together, live, errors, damage)}


def read_options() -> None:
    parser = option_parser(__doc__, jobs=4)
    parser.add_argument('mode', choices=MODES)
    parser.add_argument('--pause', type=float, default=2.5, metavar='SECONDS', help='in the workload; 60 includes a checkpoint of the store')
    parser.parse_args(namespace=OPTIONS)


def run_mode() -> bool:
    failure, recorded = run_trial(Trial('the recording', record_workload, (OPTIONS.seed, OPTIONS.pause)))
    if failure:
        print('FAILED', failure)
        return False

    return run_sample(MODES[OPTIONS.mode](recorded, OPTIONS, random.Random(OPTIONS.seed)))


if __name__ == '__main__':
    read_options()
    run_contained(run_mode, 'unshare --time strace true')
