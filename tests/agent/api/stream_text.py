#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Python's requests reads a stream as Latin-1, and splits it with str.splitlines. Names must survive that. stream_text.py PROGRAM
import json
import sys
import time
from typing import IO, Any, Iterator

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import DIRECT, PATIENCE_S, Agent, Stage, play

TEXT = "Malmö Århus \u2028 東京 \U0001f600 \uffff"


def messages_of(stream: IO[bytes]) -> Iterator[Any]:
    deadline = time.monotonic() + PATIENCE_S
    for raw in stream:
        assert raw.isascii() and time.monotonic() < deadline, raw
        yield from (json.loads(line[len("data: "):]) for line in raw.decode("latin-1").splitlines() if line.startswith("data: "))


def all_streams_keep_their_text(stage: Stage) -> None:
    a = Agent(stage, "a", 1, "--http-commands").start()
    paths = "/v1/kv/city/?watch", "/v1/events", "/v1/services/web?watch"
    keys, events, services = (messages_of(stage.enter_context(DIRECT.open(a.web + path, timeout=PATIENCE_S))) for path in paths)

    a.run("kv put", f"city/{TEXT}", "1")
    a.run("event", TEXT)
    a.register({"name": "web", "port": 80, "meta": {"city": TEXT}})

    assert any(message.get("key") == f"city/{TEXT}" for message in keys)
    assert any(message.get("name") == TEXT for message in events)
    assert any(TEXT in json.dumps(message, ensure_ascii=False) for message in services)


play([all_streams_keep_their_text])
