#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Every kind of stream passes nginx with a plain proxy_pass, which buffers answers by default: proxy.py PROGRAM.
import os
import shutil
import socket
from types import SimpleNamespace

from api import Stream, call, encoded, meet, send, start
from stage import NET, play, skip, within

NGINX = shutil.which("nginx", path=os.environ["PATH"] + ":/usr/sbin")
SETTINGS = """
daemon off;
master_process off;
pid nginx.pid;
events {}
http {
    access_log off;
    client_body_temp_path temp;
    proxy_temp_path temp;
    fastcgi_temp_path temp;
    uwsgi_temp_path temp;
    scgi_temp_path temp;
    server {
        listen %s:7380;
        location / { proxy_pass %s; }
    }
}
"""


def start_proxy(stage, agent):
    def listens():
        with socket.socket() as probe:
            return probe.connect_ex((proxy.ip, 7380)) == 0

    proxy = SimpleNamespace(stage=stage, ip=f"{NET}.2")
    (stage.work / "nginx.conf").write_text(SETTINGS % (proxy.ip, agent.web))
    stage.spawn("nginx", [NGINX, "-p", stage.work, "-e", "stderr", "-c", "nginx.conf"])
    within("nginx listens", listens)
    return proxy


def streams_pass_nginx(stage):
    a = start(stage)
    meet(a)
    proxy = start_proxy(stage, a)

    named, everything = Stream(proxy, "/v1/events/deploy"), Stream(proxy, "/v1/events")
    call(proxy, "POST", "/v1/events/deploy", "v2")
    assert named.next_data() in iter(everything.next_data, None)

    keys = Stream(proxy, "/v1/kv/config/?watch")
    call(proxy, "PUT", "/v1/kv/config/a", "1")
    assert keys.next()[1]["key"] == "config/a"

    services = Stream(proxy, "/v1/services?watch")
    assert services.next_data()["services"] == []
    call(proxy, "POST", "/v1/self/services", '{"name": "web"}')
    assert services.next_data()["services"][0]["name"] == "web"

    queries = Stream(proxy, "/v1/queries/load")
    answers = Stream(proxy, "/v1/queries/load?watch&timeout=10m", method="POST")
    call(proxy, "POST", f"/v1/answers/load?id={queries.next_data()['id']}", "0.42")
    assert answers.next() == ("answer", {"from": "n1", "payload": encoded(b"0.42")})

    assert "x-accel-buffering" not in send(a, "GET", "/v1/members").getresponse().headers, "a proxy may still buffer lists"


if NGINX is None:
    skip("nginx is not installed")
play([streams_pass_nginx])
