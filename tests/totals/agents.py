#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Counters and gauges of agents, over HTTP and on the command line: agents.py PROGRAM [TEST…].
import json
import re
import signal
import sys
from base64 import b64decode
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(1, f"{sys.path[0]}/../http")
from api import call, exchange, meet, refused, scoped, start
from stage import NET, Agent, play_side_by_side, within

HITS, LOAD = "/v1/counters/hits", "/v1/gauges/load"


def all_have(path, total, *agents):
    for agent in agents:
        within(f"{agent.name} has {total} in {path}", lambda: exchange(agent, "GET", path)[1].get("total") == total)


def workers_lose_no_count_in_a_rolling_restart(stage):
    agents = [start(stage, number, "--retry-join", f"{NET}.2") for number in (1, 2, 3)]
    meet(*agents)
    with ThreadPoolExecutor(12) as pool:
        list(pool.map(lambda agent: call(agent, "POST", HITS), agents * 80))

    for agent, how in zip(agents, (signal.SIGTERM, signal.SIGINT, signal.SIGTERM)):  # only SIGINT means a leave
        for _ in range(5):
            call(agent, "POST", HITS, "2")
        agent.stop(how)
        assert "confirmed" not in agent.log.read_text()
        meet(*[other.start() if other is agent else other for other in agents])
    all_have(HITS, 270, *agents)
    assert call(agents[0], "GET", HITS) == {"total": 270, "shares": 3, "least": 90, "most": 90, "complete": True}


def a_lone_agent_keeps_its_counts_on_disk_but_not_its_gauges(stage):
    a = start(stage, 1, "--data-dir", str(stage.work / "data"))
    assert [a.run("counter add", "hits", amount) for amount in ("5", "-2", "+4")] == ["5\n", "3\n", "7\n"]
    a.run("gauge set", "load", "9")
    a.stop()

    a.start()
    assert (a.run("counter get", "hits"), a.run("gauge get", "load")) == ("7\n", "0\n")
    within("the old gauge is deleted", lambda: "_gauge/" not in a.run("kv list"))


def a_new_share_does_not_inherit_a_time_to_live(stage):
    a = start(stage, 1, "--data-dir", str(stage.work / "data"))
    a.run("counter add", "--ttl", "1h", "hits")
    a.run("counter add", "hits")
    a.stop()

    assert a.start().run("counter add", "hits", "5") == "7\n"
    within("both shares have a key", lambda: a.run("kv list").count("_counter/hits/") == 2)
    shares = map(json.loads, a.run("kv export").splitlines())
    assert {b64decode(share["value"]): "ttl_s" in share for share in shares} == {b"2": True, b"5": False}


def a_gauge_counts_the_living(stage):
    a, b, c = agents = [start(stage, number) for number in (1, 2, 3)]
    meet(*agents)
    for agent, value in zip(agents, ("-1", "10", "20")):
        agent.run("gauge set", "load", value)
    all_have(LOAD, 29, *agents)
    assert json.loads(a.run("gauge get", "--format", "json", "load")) == {"total": 29, "shares": 3, "least": -1, "most": 20, "complete": True}

    b.stop(signal.SIGKILL)
    all_have(LOAD, 19, a, c)
    meet(a, b.start(), c)
    within("the old value is deleted", lambda: "_gauge/load/n2" not in a.run("kv list") + c.run("kv list"))
    all_have(LOAD, 19, *agents)

    c.stop(signal.SIGINT)
    all_have(LOAD, -1, a, b)


def a_gauge_can_be_deleted_and_can_expire(stage):
    a, b = agents = [start(stage, number) for number in (1, 2)]
    meet(*agents)
    call(a, "PUT", LOAD, "40")
    for delete in lambda: call(b, "DELETE", LOAD)["total"], lambda: int(b.run("gauge delete", "load")):
        call(b, "PUT", LOAD, "2")
        all_have(LOAD, 42, *agents)
        assert delete() == delete() == 40
        all_have(LOAD, 40, a)
    assert call(a, "GET", LOAD) == {"total": 40, "shares": 1, "least": 40, "most": 40, "complete": True}

    assert call(b, "PUT", LOAD + "?ttl=1s", "2")["total"] == 42
    assert a.run("gauge set", "--ttl", "1s", "other", "3") == "3\n"
    all_have(LOAD, 40, b, a)
    all_have("/v1/gauges/other", 0, *agents)
    assert re.findall(r"_gauge/\S+", a.run("kv list")) == ["_gauge/load/n1"]


