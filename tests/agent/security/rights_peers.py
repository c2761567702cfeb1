#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Prometheus and the consul command work with the least rights of http_tokens: rights_peers.py PROGRAM.
import json
import os
import subprocess
import sys
from contextlib import suppress
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from rights_client import CONSUL, OWN, TOKENS, ask, start
from stage import NET, play, within

PEERS = Path(subprocess.check_output(["sh", Path(__file__).parent / "../../../packaging/peers.sh", "where"], text=True).strip())


def real_clients_need_only_their_rights(stage):
    (stage.work / "prometheus.token").write_text("observer\n")
    start(stage, {f"@{stage.work}/prometheus.token" if token == "observer" else token: rights for token, rights in TOKENS.items()})

    def consul(token, *words):
        variables = {**os.environ, "CONSUL_HTTP_ADDR": f"{NET}.1:{CONSUL}", "CONSUL_HTTP_TOKEN": token}
        return subprocess.run([PEERS / "bin/consul", *words], env=variables, capture_output=True, text=True)

    for token, words, right in [
        ("writer", "kv put app/colour blue", "write:app/colour"), ("reader", "kv get app/colour", "read:app/colour"),
        ("reader", "kv get -recurse app/", "read:app/"), ("reader", "kv export app/", "read:app/"),
        ("writer", "kv delete -recurse app/", "write:app/"), ("deployer", "event -name deploy v2", "event:deploy"),
        ("registrar", "services register -name web -port 80", "register"), ("registrar", "maint -enable -service web", "register"),
        ("registrar", "maint -disable -service web", "register"),
    ]:
        refused = consul("observer", *words.split())
        assert refused.returncode != 0 and "403" in refused.stderr and (right in refused.stderr or "kv get" in words or "export" in words), refused
        assert (done := consul(token, *words.split())).returncode == 0, done
    assert "web" in consul("observer", "catalog", "services").stdout and "alive" in consul("observer", "members").stdout

    jobs = [{"job_name": "agents", "authorization": {"credentials": "observer"}, "static_configs": [{"targets": [f"{NET}.1:{OWN}"]}]},
            {"job_name": "services", "consul_sd_configs": [{"server": f"{NET}.1:{CONSUL}", "token": "observer"}],
             "relabel_configs": [{"target_label": "__address__", "replacement": f"{NET}.1:{OWN}"}]}]
    (stage.work / "prometheus.yml").write_text(json.dumps({"global": {"scrape_interval": "1s"}, "scrape_configs": jobs}))
    stage.spawn("prometheus", [PEERS / "clients/bin/prometheus", f"--web.listen-address={NET}.1:9090"], cwd=stage.work)

    def targets():
        with suppress(OSError):
            return ask(9090, "", "GET", "/api/v1/targets")[1]
        return ""
    within("Prometheus scrapes the agent", lambda: '"health":"up"' in targets())
    within("Prometheus finds the service", lambda: '"__meta_consul_service":"web"' in targets())


if not (PEERS / "clients/bin/prometheus").exists():
    print("skipped: Consul and Prometheus are not installed (./dev setup, with micromamba)")
    sys.exit(77)
play([real_clients_need_only_their_rights])
