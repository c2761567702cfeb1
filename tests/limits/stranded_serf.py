#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
#
# A seed has borrowed its VPN address for a visitor, and a Serf agent joins it from the LAN. The seed would return to the LAN after 12 s, but
# only for a living member. If the Serf agent is declared failed before that, it stays outside until the seed gets --advertise.
#
#     tests/limits/stranded_serf.py build/hearsay
# Runs without: curl nftables
import signal
import sys
from pathlib import Path

AGENT_TESTS = Path(__file__).resolve().parents[1] / "agent"
sys.path.insert(1, f"{sys.path[0]}/../lib")
from lab import Lab, Machine, play, throughout, within


def a_serf_agent_that_fails_before_the_seed_has_moved_stays_outside(lab: Lab) -> None:
    lab.has_serf = True
    seed = Machine(lab, "seed", "eth0 lan 192.168.1.2/24", "wg0 vpn 100.64.0.2/10")
    seed.data.mkdir()
    (seed.data / "own-address").write_bytes((AGENT_TESTS / "samples/own-address-borrowed").read_bytes())
    seed.start_with_data()
    Machine(lab, "visitor", "wg0 vpn 100.64.0.9/10").start("--join", "100.64.0.2")

    serf = Machine(lab, "serf", "eth0 lan 192.168.1.1/24").start_witness("192.168.1.1", "-join", "192.168.1.2")
    within("the Serf agent has joined", lambda: "serf" in seed.members())
    serf.freeze()
    try:
        within("it is declared failed", lambda: "serf" in seed.members("failed"))
    finally:
        serf.thaw()
    throughout(60, "it stays outside", lambda: "serf" not in seed.members())

    serf.stop(signal.SIGKILL)
    seed.stop()
    seed.start_with_data("--advertise", "192.168.1.2")
    serf.start_witness("192.168.1.1", "-join", "192.168.1.2")
    within("they meet on the LAN", lambda: serf.members().get("seed") == "192.168.1.2" and "serf" in seed.members())


play([a_serf_agent_that_fails_before_the_seed_has_moved_stays_outside])
