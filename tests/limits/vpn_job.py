#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
#
# A lone seed advertises its LAN address, and a short job joins it over a VPN. The job cannot reach that address, so the event of its first
# run is lost, although every command succeeds. With --advertise at the seed, it arrives.
#
#     tests/limits/vpn_job.py build/hearsay [TEST]
# Runs without: curl nftables serf
import signal
import sys

sys.path.insert(1, f"{sys.path[0]}/../lib")
from lab import Lab, Machine, play, throughout, within

VPN_ADDRESS = "100.64.0.1"


def start_seed(lab: Lab, *flags: str) -> tuple[Machine, Machine]:
    seed = Machine(lab, "seed", "eth0 lan 192.168.1.1/24", f"wg0 vpn {VPN_ADDRESS}/10")
    seed.start_with_data("--event-handler", f"user=touch {lab.work}/$SERF_USER_EVENT", *flags)
    return seed, Machine(lab, "job", "wg0 vpn 100.64.0.2/10")


def run_job(job: Machine, event: str) -> None:
    job.start("--join", VPN_ADDRESS)
    job.run("event", "--coalesce=false", event)
    job.stop(signal.SIGINT)


def the_first_run_loses_its_event(lab: Lab) -> None:
    seed, job = start_seed(lab)
    run_job(job, "first")
    throughout(10, "the first event is missing", lambda: not (lab.work / "first").exists())
    within("the seed is alone", lambda: list(seed.members()) == ["seed"])

    run_job(job, "second")
    within("the second event arrives", (lab.work / "second").exists)
    assert not (lab.work / "first").exists(), "the first event has arrived"


def a_seed_with_advertise_gets_the_first_event(lab: Lab) -> None:
    _, job = start_seed(lab, "--advertise", VPN_ADDRESS)
    run_job(job, "first")
    within("the first event arrives", (lab.work / "first").exists)


play([the_first_run_loses_its_event, a_seed_with_advertise_gets_the_first_event])
