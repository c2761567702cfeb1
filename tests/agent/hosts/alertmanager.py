#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The memberlist personality meets itself at its old address, beside a real peer. Serf refuses such nodes for their delegate version, so
# the peer is Alertmanager. This is a script of its own, so that hosts.py does not need that package.
import json
import shutil
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from addresses import in_both, join
from lab import play, throughout, within
from twins import restart_at


def a_memberlist_node_recognises_its_old_address(lab):
    def listed():
        answer = w.call("curl", "-sf", "--noproxy", "*", "http://127.0.0.1:9093/api/v2/status").stdout
        peers = json.loads(answer)["cluster"]["peers"] if answer else []
        return [peer["address"] for peer in peers if peer["name"] == "a"]

    w, a = in_both(lab, "w", 1), in_both(lab, "a", 2)
    config = lab.work / "alertmanager.yml"
    config.write_text("route: {receiver: none}\nreceivers: [{name: none}]\n")
    w.process = w.spawn("prometheus-alertmanager", f"--config.file={config}", f"--storage.path={w.data}",
                        "--cluster.listen-address=0.0.0.0:7946", "--cluster.advertise-address=192.168.1.1:7946")
    flags = ("--protocol-personality", "memberlist", *join("192.168.1.1"))
    a.start(*flags)
    within("it has joined", lambda: listed() == ["192.168.1.2:7946"])

    restart_at(a, "100.64.0.2", *flags)
    within("it has moved", lambda: not a.runs() or listed() == ["100.64.0.2:7946"])
    throughout(6, "it runs there", lambda: a.runs() and listed() == ["100.64.0.2:7946"])


if not shutil.which("prometheus-alertmanager"):
    print("skipped: Debian's prometheus-alertmanager is not installed")
    sys.exit(77)
play([a_memberlist_node_recognises_its_old_address])
