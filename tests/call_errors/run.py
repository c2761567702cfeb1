#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Fails each socket, process and thread call of a real agent in turn, and checks that it loses nothing. README.md explains the trials."""
import errno
import itertools
import re
import sys
from typing import Iterator

sys.dont_write_bytecode = True
sys.path[1:1] = f'{sys.path[0]}/../lib', f'{sys.path[0]}/../power_loss'
from failing_calls import Fault, Site, name_callers
from preload import library
from runner import OPTIONS, Trial, option_parser, run_contained, run_sample, run_side_by_side
from trial import count_calls, fail_call
from workload import NETWORK

MODES = {'once': 0, 'lasting': 3000}  # in ms; the peer must not have time to declare the agent failed
FREQUENT_CALLS = 6

# The first error of a call is tried once, and the second as a lasting fault. --every-error tries each in both ways.
ERRORS = {
    'socket': 'ENOBUFS EMFILE ENFILE ENOMEM', 'socketpair': 'ENFILE EMFILE', 'pipe': 'ENFILE EMFILE', 'memfd': 'ENOMEM EMFILE',
    'eventfd': 'ENOMEM EMFILE', 'epoll_create': 'ENOMEM EMFILE', 'epoll_add': 'ENOMEM ENOSPC',
    'accept': 'ECONNABORTED EMFILE ENOBUFS EPERM', 'getifaddrs': 'ENOMEM EMFILE', 'getaddrinfo': 'ENOMEM EAGAIN EMFILE',
    'bind': 'ENOMEM EADDRINUSE', 'listen': 'EADDRINUSE EADDRINUSE', 'connect': 'ENETUNREACH EADDRNOTAVAIL EPERM',
    'setsockopt': 'ENOMEM ENOBUFS', 'getsockname': 'ENOBUFS ENOBUFS', 'getpeername': 'ENOBUFS ENOBUFS',
    'send': 'ECONNRESET ENOBUFS ENOMEM', 'write': 'ECONNRESET ENOBUFS ENOMEM', 'sendto': 'ENOBUFS EPERM ENETUNREACH', 'sendmsg': 'ENOBUFS EPERM',
    'recv': 'ENOMEM ENOMEM', 'read': 'ECONNRESET ENOMEM', 'recvmsg': 'ENOMEM ENOMEM',
    'spawn': 'ENOMEM EAGAIN ENFILE', 'thread': 'EAGAIN EAGAIN',
}
IMPOSSIBLE = r'^connect on_turn'  # libcurl connects a socket that is connected already


def read_options() -> None:
    parser = option_parser(__doc__, jobs=16)  # trials mostly wait
    parser.add_argument('--every-error', action='store_true', help='try each error of each call, both once and lasting')
    parser.parse_args(namespace=OPTIONS)


def trials_of(site: Site, callers: str, count: int) -> Iterator[Trial]:
    errors = ERRORS[site.kind].split()
    ways = itertools.product(errors, MODES) if OPTIONS.every_error else zip(errors, MODES)
    numbers = {'first': 1, 'later': 1 + count // 3} if count >= FREQUENT_CALLS else {'first': 1}

    for (error, mode), (which, number) in itertools.product(ways, numbers.items()):
        label = f'{site.kind} {callers} {which} {error} {mode}'
        if not re.search(IMPOSSIBLE, label):
            yield Trial(label, fail_call, (label, Fault(site, number, getattr(errno, error), MODES[mode])))


def run_trials() -> bool:
    library('failing_calls')
    for _, counts in list(run_side_by_side([Trial('without a fault', count_calls, ())])):
        callers = name_callers(OPTIONS.program, counts)
        trials = {trial.label: trial for site in sorted(counts) for trial in trials_of(site, callers[site], counts[site])}
        return run_sample(trials.values())
    return False


if __name__ == '__main__':
    read_options()
    run_contained(run_trials, NETWORK)
