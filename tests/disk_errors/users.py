# SPDX-License-Identifier: MIT
"""The user of tests/power_loss, with more commands and more facts."""
import base64
import json
import random
from typing import Any, Callable

from hosts import FIRST_KEY, Failure, Host, digest
from stage import soon
from workload import Request, User


class Repeated(Exception):
    """A failed command was repeated after the repair. The work ends there, because a later write could hide what it has left."""


def key_of(name: str) -> str:
    return FIRST_KEY if name == 'given' else base64.b64encode(name.ljust(32).encode()).decode()


def ask(host: Host, *command: str) -> Any:
    done = host.call(*command, '--format', 'json')
    if not done.stdout:
        raise Failure(f'`{command[0]}` says: {done.stderr.decode(errors="replace")}')
    return json.loads(done.stdout)


def facts_of(host: Host, kinds: set[str]) -> dict[str, object]:
    """What users see at this agent. Each kind costs a request, so only the given ones are fetched."""
    facts = host.facts()
    if 'service' in kinds:  # the store may still show a service that the agent has forgotten
        states = {service['id']: service['state'] for service in ask(host, 'service', 'checks')['services']}
        ports = {name: facts.get('service/' + name, 'unannounced') for name in states}
        facts = {fact: value for fact, value in facts.items() if not fact.startswith(('service/', 'maintenance/'))}
        facts.update(('service/' + name, port) for name, port in ports.items())
        facts.update(('maintenance/' + name, True) for name, state in states.items() if state == 'maintenance')
    if 'ring' in kinds:
        names = {key: 'given' if key == FIRST_KEY else base64.b64decode(key).decode().strip() for key in ask(host, 'keys', 'list')['keys']}
        facts.update(('ring/' + name, True) for name in names.values())
    if 'cluster' in kinds:
        facts['cluster/id'] = ask(host, 'info')['agent'].get('cluster')
    if 'remembered' in kinds:
        facts.update(('remembered/' + item['name'], True) for item in ask(host, 'items', '--all')['items'] if item['name'] == 'evicted')

    facts.update(('member/' + member['name'], True) for member in host.members() if member['name'] != host.name)
    facts.update((line.replace(' ', '/'), True) for line in host.handled.read_text().splitlines())
    return {fact: value for fact, value in facts.items() if fact.split('/')[0] in kinds}


class Operator(User):
    def __init__(self, host: Host, chance: random.Random, requests: list[Request]) -> None:
        super().__init__(host, chance, timeout='30s')
        self.requests = requests
        self.before_repeating: Callable[[], None] | None = None  # if it is set, the first failed command is repeated

    def _request(self, changes: dict[str, object], is_everywhere: bool, send: Callable[[Request], None]) -> None:
        super()._request(changes, is_everywhere, send)
        if self.requests[-1].complaint and self.before_repeating:
            self.before_repeating()
            super()._request(changes, is_everywhere, send)
            raise Repeated

    def _removal_of(self, prefix: str) -> dict[str, object]:
        return {fact: None for request in self.requests for fact in request.changes if fact.startswith(prefix)}

    def expect(self, fact: str, value: object = True) -> None:
        """Notes a fact that no command of this user has made."""
        self.requests.append(Request({fact: value}, False, began=0, confirmed=0))

    def expect_same_cluster(self) -> None:
        self.expect('cluster/id', soon(lambda: ask(self.host, 'info')['agent'].get('cluster')))

    def load(self, prefix: str, count: int, size: int, copies: int = 1, ttl_s: int = 0) -> None:
        """Imports values of about this size in random order."""
        numbers = self.chance.sample(range(count), count)
        values = {f'{prefix}/{number}': self.chance.randbytes(self.chance.randrange(size * 3 // 4, size * 5 // 4)) for number in numbers}
        lifetime: dict[str, object] = {'ttl_s': ttl_s} if ttl_s else {}
        lines = [dict(lifetime, key=key, value=base64.b64encode(value).decode()) for key, value in values.items()]
        changes: dict[str, object] = {'kv/' + key: None if ttl_s else digest(value) for key, value in values.items()}
        self._command(changes, 'kv', 'import', '--copies', copies, '--timeout', '60s', stdin='\n'.join(map(json.dumps, lines)).encode())

    def end_maintenance(self, name: str) -> None:
        self._command({'maintenance/' + name: None}, 'service', 'maint', '--off', name)

    def set_tag(self, key: str, value: str | None) -> None:
        self._command({'tag/' + key: value}, 'tags', *(('--set', f'{key}={value}') if value else ('--delete', key)))

    def reload(self) -> None:
        self._command({}, 'reload')

    def rotate_to(self, name: str) -> None:
        self._command({**self._removal_of('ring/'), 'ring/' + name: True}, 'keys', 'rotate', key_of(name))

    def change_key(self, verb: str, name: str) -> None:
        self._command({'ring/' + name: verb != 'remove' or None}, 'keys', verb, key_of(name))

    def announce(self, name: str) -> None:
        self._command({'event/' + name: True}, 'event', '--coalesce=false', name)

    def join(self, other: Host) -> None:
        self._command({'member/' + other.name: True}, 'join', other.address)

    def displace_items(self, name: str) -> None:
        """Sends an item that leaves no room for another within 1 MiB."""
        content = self.chance.randbytes(700000)
        changes: dict[str, object] = {**self._removal_of('item/'), 'item/' + name: digest(content)}
        self._command(changes, 'send', '--timeout', self.timeout, '--name', name, '-', stdin=content)
