#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Where `doctor` and `inspect` misjudge or burden the members of other products. tests/interop/doctor_serf.sh has the ordinary cases.
#
#     tests/limits/doctor.py build/hearsay [TEST]
# Runs without: curl
import re
import sys

sys.path.insert(1, f"{sys.path[0]}/../lib")
from firewall import BROKEN, add_rules
from lab import PROGRAM, Lab, Machine, play, throughout, within
from stage import need

ADDRESS = "192.168.1.1"


def start_serf(lab: Lab, *flags: str) -> tuple[Machine, Machine]:
    """Returns the agent's machine, and one on which to run doctor."""
    need("serf")
    lab.has_serf = True
    return Machine(lab, "serf", f"eth0 lan {ADDRESS}/24").start_witness(ADDRESS, *flags), Machine(lab, "laptop", "eth0 lan 192.168.1.9/24")


def three_lost_pings_in_a_row_are_a_finding(lab: Lab) -> None:
    """count_due of src/cli/doctor/look.c lets at most three pings wait at a Serf agent, because the agent might be frozen. So doctor stops
    after these three, and never sends the 32 further pings that would show how small the loss is. The remedy is to run it again."""
    serf, laptop = start_serf(lab)

    def tells_after_losing(numbers: str, code: int, text: str) -> bool:
        serf.mend()
        serf.drop(f"udp dport 7946 numgen inc mod 1000 {{ {numbers} }}")  # the pings count from 0
        done = laptop.ask("doctor", ADDRESS)
        return done.returncode == code and text in " ".join(done.stdout.split())

    # On a busy machine an answer may be late, which is another finding.
    within("two lost pings are no finding", lambda: tells_after_losing("1-2", 0, "they agree"))
    within("three are", lambda: tells_after_losing("1-3", 1, "3 of 4 pings to or from serf got no answer"))
    within("the next run finds nothing", lambda: laptop.ask("doctor", ADDRESS).returncode == 0)


def pings_pile_up_at_a_machine_that_is_paused_beyond_the_timeout(lab: Lab) -> None:
    """A paused machine accepts no connection, but may get the pings when it wakes up. Once the connection has timed out, count_due of
    src/cli/doctor/look.c suspects a firewall, and sends all remaining pings. The remedy is a --timeout that outlasts the pause."""
    serf, laptop = start_serf(lab)
    serf.freeze()
    serf.drop("tcp dport 7946")
    add_rules("input", "udp dport 7946 counter", inside=serf.inside)

    def count_pings() -> int:
        return int(re.findall(r"packets (\d+)", serf.shell(f"nft list table {BROKEN}"))[0])

    laptop.ask("doctor", "--timeout", "1s", ADDRESS)
    piled = count_pings()
    assert piled >= 35, piled

    laptop.spawn(PROGRAM, "doctor", "--timeout", "10m", ADDRESS)
    within("a patient doctor sends two pings", lambda: count_pings() >= piled + 2)
    throughout(4, "it sends no more", lambda: count_pings() == piled + 2)


def consul_and_nomad_are_taken_for_serf_without_a_usual_version(lab: Lab) -> None:
    """Users give their own agents such roles too, so has_product_role of src/cli/doctor/product.c also wants a tag `build` that begins with
    three numbers. Here a Serf agent with their tags stands in for a server that was built with another kind of version."""
    serf, laptop = start_serf(lab, "-tag", "dc=dc1")

    def product_with(role: str, build: str) -> str:
        serf.run("tags", "--set", f"role={role}", "--set", f"build={build}")
        return re.findall(r"Serf|Consul|Nomad", laptop.ask("inspect", "--timeout", "60s", ADDRESS).stdout)[0]

    for product in "Consul", "Nomad":
        products = [product_with(product.lower(), build) for build in ("dev", "v1.9.0", "1.9", "1.9.0", "1.9.0dev:a417fe51")]
        assert products == ["Serf", "Serf", "Serf", product, product], products


play([three_lost_pings_in_a_row_are_a_finding, pings_pile_up_at_a_machine_that_is_paused_beyond_the_timeout,
      consul_and_nomad_are_taken_for_serf_without_a_usual_version])
