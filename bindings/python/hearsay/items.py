# SPDX-License-Identifier: MIT
"""Items and large events: what is too large for a packet. doc/items.md has the guarantees and limits."""

from __future__ import annotations

import ctypes as c
import os
import pathlib
from collections.abc import Mapping
from typing import TYPE_CHECKING, Optional, Union

from .arguments import as_bytes, as_flag, check_has, encode_tags
from .errors import Error, WrongType, WrongValue, quote
from .events import Event, EventType

if TYPE_CHECKING:
    from .node import Node


def _encode(what: str, text: Union[str, os.PathLike[str]]) -> bytes:
    try:
        data = os.fsencode(text)
    except TypeError:
        raise WrongType.of(what, "a str", text) from None

    if b"\0" in data:
        raise ValueError(f"{quote(text)} contains a NUL")
    return data


class Items:
    def __init__(self, node: Node) -> None:
        self._node = node

    def send(self, name: str, payload: bytes) -> None:
        """Sends up to 1 MiB from memory. Every hearsay node gets a LARGE_EVENT."""
        self._node._channel.ask("send_large_event", [_encode("name", name), as_bytes("payload", payload)])

    def send_file(
        self,
        path: Union[str, os.PathLike[str]],
        name: Optional[str] = None,
        *,
        keep: Optional[bool] = False,
        tags: Optional[Mapping[str, str]] = None,
    ) -> Event:
        """Sends a file of up to 1 GiB. Every node with `items_dir` gets an ITEM. Returns this node's ITEM when its copy is on disk.

        With `keep` the item does not expire. `tags` maps keys to regular expressions, and only nodes whose tags match them all get the
        ITEM. If this node is not among them, the result has no `path`.
        """
        source, target = _encode("path", path), _encode("name", pathlib.Path(os.fsdecode(path)).name if name is None else name)
        encode_tags(tags)  # checks their types
        if any("=" in key or "\n" in key + pattern for key, pattern in (tags or {}).items()):
            raise ValueError(f"{quote(tags)}: a tag must not contain a line break, and its key no =")
        lines = c.create_string_buffer(_encode("tags", "\n".join(f"{key}={pattern}" for key, pattern in (tags or {}).items())))
        sent = self._node._request(EventType.ITEM, "send_item", [target, source], [False, as_flag("keep", keep)], lines).take()
        if not sent.is_ok:
            raise Error(sent.text)
        return sent

    def withdraw(self, name: str) -> None:
        """Removes the item from the folders of all nodes, and does not wait for that. Fails if this node knows no such name."""
        self._node._channel.ask("withdraw_item", [_encode("name", name)])

    def judge(self, event: Event, valid: bool) -> bool:
        """With `judge_events`, decides whether an ITEM_CHECK or a LARGE_EVENT is passed on. Returns False if it waits for no verdict."""
        check_has("event", "an Event", event, "type")
        valid = as_flag("valid", valid, None)  # a validator that returns nothing has not decided

        if event.type == EventType.LARGE_EVENT:
            return bool(self._node._channel.ask("judge_event", numbers=[event.change, valid]))
        return bool(self._node._channel.ask("judge_item", [_encode("item", event.item or "")], [valid]))

    def report(self, event: Event, failure: Optional[str] = None) -> bool:
        """With `report_items`, tells `hearsay send` that an ITEM is installed, or why it is not. Returns False if it waits for no report.

        The node repeats the ITEM after each start until it is installed.
        """
        check_has("event", "an Event", event, "item")
        if failure is not None and not isinstance(failure, str):
            raise WrongType.of("failure", "a str", failure)
        if failure == "":
            raise WrongValue("failure is empty; pass the cause, or None for a success")

        line = " | ".join((failure or "").splitlines())
        if len(line) > 220:  # the cause stands at the beginning or at the end
            line = f"{line[:80]} ... {line[-140:]}"
        return bool(self._node._channel.ask("report_item", [_encode("item", event.item or ""), _encode("failure", line)], [failure is not None]))
