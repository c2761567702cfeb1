# SPDX-License-Identifier: MIT
#
# Stands in for members of Loki, Mimir or Tempo, with the formats of dskit.
#
#   dskit_members.py serve FILE    answers state syncs. It reads FILE anew for each; its lines are
#       member NAME IP [SECONDS by which its copy of the rings is old]
#       instance RING NAME IP AGE STATE [ZONE]    with =AGE, the age counts from when FILE was written, and no heartbeat follows
#       damaged RING
#       former NAME IP    a member that is still listed, but does not answer
#       pause SECONDS     before it hangs up on a connection without dskit's first byte
#   dskit_members.py capture       prints a pcap with one packet: a ping, and an update of a ring
import hashlib
import os
import socket
import struct
import sys
import threading
import time
from contextlib import suppress

sys.path.insert(1, f"{sys.path[0]}/../lib")
from clients import pack

STATES = ["ACTIVE", "LEAVING", "PENDING", "JOINING", "LEFT"]


def varint(number):
    return bytes([number]) if number < 128 else bytes([number % 128 + 128]) + varint(number // 128)


def sized(number, data):
    return bytes([8 * number + 2]) + varint(len(data)) + data


def snappy(data):
    pieces = (data[at : at + 60] for at in range(0, len(data), 60))
    return varint(len(data)) + b"".join(bytes([4 * (len(piece) - 1)]) + piece for piece in pieces)


def entry(name, ip, age, state, now=None, zone="a"):
    heartbeat = b"\x10" + varint(int(now or time.time()) - age)
    instance = sized(1, f"{ip}:9095".encode()) + heartbeat + bytes([0x18, STATES.index(state)]) + sized(6, b"\7\x80\1")
    instance += sized(7, zone.encode())
    return sized(1, sized(1, name.encode()) + sized(2, instance))


def pair(ring, value):
    return sized(1, f"collectors/{ring}".encode()) + sized(2, value) + sized(3, b"ringDesc")


def lines_of(path, word):
    with open(path) as file:
        return [line.split()[1:] for line in file if line.startswith(word)]


def answer(path, ip):
    members = lines_of(path, "member") + lines_of(path, "former")
    lag = sum(int(member[2]) for member in members if member[1] == ip and member[2:])
    rings = {}
    for ring, name, host, age, state, *zone in lines_of(path, "instance"):
        now = os.path.getmtime(path) if age.startswith("=") else None
        rings[ring] = rings.get(ring, b"") + entry(name, host, int(age.lstrip("=")) + lag * (host != ip), state, now, *zone)
    pairs = [pair(ring, snappy(value)) for ring, value in rings.items()] + [pair(ring, b"\5?") for (ring,) in lines_of(path, "damaged")]
    state = b"".join(struct.pack(">I", len(one)) + one for one in pairs)
    nodes = (pack(Name=m[0].encode(), Addr=socket.inet_aton(m[1]), Port=7946, Incarnation=1, Vsn=b"\1\5\2\0\0\0") for m in members)
    return b"\x09" + pack(Algo=1, Buf=snappy(b"\6" + pack(Nodes=len(members), UserStateLen=len(state)) + b"".join(nodes) + state))


def serve(path, listener):
    while True:
        with listener.accept()[0] as client, suppress(ConnectionError):  # after a stall, the client may have given up
            ip = listener.getsockname()[0]
            request = client.recv(4096) if client.recv(1) == b"\2" else b""
            if not request:
                time.sleep(sum(float(seconds) for (seconds,) in lines_of(path, "pause")))
            elif request[0] != 0:
                client.sendall(answer(path, ip))
            elif any(member[1] == ip and member[0].encode() in request for member in lines_of(path, "member")):  # a ping
                client.sendall(b"\2" + pack(SeqNo=1))


def capture():
    parts = [b"\0" + pack(SeqNo=7, Node=b"ingester-2"), b"\x08" + pair("ring", snappy(entry("ingester-1", "10.0.0.1", 0, "JOINING")))]
    packet = b"\x09" + pack(Algo=1, Buf=snappy(b"\7\2" + b"".join(struct.pack(">H", len(part)) for part in parts) + b"".join(parts)))
    digest = hashlib.md5(packet).digest()
    out, sequence = struct.pack("<IHHIIII", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 1), 1000
    for flags, data in (0x10, b"\1\x0d10.0.0.1:7946"), (0x10, packet), (0x10, digest[:14]), (0x10, digest[14:]), (0x11, b""):
        tcp = struct.pack(">HHIIBB6x", 40000, 7946, sequence, 0, 0x50, flags) + data
        frame = (bytes(12) + b"\x08\0" + struct.pack(">BxH4xBB2xII", 0x45, 20 + len(tcp), 64, 6, 0x0A000001, 0x0A000002) + tcp).ljust(60, b"\0")
        out += struct.pack("<4I", 1, 0, len(frame), len(frame)) + frame
        sequence += len(data)
    sys.stdout.buffer.write(out)


if sys.argv[1] == "capture":
    capture()
else:
    for _, ip in lines_of(sys.argv[2], "member"):
        threading.Thread(target=serve, args=[sys.argv[2], socket.create_server((ip, 7946))]).start()
    print("listening", flush=True)