def a_delete_drops_the_counts_that_are_not_written_yet(stage):
    a = start(stage, 1, "--data-dir", str(stage.work / "data"))
    for _ in range(3):
        assert [call(a, "POST", HITS)["total"] for _ in range(5)] == [1, 2, 3, 4, 5]
        within("the share has a key", lambda: "_counter/hits/" in a.run("kv list"))
        a.run("kv delete", "--prefix", "_counter/hits/")
        assert call(a, "GET", HITS)["shares"] == 0


def a_number_alone_is_no_name(stage):
    a = start(stage)
    for amount in "5", "-3", "+4", "0.5", "5\r", "9" * 100000:
        done = a.call("counter add", amount)
        assert done.returncode == 2 and "name seems to be missing" in done.stderr and len(done.stderr) < 300, done
    assert a.run("kv list") == ""

    assert [a.run("counter add", name) for name in ("2027-01", "10.0.0.1", "5xx", "inf")] == ["1\n"] * 4
    assert a.run("counter add", "404", "2") == a.run("counter get", "404") == "2\n"


def an_error_quotes_only_the_start_of_its_input(stage):
    a = start(stage)
    for text in "é" * 50000, "1\n" * 50000:
        for command in "counter add", "gauge set":
            for arguments in ("hits", text), (text, "1"):
                done = a.call(command, *arguments)
                assert done.returncode != 0 and len(done.stderr) < 300 and done.stderr.count("\n") <= 2, done.stderr[:500]


def a_stop_hands_over_the_deletes_of_its_gauges(stage):
    """The next process may be unable to delete them: it has no store, or is of a release without gauges."""
    a = start(stage, 1)
    b = start(stage, 2)
    meet(a, b)
    b.run("gauge set", "load", "5")
    all_have(LOAD, 5, a)
    b.stop()
    assert "_gauge/" not in a.run("kv list")


def the_stored_shares_of_0_15_0_are_understood(stage):
    a = start(stage, 1)
    a.run("kv restore", f"{sys.path[0]}/samples/shares.backup")
    assert call(a, "GET", HITS) == {"total": 10, "shares": 2, "least": -2, "most": 12, "complete": True}
    assert call(a, "POST", HITS)["total"] == 11

    assert call(a, "GET", LOAD)["shares"] == 0, "one is of a former process, and one of an unknown member"
    within("it deletes its own old gauge", lambda: "_gauge/load/n1" not in a.run("kv list"))
    assert "_gauge/load/n2" in a.run("kv list")


def a_restore_or_a_delete_sets_counters_back_but_not_gauges(stage):
    a, b = agents = [start(stage, number) for number in (1, 2)]
    meet(*agents)

    def count(number, hits):
        call(b, "POST", HITS, str(number))
        call(b, "PUT", LOAD, str(number))
        all_have(HITS, hits, a)
        all_have(LOAD, number, a)

    count(5, 5)
    a.run("kv backup", str(stage.work / "backup"))
    count(30, 35)

    a.run("kv restore", "--exact", str(stage.work / "backup"))
    all_have(HITS, 5, *agents)
    all_have(LOAD, 30, *agents)

    a.run("kv delete", "--prefix", "_")
    all_have(HITS, 0, *agents)
    all_have(LOAD, 30, *agents)
    assert call(b, "POST", HITS)["total"] == 1


