# SPDX-License-Identifier: MIT
"""The C library: include/hearsay/compare.h and sets_uv.h, whose structs never change."""

from __future__ import annotations

import ctypes as c

from .arguments import as_int, or_default
from .errors import Error
from .native import Bytes, library

LAST_POSITION = 2**64 - 1
_u64, _pointer = c.c_uint64, c.c_void_p


class Range(c.Structure):
    _fields_ = [("first", _u64), ("last", _u64)]


class Row(c.Structure):
    _fields_ = [("position", _u64), ("fingerprint", _u64), ("content", Bytes)]


class Difference(c.Structure):
    _fields_ = [("position", _u64), ("type", c.c_int)]


class Step(c.Structure):
    _fields_ = [("type", c.c_int), ("bytes", Bytes), ("range", Range), ("differences", c.POINTER(Difference)), ("count", c.c_size_t)]


class Options(c.Structure):
    _fields_ = [
        ("name", c.c_char_p),
        ("range", Range),
        ("saved", Bytes),
        ("expected_rows", _u64),
        ("rescan_ms", _u64),
        ("interval_ms", c.c_uint32),
        ("delay_ms", c.c_uint32),
        ("replicas", c.c_uint32),
    ]


class Request(c.Structure):
    _fields_ = [
        ("set", c.c_uint32),
        ("type", c.c_int),
        ("range", Range),
        ("positions", c.POINTER(_u64)),
        ("rows", c.POINTER(Row)),
        ("count", c.c_size_t),
        ("moment", _u64),
    ]


class Stats(c.Structure):
    _fields_ = [("numbers", _u64 * 13), ("is_ready", c.c_bool)]


_SIGNATURES = {
    "hearsay_hash": (c.c_int, c.c_char_p, _pointer, c.c_size_t, _pointer),
    "hearsay_sums_create": (c.c_int, Range, _u64, _pointer, _pointer),
    "hearsay_sums_load": (c.c_int, c.c_char_p, c.c_size_t, _pointer, _pointer),
    "hearsay_sums_destroy": (None, _pointer),
    "hearsay_sums_change": (c.c_int, _pointer, _u64, _u64, _u64),
    "hearsay_sums_root": (_u64, _pointer),
    "hearsay_sums_rows": (_u64, _pointer),
    "hearsay_sums_save": (c.c_int, _pointer, _pointer, c.c_size_t, _pointer),
    "hearsay_comparison_create": (c.c_int, _pointer, Range, c.c_bool, c.c_uint32, _pointer),
    "hearsay_comparison_destroy": (None, _pointer),
    "hearsay_comparison_next": (c.c_int, _pointer, _pointer),
    "hearsay_comparison_receive": (c.c_int, _pointer, c.c_char_p, c.c_size_t),
    "hearsay_comparison_list": (c.c_int, _pointer, _pointer, c.c_size_t),
    "hearsay_uv_set_moment": (_u64, _pointer),
    "hearsay_uv_set_change": (c.c_int, _pointer, _u64, _u64, _u64, _u64),
    "hearsay_uv_set_rescan": (c.c_int, _pointer, Range),
    "hearsay_uv_set_add": (c.c_int, _pointer, _pointer),
    "hearsay_uv_set_done": (c.c_int, _pointer, c.c_bool),
}

for _name, (_result, *_arguments) in _SIGNATURES.items():
    getattr(library, _name).restype = _result
    getattr(library, _name).argtypes = _arguments


def check(err: int) -> None:
    if err != 0:
        raise Error(library.hearsay_err_text(err).decode())


def unsigned(name: str, value: int, bits: int = 64) -> int:
    """ctypes would cut a number that does not fit, without a word."""
    value = as_int(name, value)
    if value >> bits != 0:
        raise ValueError(f"{name} is {value}; use 0 to 2**{bits} - 1")
    return value


def range_of(first: int | None, last: int | None) -> Range:
    return Range(unsigned("first", or_default(first, 0)), unsigned("last", or_default(last, LAST_POSITION)))


def listed_row(position: int, fingerprint: int) -> Row:
    return Row(unsigned("position", position), unsigned("fingerprint", fingerprint))
