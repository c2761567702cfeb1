#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The scripts `ask-systemd` and `render-blocked` of doc/deploys.md, and the reloads that they cause. tests/operate/recipes.sh runs them
# under a real systemd.
import base64
import json
import os
import signal
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from shop import GUIDE, ROOT, install_script
from stage import NET, PATIENCE_S, Agent, call, need, play_side_by_side, soon, within


def ask_systemd_gives_up_and_names_the_unit(stage):
    script = install_script("ask-systemd", stage.work / "bin", {"/run/hearsay": stage.work, "foreground 60": "foreground 1"})
    done = call([script, "restart", "shop"])
    assert done.returncode == 1 and "restart@shop.path" in done.stdout, done
    assert not (stage.work / "restart-shop").exists(), "enabling the unit later would restart the service without a drain"


def render_blocked_uses_only_a_valid_file_and_reloads_only_for_a_change(stage):
    need("haproxy", "jq")
    work = stage.work
    script = install_script("render-blocked", work / "bin", {"/srv/blocked": work})
    (work / "bin/ask-systemd").write_text(f"#!/bin/sh\necho >>{work}/reloads\n[ ! -e {work}/fails ]\n")
    (work / "bin/ask-systemd").chmod(0o755)

    def render(*values, state=None):
        state = state or json.dumps({"entries": [{"value": base64.b64encode(value).decode()} for value in values]})
        done = call([script], input=state, env={**os.environ, "PATH": f"{work}/bin:{os.environ['PATH']}"})
        return done.returncode == 0, (work / "addresses").read_bytes(), len((work / "reloads").read_text())

    values = b"192.0.2.7", b"", b"# caf\xe9", b"192.0.2.0/28"
    good = b"\n".join(values) + b"\n"
    assert render(*values) == (True, good, 1)
    assert render(*values) == (True, good, 1)
    assert render(b"192.0.2.8/42") == (False, good, 1)
    assert render(state='{"entries": [') == (False, good, 1)

    (work / "fails").touch()
    assert render() == (False, b"", 2)
    (work / "fails").unlink()
    assert render() == (True, b"", 3)


def the_list_for_nginx_is_always_valid(stage):
    need("nginx", "jq")
    instance = {"address": "192.0.2.1", "port": 80, "offered": True, "weight": 256}
    changes = {}, {"address": "2001:db8::1", "weight": 0}, {"offered": False}, {"port": 0}
    (stage.work / "nginx.conf").write_text("pid nginx.pid; error_log stderr; events {} http { access_log off; include list; %s }" % "".join(
        f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")))

    for services, servers in ([instance | change for change in changes], 2), ([], 1):
        words = [ROOT / "examples/nginx/write-upstreams", "list", "nginx", "-t", "-p", stage.work, "-c", "nginx.conf"]
        state = json.dumps({"service": "web", "services": services})
        done = call(words, input=state, cwd=stage.work)
        assert done.returncode == 0 and "successful" in done.stderr and (stage.work / "list").read_text().count("server") == servers, done
        assert call(words, input=state, cwd=stage.work).stderr == "", "it reloads without a change"


def the_handler_line_for_nginx_writes_the_list_and_asks_for_a_reload(stage):
    need("jq")
    work = stage.work
    install_script("ask-systemd", work / "bin", {"/run/hearsay": work})
    [line] = [line for line in GUIDE.splitlines() if "=write-upstreams" in line]
    (work / "lb.json").write_text(line.replace("/srv/lb", str(work)))
    agent = Agent(stage, "n1", 1, "--config-file", f"{work}/lb.json").start(PATH=f"{work}/bin:{ROOT}/examples/nginx:{os.environ['PATH']}")
    agent.register({"name": "shop", "port": 8000})

    def is_loaded():
        job, loaded = work / "try-reload-or-restart-nginx", work / "upstreams.conf.loaded"
        if job.exists():
            job.rename(f"{job}.done")
        with suppress(FileNotFoundError):
            return f"server {agent.ip}:8000" in loaded.read_text()

    within("nginx has been told of the server", is_loaded)


class Hello(BaseHTTPRequestHandler):
    def do_POST(self):
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")


def a_reload_of_haproxy_loses_no_request(stage):
    """Its agent is frozen during each reload, which stretches the moment without servers."""
    need("haproxy")
    server = stage.enter_context(ThreadingHTTPServer((f"{NET}.1", 8000), Hello))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    stage.callback(server.shutdown)
    agent = Agent(stage, "n1", 1, "--dns-addr", f"{NET}.1:8600").start()
    agent.register({"name": "web", "port": 8000})

    config = stage.work / "haproxy.cfg"
    config.write_text((ROOT / "examples/haproxy/haproxy.cfg").read_text().replace("inspect-delay 1s", "inspect-delay 5s"))  # for a busy machine
    places = {"WEB": f"{agent.ip}:8080", "FIGURES": f"{agent.ip}:8404", "HEARSAY_DNS": f"{agent.ip}:8600"}
    haproxy = stage.spawn("haproxy", ["haproxy", "-W", "-db", "-f", config], places, start_new_session=True)
    stage.callback(os.killpg, haproxy.pid, signal.SIGKILL)

    def loaded():
        return (stage.work / "haproxy.log").read_text().count("Loading success")

    def send_requests():
        with closing(HTTPConnection(agent.ip, 8080, timeout=PATIENCE_S)) as client:
            while not is_over.wait(0.01):
                client.request("POST", "/")
                answer = client.getresponse()
                answer.read()
                statuses.append(answer.status)

    within("HAProxy runs", loaded)
    statuses, is_over, pool = [], threading.Event(), stage.enter_context(ThreadPoolExecutor(3))
    stage.callback(is_over.set)
    loads = [pool.submit(send_requests) for _ in range(3)]

    for reloads in 1, 2, 3:
        count = len(statuses)
        within("requests are answered", lambda: len(statuses) > count + 30 or any(load.done() for load in loads))
        agent.freeze()
        haproxy.send_signal(signal.SIGUSR2)
        within("HAProxy has reloaded", lambda: loaded() > reloads)
        soon(lambda: set(statuses) != {200}, seconds=0.3)
        agent.thaw()

    is_over.set()
    for load in loads:
        load.result()
    assert set(statuses) == {200}, f"{len(statuses) - statuses.count(200)} of {len(statuses)} are lost"


os.environ["PATH"] += ":/usr/sbin"
play_side_by_side([ask_systemd_gives_up_and_names_the_unit, render_blocked_uses_only_a_valid_file_and_reloads_only_for_a_change,
                   the_list_for_nginx_is_always_valid, the_handler_line_for_nginx_writes_the_list_and_asks_for_a_reload,
                   a_reload_of_haproxy_loses_no_request])
