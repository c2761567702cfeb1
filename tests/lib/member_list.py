# SPDX-License-Identifier: MIT
#
# Asks the agent in a network namespace for its members, over the RPC that hearsay shares with Serf. Tests poll this list, and a process for
# each look would overload the machine under a sanitizer.
import ctypes
import ipaddress
import socket
from concurrent.futures import ThreadPoolExecutor

from clients import HANDSHAKE, RPC, pack
from stage import PATIENCE_S

LIBC = ctypes.CDLL(None)
CONSTANTS = {0xC0: None, 0xC2: False, 0xC3: True}
SHORT_FORMS = ((0xA0, bytes), (0x90, list), (0x80, dict), (0, int))
LONG_FORMS = {0xC4: (bytes, 1), 0xCC: (int, 1), 0xCD: (int, 2), 0xCE: (int, 4), 0xCF: (int, 8), 0xD9: (bytes, 1), 0xDA: (bytes, 2),
              0xDC: (list, 2), 0xDE: (dict, 2)}


def socket_beside(pid):
    """A socket stays in the namespace of the thread that made it."""
    def make():
        with open(f"/proc/{pid}/ns/net") as namespace:
            assert LIBC.setns(namespace.fileno(), 0) == 0, "cannot enter the namespace"
        return socket.socket()

    with ThreadPoolExecutor(1) as thread:
        return thread.submit(make).result()


def take(stream, size):
    data = stream.read(size)
    if len(data) < size:
        raise ConnectionError("the agent hung up")
    return data


def decode(stream):
    """Reads as much of MessagePack as a list of members needs."""
    first = take(stream, 1)[0]
    if first in CONSTANTS:
        return CONSTANTS[first]

    if first < 0xC0:
        kind, number = next((kind, first - base) for base, kind in SHORT_FORMS if first >= base)
    else:
        kind, width = LONG_FORMS[first]
        number = int.from_bytes(take(stream, width), "big")

    if kind is dict:
        return {decode(stream).decode(): decode(stream) for _ in range(number)}
    if kind is list:
        return [decode(stream) for _ in range(number)]
    return take(stream, number) if kind is bytes else number


def address_text(packed):
    address = ipaddress.ip_address(packed)
    return str(getattr(address, "ipv4_mapped", None) or address)


def fetch_members(pid):
    """Returns name, address and status of each member. Raises ConnectionError if no agent runs in the namespace of this process."""
    with socket_beside(pid) as client, client.makefile("rb") as stream:
        client.settimeout(PATIENCE_S)
        client.connect(("127.0.0.1", RPC))

        for request in (HANDSHAKE, pack(Command="members", Seq=2)):
            client.sendall(request)
            header = decode(stream)
            assert not header["Error"], header
        return [(m["Name"].decode(), address_text(m["Addr"]), m["Status"].decode()) for m in decode(stream)["Members"]]
