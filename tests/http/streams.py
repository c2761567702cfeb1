#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Requests that last: following events, asking and answering queries, and clients that stall or disappear: streams.py PROGRAM [TEST…].
import json
import os
import re
import socket
from pathlib import Path

from api import BACKLOG, Stream, call, configure, encoded, fire_many, meet, refused, scoped, send, start
from clients import HANDSHAKE, PEER, RPC, pack, read_until, rpc
from clients import send as send_bytes
from pings import alive, peak_mib
from stage import PATIENCE_S, Stage, play, within


def result_of(connection):
    return json.load(connection.getresponse())


def open_files(agent):
    return len(os.listdir(f"/proc/{agent.process.pid}/fd"))


def ping(agent):
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
        udp.settimeout(PATIENCE_S)
        udp.sendto(b"\0" + pack(SeqNo=1, Node=agent.name), (agent.ip, 7946))
        udp.recv(2000)


# ---- events ----

def a_scoped_token_follows_one_name_and_resumes(stage):
    a = start(stage)
    b = start(stage, 2, http_tokens=scoped(follower=["follow:deploy"], sender=["event:deploy"]))
    meet(a, b)
    refused(403, "'follow:deploy'", b, "GET", "/v1/events/deploy", token="sender")
    refused(403, "'event:deploy'", b, "POST", "/v1/events/deploy", token="follower")

    earlier = Stream(b, "/v1/events/deploy", "follower")
    call(b, "POST", "/v1/events/deploy", "before", token="sender")
    assert earlier.next_payload() == b"before"  # the 200 may come before the event is delivered, even on the same agent

    stream = Stream(b, "/v1/events/deploy", "follower")
    first_id = stream.read_fields()["id"]
    for name in "deploy2", "Deploy", "deploy/x":
        call(a, "POST", f"/v1/events/{name}", "secret")
    call(a, "POST", "/v1/queries/deploy?timeout=1ms", "secret")
    call(a, "POST", "/v1/events/deploy", "v1")
    assert stream.next_payload() == b"v1"
    stream.close()

    (stage.work / "large").write_bytes(b"v3" * 5000)
    call(a, "POST", "/v1/events/deploy", "v2")
    stream = Stream(b, "/v1/events/deploy", "follower", stream.last_id)
    assert stream.next_payload() == b"v2"
    a.run("event", "--large", "deploy", str(stage.work / "large"))
    assert stream.next_payload() == b"v3" * 5000

    from_the_start = Stream(b, f"/v1/events/deploy?since={first_id}", "follower")
    assert [from_the_start.next_payload()[:2] for _ in range(3)] == [b"v1", b"v2", b"v3"]

    configure(stage, 2, http_commands=True, http_tokens=scoped(follower=["follow:other"]))
    b.run("reload")
    assert stream.ends()


def a_follower_is_told_what_it_may_have_missed(stage):
    a = start(stage)
    live = Stream(a, "/v1/events/rare")
    before_first = live.read_fields()["id"]
    call(a, "POST", "/v1/events/rare", "first")
    assert live.next_payload() == b"first"
    after_first = live.last_id

    fire_many(a, "frequent", BACKLOG + 10)
    call(a, "POST", "/v1/events/rare", "second")
    assert live.next_payload() == b"second", "other names cause no alarm"
    assert Stream(a, "/v1/events/rare", last_id=after_first).next_payload() == b"second"

    late = Stream(a, "/v1/events/rare", last_id=before_first)
    assert late.next() == ("lost", {"lost": 1}) and late.last_id == after_first
    assert late.next_payload() == b"second"

    a.stop()
    a.start()
    call(a, "POST", "/v1/events/rare", "third")
    resumed = Stream(a, "/v1/events/rare", last_id=live.last_id)
    assert resumed.next() == ("reset", {}) and resumed.next_payload() == b"third"


