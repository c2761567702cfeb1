# SPDX-License-Identifier: MIT
"""One trial: an agent works on a failing disk, ends, and starts again on a sound one. README.md lists the checks."""
import errno
import random
import re
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Callable, Iterator, NamedTuple, Sequence

import disk
from disk import Image
from failing_disk import Call, FailingDisk, Fault
from hosts import Failure, Host
from known import Limitations
from stage import soon
from users import Operator, Repeated, ask, facts_of
from workload import NEVER, Request, allowed, violations
from workloads import Workload

ENDINGS = 'term', 'kill', 'repair-term', 'repair-kill', 'repeat-kill'
CAUSES = {errno.ENOSPC: 'No space left|is full|disk-full', errno.EDQUOT: 'quota|is full|disk-full', errno.EIO: 'Input/output|I/O error|disk-failing'}
DISK_PROBLEMS = 'disk-full', 'disk-failing', 'file-not-saved'
LIMITATIONS = Limitations(Path(__file__).with_name('known.txt'))


class Prepared(NamedTuple):
    """What all trials of a workload start from."""
    workload: type[Workload]
    images: list[Image]
    requests: list[Request]


def unread_but_replaced(calls: list[Call]) -> Iterator[str]:
    """A failed open counts only while the content is unknown, because the agent also opens a file to test its permissions."""
    known, unread = set[str](), set[str]()
    latest = dict[str, Call]()  # for each file, because other threads make calls in between
    for call in calls:
        kind, file, has_failed = call
        before, latest[file] = latest.get(file), call
        if kind == 'open' and before == ('open', 'data/handlers.lock', False):
            continue  # the second descriptor only appends, and an empty file needs no read
        if has_failed and (kind == 'read' or kind == 'open' and file not in known):
            unread.add(file)
        elif not has_failed and kind in ('read', 'rename', 'truncate', 'unlink'):
            if file in unread and kind != 'read':
                yield f'it could not read {file}, but went on to {kind} it'
            known.add(file)
            unread.discard(file)


