# SPDX-License-Identifier: MIT
"""What a user does at n1, and which values the manual allows afterwards."""
import base64
import random
import time
from dataclasses import dataclass
from typing import Callable

from hosts import FIRST_KEY, Host, digest

NEVER = float('inf')
Values = dict[str, set[object]]


@dataclass
class Request:
    changes: dict[str, object]  # for each fact its new value; None removes it
    is_everywhere: bool  # the answer vouches for all disks, and not only for that of n1
    began: float
    confirmed: float = NEVER
    refused: float = NEVER
    complaint: str = ''  # the command and its error, if it failed


def allowed(requests: list[Request], moment: float = NEVER, only_everywhere: bool = False) -> Values:
    """For each fact the values that may follow a power loss at this moment: the last confirmed one, and all that were open since."""
    values: Values = {'key': {FIRST_KEY}}
    for request in requests:
        if request.began < moment and not request.refused < moment:
            is_promised = request.confirmed < moment and (request.is_everywhere or not only_everywhere)
            for fact, value in request.changes.items():
                values[fact] = {value} if is_promised else values.get(fact, {None}) | {value}
    return values


def violations(facts: dict[str, object], values: Values) -> list[str]:
    return [f'{fact} is {facts.get(fact)!r} instead of {" or ".join(sorted(map(repr, values.get(fact, {None}))))}'
            for fact in sorted({*facts, *values}) if facts.get(fact) not in values.get(fact, {None})]


class User:
    def __init__(self, host: Host, chance: random.Random, timeout: str = '3s') -> None:
        self.host, self.chance, self.timeout = host, chance, timeout
        self.requests: list[Request] = []
        self.events: list[str] = []

    def _request(self, changes: dict[str, object], is_everywhere: bool, send: Callable[[Request], None]) -> None:
        self.requests.append(Request(changes, is_everywhere, time.time()))
        send(self.requests[-1])

    def _command(self, changes: dict[str, object], *arguments: object, is_everywhere: bool = False, stdin: bytes = b'') -> None:
        def send(request: Request) -> None:
            done = self.host.call(*arguments, stdin=stdin)
            if done.returncode == 0:
                request.confirmed = time.time()
            else:
                request.complaint = f'`{arguments[0]}` says: {(done.stdout + done.stderr).decode(errors="replace")}'

        self._request(changes, is_everywhere, send)

    def write(self, key: str, size: int, copies: int = 1) -> None:
        """The size 0 deletes."""
        method, value = 'PUT' if size else 'DELETE', self.chance.randbytes(size // 2).hex().encode()

        def send(request: Request) -> None:
            status, body = self.host.http(method, f'/v1/kv/{key}?copies={copies}&timeout={self.timeout}', value)
            if status == 200:
                request.confirmed = time.time()
            else:
                request.complaint = f'{method} answers {status}: {body.decode(errors="replace")}'
                request.refused = time.time() if status == 503 else NEVER

        self._request({'kv/' + key: digest(value) or None}, copies == 3, send)

    def register(self, name: str) -> None:
        port = self.chance.randrange(1024, 65536)
        self._command({'service/' + name: port}, 'service', 'register', name, '--port', port)

    def deregister(self, name: str) -> None:
        self._command({'service/' + name: None, 'maintenance/' + name: None}, 'service', 'deregister', name)

    def maintain(self, name: str) -> None:
        self._command({'maintenance/' + name: True}, 'service', 'maint', name)

    def tag(self) -> None:
        rack = self.chance.randbytes(2).hex()
        self._command({'tag/rack': rack}, 'tags', '--set', 'rack=' + rack)

    def event(self) -> None:
        name = self.chance.randbytes(4).hex()
        if self.host.run('event', '--coalesce=false', name) is not None:
            self.events.append(name)

    def send(self, name: str, size: int) -> None:
        content = self.chance.randbytes(size)
        self._command({'item/' + name: digest(content)}, 'send', '--timeout', self.timeout, '--name', name, '-', is_everywhere=True, stdin=content)

    def withdraw(self, name: str) -> None:
        self._command({'item/' + name: None}, 'items', 'withdraw', '--timeout', self.timeout, name, is_everywhere=True)

    def rotate(self) -> None:
        key = base64.b64encode(self.chance.randbytes(32)).decode()
        self._command({'key': key}, 'keys', 'rotate', key, is_everywhere=True)

    def undo_by_restore(self) -> None:
        path, saved = self.host.root.with_suffix('.backup'), self.host.facts()
        if self.host.run('kv', 'backup', '--timeout', self.timeout, path) is not None:
            self.write('a', 0)
            self.write('mistake', 8)
            self._command({fact: saved.get(fact) for fact in ('kv/a', 'kv/mistake')}, 'kv', 'restore', '--timeout', self.timeout, '--exact', path)

    def do_everything(self, pause: float = 2.5) -> None:
        self.write('a', 8)
        self.write('b', 8, copies=3)
        self.write('large', 20000, copies=3)
        self.event()
        self.register('web')
        self.register('db')
        self.write('b', 0, copies=3)
        self.maintain('web')
        self.tag()
        self.send('app.conf', 100)
        self.send('release', 300000)
        self.event()
        time.sleep(pause)  # the agent compacts the journal of services
        self.deregister('db')
        self.rotate()
        self.send('app.conf', 100)
        self.withdraw('release')
        self.undo_by_restore()
        self.register('cache')
        self.event()
        self.write('last', 8, copies=3)

    def do_something(self) -> None:
        name, copies = self.chance.choice('abcd'), self.chance.choice((1, 3))
        deeds: list[Callable[[], None]] = [
            lambda: self.write(name, self.chance.choice((0, 8, 9000)), copies), self.event, lambda: self.register(name),
            lambda: self.deregister(name), self.tag, lambda: self.send(name, 1000), lambda: self.withdraw(name), self.rotate]
        self.chance.choices(deeds, (8, 6, 3, 2, 1, 2, 1, 1))[0]()
