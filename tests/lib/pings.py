# SPDX-License-Identifier: MIT
#
# Measures how much CPU time an agent spends before it answers a ping, and plays the clients and members that keep it busy.
import os
import re
import select
import socket
import struct
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from functools import cache
from pathlib import Path
from typing import Any, Callable, Iterable, Optional

from clients import CONSUL, DNS, HANDSHAKE, IP, OWN, PEER, RPC, dns_question, get, pack, read_until, rpc, send
from stage import PATIENCE_S, Agent, Stage

IS_LONG = bool(os.environ.get("HEARSAY_LONG"))
READERS = 300
WORK_MS = 700 if IS_LONG else 80  # of the agent's CPU time, for which each kind of answer is measured
SO_TIMESTAMP = 29
SENDER = 7947  # the port of gossip(); the store hears it only if a member has that address


def cpu_ms(a: Agent) -> float:
    return int(Path(f"/proc/{a.process.pid}/schedstat").read_text().split()[0]) / 1e6


@cache
def pin(pid: int) -> None:
    """A process that unmaps memory spins until each CPU that ran it answers. A hypervisor may pause one, and the wait counts as CPU time."""
    for thread in os.listdir(f"/proc/{pid}/task"):
        with suppress(ProcessLookupError):
            os.sched_setaffinity(int(thread), {max(os.sched_getaffinity(0))})


def ping_ms(a: Agent) -> float:
    """Bounds the CPU time that the agent spends before it answers a ping. The kernel dates the ack, since this process may wake late."""
    pin(a.process.pid)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
        udp.settimeout(PATIENCE_S)
        udp.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMP, 1)
        udp.sendto(b"\0" + pack(SeqNo=1, Node="a"), (IP, 7946))
        before, sent = cpu_ms(a), time.time()
        seconds, micros = struct.unpack("ll", udp.recvmsg(2000, 64)[1][0][2])
        return min(cpu_ms(a) - before, (seconds + micros / 1e6 - sent) * 1000)


def peak_mib(a: Agent) -> int:
    return int(Path(f"/proc/{a.process.pid}/status").read_text().split("VmHWM:")[1].split()[0]) >> 10


def worst_ping_ms(a: Agent, readers: list[socket.socket], waits_s: float = 0) -> float:
    """Pings while the readers read: for waits_s, and then until the agent rests or has worked for WORK_MS."""
    worst, began, rests = 0.0, cpu_ms(a), 0
    until, room = time.monotonic() + waits_s, bytearray(1 << 20)
    with select.epoll() as ready:
        for reader in readers:
            ready.register(reader, select.EPOLLIN)
        while time.monotonic() < until or (rests < 3 and (not readers or cpu_ms(a) - began < WORK_MS)):
            before = cpu_ms(a)
            for fd, _ in ready.poll(0)[:20]:
                with suppress(OSError):
                    os.readv(fd, [room])
            worst = max(worst, ping_ms(a))
            time.sleep(0.003)
            rests = rests + 1 if cpu_ms(a) - before < 0.5 else 0
    return worst


def worst_ping_during(a: Agent, action: Callable[[], Any]) -> tuple[float, Any]:
    with ThreadPoolExecutor() as pool:
        job, worst = pool.submit(action), 0.0
        while not job.done():
            worst = max(worst, ping_ms(a))
            time.sleep(0.002)
    return worst, job.result()


def report(a: Agent, what: object, worst: float) -> None:
    print(f"{worst:4.0f} ms of CPU time for a ping beside {what}", flush=True)
    assert worst <= 50 and a.process.poll() is None


def hold_nobody_up(a: Agent, port: int, *requests: bytes, pinged: Optional[Agent] = None, waits_s: float = 0) -> None:
    """All readers complete their request at the same moment. RPC has 256 places for clients that follow nothing, and ends the others."""
    for request in requests if IS_LONG else requests[:1]:
        with ExitStack() as stack:
            readers = [stack.enter_context(socket.create_connection((a.ip, port), timeout=PATIENCE_S)) for _ in range(READERS)]
            for part in (HANDSHAKE if port == RPC else b"") + request[:-1], request[-1:]:
                for reader in readers:
                    with suppress(OSError):
                        reader.sendall(part)
            what = b" ".join(re.findall(rb"[!-~]{2,}", request.split(b" HTTP")[0][:70])).decode()
            worst = worst_ping_ms(pinged or a, readers, waits_s if IS_LONG else 0)
        if IS_LONG:  # they hang up together, and the next figure is not that of two crowds
            worst = max(worst, worst_ping_ms(pinged or a, []))
        report(a, f"{port} {what}", worst)


def call(requests: bytes) -> bytes:
    """All that RPC answers."""
    with socket.create_connection((IP, RPC), timeout=PATIENCE_S) as client:
        threading.Thread(target=client.sendall, args=(HANDSHAKE + requests + pack(Command="end", Seq=2),), daemon=True).start()
        return read_until(client, b"")


def alive(name: str, port: int) -> bytes:
    return b"\4" + pack(Incarnation=1, Node=name, Port=port, Addr=socket.inet_aton(PEER), Vsn=b"\1\5\2\2\5\5")


def gossip(a: Agent, messages: Iterable[bytes], at_once: int = 50) -> None:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
        udp.bind((PEER, SENDER))
        for i, message in enumerate(messages):
            udp.sendto(message, (IP, 7946))
            if i % at_once == at_once - 1:
                ping_ms(a)  # so that its socket does not overflow


def read_the_catalog(stage: Stage, a: Agent, node: str = "a") -> None:
    paths = ("catalog/services", "catalog/service/web", f"catalog/node/{node}", "health/service/web?near=_agent", "health/state/any",
             "health/state/critical?node-meta=no:body", "catalog/services?node-meta=no:body")
    hold_nobody_up(a, CONSUL, *(get(f"/v1/{path}") for path in paths))
    paths = "", "?watch", f"?node={node}", "?unhealthy", "?unhealthy&watch", "/web?watch"
    hold_nobody_up(a, OWN, *(get(f"/v1/services{path}") for path in paths), get("/metrics"))
    hold_nobody_up(a, RPC, rpc("service-list"), rpc("service-list", Name="web"), rpc("service-watch", Name="web"),
                   rpc("service-watch", Unhealthy=True), rpc("document", Name="services"))
    crowd = [send(stage, port, request) for port, request in ((CONSUL, get("/v1/health/service/web")), (OWN, get("/v1/services/web")),
                                                              (RPC, HANDSHAKE + rpc("service-list", Name="web"))) * (READERS // 3)]
    report(a, "three APIs at once", worst_ping_ms(a, crowd))
    for reader in crowd:
        reader.close()
    if IS_LONG:
        report(a, "their end", worst_ping_ms(a, []))
    questions = [dns_question("web.service.test", kind) for kind in (1, 33)]
    hold_nobody_up(a, DNS, *((struct.pack("!H", len(question)) + question) * 10 for question in questions))