def quiet_streams_resume(stage):
    def first_id(target):
        stream = Stream(a, target)
        assert list(stream.read_fields()) == ["id"], "clients would take data for news"
        stream.close()
        return stream.last_id

    a = start(stage)
    meet(a)
    keys, events, queries = map(first_id, ("/v1/kv/config/?watch", "/v1/events", "/v1/queries/load"))
    call(a, "PUT", "/v1/kv/config/a", "1")
    call(a, "POST", "/v1/events/deploy")
    Stream(a, "/v1/queries/load?watch&timeout=10m", method="POST")

    kind, entry = Stream(a, "/v1/kv/config/?watch", last_id=keys).next()
    assert (kind, entry["key"]) == ("put", "config/a")
    assert any(event.get("name") == "deploy" for event in iter(Stream(a, "/v1/events", last_id=events).next_data, None))
    assert Stream(a, f"/v1/queries/load?since={queries}").next_data()["name"] == "load"

    for index in 0, 1, 2**60:  # a list has no id before its end
        stream = Stream(a, f"/v1/kv/config/?watch&index={index}")
        assert [stream.next()[0], stream.next()[0], stream.last_id] == ["reset", "put", None]
        assert stream.next()[0] == "listed" and stream.last_id


def httpx_sse_gets_no_empty_first_message(stage):
    a = start(stage)
    meet(a)
    httpx = {"User-Agent": "python-httpx/0.28.1"}

    for target, method, changed in ("/v1/kv/config/?watch", "PUT", "/v1/kv/config/a"), ("/v1/events", "POST", "/v1/events/deploy"):
        assert list(Stream(a, target, headers=httpx).read_fields()) == ["id"]

        stream = Stream(a, target, headers={**httpx, "Accept": "text/event-stream"})
        call(a, method, changed, "1")
        assert "data" in stream.read_fields()


def the_first_id_can_be_skipped(stage: Stage) -> None:
    for a in start(stage, 1, "--http-skip-first-id"), start(stage, 2, http_skip_first_id=True):
        meet(a)

        for target, method, changed in ("/v1/kv/config/?watch", "PUT", "/v1/kv/config/a"), ("/v1/events", "POST", "/v1/events/deploy"):
            stream = Stream(a, target)
            call(a, method, changed, "1")
            assert {"id", "data"} <= set(stream.read_fields())

        for target in "/v1/events/rollback", "/v1/queries/load":
            assert list(Stream(a, target).read_fields()) == ["id"]


def stalled_clients_cost_little_and_delay_nobody(stage):
    def stall(request):
        client = stage.enter_context(socket.socket())
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1024)
        client.connect((a.ip, 7380))
        client.sendall(request.encode())
        return client

    a = start(stage, user_event_size_limit=9216)
    files, memory = open_files(a), peak_mib(a)
    stalled = [stall(f"GET /v1/{kind}/flood HTTP/1.1\r\nHost: {a.ip}\r\n\r\n") for kind in ("events", "queries") for _ in range(10)]
    stalled.append(stall(f"POST /v1/events/flood HTTP/1.1\r\nHost: {a.ip}\r\nContent-Length: 100\r\n\r\nhalf"))
    events, queries = Stream(a, "/v1/events/flood"), Stream(a, "/v1/queries/flood")

    for number in range(1000):  # 11 MB for each follower, which is more than its socket takes
        payload = str(number).encode().ljust(8000)
        call(a, "POST", "/v1/events/flood", payload)
        assert events.next_payload() == payload
    asker = send(a, "POST", "/v1/queries/flood?limit=1&timeout=1m")
    call(a, "POST", f"/v1/answers/flood?id={queries.next_data()['id']}", "here")
    assert result_of(asker)["ended"] == "limit"
    if "libasan" not in Path(f"/proc/{a.process.pid}/maps").read_text():  # it keeps what was freed
        assert peak_mib(a) - memory < 25, "110 MB would wait for the ten followers"

    for client in *stalled, events, queries, asker:
        client.close()
    within("the agent has let go of them", lambda: open_files(a) <= files)


# ---- queries ----

