# SPDX-License-Identifier: MIT
#
# Plain clients for the APIs of one agent, for tests that need the bytes of an answer or hundreds of connections.
import socket
import struct
from http.client import HTTPConnection

from stage import NET, PATIENCE_S, Agent, Stage

IP, PEER = f"{NET}.1", f"{NET}.2"
RPC, OWN, CONSUL, DNS = 7373, 7380, 8500, 8600


def agent(stage: Stage, *flags: str) -> Agent:
    return Agent(stage, "a", 1, "--consul-addr", IP, *flags)


def ask(port: int, method: str, path: str, body: str = "", token: str = "") -> tuple[int, bytes, str]:
    connection = HTTPConnection(IP, port, timeout=PATIENCE_S)
    connection.request(method, path, body, {"Authorization": f"Bearer {token}"})
    answer = connection.getresponse()
    result = answer.status, answer.read(), answer.getheader("X-Consul-Index", "")
    connection.close()
    return result


def send(stage: Stage, port: int, request: bytes) -> socket.socket:
    client = stage.enter_context(socket.create_connection((IP, port), timeout=PATIENCE_S))
    client.sendall(request)
    return client


def get(path: str, token: str = "") -> bytes:
    return f"GET {path} HTTP/1.1\r\nHost: {IP}\r\nAuthorization: Bearer {token}\r\n\r\n".encode()


def encode(value: object) -> bytes:
    """MessagePack. Bytes are a string, as in gossip, and a bytearray is binary."""
    if isinstance(value, bytearray):
        return struct.pack(">BI", 0xC6, len(value)) + value
    if isinstance(value, bool):
        return b"\xc3" if value else b"\xc2"
    if isinstance(value, int):
        return bytes([value]) if value < 128 else b"\xcf" + value.to_bytes(8, "big")
    if isinstance(value, list):
        return (bytes([0x90 + len(value)]) if len(value) < 16 else struct.pack(">BH", 0xDC, len(value))) + b"".join(map(encode, value))
    if isinstance(value, dict):
        head = bytes([0x80 + len(value)]) if len(value) < 16 else struct.pack(">BH", 0xDE, len(value))
        return head + b"".join(encode(part) for pair in value.items() for part in pair)
    data = value if isinstance(value, bytes) else str(value).encode()
    return (bytes([0xA0 + len(data)]) if len(data) < 32 else b"\xdb" + len(data).to_bytes(4, "big")) + data


def pack(**fields: object) -> bytes:
    return encode(fields)


def rpc(command: str, **body: object) -> bytes:
    return pack(Command=command, Seq=1) + pack(**body)


HANDSHAKE = rpc("handshake", Version=1)


def dns_question(name: str, kind: int) -> bytes:
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    return struct.pack("!6H", 1, 0, 1, 0, 0, 0) + labels + struct.pack("!BHH", 0, kind, 1)


def read_until(client: socket.socket, part: bytes) -> bytes:
    """With an empty part, until the agent hangs up."""
    got, seen = bytearray(), 0
    while not (part and part in got[max(0, seen - len(part)):]):
        seen = len(got)
        try:
            more = client.recv(65536)
        except ConnectionResetError:
            more = b""
        if not more:
            assert not part, f"the connection ended before {part!r}: {got[-2000:]!r}"
            break
        got += more
    return bytes(got)
