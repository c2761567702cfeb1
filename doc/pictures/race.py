#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Prints the README's animated SVG: race.py PROGRAM [SEEDS]. It draws three films of `hearsay sim play`, and takes the seed whose race is
# closest to the medians of all seeds. One build always gives the same bytes. Without animation, the picture shows the end of the race.
import json
import math
import statistics
import subprocess
import sys
import urllib.request
from dataclasses import dataclass

NODES, WRITE_AT, DURATION = 64, 5.5, 25
PANEL, HEIGHT, RIM = 300, 370, 124
LEAD_S, REST_S, GLIDE_S = 0.8, 3.0, 0.35
MODES = {"push": "informed nodes tell", "pull": "everybody asks", "push-pull": "both in one call"}
STYLE = """svg{font:14px system-ui,-apple-system,'Segoe UI','DejaVu Sans',sans-serif;text-anchor:middle}
.paper{fill:#fff}.ring{fill:none;stroke:#e1e6ee}.dim{fill:#5d6878}.push{color:#dd5c06}.pull{color:#0a84b5}.push-pull{color:#8a3ffc}
text{fill:currentColor}circle{fill:currentColor;stroke:currentColor}path{stroke:currentColor;stroke-width:1.2}
@media(prefers-color-scheme:dark){.paper{fill:#14181f}.ring{stroke:#2a323f}.dim{fill:#9aa6b6}
.push{color:#ff9447}.pull{color:#4cc0ee}.push-pull{color:#b48cff}}
@media(prefers-reduced-motion:reduce){*{animation:none!important}}"""


@dataclass
class Race:
    heard: dict[int, float]  # rounds after the write, by node, in the order of hearing
    tellers: dict[int, int]

    @property
    def rounds(self) -> float:
        return max(self.heard.values())


def film_race(url: str, mode: int, seed: int) -> Race:
    scenario = {"nodes": NODES, "seed": seed, "duration": DURATION, "warm": True, "latency": 0.07, "jitter": 0.02,
                "options": {"store": 1, "store_mode": mode, "store_fanout": 1, "store_eager": 0},
                "faults": [{"at": WRITE_AT, "fault": "write", "nodes": "1-1"}]}
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{url}film", json.dumps(scenario).encode()) as answer:
        film = json.load(answer)

    times = {r["node"]: r["t"] for r in film["records"] if r["is"] == "key"}
    assert len(times) == NODES, f"with seed {seed} and mode {mode}, only {len(times)} nodes hear"
    tellers = {r["to"]: r["node"] for r in film["records"] if r["is"] == "packet" and r.get("arrives") == times[r["to"]]}
    return Race({node: (t - times[0]) / film["round"] for node, t in times.items()}, tellers)


def typical(trials: list[list[Race]]) -> list[Race]:
    medians: list[float] = [statistics.median(race.rounds for race in races) for races in zip(*trials)]
    return min(trials, key=lambda races: sum(abs(race.rounds / median - 1) for race, median in zip(races, medians)))


def order_below(race: Race, node: int) -> list[int]:
    """A teller stands amid those whom it has told, so that branches do not cross."""
    branches = [order_below(race, told) for told in race.heard if race.tellers.get(told) == node]
    return [*(n for branch in branches[1::2] for n in branch), node, *(n for branch in branches[::2][::-1] for n in branch)]


class Timeline:
    """CSS animations that all loop together. Things that happen within one tenth of a second share theirs."""

    def __init__(self, rounds: int) -> None:
        self.loop_s = LEAD_S + rounds + REST_S
        self.rules: dict[str, str] = {}

    def add(self, kind: str, at: float, before: str, after: str) -> str:
        name = f"{kind}{round(at * 10)}"
        begin, end = (f"{100 * (LEAD_S + round(at, 1) + later) / self.loop_s:.1f}%" for later in (0, GLIDE_S))
        self.rules[name] = (f".{name}{{animation:{name} {self.loop_s:g}s infinite}}"
                            f"@keyframes {name}{{0%,{begin}{{{before}}}{end},100%{{{after}}}}}")
        return name

    def appear(self, at: float) -> str:
        return self.add("a", at, "opacity:0", "opacity:1")

    def glide(self, at: float) -> str:
        return self.add("g", at, "fill-opacity:0;transform:var(--rim)", "fill-opacity:1;transform:none")


def draw_race(mode: str, race: Race, rounds: int, timeline: Timeline) -> list[str]:
    angles = {node: i * math.tau / NODES for i, node in enumerate(order_below(race, 0))}

    def radius(at: float) -> float:
        return (RIM - 12) * math.sqrt(at / rounds)

    def place(node: int, r: float) -> tuple[int, int]:
        return round(r * math.sin(angles[node])), round(-r * math.cos(angles[node]))

    homes = {node: place(node, radius(at)) for node, at in race.heard.items()}
    parts = [f'<text y="-166" font-size="20" font-weight="700">{mode}</text><text class="dim" y="-146">{MODES[mode]}</text>']
    parts += [f'<circle class="ring" r="{radius(k):.1f}"/>' for k in range(1, rounds + 1)]
    for node, teller in race.tellers.items():
        parts.append('<path class="{}" d="M{} {}L{} {}"/>'.format(timeline.appear(race.heard[node] + 0.2), *homes[teller], *homes[node]))
    for node, (x, y) in homes.items():
        rim_x, rim_y = place(node, RIM)
        parts.append(f'<circle class="{timeline.glide(race.heard[node])}" style="--rim:translate({rim_x - x}px,{rim_y - y}px)" '
                     f'cx="{x}" cy="{y}" r="{7 if node == 0 else 3.5}"/>')
    parts.append(f'<text class="{timeline.appear(race.rounds)}" y="156" font-size="15" font-weight="700">'
                 f'converged in {race.rounds:.1f} rounds</text>')
    return parts


def draw(races: list[Race]) -> str:
    rounds = math.ceil(max(race.rounds for race in races))
    timeline = Timeline(rounds)
    body = []
    for i, (mode, race) in enumerate(zip(MODES, races)):
        body += [f'<g class="{mode}" transform="translate({PANEL * i + PANEL // 2} 196)">', *draw_race(mode, race, rounds, timeline), "</g>"]

    width = PANEL * len(MODES)
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {HEIGHT}" role="img">',
                      f"<title>A rumour spreads among {NODES} nodes by push, pull and push-pull</title>",
                      "<style>", STYLE, *timeline.rules.values(), "</style>",
                      f'<rect class="paper" width="{width}" height="{HEIGHT}" rx="12"/>', *body, "</svg>"])


def main(program: str, seeds: str = "21") -> None:
    with subprocess.Popen([program, "sim", "play"], stdout=subprocess.PIPE, text=True) as server:
        try:
            assert server.stdout
            url = server.stdout.readline().strip()
            trials = [[film_race(url, mode + 1, seed + 1) for mode in range(len(MODES))] for seed in range(int(seeds))]
        finally:
            server.terminate()
    print(draw(typical(trials)))


main(*sys.argv[1:])
