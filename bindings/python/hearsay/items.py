# SPDX-License-Identifier: MIT
"""Items and large events: what is too large for a packet. doc/reference/items.md has the guarantees and limits."""

from __future__ import annotations

import ctypes as c
import os
import pathlib
from collections.abc import Mapping
from typing import TYPE_CHECKING, Optional, Union

from .arguments import as_bytes, encode_tags
from .errors import Error
from .events import Event, EventType

if TYPE_CHECKING:
    from .node import Node


def _encode(text: Union[str, os.PathLike[str]]) -> bytes:
    data = os.fsencode(text)
    if b"\0" in data:
        raise ValueError(f"{text!r} contains a NUL")
    return data


class Items:
    def __init__(self, node: Node) -> None:
        self._node = node

    def send(self, name: str, payload: bytes) -> None:
        """Sends up to 1 MiB from memory. Every hearsay node gets a LARGE_EVENT."""
        self._node._channel.ask("send_large_event", [_encode(name), as_bytes("payload", payload)])

    def send_file(
        self,
        path: Union[str, os.PathLike[str]],
        name: Optional[str] = None,
        *,
        keep: bool = False,
        tags: Optional[Mapping[str, str]] = None,
    ) -> Event:
        """Sends a file of up to 1 GiB. Every node with `items_dir` gets an ITEM. Returns this node's ITEM when its copy is on disk.

        With `keep` the item does not expire. `tags` maps keys to regular expressions, and only nodes whose tags match them all get the
        ITEM. If this node is not among them, the result has no `path`.
        """
        source, target = _encode(path), _encode(pathlib.Path(path).name if name is None else name)
        encode_tags(tags)  # checks their types
        if any("=" in key or "\n" in key + pattern for key, pattern in (tags or {}).items()):
            raise ValueError(f"{tags!r}: a tag must not contain a line break, and its key no =")
        lines = c.create_string_buffer(_encode("\n".join(f"{key}={pattern}" for key, pattern in (tags or {}).items())))
        sent = self._node._request(EventType.ITEM, "send_item", [target, source], [False, keep or 0], lines).take()
        if not sent.is_ok:
            raise Error(sent.text)
        return sent

    def withdraw(self, name: str) -> None:
        """Removes the item from the folders of all nodes, and does not wait for that. Fails if this node knows no such name."""
        self._node._channel.ask("withdraw_item", [_encode(name)])

    def judge(self, event: Event, valid: bool) -> bool:
        """With `judge_events`, decides whether an ITEM_CHECK or a LARGE_EVENT is passed on. Returns False if it waits for no verdict."""
        if event.type == EventType.LARGE_EVENT:
            return bool(self._node._channel.ask("judge_event", numbers=[event.change, valid]))
        return bool(self._node._channel.ask("judge_item", [_encode(event.item or "")], [valid]))

    def report(self, event: Event, failure: Optional[str] = None) -> bool:
        """With `report_items`, tells `hearsay send` that an ITEM is installed, or why it is not. Returns False if it waits for no report.

        The node repeats the ITEM after each start until it is installed.
        """
        line = " | ".join((failure or "").splitlines())
        if len(line) > 220:  # the cause stands at the beginning or at the end
            line = f"{line[:80]} ... {line[-140:]}"
        return bool(self._node._channel.ask("report_item", [_encode(event.item or ""), _encode(line)], [failure is not None]))
