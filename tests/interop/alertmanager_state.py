#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Runs without: iproute2
"""A program carries the silences of a real Alertmanager to new, empty ones by push/pull. alertmanager_state.py LIBRARY

Only one Alertmanager runs at a time, so a silence can come from nowhere else."""

import contextlib
import http.client
import json
import os
import pathlib
import shutil
import signal
import sys

os.environ["HEARSAY_LIBRARY"] = os.path.abspath(sys.argv[1])
sys.dont_write_bytecode = True
sys.path.insert(1, f"{sys.path[0]}/../lib")
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "bindings/python"))
import hearsay
from stage import NET, PATIENCE_S, Stage, within

COMMENT = os.urandom(50000).hex()  # far too large for a broadcast, so the node cannot relay it
SILENCE = {"matchers": [{"name": "job", "value": "web", "isRegex": False}], "createdBy": "test", "comment": COMMENT,
           "startsAt": "2020-01-01T00:00:00Z", "endsAt": "2099-01-01T00:00:00Z"}


def silences(host, new=None):
    """Returns None while Alertmanager does not listen."""
    with contextlib.suppress(ConnectionError), contextlib.closing(http.client.HTTPConnection(host, 9093, timeout=PATIENCE_S)) as connection:
        connection.request("POST" if new else "GET", "/api/v2/silences", new and json.dumps(new), {"Content-Type": "application/json"})
        return json.load(connection.getresponse())


@contextlib.contextmanager
def alertmanager(number, *flags):
    host = f"{NET}.{number}"
    with Stage() as stage:
        (stage.work / "am.yml").write_text("route:\n  receiver: none\nreceivers:\n  - name: none\n")
        stage.spawn("alertmanager", ["prometheus-alertmanager", f"--config.file={stage.work}/am.yml", f"--storage.path={stage.work}",
                                     f"--web.listen-address={host}:9093", f"--cluster.listen-address={host}:9094", *flags], stderr=None)
        within("Alertmanager starts", lambda: isinstance(silences(host), list))
        yield host


def expect_silence(host, silence_id):
    within(f"{host} lists the silence", lambda: [(each["id"], each["comment"]) for each in silences(host)] == [(silence_id, COMMENT)])


def carry_silence(node):
    with alertmanager(1) as host:
        silence_id = silences(host, SILENCE)["silenceID"]
        node.set_local_state(b"")
        node.join(f"{host}:9094")
        while (event := node.wait(PATIENCE_S, strict=True)).type != hearsay.EventType.REMOTE_STATE:
            pass
        assert silence_id.encode() in event.payload and COMMENT.encode() in event.payload, event
        node.wait_ready(PATIENCE_S)  # its store does not wait for a member that has none
    node.set_local_state(event.payload)

    with alertmanager(2, f"--cluster.peer={node.address}") as host:  # the state is in our answer
        expect_silence(host, silence_id)

    with alertmanager(3) as host:  # the state is in our request
        assert silences(host) == []
        node.join(f"{host}:9094")
        expect_silence(host, silence_id)


if shutil.which("prometheus-alertmanager") is None:
    print("skipped: Debian's prometheus-alertmanager is not installed")
    sys.exit(77)
signal.signal(signal.SIGTERM, signal.default_int_handler)
for choice in "protocol", "personality":
    with hearsay.Node("carrier", bind=f"{NET}.9", store=True, **{choice: "memberlist"}) as carrier:
        carry_silence(carrier)
