# SPDX-License-Identifier: MIT
"""One trial: a first round of work runs into the fault, and a second one follows its end. README.md lists the checks."""
import errno
import os
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from typing import Callable

from failing_calls import FailingCalls, Fault, Site
from hosts import Failure, Host
from known import Limitations
from stage import PATIENCE_S, crash_of, soon
from workload import CHECKS, NETWORK, Step, Workload

LIMITATIONS = Limitations(Path(__file__).with_name('known.txt'))
OTHER_WORDS = {errno.EAGAIN: 'temporar', errno.ENOMEM: 'memory', errno.ENFILE: 'file table', errno.EMFILE: 'descriptors'}
NETWORK_ERRORS = errno.ECONNRESET, errno.ENETUNREACH, errno.EPERM  # a check may blame its service for these
BUSY_SHARE = 0.12  # of a core; a loop that spins takes all that it gets, even on a crowded machine
FAULT_PATIENCE_S = 2


def is_of_network(fault: Fault) -> bool:
    """EAGAIN of getaddrinfo stands for a name server that does not answer."""
    return fault.error in NETWORK_ERRORS or (fault.site.kind, fault.error) == ('getaddrinfo', errno.EAGAIN)


class Run:
    def __init__(self, hosts: list[Host], label: str, fault: Fault | None) -> None:
        self.peer, self.patient = hosts[:2]
        self.label, self.fault = label, fault
        self.workload = Workload(self.peer, self.patient)
        self.calls = FailingCalls(self.patient.root)
        self.findings: list[str] = []

    def runs(self) -> bool:
        return self.patient.process.poll() is None

    def await_while_running(self, is_so: Callable[[], object], seconds: float = PATIENCE_S) -> bool:
        return bool(soon(lambda: not self.runs() or is_so(), seconds))

    # ---- checks ----

    def cpu_s(self) -> float:
        return sum(int(file.read_text().split()[0]) for file in Path(f'/proc/{self.patient.process.pid}/task').glob('*/schedstat')) / 1e9

    def check_calm(self, when: str, seconds: float) -> None:
        with suppress(OSError):  # it has ended meanwhile
            began, before = time.monotonic(), self.cpu_s()
            time.sleep(seconds)
            share = (self.cpu_s() - before) / (time.monotonic() - began)
            if share > BUSY_SHARE:
                self.findings.append(f'{when}, it takes {share:.0%} of a core')

    def check_early_end(self, is_start: bool) -> None:
        """An agent may refuse to start, if it names the error."""
        process = self.patient.process
        last_words = ' '.join(self.patient.log.read_text(errors='replace').splitlines()[-2:])
        causes = (os.strerror(self.fault.error).lower(), OTHER_WORDS.get(self.fault.error, '\0')) if self.fault else ()

        if crash_of(process.returncode):
            del self.patient.stage.logs[process]  # it may be a known limitation
            self.findings.append(f'it crashes with {crash_of(process.returncode)}: {last_words}')
        elif not is_start:
            self.findings.append(f'it ends: {last_words}')
        elif not any(cause in last_words.lower() for cause in causes):
            self.findings.append(f'it refuses to start, and hides the cause: {last_words}')

    def check_effects(self, rounds: dict[str, dict[str, Step]]) -> None:
        owed = {f'{what} {when} is lost or repeated': step.has_effect
                for when, steps in rounds.items() for what, step in steps.items() if step.is_confirmed}
        owed['the join of its peer is not handled'] = lambda: self.peer.name in self.workload.joined.read_text().split()
        owed['the cluster stays split'] = self.is_joined
        owed['a service stays unhealthy'] = self.are_services_healthy

        deadline = time.monotonic() + PATIENCE_S
        self.findings += [finding for finding, is_so in owed.items() if not self.await_while_running(is_so, deadline - time.monotonic())]

    def check_reports(self) -> None:
        may_blame_services = self.fault and is_of_network(self.fault)
        for report in self.workload.reports():
            if report['event'] == 'member-failed':
                self.findings.append('its peer calls it failed')
            if report['event'] == 'service-critical' and report.get('was') == 'passing' and not may_blame_services:
                self.findings.append(f'the healthy service {report["service"]["name"]} is critical: {report["text"]}')

    def is_joined(self) -> bool:
        """The patient skips the events from before it has seen its peer."""
        return len(self.peer.members()) == 2 and f'EventMemberJoin: {self.peer.name}' in self.patient.log.read_text(errors='replace')

    def are_services_healthy(self) -> bool:
        return {service['name'] for service in self.peer.get('/v1/services').get('services', []) if service['healthy']} >= {*CHECKS, 'hosted'}

    # ---- steps ----

    def outwait_fault(self) -> None:
        """It runs beside the first round, which a lasting fault may hold up."""
        self.await_while_running(lambda: self.calls.has_failed() or self.calls.held.exists(), 10 * PATIENCE_S)
        if self.fault and self.fault.lasts_ms and self.calls.has_failed():
            self.check_calm('during the fault', self.fault.lasts_ms / 1000)
            with suppress(ProcessLookupError):
                self.calls.restore_limit(self.patient.process.pid)

    def work_into_fault(self) -> dict[str, Step]:
        """Returns no steps if the agent has ended at its start."""
        if not self.await_while_running(self.is_joined):
            raise Failure('it does not join')
        self.await_while_running(lambda: self.calls.has_failed() or self.are_services_healthy())
        if not self.runs():
            return {}

        steps = self.workload.work('first', FAULT_PATIENCE_S)
        self.await_while_running(lambda: self.calls.has_failed() or all(step.has_effect() for step in steps.values() if step.is_confirmed))
        return steps

    def work_after_fault(self) -> dict[str, Step]:
        self.await_while_running(lambda: self.patient.http('GET', '/readyz')[0] == 200)
        steps = self.workload.work('second', PATIENCE_S)
        self.findings += [f'after the fault, {what} is refused' for what, step in steps.items() if not step.is_confirmed]
        return steps

    def leave(self) -> None:
        if not self.calls.has_failed():  # the chosen call may belong to the leave
            self.calls.allow_fault()
        if self.patient.run('leave') is not None and not soon(lambda: not self.runs()):
            self.findings.append('it hangs at its leave')

    def play(self) -> None:
        subprocess.run(NETWORK, shell=True, check=True)
        self.workload.start_peer()
        self.workload.start_patient(self.calls.variables(self.fault))

        with ThreadPoolExecutor() as beside:
            wait = beside.submit(self.outwait_fault)
            try:
                first = self.work_into_fault()
            finally:
                self.calls.hold_fault()
        wait.result()

        if self.runs():
            self.check_effects({'during the fault': first, 'after the fault': self.work_after_fault()})
            self.check_calm('after the fault', 1)
        if not self.runs():
            self.check_early_end(is_start='agent running!' not in self.patient.log.read_text(errors='replace'))
            return

        self.check_reports()
        self.leave()

    def verdict(self) -> set[str]:
        """Returns the known limitations that the trial has met, and fails after any other finding."""
        self.play()
        names = {finding: LIMITATIONS.name_of(f'{self.label}: {finding}') for finding in self.findings}

        new = [finding for finding, name in names.items() if not name]
        if new:
            raise Failure('; '.join(new[:3] + new[3:][-1:]))  # the last one may say that the agent has ended
        return {f'known limitation: {name}' for name in names.values()}


# ---- what the workers run ----

def count_calls(hosts: list[Host]) -> dict[Site, int]:
    run = Run(hosts, 'without a fault', None)
    run.verdict()
    return run.calls.count_calls()


def fail_call(hosts: list[Host], label: str, fault: Fault) -> list[str]:
    run = Run(hosts, label, fault)
    limitations = run.verdict()
    return [*limitations, 'the call failed' if run.calls.has_failed() else 'the agent did not make the call this time']
