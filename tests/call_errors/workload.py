# SPDX-License-Identifier: MIT
"""The two agents of a trial, and one round of work that uses every kind of socket, script and thread of the patient."""
import json
import os
import socket
import struct
from typing import Any, Callable, NamedTuple, Sequence

from clients import dns_question
from hosts import FIRST_KEY, Host

NETWORK = 'ip link add v0 type veth peer name v1 && ip addr add 10.9.0.1/24 dev v0 && ip link set v0 up && ip link set v1 up'  # for discovery
NAME = 'LocalHost'  # in small letters, the agent would know it without the resolver
CONSUL, DNS, STATSITE = 8500, 8600, 8125
HEALTH = '7380/healthz'
CHECKS: dict[str, dict[str, Any]] = {
    'script': {'script': 'true'}, 'tcp': {'tcp': '127.0.0.1:7380'}, 'http': {'http': f'http://127.0.0.1:{HEALTH}'},
    'named': {'http': f'http://{NAME}:{HEALTH}', 'header': {'Host': ['127.0.0.1']}},
}


class Step(NamedTuple):
    is_confirmed: bool
    has_effect: Callable[[], object] = lambda: True


class Workload:
    """The peer must be the first host, since the patient finds it under NAME."""

    def __init__(self, peer: Host, patient: Host) -> None:
        self.peer, self.patient = peer, patient
        self.events, self.state, self.joined = (patient.root.with_suffix(ending) for ending in ('.events', '.state', '.joined'))
        for file in self.events, self.state, self.joined:
            file.touch()

    def start(self, host: Host, prefix: Sequence[str], port: int, settings: dict[str, Any]) -> None:
        config = host.root.with_suffix('.json')
        config.write_text(json.dumps({'items_dir': f'{host.root}/items', 'encrypt_key': FIRST_KEY, 'coalesce_quiet': '100ms', **settings}))
        config.chmod(0o600)
        host.insert({})
        host.start(prefix, [f'--config-file={config}', f'--bind=0.0.0.0:{port}'])

    def start_peer(self) -> None:
        self.start(self.peer, [], 7946, {'event_log': str(self.events)})
        self.peer.await_start()

    def start_patient(self, variables: Sequence[str]) -> None:
        host = self.patient
        host.stage.enter_context(socket.create_server(('127.0.0.1', STATSITE)))
        handlers = ['judge=true', 'query:ping=echo pong', f'item=echo "item $HEARSAY_ITEM_NAME" >>{host.handled}',
                    f'kv:watched/=cat >{self.state}', f'member-join=cut -f 1 >>{self.joined}']
        services = [{'name': name, 'check': {**check, 'interval': '500ms', 'timeout': '10m'}} for name, check in CHECKS.items()]
        settings = {'retry_join': [f'{NAME}:7946'], 'discover': 'trial', 'consul_addr': f'{host.address}:{CONSUL}',
                    'dns_addr': f'{host.address}:{DNS}', 'statsite_addr': f'127.0.0.1:{STATSITE}', 'statsd_addr': f'127.0.0.1:{STATSITE}',
                    'event_handlers': handlers, 'services': [*services, {'name': 'hosted', 'address': NAME}]}
        self.start(host, ['env', '-u', 'HEARSAY_STRICT', *variables], 7947, settings)  # without a thread, it writes on its loop

    def reports(self) -> list[dict[str, Any]]:
        """What the peer has logged."""
        return [json.loads(line) for line in self.events.read_text().split('\n')[:-1]]

    def exchange(self, port: int, kind: int, request: bytes, seconds: float) -> bytes:
        try:
            with socket.socket(type=kind) as client:
                client.settimeout(seconds)
                client.connect((self.patient.address, port))
                client.sendall(request)
                return client.recv(65536)
        except OSError:
            return b''

    def put_over_http(self, port: int, key: str, seconds: float) -> Step:
        request = f'PUT /v1/kv/{key} HTTP/1.1\r\nHost: {self.patient.address}\r\nContent-Length: 1\r\n\r\nv'
        return Step(self.exchange(port, socket.SOCK_STREAM, request.encode(), seconds).startswith(b'HTTP/1.1 200'), lambda: self.has_key(key))

    def ask_dns(self, kind: int, seconds: float) -> Step:
        question = dns_question(f'{self.peer.name}.node.hearsay', 1)
        size = struct.pack('!H', len(question)) if kind == socket.SOCK_STREAM else b''
        answer = self.exchange(DNS, kind, size + question, seconds)[len(size):]
        return Step(answer[6:8] == b'\0\1')  # it has one record

    def has_key(self, key: str) -> bool:
        return self.peer.http('GET', f'/v1/kv/{key}')[0] == 200

    def work(self, name: str, seconds: float) -> dict[str, Step]:
        """`name` tells this round's data from that of others. Clients that may never get an answer wait so many seconds."""
        peer, patient = self.peer, self.patient
        file = patient.root.with_suffix('.file')
        file.write_bytes(os.urandom(100_000))

        def step(host: Host, command: str, has_effect: Callable[[], object] = lambda: True) -> Step:
            return Step(host.run(*command.split()) is not None, has_effect)

        return {
            'an event for it': step(peer, f'event --coalesce=false in-{name}', lambda: patient.runs_of(f'event in-{name}') == 1),
            'an event from it': step(patient, f'event --coalesce=false out-{name}', lambda: peer.runs_of(f'event out-{name}') == 1),
            'a large event': step(peer, f'event --large large-{name} {file}', lambda: patient.runs_of(f'event large-{name}') == 1),
            'a watched key': step(peer, f'kv put watched/{name} v', lambda: f'watched/{name}' in self.state.read_text()),
            'a write over RPC': step(patient, f'kv put rpc-{name} v', lambda: self.has_key(f'rpc-{name}')),
            'a write over HTTP': self.put_over_http(7380, f'http-{name}', seconds),
            "a write over Consul's API": self.put_over_http(CONSUL, f'consul-{name}', seconds),
            'a lookup over UDP': self.ask_dns(socket.SOCK_DGRAM, seconds),
            'a lookup over TCP': self.ask_dns(socket.SOCK_STREAM, seconds),
            'an item for it': step(peer, f'send --no-wait --name in-{name} {file}', lambda: patient.runs_of(f'item in-{name}') == 1),
            'an item from it': step(patient, f'send --no-wait --name out-{name} {file}', (peer.root / f'items/out-{name}').exists),
            'a registration': step(patient, f'service register {name}', lambda: peer.get(f'/v1/services/{name}').get('services')),
            'a query': Step(b'pong' in peer.call('query', '--node', patient.name, '--timeout', f'{seconds}s', 'ping').stdout),
            'a reload': step(patient, 'reload'),
        }
