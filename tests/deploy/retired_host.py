#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# A host that has left for good holds up the drain of the last instance for two minutes, and no longer.
import time

from shop import Gated, catalog, drain, start_hosts
from stage import play, within


def the_only_instance_goes_ahead_when_the_other_does_not_return(stage):
    n1, n2 = start_hosts(stage, 2)
    began = time.monotonic()
    n2.run("leave")
    within("n2 has left", lambda: len(catalog(n1)["services"]) == 1)

    waiting = Gated(n1, "--wait", "5s")
    within("the drain goes ahead", waiting.has_begun, seconds=180, pause_s=1)
    assert time.monotonic() - began > 119
    waiting.finish()

    assert drain(n1, "--wait", "0").returncode == 0


play([the_only_instance_goes_ahead_when_the_other_does_not_return])
