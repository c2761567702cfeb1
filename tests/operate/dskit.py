# SPDX-License-Identifier: MIT
#
# A cluster that frames its streams as dskit does (kv/memberlist/tcp_transport.go): dskit.py IP COUNT LABEL. Member N listens on TCP
# port 7000 + N. It prints one word for each connection.
import asyncio
import socket
import sys

sys.path.insert(1, f"{sys.path[0]}/../lib")
from clients import pack

IP, COUNT, LABEL = sys.argv[1], int(sys.argv[2]), sys.argv[3].encode()
STREAM, PING, ACK, PUSH_PULL = b"\2", b"\0", b"\2", b"\6"


STATE = pack(Nodes=COUNT, UserStateLen=0) + b"".join(
    pack(Name=b"ingester-%d" % n, Addr=socket.inet_aton(IP), Port=7000 + n, Incarnation=1, State=0, Vsn=b"\1\5\2\0\0\0")
    for n in range(COUNT)
)


async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    header = bytes([244, len(LABEL)]) + LABEL
    if await reader.read(1) != STREAM:
        print("unframed", flush=True)
    elif (request := await reader.read(4096)).startswith(header + PUSH_PULL):
        print("exchange", flush=True)
        writer.write(PUSH_PULL + STATE)
    elif request.startswith(header + PING):
        print("ping", flush=True)
        writer.write(ACK + pack(SeqNo=1))
    writer.close()


async def main() -> None:
    servers = [await asyncio.start_server(serve, IP, 7000 + n) for n in range(COUNT)]
    print("listening", flush=True)
    await servers[0].serve_forever()


asyncio.run(main())
