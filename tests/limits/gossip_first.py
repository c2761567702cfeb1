#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
#
# An agent without a record of its address restarts with another default address, while a Serf agent still gossips about its join. If that
# gossip arrives before the list of members, the agent already counts itself as a member when it learns of its former address. So it moves
# back as a member does, with a leave and a join, and Serf reports it as failed for a second. With its record, it would not have to move.
#
#     tests/limits/gossip_first.py build/hearsay
# Runs without: curl
import signal
import sys

sys.path.insert(1, f"{sys.path[0]}/../lib")
from lab import Lab, Machine, play, unseen_by, within
from stage import soon

TRIES = 10  # on a busy machine, the gossip may be over before the restart


def sees_a_failure(lab: Lab, number: int) -> bool:
    serf = Machine(lab, f"s{number}", f"eth0 lan{number} 203.0.113.1/24").start_witness("203.0.113.1")
    a = Machine(lab, f"a{number}", f"eth0 lan{number} 203.0.113.2/24", "nomad jobs").start("--retry-join", "203.0.113.1")
    within("it has joined", lambda: a.name in serf.members())

    with unseen_by(serf):
        a.stop(signal.SIGKILL)
        a.shell("ip address add 172.26.64.1/20 dev nomad")
        a.drop("meta l4proto tcp ip saddr 203.0.113.1")
        a.start(*a.flags)

    has_heard_gossip = soon(lambda: a.logged("is also announced"), 2)
    has_failed = has_heard_gossip and soon(lambda: serf.logged("EventMemberFailed"), 1)
    a.mend()

    within("it is back at its address", lambda: a.members().get(a.name) == serf.members().get(a.name) == "203.0.113.2")
    return bool(has_failed)


def gossip_that_overtakes_the_join_makes_a_restart_visible(lab: Lab) -> None:
    lab.has_serf = True
    assert any(sees_a_failure(lab, number) for number in range(TRIES))


play([gossip_that_overtakes_the_join_makes_a_restart_visible])
