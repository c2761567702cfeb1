#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Flags of `sim advise`, `sim items`, `sim search` and `sim spread` change the results as they should: flags_test.py PROGRAM [TEST…]
import json
import os
import pty
import select
import sys
from typing import Any

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import PATIENCE_S, Stage, call, play


def sim(words: str, code: int = 0) -> str:
    done = call([sys.argv[1], "sim", *words.split()])
    assert done.returncode == code, done.stderr
    return str(done.stdout)


def figures(words: str) -> Any:
    return json.loads(sim(f"{words} --format json"))


def advice_counts_encryption_and_loss_between_sites(stage: Stage) -> None:
    def ways(flags: str) -> tuple[Any, Any]:
        """The defaults, and plain pull."""
        found = figures(f"advise --nodes 4 --within 2s --sites 2 {flags}")["ways"]
        return found[0], next(way for way in found if (way["mode"], way["fanout"], way["eager"]) == ("pull", 1, False))

    plain, plain_pull = ways("")
    encrypted, _ = ways("--encrypted")
    assert 1.05 < encrypted["total_bytes_per_s"] / plain["total_bytes_per_s"] < 1.5, (plain, encrypted)

    _, lossy_pull = ways("--site-loss 0.3")
    assert lossy_pull["interval_ms"] < 0.8 * plain_pull["interval_ms"], "it must ask more often to meet the same deadline"

    for flags in "--site-loss 0.3", "--sites 2 --site-loss 1":
        assert sim(f"advise --nodes 4 --within 2s {flags}", code=2) == ""


def items_take_longer_on_slow_links_and_with_judges(stage: Stage) -> None:
    usual, slow, far, judged = (figures(f"items --nodes 8 --mib 4 {flags}") for flags in ("", "--mbit 10", "--latency 100ms", "--judge"))

    assert abs(slow["one_s"] - (4 << 23) / 10e6) < 0.001 and slow["all_s"] > max(slow["one_s"], 5 * usual["all_s"]), slow
    assert far["one_s"] == usual["one_s"] and far["all_s"] > usual["all_s"] + 0.4, far
    assert judged["all_s"] > max(2 * judged["one_s"], usual["all_s"]), "a node passes nothing on until it has all"


def a_search_stops_at_its_first_failure(stage: Stage) -> None:
    """No cluster agrees within a second of every fault."""

    def search(flags: str) -> list[Any]:
        words = f"search --seeds 2..4 --nodes 4..5 --duration 120 --bound 1 --threads 1 --format json {flags}"
        return [json.loads(line) for line in sim(words, code=1).splitlines()]

    stopped = search("--first-failure")
    assert [seed["ok"] for seed in stopped] == [True] * (len(stopped) - 1) + [False] and len(stopped) < 3, stopped

    whole = search("")
    assert len(whole) == 3 and [seed["ok"] for seed in whole[:len(stopped)]] == [seed["ok"] for seed in stopped], whole


def a_trial_ends_after_its_last_round(stage: Stage) -> None:
    """In three rounds of push, at most 8 of 1,000 nodes hear a rumour."""
    table = sim("spread --nodes 1000 --mode push --trials 10 --rounds-max 3").splitlines()
    rounds, _, residue = (line.split() for line in table if line.split()[:2] == ["1000", "push"])

    assert rounds[3:7] == ["3.00", "3", "3", "3"], rounds
    assert any("never hears" in line for line in table)
    assert 0.992 <= float(residue[3]) < 0.995 and residue[4] == "0.0%", residue


def long_runs_show_their_progress_in_a_terminal(stage: Stage) -> None:
    for words, label in ("spread --nodes 100000 --trials 100000 --threads 1", b"%  setting 1 of 1"), ("paper --trials 1000000", b"%  "):
        screen, terminal = pty.openpty()
        stage.callback(os.close, screen)
        stage.callback(os.close, terminal)
        process = stage.spawn("sim", [sys.argv[1], "sim", *words.split()], stderr=terminal)

        shown = b""
        while label not in shown:
            assert select.select([screen], [], [], PATIENCE_S)[0], shown
            shown += os.read(screen, 4096)
        process.kill()
        assert b"\r  [" in shown and b"\n" not in shown, shown


play([advice_counts_encryption_and_loss_between_sites, items_take_longer_on_slow_links_and_with_judges, a_search_stops_at_its_first_failure,
      a_trial_ends_after_its_last_round, long_runs_show_their_progress_in_a_terminal])
