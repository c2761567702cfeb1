# SPDX-License-Identifier: MIT
"""The C library: include/hearsay/bindings.h, and the calls of hearsay_uv.h and store.h whose structs never change."""

from __future__ import annotations

import ctypes as c
import os
import pathlib
from collections.abc import Mapping


class Bytes(c.Structure):
    _fields_ = [("data", c.c_void_p), ("size", c.c_size_t)]

    def copy(self) -> bytes:
        return c.string_at(self.data, self.size) if self.size else b""


def bytes_of(data: bytes) -> Bytes:
    """Valid as long as data is."""
    return Bytes(c.cast(c.c_char_p(data), c.c_void_p), len(data))


class Address(c.Structure):
    _fields_ = [("bytes", c.c_uint8 * 16), ("port", c.c_uint16), ("size", c.c_uint8)]


class Member(c.Structure):
    """The first fields of struct hearsay_member; the library is told how many they are."""

    _fields_ = [
        ("name", c.c_char_p),
        ("address", Address),
        ("meta", Bytes),
        ("versions", c.c_uint8 * 6),
        ("status", c.c_int),
        ("incarnation", c.c_uint32),
        ("status_ltime", c.c_uint64),
        ("status_since_us", c.c_uint64),
        ("abilities", c.c_uint32),
        ("is_self", c.c_bool),
    ]


class Entry(c.Structure):
    _fields_ = [
        ("key", Bytes),
        ("value", Bytes),
        ("hlc", c.c_uint64),
        ("origin", c.c_uint64),
        ("expires_hlc", c.c_uint64),
        ("is_tombstone", c.c_bool),
    ]


class Tag(c.Structure):
    _fields_ = [("key", c.c_char_p), ("value", c.c_char_p)]


def tags_of(tags: Mapping[str, str]) -> c.Array[Tag]:
    return (Tag * len(tags))(*(Tag(key.encode(), value.encode()) for key, value in tags.items()))


class Question(c.Structure):
    _fields_ = [
        ("name", c.c_char_p),
        ("payload", Bytes),
        ("nodes", c.POINTER(c.c_char_p)),
        ("node_count", c.c_size_t),
        ("tags", c.POINTER(Tag)),
        ("tag_count", c.c_size_t),
        ("wants_acks", c.c_bool),
        ("relay_factor", c.c_uint8),
        ("timeout_us", c.c_uint64),
    ]


ON_EVENT = c.CFUNCTYPE(None, c.c_void_p, c.c_void_p, c.c_void_p)
ON_POST = c.CFUNCTYPE(None, c.c_void_p, c.c_void_p)
ON_JOINED = c.CFUNCTYPE(None, c.c_void_p, c.c_size_t, c.c_char_p, c.c_void_p)

_SIGNATURES = {
    "uv_loop_size": (c.c_size_t,),
    "uv_loop_init": (c.c_int, c.c_void_p),
    "uv_loop_close": (c.c_int, c.c_void_p),
    "uv_run": (c.c_int, c.c_void_p, c.c_int),
    "hearsay_version": (c.c_char_p,),
    "hearsay_err_text": (c.c_char_p, c.c_int),
    "hearsay_last_error": (c.c_char_p, c.c_void_p, c.c_int),
    "hearsay_address_text": (None, c.POINTER(Address), c.c_char_p, c.c_size_t),
    "hearsay_settings_create": (c.c_void_p,),
    "hearsay_settings_destroy": (None, c.c_void_p),
    "hearsay_settings_set": (c.c_char_p, c.c_void_p, c.c_char_p, c.c_char_p),
    "hearsay_settings_add_tag": (c.c_char_p, c.c_void_p, c.c_char_p, c.c_char_p),
    "hearsay_settings_add_key": (c.c_char_p, c.c_void_p, c.c_char_p, c.c_size_t),
    "hearsay_settings_start_as": (c.c_void_p, c.c_void_p, c.c_void_p, ON_EVENT, c.c_void_p, c.c_char_p, c.c_size_t, c.c_void_p),
    "hearsay_event_number": (c.c_bool, c.c_void_p, c.c_char_p, c.POINTER(c.c_uint64)),
    "hearsay_event_bytes": (c.c_void_p, c.c_void_p, c.c_char_p, c.POINTER(c.c_size_t)),
    "hearsay_uv_post": (c.c_bool, c.c_void_p, ON_POST, c.c_void_p),
    "hearsay_uv_stop": (None, c.c_void_p, c.c_void_p, c.c_void_p),
    "hearsay_uv_flush": (None, c.c_void_p),
    "hearsay_uv_node": (c.c_void_p, c.c_void_p),
    "hearsay_uv_join": (None, c.c_void_p, c.POINTER(c.c_char_p), c.c_size_t, c.c_bool, ON_JOINED, c.c_void_p),
    "hearsay_uv_leave": (c.c_int, c.c_void_p),
    "hearsay_uv_send_event": (c.c_int, c.c_void_p, c.c_char_p, c.c_char_p, c.c_size_t, c.c_bool),
    "hearsay_uv_send_large_event": (c.c_int, c.c_void_p, c.c_char_p, c.c_char_p, c.c_size_t),
    "hearsay_uv_judge_event": (c.c_bool, c.c_void_p, c.c_uint64, c.c_bool),
    "hearsay_uv_send_item": (c.c_int, c.c_void_p, c.c_char_p, c.c_char_p, c.c_bool, c.POINTER(c.c_uint32)),
    "hearsay_uv_judge_item": (c.c_bool, c.c_void_p, c.c_char_p, c.c_bool),
    "hearsay_uv_set_tags": (c.c_int, c.c_void_p, c.POINTER(Tag), c.c_size_t),
    "hearsay_uv_query_as": (c.c_int, c.c_void_p, c.POINTER(Question), c.POINTER(c.c_uint32), c.c_size_t),
    "hearsay_uv_respond": (c.c_int, c.c_void_p, c.c_uint64, c.c_char_p, c.c_size_t),
    "hearsay_next_member_as": (c.c_bool, c.c_void_p, c.POINTER(c.c_size_t), c.POINTER(Member), c.c_size_t),
    "hearsay_next_tag": (c.c_bool, c.POINTER(Member), c.POINTER(c.c_size_t), c.POINTER(Bytes), c.POINTER(Bytes)),
    "hearsay_uv_put": (c.c_int, c.c_void_p, Bytes, Bytes, c.c_uint64, c.c_uint32, c.POINTER(c.c_uint32)),
    "hearsay_uv_delete": (c.c_int, c.c_void_p, Bytes, c.c_uint32, c.POINTER(c.c_uint32)),
    "hearsay_get": (c.c_bool, c.c_void_p, Bytes, c.POINTER(Entry)),
    "hearsay_next_entry": (c.c_bool, c.c_void_p, Bytes, c.POINTER(Bytes), c.POINTER(Entry)),
}


def _load() -> c.CDLL:
    own = pathlib.Path(__file__).with_name("libhearsay.so")
    path = os.environ.get("HEARSAY_LIBRARY") or (str(own) if own.exists() else "libhearsay.so.0")
    try:
        library = c.CDLL(path)
        for name, (result, *arguments) in _SIGNATURES.items():
            function = getattr(library, name)
            function.restype = result
            function.argtypes = arguments
    except (OSError, AttributeError) as error:
        raise ImportError(f"cannot use {path}: {error}; install hearsay's library, or a C compiler and this package again") from error
    return library


library = _load()
