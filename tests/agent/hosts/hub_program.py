# SPDX-License-Identifier: MIT
#
# A program behind NAT, for hubs.py: hub_program.py NAME PEER KEY_FILE HUB. It trades a message and a row of a replicated set with its peer.
import base64
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path[1:1] = [str(ROOT / "bindings/python"), str(ROOT / "examples"), str(ROOT / "tests/lib")]
import hearsay
import table
from stage import within

name, peer, key_file, hub = sys.argv[1:]
node = hearsay.Node(name, advertise="none", seeds=[hub], keys=[base64.b64decode(Path(key_file).read_text())])
rows = table.Items(":memory:")
replica = hearsay.ReplicatedSet(node, "rows", rows, last=2**63 - 1, replicas=2)
for change in rows.commit(table.WRITE, [(*table.parse(f"{name} value".encode()), replica.moment())]):
    replica.change(*change)

within("it has both rows", lambda: len(list(rows.list(0, 2**63 - 1, 3))) >= 2)
print("has both rows", flush=True)

node.send(peer, bytes(100000))
for event in node:
    if event.type == hearsay.EventType.DIRECT_MESSAGE:
        print(f"got {len(event.payload)} bytes", flush=True)
