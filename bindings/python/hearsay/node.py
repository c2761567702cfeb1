# SPDX-License-Identifier: MIT
"""A member of a cluster, on a thread of its own."""

from __future__ import annotations

import asyncio
import contextlib
import ctypes as c
import dataclasses
from collections.abc import AsyncIterator, Iterable, Iterator, Mapping, Sequence
from typing import Any, Callable, Optional, TypeVar, Union

from . import native
from .channel import Channel
from .errors import Closed, Error
from .events import Event, EventType, Status, read_event
from .inbox import Inbox, Result
from .items import Items
from .native import library
from .store import Store

_Result = TypeVar("_Result")
_ENDED_BY = {EventType.QUERY_RESPONSE: EventType.QUERY_DONE, EventType.ITEM_FAILED: EventType.ITEM}  # each kind counts its own tickets


@dataclasses.dataclass(frozen=True)
class Member:
    name: str
    address: str
    status: Status
    tags: Mapping[str, str]
    is_self: bool


def _read_member(member: native.Member) -> Member:
    text = c.create_string_buffer(64)
    library.hearsay_address_text(c.byref(member.address), text, len(text))
    tags: dict[str, str] = {}
    position, key, value = c.c_size_t(0), native.Bytes(), native.Bytes()
    while library.hearsay_next_tag(c.byref(member), c.byref(position), c.byref(key), c.byref(value)):
        tags[key.copy().decode("utf-8", "surrogateescape")] = value.copy().decode("utf-8", "surrogateescape")
    return Member(member.name.decode("utf-8", "surrogateescape"), text.value.decode(), Status(member.status), tags, member.is_self)