def bad_input_changes_nothing(stage):
    a = start(stage)
    call(a, "POST", HITS, b"\xef\xbb\xbf7\r\n")
    for name in "", "a/b", "a%0Ab", "x" * 201:
        refused(400, "1 to 200 bytes", a, "POST", f"/v1/counters/{name}")
        refused(400, "1 to 200 bytes", a, "GET", f"/v1/gauges/{name}")
    for body in "seven", "1.5", "1e3", "9223372036854775808", "amount=1":
        refused(400, "whole number", a, "POST", HITS, body)
        assert a.call("counter add", "hits", body).returncode == 2
    refused(400, "whole number", a, "PUT", LOAD)
    refused(400, "ttl must be", a, "POST", HITS + "?ttl=0s")
    refused(400, "unknown parameter", a, "DELETE", LOAD + "?ttl=1s")
    refused(400, "1 to 200 bytes", a, "DELETE", "/v1/gauges/")
    refused(405, "GET, HEAD, PUT, DELETE", a, "POST", LOAD, "1")
    refused(405, "GET, HEAD, POST", a, "DELETE", HITS)
    refused(405, "GET, HEAD, POST", a, "PUT", HITS, "1")
    refused(409, "overflow", a, "POST", HITS, str(2**63 - 7))
    assert a.run("counter get", "hits") == "7\n"

    a.run("kv put", "_counter/hits/large", str(2**63 - 1))
    refused(409, "overflow", a, "GET", HITS)
    assert "overflow" in call(a, "POST", HITS)["warning"], "the add has counted, so it must not look like a failure"
    a.run("kv delete", "_counter/hits/large")

    a.run("kv put", "_counter/hits/edited", "many")
    assert {"total": 8, "damaged": 1, "damaged_key": "_counter/hits/edited"}.items() <= call(a, "GET", HITS).items()
    done = a.call("counter get", "hits")
    assert (done.returncode, done.stdout) == (0, "8\n") and "_counter/hits/edited" in done.stderr

    call(a, "POST", "/v1/counters/window?ttl=1h")  # it takes no name once it is written
    for number in range(1023):
        call(a, "POST", f"/v1/counters/{number}")
    refused(409, "1024 counters", a, "PUT", LOAD, "1")
    assert call(a, "POST", HITS)["total"] == 9


def a_full_store_refuses_a_new_name_at_once(stage):
    a = start(stage, 1, "--set", "store_entries_max=2")
    call(a, "POST", HITS)
    a.run("kv put", "key", "value")
    refused(503, "store is full", a, "POST", "/v1/counters/other")
    assert "store is full" in a.call("gauge set", "load", "1").stderr
    assert call(a, "GET", "/v1/counters/other")["shares"] == 0 and call(a, "POST", HITS)["total"] == 2


def a_read_says_that_the_store_is_incomplete(stage):
    a = Agent(stage, "a", 1, "--http-commands", "--retry-join", f"{NET}.2").start()
    assert call(a, "POST", HITS)["complete"] is False
    refused(503, "?partial", a, "GET", HITS)
    assert {"total": 1, "complete": False}.items() <= call(a, "GET", HITS + "?partial").items()
    done = a.call("counter get", "hits")
    assert (done.returncode, done.stdout) == (1, "1\n") and "incomplete" in done.stderr

    all_have(HITS, 1, Agent(stage, "b", 2).start(), a)


def a_token_needs_the_rights_of_the_keys(stage):
    a = start(stage, http_tokens=scoped(app=["write:_counter/hits/", "read:_gauge/"]), http_read_token="reader")
    assert call(a, "POST", HITS, token="app")["total"] == call(a, "GET", HITS, token="reader")["total"] == 1
    assert call(a, "GET", LOAD, token="app")["shares"] == 0
    refused(403, "'write:_gauge/load/'", a, "PUT", LOAD, "1", token="app")
    refused(403, "'write:_gauge/load/'", a, "DELETE", LOAD, token="app")
    refused(403, "'read:_counter/hits2/'", a, "GET", HITS + "2", token="app")
    refused(400, "no slash", a, "POST", HITS + "/../other", token="app")
    refused(403, "may only read", a, "POST", HITS, token="reader")


play_side_by_side([workers_lose_no_count_in_a_rolling_restart, a_lone_agent_keeps_its_counts_on_disk_but_not_its_gauges,
                   a_gauge_counts_the_living, a_stop_hands_over_the_deletes_of_its_gauges, the_stored_shares_of_0_15_0_are_understood,
                   a_restore_or_a_delete_sets_counters_back_but_not_gauges, bad_input_changes_nothing,
                   a_full_store_refuses_a_new_name_at_once, a_read_says_that_the_store_is_incomplete,
                   a_token_needs_the_rights_of_the_keys, a_gauge_can_be_deleted_and_can_expire,
                   a_delete_drops_the_counts_that_are_not_written_yet, a_number_alone_is_no_name,
                   an_error_quotes_only_the_start_of_its_input, a_new_share_does_not_inherit_a_time_to_live])
