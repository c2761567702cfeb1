#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The owners of a key over HTTP are those that a member in Python finds: owners.py PROGRAM.
import json
import random
import sys
from urllib.parse import quote, urlencode

from api import ROOT, call, encoded, meet, start
from stage import NET, play, within

sys.path.insert(1, str(ROOT / "bindings/python"))
import hearsay

WORKER = json.dumps({"name": "worker", "port": 80, "checks": [{"ttl": "10m"}]})


def owners_are_those_of_the_library(stage):
    agents = [start(stage, n, "--tag", f"zone={'aab'[n - 1]}", "--tag", f"role={'web' if n > 1 else 'db'}") for n in (1, 2, 3)]
    node = stage.enter_context(hearsay.Node("python", bind=f"{NET}.4", tags={"role": "web"}))
    node.join(f"{NET}.1")
    within("all know all", lambda: len(node.members()) == 4 and all("python" in agent.run("members") for agent in agents))
    meet(*agents)

    draw = random.Random(1)
    placements = [{}, {"tag": "zone"}, {"tag": "role", "value": "web"}, {"site_tag": "zone"}, {"tag": "role", "value": "nobody's"}]
    for _ in range(150):
        key, count, placement = draw.randbytes(draw.randrange(40)), draw.randint(1, 5), draw.choice(placements)
        query = urlencode({"key_base64": encoded(key), "count": count, **placement})
        assert call(draw.choice(agents), "GET", f"/v1/owners/?{query}")["owners"] == node.owners(key, count, **placement), query
    for target in f"{quote('jobs/é 1')}?count=4", f"?count=4&key={quote('jobs/é 1')}":
        assert call(agents[1], "GET", f"/v1/owners/{target}") == {"owners": node.owners("jobs/é 1".encode(), 4), "self": "n2"}

    def agree(among):
        for key in "abcdefgh":
            expected = hearsay.owners(key, 3, among=among, sites={"n1": "a", "n2": "a", "n3": "b"})
            if call(agents[0], "GET", f"/v1/owners/{key}?service=worker&count=3&site_tag=zone")["owners"] != expected:
                return False
        return True

    assert call(agents[0], "GET", "/v1/owners/k?service=worker")["owners"] == []
    for agent in agents:
        call(agent, "POST", "/v1/self/services", WORKER)
        call(agent, "PUT", "/v1/self/health/worker?state=passing")
    call(agents[0], "POST", "/v1/self/services", json.dumps({"name": "worker", "id": "second"}))
    within("each member with an instance counts once", lambda: agree(["n1", "n2", "n3"]))
    call(agents[1], "PUT", "/v1/self/health/worker?state=critical")
    within("a critical instance owns nothing", lambda: agree(["n1", "n3"]))


play([owners_are_those_of_the_library])
