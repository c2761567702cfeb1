# SPDX-License-Identifier: MIT
"""The watches that wait for a change. The channel's reader fetches each changed key once, and wakes only the watches of its prefixes.

Events and replies reach the reader in the order in which they happened. So a fetch that is still under way when an event arrives will
cover that event's changes.
"""

from __future__ import annotations

import contextlib
import weakref
from typing import Optional

from . import native
from .channel import Channel
from .errors import Error
from .inbox import Result
from .steps import Signal

_PAGE = 1000  # keys fetched at once


class Alarm(Signal):
    """It is set when a key with its prefix may have changed."""

    quiet_until = 0  # no such key had changed up to this change


class Sleepers:
    def __init__(self, channel: Channel) -> None:
        self._channel = channel
        self._alarms: weakref.WeakValueDictionary[bytes, Alarm] = weakref.WeakValueDictionary()  # by prefix; they end with their watches
        self._lengths: set[int] = set()  # of those prefixes
        self._seen = 0
        self._fetch: Optional[Result[int]] = None

    def quiet_until(self, alarm: Alarm) -> int:
        """The change up to which a watch may skip. Without that, it would fall out of the node's log while it sleeps. Any thread may ask."""
        seen = self._seen  # first, because it advances only after the alarms have been set
        return alarm.quiet_until if alarm.is_set else seen

    # ---- on the channel's reader ----

    @property
    def _is_fetching(self) -> bool:
        return self._fetch is not None and not self._fetch.is_set

    def add(self, prefix: bytes, newest: int) -> Alarm:
        """For a watch that has just been given all changes up to the newest."""
        if not self._alarms and not self._is_fetching:
            self._seen = newest
            self._lengths.clear()

        self._lengths.add(len(prefix))
        return self._alarms.setdefault(prefix, Alarm(self._channel.check_wait))

    def on_change(self) -> None:
        if not self._is_fetching:
            self._fetch_keys()

    def wake_all(self) -> None:
        for prefix in list(self._alarms):
            self._wake(prefix)

    def _wake(self, prefix: bytes) -> None:
        if (alarm := self._alarms.pop(prefix, None)) is not None:
            alarm.quiet_until = self._seen
            alarm.set(None)

    def _fetch_keys(self) -> None:
        keys: list[bytes] = []

        def take(reply: native.Message) -> None:
            if reply.is_last:
                self._on_keys(keys, *divmod(reply.number, 2))
            else:
                keys.append(reply.bytes.copy())

        if self._alarms:
            with contextlib.suppress(Error):  # the node is closed, and its end wakes all
                self._fetch = self._channel.post("changed_keys", numbers=[self._seen, _PAGE], on_reply=take)

    def _on_keys(self, keys: list[bytes], last: int, is_too_old: int) -> None:
        for prefix in {key[:length] for key in keys for length in self._lengths}:
            self._wake(prefix)
        if is_too_old:
            self.wake_all()

        self._seen = last
        if len(keys) == _PAGE:
            self._fetch_keys()