class Node:
    """Joins clusters of memberlist, Serf and hearsay. Every method may be called from any thread."""

    def __init__(
        self,
        name: str,
        *,
        bind: str = "127.0.0.1",
        tags: Optional[Mapping[str, str]] = None,
        keys: Iterable[bytes] = (),
        profile: str = "lan",
        **options: Union[str, int],
    ) -> None:
        self._events = Inbox(self._confirm if {"data_dir", "events_dir"} & options.keys() else None)
        self._requests: dict[tuple[EventType, int], Inbox] = {}  # by last event and ticket
        self._missed = 0
        self._left: Result[None] = Result()
        self._channel = Channel(self._take_event, self._end_inboxes)
        self.store = Store(self)
        self.items = Items(self)
        settings = library.hearsay_settings_create()
        try:
            self._set(library.hearsay_settings_set(settings, b"profile", profile.encode()))
            texts: dict[str, Union[str, int]] = {"name": name, "bind": bind, **options}
            for option, value in texts.items():
                text = str(int(value)) if isinstance(value, int) else str(value)
                self._set(library.hearsay_settings_set(settings, option.encode(), text.encode("utf-8", "surrogateescape")))
            for tag, text in (tags or {}).items():
                self._set(library.hearsay_settings_add_tag(settings, tag.encode(), text.encode()))
            for key in keys:
                if not isinstance(key, bytes):
                    raise TypeError(f"a key is bytes, not {type(key).__name__}; decode the text of `hearsay keygen` with base64.b64decode")
                self._set(library.hearsay_settings_add_key(settings, key, len(key)))
        except BaseException:
            library.hearsay_settings_destroy(settings)
            raise
        self._channel.start(name, settings)

    @staticmethod
    def _set(problem: Optional[bytes]) -> None:
        if problem is not None:
            raise Error(problem.decode())

    # ---- on the channel's reader ----

    def _take_event(self, event: int) -> None:
        taken = read_event(event)
        self._missed += not self._events.put(taken)
        last = _ENDED_BY.get(taken.type, taken.type)
        request = self._requests.get((last, taken.ticket))
        if request is not None and taken.type != EventType.QUERY_DONE:
            request.put(taken)
        if request is not None and taken.type != EventType.QUERY_RESPONSE:
            self._requests.pop((last, taken.ticket)).end()
        if taken.type == EventType.LEAVE_DONE:
            self._left.set(None)

    def _end_inboxes(self) -> None:
        for inbox in (self._events, *self._requests.values()):
            inbox.end()

    # ---- from every thread ----

    def _confirm(self, event: Event) -> None:
        with contextlib.suppress(Error):  # it is closed, so the event comes again
            if event.life != 0:
                self._channel.post("event_handled", numbers=[event.life, event.number])

    def _request(self, last: EventType, name: str, texts: Sequence[bytes], numbers: Sequence[int], pointer: object = None) -> Inbox:
        """Makes a call that gives a ticket. Returns the results of that ticket, which end with an event of the type `last`."""
        results = Inbox()
        self._channel.post(name, texts, numbers, pointer, lambda reply: self._requests.setdefault((last, reply.number), results)).get()
        return results

    def call(self, function: Callable[[int], _Result]) -> _Result:
        """Runs function(uv) on the node's thread and returns its result. The node stands still until it has the GIL and is done."""
        result: Result[list[_Result]] = Result()

        def run(uv: int) -> None:
            try:
                result.set([function(uv)])  # the function may return an exception
            except BaseException as error:  # it belongs to the caller
                result.set(error)

        self._channel.post("run", function=native.ON_RUN(run))
        return result.get()[0]

    def check(self, function: Callable[[int], Any]) -> None:
        """The same for functions that return a hearsay_err."""

        def run(uv: int) -> None:
            err = int(function(uv))
            if err != 0:
                raise Error(library.hearsay_last_error(library.hearsay_uv_node(uv), err).decode())

        self.call(run)

    def request(self, function: Callable[[int, c.c_uint32], Any], last: EventType) -> Inbox:
        """The same for function(uv, ticket). Returns the results of that ticket, which end with an event of the type `last`."""
        results, ticket = Inbox(), c.c_uint32()

        def run(uv: int) -> int:
            err = int(function(uv, ticket))
            if err == 0:
                self._requests[last, ticket.value] = results
            return err

        self.check(run)
        return results

    def join(self, *peers: str) -> int:
        """Meets a cluster through these addresses ("host" or "host:port"); answers how many answered."""
        return self._channel.ask("join", numbers=[len(peers)], pointer=(c.c_char_p * len(peers))(*(peer.encode() for peer in peers)))

    def members(self) -> list[Member]:
        found: list[Member] = []

        def keep(reply: native.Message) -> None:
            if reply.pointer:
                found.append(_read_member(native.Member.from_address(reply.pointer)))

        self._channel.post("members", on_reply=keep).get()
        return found

    def force_leave(self, name: str, *, prune: bool = False) -> None:
        """Tells all members that a failed member has left for good. With prune they also remove it from their lists."""
        if "\0" in name:
            raise ValueError(f"{name!r} contains a NUL")
        self._channel.ask("force_leave", [name.encode("utf-8", "surrogateescape")], [prune])

    def send_event(self, name: str, payload: bytes = b"", *, coalesce: bool = False) -> None:
        """A user event for everybody, this node included."""
        self._channel.ask("send_event", [name.encode(), payload], [coalesce])

    def set_tags(self, tags: Mapping[str, str]) -> None:
        """Replaces all tags."""
        self._channel.ask("set_tags", numbers=[len(tags)], pointer=native.tags_of(tags))

    def query(
        self,
        name: str,
        payload: bytes = b"",
        *,
        nodes: Iterable[str] = (),
        tags: Optional[Mapping[str, str]] = None,
        timeout: Optional[float] = None,
    ) -> Inbox:
        """Asks all members, or those with these names and with tags that match these regular expressions.

        Returns at once. Iterate over the result to get each answer, with `sender` and `payload`, until the query ends.
        """
        names = [node.encode("utf-8", "surrogateescape") for node in ([nodes] if isinstance(nodes, str) else nodes)]
        question = native.Question(
            name=name.encode(),
            payload=native.bytes_of(payload),
            nodes=(c.c_char_p * len(names))(*names),
            node_count=len(names),
            tags=native.tags_of(tags or {}),
            tag_count=len(tags or {}),
            timeout_us=0 if timeout is None else max(1, int(timeout * 1e6)),
        )
        return self._request(EventType.QUERY_DONE, "query", [payload], [c.sizeof(question)], question)  # the texts keep the payload alive

    def respond(self, query: Event, payload: bytes = b"") -> None:
        """Answers an event of the type QUERY. Raises Error if the query has ended or has our answer already."""
        self._channel.ask("respond", [b"", payload], [query.query])

    @property
    def closed(self) -> bool:
        return not self._channel.is_open

    @property
    def missed(self) -> int:
        """How many events were dropped because nobody took them."""
        return self._missed + self._channel.missed

    def wait(self, timeout: Optional[float] = None, *, strict: bool = False) -> Optional[Event]:
        """Returns the next event. Without one it returns None; with strict it raises TimeoutError or Closed instead."""
        try:
            return self._events.take(timeout)
        except (TimeoutError, Closed):
            if strict:
                raise
            return None

    def __iter__(self) -> Iterator[Event]:
        return iter(self._events)

    def __aiter__(self) -> AsyncIterator[Event]:
        return self._events

    def close(self, *, timeout: float = 10) -> None:
        """Tells the cluster that this node leaves, waits until that is told, and stops. Once closed, it does nothing."""
        try:
            self._events.confirm()
            with contextlib.suppress(Error):  # it is leaving already, or closed
                self._channel.ask("leave")
                self._left.wait(timeout)
        finally:
            self._channel.stop(timeout)

    def __enter__(self) -> Node:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    async def __aenter__(self) -> Node:
        return self

    async def __aexit__(self, *_: object) -> None:
        await asyncio.to_thread(self.close)
