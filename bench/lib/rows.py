# SPDX-License-Identifier: MIT
#
# What the benchmarks in Python share: their arguments (PROGRAM NAME [FLAGS]), and rows that look like those of report.h.
import json
import math
import sys

PROGRAM, NAME, FLAGS = sys.argv[1], sys.argv[2], " ".join(sys.argv[3:])
IS_QUICK = "--quick" in FLAGS
missed: list[str] = []


def is_timed(unit: str) -> bool:
    """The same rule as in report.c."""
    return (unit.split(" ")[0] in ("s", "ms", "us", "ns", "%") or "/s" in unit) and " sim" not in unit


def row(what: str, unit: str, ours: float, peer: str = "", theirs: float = 1, most: float | None = None, limit: float | None = None) -> None:
    """The goal is `most` for the ratio, or `limit` for our own figure. An infinite time means never, and is null in JSON."""
    ratio, goal = ours / theirs if theirs else math.inf if ours else 0, most if limit is None else limit
    if "--untimed" in FLAGS and is_timed(unit):
        goal = None
    holds = goal is None or (ratio if limit is None else ours) <= goal
    if not holds:
        missed.append(what)
    if "json" in FLAGS:
        beside = {"peer": peer, "theirs": theirs, "ratio": ratio} if peer else {}
        judged = {} if goal is None else {"at_most" if limit is None else "limit": goal, "holds": holds}
        fields = {"benchmark": NAME, "what": what, "unit": unit, "hearsay": ours, **beside, **judged}
        print(json.dumps({key: None if isinstance(value, float) and not math.isfinite(value) else value for key, value in fields.items()}), flush=True)
    else:
        print(f"{NAME:10} {what + (peer and ', ' + peer):60} {unit:10} {ours:10.4g}", f"{theirs:10.4g} {ratio:9.4f}" if peer else " " * 20,
              "" if goal is None else f"<= {goal:9.4g}{'' if limit is None else ' ' + unit}  {'ok' if holds else 'MISSED'}", flush=True)