def answers_come_together_or_one_by_one(stage):
    a = start(stage, 1, "--tag", "role=db", "--event-handler", "query:load=printf one")
    b = start(stage, 2, "--tag", "role=web", "--event-handler", "query:load=printf two")
    meet(a, b)
    one, two = {"from": "n1", "payload": encoded(b"one")}, {"from": "n2", "payload": encoded(b"two")}

    both = call(a, "POST", "/v1/queries/load?limit=2&timeout=10m&acks&node=n1&node=n2")
    assert sorted(both["answers"], key=str) == [one, two] and sorted(both["acks"]) == ["n1", "n2"] and both["ended"] == "limit"
    assert call(a, "POST", "/v1/queries/load?limit=1&timeout=1m&tag=role=%5Eweb$")["answers"] == [two]
    assert call(b, "POST", "/v1/queries/load?limit=1&timeout=1m&node=n1")["answers"] == [one]
    nothing = {"answers": [], "acks": [], "too_large": [], "ended": "timeout"}
    assert call(a, "POST", "/v1/queries/load?timeout=200ms&acks&node=n1&tag=role=web") == nothing

    stream = Stream(a, "/v1/queries/load?watch&acks&node=n2&limit=1&timeout=1m", method="POST")
    assert [stream.next() for _ in range(3)] == [("ack", {"from": "n2"}), ("answer", two), ("done", {"ended": "limit"})] and stream.ends()
    assert Stream(a, "/v1/queries/nobody?watch&timeout=50ms", method="POST").next() == ("done", {"ended": "timeout"})

    cut = Stream(a, "/v1/queries/nobody?watch&timeout=10m", method="POST")
    a.stop()
    assert cut.ends(), "a query that was cut short has no `done`"


def the_first_answer_that_fits_counts(stage):
    a, b = start(stage), start(stage, 2)
    meet(a, b)
    first, second, other = Stream(b, "/v1/queries/load"), Stream(b, "/v1/queries/load"), Stream(b, "/v1/queries/other")
    asker = send(a, "POST", "/v1/queries/load?limit=1&timeout=5m", bytes(range(256)))
    query = first.next_data()
    assert query["id"] == second.next_data()["id"] and 0 < query["left_ms"] <= 300000
    assert (query["name"], query["from"], query["payload"]) == ("load", "n1", encoded(bytes(range(256))))

    refused(404, "this name and id", b, "POST", f"/v1/answers/other?id={query['id']}")
    refused(413, "send a shorter one", b, "POST", f"/v1/answers/load?id={query['id']}", bytes(1024))
    call(b, "POST", f"/v1/answers/load?id={query['id']}", b"\0\xff")
    refused(409, "answered already", b, "POST", f"/v1/answers/load?id={query['id']}", "late")
    assert result_of(asker) == {"answers": [{"from": "n2", "payload": "AP8="}], "acks": [], "too_large": ["n2"], "ended": "limit"}

    call(b, "POST", "/v1/queries/other?timeout=300ms")
    send(b, "POST", "/v1/queries/other?limit=1&timeout=1m", "open")
    assert Stream(b, "/v1/queries/other", last_id=other.read_fields()["id"]).next_payload() == b"open", "the ended query is left out"


def a_stream_of_queries_resumes_within_one_run(stage):
    a = start(stage)
    stream = Stream(a, "/v1/queries/load")
    send(a, "POST", "/v1/queries/load?timeout=10m", "first")
    first_id = stream.next_data()["id"]
    send(a, "POST", "/v1/queries/load?timeout=10m", "second")
    assert stream.next_payload() == b"second"

    fresh, resumed = Stream(a, "/v1/queries/load"), Stream(a, "/v1/queries/load", last_id=first_id)
    a.run("reload")  # which wakes the waiting requests, and must not make them ask again
    send(a, "POST", "/v1/queries/load?timeout=10m", "third")
    assert fresh.next_payload() == b"third"
    assert [resumed.next_payload(), resumed.next_payload()] == [b"second", b"third"]

    asker = send(a, "POST", "/v1/queries/load?timeout=2s")
    ended = fresh.next_data()
    assert result_of(asker)["ended"] == "timeout"
    refused(404, "left_ms", a, "POST", f"/v1/answers/load?id={ended['id']}")

    a.stop()
    a.start()
    send(a, "POST", "/v1/queries/load?timeout=10m", "new")
    query = Stream(a, "/v1/queries/load", last_id=fresh.last_id).next_data()
    assert query["payload"] == encoded(b"new") and query["id"].split("-")[1] == first_id.split("-")[1]
    refused(404, "restarts", a, "POST", f"/v1/answers/load?id={first_id}")


