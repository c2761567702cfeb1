# SPDX-License-Identifier: MIT
"""Eight programs flood one worker with jobs. It reads one every 2 s for 45 s, and then the rest at once."""
import threading
import time

import hearsay
from scene import NET, PATIENCE_S, expect, need, play, timed

SLOW_S = 45


def work(worker, taken):
    slow_until = time.monotonic() + SLOW_S
    for event in worker:
        if event.type == hearsay.EventType.DIRECT_MESSAGE:
            taken.append(event.sender)
            if time.monotonic() < slow_until:
                time.sleep(2)


def user():
    worker = hearsay.Node("worker", bind=f"{NET}.1")
    senders = [hearsay.Node(f"s{number}", bind=f"{NET}.{number}") for number in range(2, 10)]
    for sender in senders:
        sender.join(f"{NET}.1")
    need("the worker knows all", lambda: len(worker.members()) == 9)

    taken = []
    threading.Thread(target=work, args=(worker, taken), daemon=True).start()
    with timed("all jobs"):
        jobs = [sender.send("worker", bytes(100_000)) for _ in range(20) for sender in senders]
        expect("jobs of 160 that are given up", sum(not job.wait(SLOW_S + PATIENCE_S) for job in jobs), 0)


play(user)
