# SPDX-License-Identifier: MIT
"""One node of the store. A client sends a line of JSON of up to 64 KiB to its TCP port, and gets a line back. Nothing authenticates it."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import json
import signal
from collections.abc import Sequence

import hearsay
from coordinator import Coordinator
from layout import Message, Refused
from peers import Peers
from replica import Replica
from rows import Database

CLIENT_PORT = 7950
LAYOUT_TIMEOUT_S = 20  # a node that takes a layout opens all its sets anew


async def handle(coordinator: Coordinator, request: Message) -> Message:
    action, key, value = request["do"], request.get("key"), request.get("value")
    if action == "survey":
        return {"reports": await coordinator.survey(count=bool(request.get("count")))}
    if action in ("create", "take"):
        return await coordinator.peers.ask(request.get("node", coordinator.replica.node.name), request, LAYOUT_TIMEOUT_S)

    if action not in ("get", "put", "delete") or not isinstance(key, str) or isinstance(value, str) != (action == "put"):
        raise Refused("ask to get or delete a key, or to put a key and a value; both are strings")
    if action == "get":
        return {"value": await coordinator.get(key)}
    await coordinator.put(key, value)
    return {}


async def talk(coordinator: Coordinator, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.closing(writer), contextlib.suppress(ConnectionError, asyncio.CancelledError):
        while not reader.at_eof():
            try:
                reply = await handle(coordinator, json.loads(await reader.readline()))
            except Refused as error:
                reply = {"error": str(error)}
            except (KeyError, TypeError, ValueError) as error:
                writer.write(json.dumps({"error": f"this is no request: {error}"}).encode() + b"\n")
                return
            writer.write(json.dumps(reply).encode() + b"\n")
            await writer.drain()


async def serve(name: str, host: str, seeds: Sequence[str]) -> None:
    stopped = asyncio.Event()
    for number in signal.SIGINT, signal.SIGTERM:
        asyncio.get_running_loop().add_signal_handler(number, stopped.set)

    async with hearsay.Node(name, bind=host, retry_join_ms=1000) as node:
        replica = Replica(node, Database(f"{name}.db"))
        peers = Peers(node, replica.handle)
        coordinator = Coordinator(replica, peers)
        if seeds:
            with contextlib.suppress(hearsay.Error):  # the node keeps trying
                await node.aio.join(*seeds)

        listener = await asyncio.start_server(functools.partial(talk, coordinator), host, CLIENT_PORT)
        tasks = [peers.start(peers.run()), peers.start(coordinator.spread_layout()), peers.start(stopped.wait())]
        done, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)

        listener.close()
        for task in asyncio.all_tasks() - {asyncio.current_task()}:
            task.cancel()
        replica.close()
        done.pop().result()  # raises if a part has failed
