# SPDX-License-Identifier: MIT
"""A shard leaves first, so that its keys get new owners. Then it sends them its entries."""
import ctypes

import hearsay
from hearsay.native import library
from scene import NET, PATIENCE_S, expect, need, play, timed


def await_event(node, kind):
    while (event := node.wait(PATIENCE_S)) is not None:
        if event.type == kind:
            return event
    raise TimeoutError(f"waited in vain: {kind.name}")


def hand_over(shard):
    try:
        delivery = shard.send(shard.owners("key")[0], b"entries")
    except hearsay.Error as error:
        return f"refused: {error}"
    return "arrived" if delivery.wait(PATIENCE_S) else delivery.reason


def user():
    heir, shard = hearsay.Node("heir", bind=f"{NET}.1"), hearsay.Node("shard", bind=f"{NET}.2")
    shard.join(f"{NET}.1")
    need("the heir knows the shard", lambda: len(heir.members()) == 2)

    with timed("the leave"):
        shard.call(lambda uv: library.hearsay_uv_leave(ctypes.c_void_p(uv)))
        await_event(shard, hearsay.EventType.LEAVE_DONE)
    expect("a message after the leave", hand_over(shard), "arrived")


play(user)
