# SPDX-License-Identifier: MIT
"""Requests and replies between nodes, as JSON in hearsay's reliable messages."""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
import sqlite3
from collections.abc import Coroutine
from typing import Any, Callable, TypeVar

import hearsay
from layout import Message, Refused

TIMEOUT_S = 2

Result = TypeVar("Result")


class Peers:
    def __init__(self, node: hearsay.Node, handle: Callable[[Message], Message]) -> None:
        self.node, self.handle = node, handle
        self.waiting: dict[bytes, asyncio.Future[bytes]] = {}
        self.tasks: set[asyncio.Task[Any]] = set()

    def start(self, work: Coroutine[Any, Any, Result]) -> asyncio.Task[Result]:
        """The task runs to its end even if nobody waits for it."""
        task = asyncio.create_task(work)
        self.tasks.add(task)
        task.add_done_callback(self.tasks.discard)
        return task

    async def ask(self, name: str, request: Message, timeout: float = TIMEOUT_S) -> Message:
        """The reply has the key "error" if the request failed. It may have been handled all the same."""
        body = json.dumps(request).encode()
        try:
            reply = self.answer(body) if name == self.node.name else await asyncio.wait_for(self.exchange(name, body), timeout)
        except (hearsay.Error, asyncio.TimeoutError):
            return {"error": f"{name} does not answer"}
        return dict(json.loads(reply))

    async def exchange(self, name: str, body: bytes) -> bytes:
        token = os.urandom(8)  # a counter would repeat after a restart
        self.waiting[token] = asyncio.get_running_loop().create_future()
        try:
            delivery = await self.node.aio.send(name, b"?" + token + body)
            if not delivery.arrived:
                raise hearsay.Error(delivery.reason)
            return await self.waiting[token]
        finally:
            del self.waiting[token]

    def answer(self, body: bytes) -> bytes:
        try:
            reply = self.handle(json.loads(body))
        except Refused as error:
            reply = {"error": str(error)}
        except (sqlite3.Error, KeyError, TypeError, ValueError) as error:
            reply = {"error": f"{self.node.name} failed: {error!r}"}
        return json.dumps(reply).encode()

    async def send_reply(self, name: str, payload: bytes) -> None:
        with contextlib.suppress(hearsay.Error):  # the member has gone meanwhile
            await self.node.aio.send(name, payload)

    async def run(self) -> None:
        async for event in self.node:
            if event.type != hearsay.EventType.DIRECT_MESSAGE or event.sender is None:
                continue
            kind, token, body = event.payload[:1], event.payload[1:9], event.payload[9:]
            if kind == b"?":
                self.start(self.send_reply(event.sender, b"!" + token + self.answer(body)))
            elif token in self.waiting and not self.waiting[token].done():
                self.waiting[token].set_result(body)
