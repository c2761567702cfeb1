#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
#
# A lone seed advertises its LAN address, and a short job joins it over a VPN. The job cannot reach that address, so the event of its first
# run is usually lost, although every command succeeds. With --advertise at the seed, it arrives.
#
#     tests/limits/vpn_job.py build/hearsay [TEST]
# Runs without: curl nftables serf
import signal
import sys

sys.path.insert(1, f"{sys.path[0]}/../lib")
from lab import Lab, Machine, play, within
from stage import soon

VPN_ADDRESS = "100.64.0.1"


def start_seed(lab: Lab, number: int, *flags: str) -> tuple[Machine, Machine]:
    """Each number gets networks of its own."""
    seed = Machine(lab, f"seed{number}", f"eth0 lan{number} 192.168.1.1/24", f"wg0 vpn{number} {VPN_ADDRESS}/10")
    seed.start_with_data("--event-handler", f"user=touch {lab.work}/$SERF_USER_EVENT", *flags)
    return seed, Machine(lab, f"job{number}", f"wg0 vpn{number} 100.64.0.2/10")


def run_job(job: Machine, event: str) -> None:
    job.start("--join", VPN_ADDRESS)
    job.run("event", "--coalesce=false", event)
    job.stop(signal.SIGINT)


def the_first_run_loses_its_event(lab: Lab) -> None:
    """A seed takes the event if it happens to exchange its state with the job in time, so this tries several."""
    for number in range(5):
        (lab.work / "first").unlink(missing_ok=True)
        seed, job = start_seed(lab, number)
        run_job(job, "first")
        if not soon((lab.work / "first").exists, 10):
            break
    else:
        raise AssertionError("each first event has arrived")
    within("the seed is alone", lambda: list(seed.members()) == [f"seed{number}"])

    run_job(job, "second")
    within("the second event arrives", (lab.work / "second").exists)
    assert not (lab.work / "first").exists(), "the first event has arrived"


def a_seed_with_advertise_gets_the_first_event(lab: Lab) -> None:
    _, job = start_seed(lab, 0, "--advertise", VPN_ADDRESS)
    run_job(job, "first")
    within("the first event arrives", (lab.work / "first").exists)


play([the_first_run_loses_its_event, a_seed_with_advertise_gets_the_first_event])
