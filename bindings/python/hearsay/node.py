# SPDX-License-Identifier: MIT
"""A member of a cluster, on a thread of its own."""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import ctypes as c
import dataclasses
import threading
from collections.abc import AsyncIterator, Iterable, Iterator, Mapping
from typing import Any, Callable, Optional, TypeVar, Union

from . import native
from .errors import Closed, Error
from .events import Event, EventType, Status, read_event
from .inbox import Inbox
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
        self.missed = 0  # events that were dropped because nobody took them
        self.store = Store(self)
        self.items = Items(self)
        self._lock = threading.Lock()
        self._events = Inbox()
        self._requests: dict[tuple[EventType, int], Inbox] = {}  # by last event and ticket; only the node's thread uses it
        self._posted: dict[int, Callable[[int], Any]] = {}
        self._post_number = 0
        self._is_open = False
        self._left = threading.Event()
        self._on_event = native.ON_EVENT(self._take_event)
        self._on_post = native.ON_POST(self._run_post)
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
            started: concurrent.futures.Future[int] = concurrent.futures.Future()
            self._thread = threading.Thread(target=self._live, args=(settings, started), name=f"hearsay {name}", daemon=True)
            self._thread.start()
            self._uv = started.result()
        finally:
            library.hearsay_settings_destroy(settings)

    @staticmethod
    def _set(problem: Optional[bytes]) -> None:
        if problem is not None:
            raise Error(problem.decode())

    # ---- on the node's thread ----

    def _live(self, settings: int, started: concurrent.futures.Future[int]) -> None:
        loop = c.create_string_buffer(library.uv_loop_size())
        problem = c.create_string_buffer(256)
        library.uv_loop_init(loop)
        uv = library.hearsay_settings_start_as(loop, settings, self._on_event, None, problem, len(problem), None)
        if uv is None:
            started.set_exception(Error(problem.value.decode()))
        else:
            self._is_open = True
            started.set_result(uv)
        library.uv_run(loop, 0)
        library.uv_loop_close(loop)
        with self._lock:
            self._is_open = False
        for inbox in (self._events, *self._requests.values()):
            inbox.end()

    def _take_event(self, _uv: int, event: int, _user: int) -> None:
        taken = read_event(event)
        self.missed += not self._events.put(taken)
        last = _ENDED_BY.get(taken.type, taken.type)
        request = self._requests.get((last, taken.ticket))
        if request is not None and taken.type != EventType.QUERY_DONE:
            request.put(taken)
        if request is not None and taken.type != EventType.QUERY_RESPONSE:
            self._requests.pop((last, taken.ticket)).end()
        if taken.type == EventType.LEAVE_DONE:
            self._left.set()

    def _run_post(self, uv: int, number: int) -> None:
        self._posted.pop(number)(uv)

    # ---- from every thread ----

    def _post(self, function: Callable[[int], Any], *, is_last: bool = False) -> None:
        with self._lock:
            if not self._is_open:
                raise Closed
            self._post_number += 1
            self._posted[self._post_number] = function
            if not library.hearsay_uv_post(self._uv, self._on_post, self._post_number):
                del self._posted[self._post_number]
                raise MemoryError
            self._is_open = not is_last

    def call(self, function: Callable[[int], _Result]) -> _Result:
        """Runs function(uv) on the node's thread and answers what it answers."""
        result: concurrent.futures.Future[_Result] = concurrent.futures.Future()

        def run(uv: int) -> None:
            try:
                result.set_result(function(uv))
            except BaseException as error:  # it belongs to the caller
                result.set_exception(error)

        self._post(run)
        return result.result()

    def check(self, function: Callable[[int], Any]) -> None:
        """The same for functions that answer a hearsay_err; carries out what they began."""

        def run(uv: int) -> None:
            err = int(function(uv))
            if err != 0:
                raise Error(library.hearsay_last_error(library.hearsay_uv_node(uv), err).decode())
            library.hearsay_uv_flush(uv)

        self.call(run)

    def request(self, function: Callable[[int, c.c_uint32], Any], last: EventType) -> Inbox:
        """The same for function(uv, ticket). Returns the results of that ticket, which end with an event of the type `last`."""
        results = Inbox()

        def run(uv: int) -> int:
            ticket = c.c_uint32()
            err = int(function(uv, ticket))
            if err == 0:
                self._requests[last, ticket.value] = results
            return err

        self.check(run)
        return results

    def join(self, *peers: str) -> int:
        """Meets a cluster through these addresses ("host" or "host:port"); answers how many answered."""
        texts = (c.c_char_p * len(peers))(*(peer.encode() for peer in peers))
        result: concurrent.futures.Future[int] = concurrent.futures.Future()

        def done(_uv: int, contacted: int, error: Optional[bytes], _user: int) -> None:
            if contacted > 0:
                result.set_result(contacted)
            else:
                result.set_exception(Error((error or b"nobody answered").decode()))

        on_joined = native.ON_JOINED(done)
        self._post(lambda uv: library.hearsay_uv_join(uv, texts, len(peers), False, on_joined, None))
        return result.result()

    def members(self) -> list[Member]:
        def list_all(uv: int) -> list[Member]:
            found: list[Member] = []
            position, member = c.c_size_t(0), native.Member()
            while library.hearsay_next_member_as(library.hearsay_uv_node(uv), c.byref(position), c.byref(member), c.sizeof(member)):
                found.append(_read_member(member))
            return found

        return self.call(list_all)

    def send_event(self, name: str, payload: bytes = b"", *, coalesce: bool = False) -> None:
        """A user event for everybody, this node included."""
        self.check(lambda uv: library.hearsay_uv_send_event(uv, name.encode(), payload, len(payload), coalesce))

    def set_tags(self, tags: Mapping[str, str]) -> None:
        """Replaces all tags."""
        array = native.tags_of(tags)
        self.check(lambda uv: library.hearsay_uv_set_tags(uv, array, len(tags)))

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
        return self.request(lambda uv, ticket: library.hearsay_uv_query_as(uv, question, ticket, c.sizeof(question)), EventType.QUERY_DONE)

    def respond(self, query: Event, payload: bytes = b"") -> None:
        """Answers an event of the type QUERY. Raises Error if the query has ended or has our answer already."""
        self.check(lambda uv: library.hearsay_uv_respond(uv, query.query, payload, len(payload)))

    @property
    def closed(self) -> bool:
        return not self._is_open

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
        with contextlib.suppress(Error):  # it is leaving already, or closed
            self.check(library.hearsay_uv_leave)
            self._left.wait(timeout)
        with contextlib.suppress(Error):
            self._post(lambda uv: library.hearsay_uv_stop(uv, None, None), is_last=True)
        if threading.current_thread() is not self._thread:
            self._thread.join(timeout)

    def __enter__(self) -> Node:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    async def __aenter__(self) -> Node:
        return self

    async def __aexit__(self, *_: object) -> None:
        await asyncio.to_thread(self.close)
