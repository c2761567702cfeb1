#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Ordinary hosts: several addresses, overlays, containers, and restarts without the cluster. These tests mostly wait, so they run side by
# side. With --long come the slow setups, and each setup again beside an agent of Serf.
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
import addresses
import containers
import meeting
import survivor
import twins
from lab import beside_serf, play

QUICK = [*survivor.QUICK, *addresses.QUICK, *containers.QUICK, *twins.QUICK, *meeting.QUICK]
SLOW = [*survivor.SLOW, *addresses.SLOW, *containers.SLOW, *twins.SLOW, *meeting.SLOW,
        *map(beside_serf, [*survivor.WITNESSED, *addresses.WITNESSED, *containers.WITNESSED, *twins.WITNESSED,
                           *meeting.WITNESSED])]
play(QUICK, SLOW)