class Run:
    def __init__(self, hosts: list[Host], prepared: Prepared, label: str) -> None:
        self.host, self.peer = hosts[:2]
        self.label, self.requests = label, list(prepared.requests)
        self.user, peer_user = (Operator(host, random.Random(f'{label} {host.name}'), self.requests) for host in hosts[:2])
        self.workload = prepared.workload(self.user, peer_user)
        self.disk = FailingDisk(self.host.root)
        self.findings: list[str] = []
        for host, image in zip(hosts, prepared.images):
            host.insert(image)

    # ---- the agents ----

    def start(self, host: Host, variables: Sequence[str] = ()) -> None:
        host.start(['env', *variables], [flag.format(root=host.root) for flag in self.workload.flags])
        host.await_start()

    def is_ready(self) -> bool:
        if self.host.process.poll() is not None:
            raise Failure(f'it has ended by itself with {self.host.process.returncode}')
        return self.host.http('GET', '/readyz')[0] == 200 and len(self.host.members()) == 1 + self.workload.has_peer

    def await_readiness(self, when: str) -> None:
        if not soon(self.is_ready):
            raise Failure(f'{when}, it is not ready: {self.host.http("GET", "/readyz")[1].decode()}')

    def stop(self, host: Host, kills: bool = False) -> None:
        if host.process.poll() is not None:
            raise Failure(f'{host.name} has ended by itself with {host.process.returncode}')
        (host.process.kill if kills else host.process.terminate)()
        if not soon(lambda: host.process.poll() is not None):
            raise Failure(f'{host.name} hangs at its stop')

    # ---- checks ----

    def describe(self, finding: str) -> str:
        return ' '.join(finding.replace(f'{self.host.root}/', '').split())

    def limitation_of(self, finding: str) -> str | None:
        return LIMITATIONS.name_of(f'{self.label}: {self.describe(finding)}')

    def await_none(self, when: str, complaints: Callable[[], list[str]]) -> None:
        """Does not wait for a known limitation to pass."""
        found: list[str] = []

        def are_all_known() -> bool:
            found[:] = [f'{when}, {complaint}' for complaint in complaints()]
            return all(map(self.limitation_of, found))

        soon(are_all_known)
        self.findings += found

    def wrong_facts(self) -> list[str]:
        values, with_refused = allowed(self.requests), allowed([replace(request, refused=NEVER) for request in self.requests])
        del values['key'], with_refused['key']  # the facts about the ring come from the agent, and not from its file
        facts = facts_of(self.host, {fact.split('/')[0] for fact in with_refused})
        return violations(facts, with_refused) or [f'a refused write took effect: {text}' for text in violations(facts, values)]

    def disk_problems(self) -> list[str]:
        problems = ask(self.host, 'status', '--all')['problems']
        return [f'it reports {problem["id"]}: {problem["text"]}' for problem in problems if problem['id'] in DISK_PROBLEMS]

    def complaints_of(self, work: Callable[[], None]) -> list[str]:
        before = len(self.requests)
        with suppress(Repeated):
            work()
        return [request.complaint for request in self.requests[before:] if request.complaint]

    def check_cause(self, fault: Fault | None, message: str) -> None:
        if not fault or not self.disk.has_failed():
            self.findings.append(f'on a sound disk, {message}')
        elif not re.search(CAUSES[fault.error], message):
            self.findings.append(f'the cause is missing: {message}')
        elif re.search(r'\bmove\b|damaged', message):
            self.findings.append(f'a sound file is blamed: {message}')

    def check_kept_files(self) -> None:
        if self.workload.only_restarts:
            self.findings += unread_but_replaced(self.disk.calls())

    # ---- steps ----

    def start_on_failing_disk(self, fault: Fault | None) -> bool:
        try:
            self.start(self.host, self.disk.variables(fault, self.workload.sync_ms))
        except Failure as refusal:
            if self.host.process.returncode != 1:
                raise
            self.check_cause(fault, str(refusal))
            if fault and fault.error != errno.EIO and not self.workload.is_first_start:
                self.findings.append(f'a full disk stops the start: {refusal}')
            return False

        if not soon(lambda: self.disk.has_failed() or self.is_ready()):
            raise Failure('on a sound disk, it is not ready')
        return True

    def repair(self) -> None:
        self.disk.repair()
        self.await_readiness('after the repair')

    def work_and_end(self, fault: Fault | None, ending: str) -> None:
        self.user.before_repeating = self.workload.peer.before_repeating = self.repair if ending == 'repeat-kill' else None
        for complaint in self.complaints_of(self.workload.work)[:1]:  # later commands may fail because the first one did
            self.check_cause(fault, complaint)

        goes_on = ending.startswith('repair') and self.disk.has_failed()
        if goes_on:
            self.repair()
            self.check_kept_files()
            # The agent may learn of the last failure only now, and then refuses commands until its next try.
            self.await_none('after the repair', lambda: self.complaints_of(self.workload.go_on))
            self.await_none('after the repair', lambda: self.disk_problems() + self.wrong_facts())

        self.stop(self.host, kills=ending.endswith('kill') and self.disk.has_failed())  # the chosen call may belong to the stop
        if not goes_on:
            self.check_kept_files()

    def play(self, fault: Fault | None, ending: str) -> None:
        if self.workload.has_peer:
            self.start(self.peer)
        if self.start_on_failing_disk(fault):
            self.work_and_end(fault, ending)
        else:
            self.check_kept_files()

        self.start(self.host)
        self.await_readiness('after the restart')
        self.await_none('after the restart', self.wrong_facts)

    def verdict(self, fault: Fault | None, ending: str) -> set[str]:
        """Returns the known limitations that the trial has met, and fails after any other finding."""
        try:
            self.play(fault, ending)
        except AssertionError as failure:
            self.findings.append(str(failure))

        new = [self.describe(finding) for finding in self.findings if not self.limitation_of(finding)]
        if new:
            raise Failure('; '.join(new[:4]))
        return {f'known limitation: {self.limitation_of(finding)}' for finding in self.findings}


# ---- what the workers run ----

def prepare(hosts: list[Host], workload: type[Workload]) -> Prepared:
    run = Run(hosts, Prepared(workload, [{}, {}], []), 'preparation')
    running = [] if workload.is_first_start else hosts[:1 + workload.has_peer]
    for host in reversed(running):
        run.workload.set_up(host)
        run.start(host)

    if running:
        soon(lambda: run.host.http('GET', '/readyz')[0] == 200 and (run.is_ready() or '--retry-join' not in workload.flags))
    complaints = run.complaints_of(run.workload.prepare)
    for host in running:
        run.stop(host, kills=workload.follows_crash)
        if host is run.host:
            complaints += run.complaints_of(run.workload.meanwhile)

    if complaints:
        raise Failure(complaints[0])
    return Prepared(workload, [disk.read_image(host.root) for host in hosts[:2]], run.requests)


def list_calls(hosts: list[Host], prepared: Prepared, label: str) -> list[Call]:
    run = Run(hosts, prepared, label)
    run.verdict(None, 'term')
    return run.disk.calls()


def fail_call(hosts: list[Host], prepared: Prepared, label: str, fault: Fault, ending: str, is_essential: bool) -> list[str]:
    run = Run(hosts, prepared, label)
    limitations = run.verdict(fault, ending)
    if is_essential and not run.disk.has_failed():
        raise Failure('the agent did not make this call')
    return [*limitations, 'the call failed' if run.disk.has_failed() else 'the agent did not make the call this time']
