# SPDX-License-Identifier: MIT
"""Eight programs flood one worker with jobs. It reads one every 2 s until 40 s after the last was sent, and then the rest at once."""
import threading

import hearsay
from scene import NET, PATIENCE_S, expect, need, play, timed

SLOW_S = 40


def work(worker, hurry):
    for event in worker:
        if event.type == hearsay.EventType.DIRECT_MESSAGE:
            hurry.wait(2)


def user():
    worker = hearsay.Node("worker", bind=f"{NET}.1")
    senders = [hearsay.Node(f"s{number}", bind=f"{NET}.{number}") for number in range(2, 10)]
    for sender in senders:
        sender.join(f"{NET}.1")
    need("the worker knows all", lambda: len(worker.members()) == 9)

    hurry = threading.Event()
    threading.Thread(target=work, args=(worker, hurry), daemon=True).start()
    with timed("all jobs"):
        jobs = [sender.send("worker", bytes(100_000)) for _ in range(20) for sender in senders]
        threading.Timer(SLOW_S, hurry.set).start()
        expect("jobs of 160 that are given up", sum(not job.wait(SLOW_S + PATIENCE_S) for job in jobs), 0)


play(user)
