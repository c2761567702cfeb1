# SPDX-License-Identifier: MIT
#
# Gives a benchmark a network namespace of its own, in which it may drop packets with nftables.
import os
import signal
import subprocess
import sys


def enter() -> None:
    """Runs the script again inside the namespace, and returns only there. Rules go into the chain `ip bench in`."""
    if "HEARSAY_OWN_NET" not in os.environ:
        unshare = ["unshare", "-n" if os.geteuid() == 0 else "-rn"]
        os.execvpe("unshare", [*unshare, *sys.argv], {**os.environ, "HEARSAY_OWN_NET": "1", "PATH": os.environ["PATH"] + ":/usr/sbin"})

    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that the agents end too
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["nft", "add table ip bench; add chain ip bench in { type filter hook input priority 0; }"], check=True)
