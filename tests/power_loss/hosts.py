# SPDX-License-Identifier: MIT
"""Real agents on loopback addresses, each with a directory that stands for its disk."""
from __future__ import annotations

import base64
import hashlib
import http.client
import json
import re
import subprocess
import time
from pathlib import Path
from typing import Any, Iterator, Sequence

import disk
import recording
from disk import Image
from recording import Operation
from stage import Stage, call, soon

FIRST_KEY = base64.b64encode(b'the first key of the cluster....').decode()
BOOT_SECONDS = 20


class Failure(AssertionError):
    """An agent has broken a promise."""


def digest(content: bytes) -> str:
    return content.decode('latin-1') if len(content) < 20 else hashlib.sha256(content).hexdigest()[:12]


class Host:
    process: subprocess.Popen[bytes]
    booted_from: Image

    def __init__(self, program: str, stage: Stage, number: int) -> None:
        self.program, self.stage = program, stage
        self.name, self.address = f'n{number}', f'127.0.0.{number}'
        self.root = stage.work / self.name
        self.log, self.trace, self.handled = (self.root.with_suffix(ending) for ending in ('.log', '.trace', '.handled'))
        self.has_booted = False
        self.given_key = FIRST_KEY
        self.handled.touch()

    def boot(self, image: Image, records: bool = False, environment: Sequence[str] = ()) -> None:
        """Starts an agent on this image. Its uptime begins anew, as after a real boot."""
        self.insert(image)
        shift = BOOT_SECONDS - int(time.monotonic())
        prefix = [*(recording.command(self.trace) if records else ()), 'unshare', '--time', f'--monotonic={shift}', f'--boottime={shift}']
        self.start([*prefix, 'env', *environment],
                   ['--encrypt', self.given_key, '--items-dir', f'{self.root}/items',
                    '--event-handler', f'item=echo "item $HEARSAY_ITEM_ID" >>{self.handled}',
                    *(f'--retry-join=127.0.0.{number}' for number in (1, 2, 3))])

    def insert(self, image: Image) -> None:
        self.booted_from = image
        disk.write_image(self.root, image)

    def start(self, prefix: Sequence[str], flags: Sequence[str]) -> None:
        """Starts an agent on the files that the host has now."""
        command = [*prefix, self.program, 'agent', '--node', self.name, '--store', '--retry-interval', '1s', '--data-dir', f'{self.root}/data',
                   '--event-handler', f'user=echo "event $SERF_USER_EVENT" >>{self.handled}',
                   '--event-handler', f'events-missed=echo "missed $HEARSAY_EVENT_FROM" >>{self.handled}',
                   *(f'--{flag}={self.address}' for flag in ('bind', 'rpc-addr', 'http-addr')), *flags]
        self.process = self.stage.spawn(self.log, command)
        self.has_booted = True

    def await_start(self) -> None:
        if not soon(lambda: self.process.poll() is not None or self.http('GET', '/healthz')[0] == 200):
            raise Failure(f'{self.name} hangs at its start')
        if self.process.poll() is not None:
            last_words = self.log.read_text(errors='replace').splitlines()[-1].replace(f'{self.root}/', '')
            raise Failure(f'{self.name} exits with {self.process.returncode}: {last_words}')

    def kill(self) -> None:
        """Also waits until strace has written its last lines."""
        if self.has_booted and self.process.poll() is None:
            tracer, = re.findall(r'TracerPid:\s*(\d+)', Path(f'/proc/{self.process.pid}/status').read_text())
            self.process.kill()
            self.process.wait()
            soon(lambda: not Path('/proc', tracer).exists(), 30)

    def operations(self) -> list[Operation]:
        """What the ended agent and its scripts did. The model must arrive at the real files, or it has missed a call."""
        def is_complete() -> bool:
            modelled = disk.replay(recording.read(self.trace, self.root), self.booted_from).image('cache')
            return disk.contents(modelled) == disk.contents(disk.read_image(self.root))

        if not soon(is_complete, 30):
            raise Failure(f'the recording does not explain the files of {self.name}: teach recording.py the missing call')
        return recording.read(self.trace, self.root)

    def call(self, *arguments: object, stdin: bytes = b'') -> subprocess.CompletedProcess[bytes]:
        try:
            return call([self.program, *map(str, arguments), '--rpc-addr', self.address], input=stdin, text=False, timeout=120)
        except subprocess.TimeoutExpired:
            raise Failure(f'`{arguments[0]}` hangs at {self.name}') from None

    def run(self, *arguments: object, stdin: bytes = b'') -> bytes | None:
        """The output of a command, or None if it fails."""
        done = self.call(*arguments, stdin=stdin)
        return done.stdout if done.returncode == 0 else None

    def http(self, method: str, path: str, body: bytes | None = None) -> tuple[int, bytes]:
        connection = http.client.HTTPConnection(self.address, 7380, timeout=120)
        try:
            connection.request(method, path, body)
            answer = connection.getresponse()
            return answer.status, answer.read()
        except (OSError, http.client.HTTPException):
            return 0, b''
        finally:
            connection.close()

    def get(self, path: str) -> Any:
        status, body = self.http('GET', path)
        return json.loads(body.decode(errors='replace')) if status == 200 else {}

    def members(self) -> list[Any]:
        return [member for member in self.get('/v1/members') if member['status'] == 'alive']

    def is_ready(self) -> bool:
        return self.http('GET', '/readyz')[0] == 200 and len(self.members()) == 3

    def entries(self) -> Iterator[Any]:
        after = ''
        while page := self.get(f'/v1/kv/?prefix&partial{after}').get('entries'):
            yield from page
            after = '&after=' + page[-1]['key']

    def facts(self) -> dict[str, object]:
        """What users see at this agent, named as in workload.py."""
        facts: dict[str, object] = {}
        for entry in self.entries():
            if not entry['key'].startswith('_service/'):
                facts['kv/' + entry['key']] = digest(base64.b64decode(entry['value']))
        for service in self.get('/v1/services?node=n1').get('services', []):
            facts['service/' + service['id']] = service['port']
            facts['maintenance/' + service['id']] = service['state'] == 'maintenance' or None
        for member in self.members():
            if member['name'] == 'n1':
                facts.update(('tag/' + key, value) for key, value in member['tags'].items())
        for path in (self.root / 'items').glob('[!.]*'):
            try:
                facts['item/' + path.name] = digest(path.read_bytes())
            except FileNotFoundError:
                pass
        facts['key'] = self.primary_key()
        return {fact: value for fact, value in facts.items() if value is not None}

    def primary_key(self) -> str:
        try:
            return str(json.loads((self.root / 'data/keyring.json').read_bytes())[0])
        except (OSError, ValueError):
            return self.given_key

    def runs_of(self, line: str) -> int:
        return self.handled.read_text(errors='replace').splitlines().count(line)