def open_queries_are_limited_and_outlive_their_askers(stage):
    a = start(stage)
    subscriber = Stream(a, "/v1/queries/load")
    files = open_files(a)
    for _ in range(256):
        Stream(a, "/v1/queries/load?watch&timeout=10m", method="POST").close()
    refused(503, "give shorter timeouts", a, "POST", "/v1/queries/load")
    within("the agent has let go of the askers", lambda: open_files(a) <= files)

    call(a, "POST", f"/v1/answers/load?id={subscriber.next_data()['id']}", "to nobody")
    call(a, "POST", "/v1/events/x")
    assert "n1" in a.run("query", "--timeout", "200ms", "load"), "RPC can still ask"


def a_busy_asker_does_not_displace_the_query_of_another(stage):
    a, b = start(stage), start(stage, 2)
    meet(a, b)
    over_http, flood = Stream(a, "/v1/queries/http"), Stream(a, "/v1/queries/flood")
    over_rpc = send_bytes(stage, RPC, HANDSHAKE + rpc("stream", Type="query") + pack(Command="stats", Seq=2))
    read_until(over_rpc, b"members")

    rpc_asker = send(a, "POST", "/v1/queries/rpc?limit=1&timeout=10m")
    read_until(over_rpc, b"rpc")
    http_asker = send(a, "POST", "/v1/queries/http?limit=1&timeout=10m")
    query = over_http.next_data()

    busy = stage.enter_context(socket.create_connection((b.ip, RPC)))
    busy.sendall(HANDSHAKE)
    for _ in range(32):  # as many as one agent can ask
        busy.sendall(rpc("query", Name="flood", Timeout=600 * 10**9) * 32)
        for _ in range(32):
            flood.next()

    call(a, "POST", f"/v1/answers/http?id={query['id']}", "still open")
    over_rpc.sendall(rpc("respond", ID=1, Payload="still open"))
    for asker in http_asker, rpc_asker:
        assert result_of(asker)["answers"] == [{"from": "n1", "payload": encoded(b"still open")}]


def unsent_answers_are_limited(stage):
    def read_number(datagram, key):
        """A number of MessagePack behind this key."""
        rest = datagram[re.search(key, datagram).end():]
        return rest[0] if rest[0] < 128 else int.from_bytes(rest[1:1 + (1 << (rest[0] & 3))], "big")

    # One socket plays 100 members, each with an answer of 9,000 bytes.
    a = start(stage, 1, "--disable-compression", query_response_size_limit=9216)
    members = stage.enter_context(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
    members.settimeout(PATIENCE_S)
    members.bind((PEER, 7946))
    for number in range(100):
        members.sendto(alive(f"m{number}", 7946), (a.ip, 7946))
    within("the agent knows them", lambda: len(a.get("/v1/members")) == 101)

    asker = send(a, "POST", "/v1/queries/everything?timeout=10m")
    while b"everything" not in (datagram := members.recv(65536)):
        pass
    query = {"LTime": read_number(datagram, b"\xa5LTime"), "ID": read_number(datagram, b"\xa2ID")}
    for number in range(100):
        members.sendto(b"\x08\x05" + pack(**query, From=f"m{number}", Flags=0, Payload=bytes(9000)), (a.ip, 7946))
        ping(a)  # so that its socket does not overflow

    result = result_of(asker)
    assert result["ended"] == "size" and len(result["answers"]) == 2**20 // 12030 + 1


play([a_scoped_token_follows_one_name_and_resumes, a_follower_is_told_what_it_may_have_missed, stalled_clients_cost_little_and_delay_nobody,
      quiet_streams_resume, answers_come_together_or_one_by_one, the_first_answer_that_fits_counts, a_stream_of_queries_resumes_within_one_run,
      open_queries_are_limited_and_outlive_their_askers, a_busy_asker_does_not_displace_the_query_of_another, unsent_answers_are_limited,
      httpx_sse_gets_no_empty_first_message, the_first_id_can_be_skipped])
