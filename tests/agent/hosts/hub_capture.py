# SPDX-License-Identifier: MIT
#
# Records the test's own network card eth0 as a pcap file, until it is ended: hub_capture.py FILE
import socket
import struct
import sys

ALL_PROTOCOLS, ETHERNET, LONGEST = 3, 1, 262144

with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as card, open(sys.argv[1], "wb", buffering=0) as out:
    card.bind(("eth0", ALL_PROTOCOLS))
    out.write(struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, LONGEST, ETHERNET))
    while frame := card.recv(LONGEST):
        out.write(struct.pack("<IIII", 1, 0, len(frame), len(frame)) + frame)
