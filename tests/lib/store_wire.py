# SPDX-License-Identifier: MIT
#
# Writes entries as a member of a store without a secret does, for tests that play thousands of members. It follows internals/store-wire.md.
import struct
import time

MASK = (1 << 64) - 1


def siphash(key: tuple[int, ...], data: bytes, halves: int = 1) -> tuple[int, ...]:
    """SipHash-2-4, with 64 or 128 bits."""
    def mix(rounds: int) -> None:
        for a, b, by, turns in ((0, 1, 13, True), (2, 3, 16, False), (0, 3, 21, False), (2, 1, 17, True)) * rounds:
            v[a] = (v[a] + v[b]) & MASK
            v[b] = (v[b] << by & MASK | v[b] >> 64 - by) ^ v[a]
            if turns:
                v[a] = v[a] << 32 & MASK | v[a] >> 32

    v = [k ^ word for k, word in zip(key * 2, struct.unpack("!4Q", b"somepseudorandomlygeneratedbytes"))]
    v[1] ^= 0xEE if halves == 2 else 0
    for (word,) in struct.iter_unpack("<Q", data + bytes(7 - len(data) % 8) + bytes([len(data) & 255])):
        v[3] ^= word
        mix(2)
        v[0] ^= word
    result = []
    for place, mark in ((2, 0xEE), (1, 0xDD)) if halves == 2 else ((2, 0xFF),):
        v[place] ^= mark
        mix(4)
        result.append(v[0] ^ v[1] ^ v[2] ^ v[3])
    return tuple(result)


K2 = siphash((0, 0), struct.pack("<4Q", 2, 0, 0, 0), 2)


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def store_push(writer: str, entries: dict[bytes, bytes]) -> bytes:
    now = int(time.time() * 1000) << 16
    version = struct.pack("!QQ", now, *siphash(K2, writer.encode()))
    section = b"".join(b"\0" + varint(len(key)) + varint(len(value)) + version + key + value for key, value in entries.items())
    return struct.pack("!BBQHHB", 72, 0x11, now, 65535, 65535, 4) + varint(len(section)) + section
