#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# `hearsay query --batch` among agents that are well: batches.py PROGRAM. LIBRARY_NODE names the example one_call. batch_faults.py has the
# lost packets and hosts.
import json
import os
import signal
import sys
import urllib.error
import urllib.request

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from batch_cluster import Cluster
from stage import DIRECT, NET, Agent, call, need, play_side_by_side, within


def batches_follow_the_names_and_wait_for_each_other(stage):
    cluster = Cluster(stage, ["e", "c", "a", "d", "b"])
    command = cluster.begin("--batch", "2")

    within("the first batch runs", lambda: sorted(cluster.asked()) == ["a", "b"])
    cluster.release("b")
    within("b is reported as it ends", lambda: "[1/5] b done in " in command.said())
    assert len(cluster.asked()) == 2

    cluster.release("a")
    within("the second batch runs", lambda: sorted(cluster.asked()) == ["a", "b", "c", "d"])
    cluster.release("c", "d", "e")
    assert command.wait() == 0 and "[5/5] e done in " in command.said(), command.said()
    assert sorted(cluster.asked()) == ["a", "b", "c", "d", "e"]
    assert cluster.hosts["a"].log.read_text().count("Received event: query: deploy") == 1


def the_first_failure_is_shown_at_once_and_ends_the_deploy(stage):
    cluster = Cluster(stage, ["a", "b", "c"], b="seq 100000; printf '\\033[1;31mno\\033[m\\033[K such\\033(B \\033[2Jversion\\r\\n' >&2; exit 3")
    command = cluster.begin("--batch", "2")

    within("b's failure is shown while a runs", lambda: "    100000\n    no such ?[2Jversion\n" in command.said())
    assert "[1/3] b failed after" in command.said() and "exit code 3" in command.said()
    assert "    99990\n" not in command.said()

    cluster.release("a", "c")
    assert command.wait() == 1
    assert "Done: a\nFailed: b\nNot asked (untouched): c\n" in command.said() and "c" not in cluster.asked()


def scripts_get_json(stage):
    cluster = Cluster(stage, ["a", "b", "c"], a='echo "$SERF_EVENT $SERF_QUERY_NAME $(cat)"', b="kill -9 $$")
    done = cluster.run("--batch", "1", "--format", "json")
    report = json.loads(done.stdout)
    a, b, c = report["hosts"]

    assert done.returncode == 1 and report["ok"] is False and "b failed" in done.stderr
    assert a == {"name": "a", "state": "done", "seconds": a["seconds"] + 0, "exit_code": 0, "error": None, "output": "query deploy v2\n"}
    assert b["state"] == "failed" and b["exit_code"] is None and "signal 9" in b["error"]
    assert c == {"name": "c", "state": "untouched", "seconds": None, "exit_code": None, "error": None, "output": None}

    done = cluster.run("--batch", "1", "--format", "json", "--node", "a")
    assert (done.returncode, json.loads(done.stdout)["ok"], done.stderr) == (0, True, "")


def all_handlers_of_a_host_count(stage):
    cluster = Cluster(stage, ["a", "b"], a="true", b="true", flags={"a": ["--event-handler", "query:other,query:deploy=sleep 0.5; echo second; exit 4"]})
    done = cluster.run("--batch", "1")
    assert done.returncode == 1 and "exit code 4\n    second\n" in done.stdout and cluster.asked() == ["a"], done.stdout


def a_host_without_a_handler_fails(stage):
    cluster = Cluster(stage, ["a", "z"], a="true", z="true")
    done = cluster.asker.call("query", "--batch", "1", "deploy")
    assert done.returncode == 1 and "[2/3] asker failed" in done.stdout and "no handler" in done.stdout, done.stdout
    assert cluster.asked() == ["a"]


def the_limit_of_handlers_is_named(stage):
    cluster = Cluster(stage, ["a", "b"], flags={"a": ["--handler-timeout", "1s"]})
    done = cluster.run("--batch", "1", "--timeout", "5m")
    assert done.returncode == 1 and "handler_timeout of 1 s" in done.stdout and cluster.asked() == ["a"], done.stdout
    assert "before --timeout on a." in done.stderr


def a_run_that_still_waits_at_the_timeout_never_starts(stage):
    cluster = Cluster(stage, ["a", "b"])
    cluster.begin("--node", "a", "--timeout", "60s")
    within("a is busy", cluster.asked)

    done = cluster.run("--batch", "1", "--timeout", "2s")
    assert done.returncode == 1 and "before --timeout" in done.stdout and "Not asked (untouched): b" in done.stdout, done.stdout

    cluster.release("a")
    within("a is free", lambda: cluster.run("--batch", "1", "--node", "a").returncode == 0)
    assert cluster.asked() == ["a", "a"]


def the_timeout_counts_for_each_batch(stage):
    cluster = Cluster(stage, ["a", "b", "c", "d"], **dict.fromkeys("abcd", "sleep 2"))
    done = cluster.run("--batch", "1", "--timeout", "7s")
    assert done.returncode == 0 and cluster.asked() == ["a", "b", "c", "d"], done.stdout


def an_interrupt_tells_where_it_stands(stage):
    cluster = Cluster(stage, ["a", "b", "c"], a="true")
    command = cluster.begin("--batch", "1")
    within("b runs", lambda: "b" in cluster.asked())

    command.process.send_signal(signal.SIGINT)
    assert command.wait() == -signal.SIGINT
    assert "Done: a\nStill running: b\nNot asked (untouched): c\n" in command.said(), command.said()


def members_that_cannot_report_stop_it_before_it_begins(stage):
    need("serf")
    cluster = Cluster(stage, ["a"], a="true")
    stage.spawn("library", [os.environ["LIBRARY_NODE"], "library", f"{NET}.20", cluster.asker.ip])
    stage.spawn("serf", ["serf", "agent", "-node", "serf", "-bind", f"{NET}.21", "-rpc-addr", f"{NET}.21:7373", "-join", cluster.asker.ip,
                         "-event-handler", f"query:deploy=echo serf >>{cluster.journal}"])
    within("all have joined", lambda: cluster.asker.run("members").count("alive") == 4)

    done = cluster.asker.call("query", "--batch", "1", "deploy")
    assert done.returncode == 1 and "cannot report a result: library, serf." in done.stderr, done.stderr
    done = call([sys.argv[1], "query", "--rpc-addr", f"{NET}.21:7373", "--batch", "1", "--node", "a", "deploy"])
    assert done.returncode == 1 and "needs a hearsay agent" in done.stderr, done.stderr
    assert cluster.asked() == []

    assert cluster.run("--batch", "1").returncode == 0 and cluster.asked() == ["a"]


def mistakes_ask_nobody(stage):
    cluster = Cluster(stage, ["a", "z" * 120], a="true")
    for words, code, text in [(["--batch", "1", "--tag", "role=^db$", "deploy"], 1, "no member matches"),
                              (["--batch", "1", "--node", "a", "--node", "typo", "deploy"], 1, "--node typo: no member has this name"),
                              (["--batch", "1", "--tag", "role=web", "deploy", "x" * 760], 1, "shorten the payload"),
                              (["--batch", "1", "--tag", "role=\\pL", "deploy"], 1, "cannot have \\p"),
                              (["--batch", "1", "_serf_ping"], 1, "'_serf_' prefix"),
                              (["--batch", "1", "--tag", "role", "deploy"], 2, "key=regexp"),
                              (["--batch", "0", "deploy"], 2, "--batch"),
                              (["--ignore-failed", "deploy"], 2, "needs --batch")]:
        done = cluster.asker.call("query", *words)
        assert done.returncode == code and text in done.stderr, (words, done.returncode, done.stderr)
    assert cluster.asked() == []
    cluster.asker.run("query", "--batch", "1", "--node", "a", "deploy", "x" * 760)


def a_batch_may_need_several_queries(stage):
    names = [letter * 100 for letter in "abcd"]
    cluster = Cluster(stage, names, **dict.fromkeys(names, "true"))
    cluster.asker.run("query", "--batch", "9", "--tag", "role=^web$", "deploy", "x" * 450)
    assert sorted(cluster.asked()) == names


def an_agent_serves_more_runs_than_it_remembers(stage):
    cluster = Cluster(stage, ["a"], a="true")
    for _ in range(70):
        assert cluster.run("--batch", "1").returncode == 0
    assert len(cluster.asked()) == 70


def who_may_not_ask_a_query_cannot_use_batches(stage):
    config, ran = stage.work / "tokens.json", stage.work / "ran"
    config.write_text(json.dumps({"http_commands": True, "http_token": "full-s3cret-token",
                                  "http_tokens": [{"token": "narrow-s3cret-token", "allow": ["query:other", "query:hearsay-batch"]}]}))
    a = Agent(stage, "a", 1, "--config-file", str(config), "--event-handler", f"query:deploy=touch {ran}")
    a.flags += ["--rpc-auth", "rpc-s3cret"]
    os.environ["HEARSAY_RPC_AUTH"] = "rpc-s3cret"
    a.start()
    del os.environ["HEARSAY_RPC_AUTH"]

    done = a.call("query", "--batch", "1", "deploy")
    assert done.returncode == 1 and "Authentication required" in done.stderr, done.stderr

    request = urllib.request.Request(f"{a.web}/v1/queries/hearsay-batch", b"x", {"Authorization": "Bearer narrow-s3cret-token"})
    try:
        DIRECT.open(request)
        raise AssertionError("a scoped token may send the command's query")
    except urllib.error.HTTPError as error:
        assert error.code in (400, 403) and b"hearsay-" in error.read()
    assert not ran.exists()

    a.run("query", "--rpc-auth", "rpc-s3cret", "--batch", "1", "deploy")
    assert ran.exists()


def a_plain_query_prints_cr_lf_as_a_line_end(stage):
    a = Agent(stage, "a", 1, "--event-handler", r"query:role=printf 'one\r\ntwo\rthree\r\n'").start()
    assert "Response from 'a': one\ntwo?three\nTotal" in a.run("query", "--timeout", "60s", "role")


play_side_by_side([batches_follow_the_names_and_wait_for_each_other, the_first_failure_is_shown_at_once_and_ends_the_deploy, scripts_get_json,
                   all_handlers_of_a_host_count, a_host_without_a_handler_fails, the_limit_of_handlers_is_named,
                   a_run_that_still_waits_at_the_timeout_never_starts, the_timeout_counts_for_each_batch, an_interrupt_tells_where_it_stands,
                   members_that_cannot_report_stop_it_before_it_begins, mistakes_ask_nobody, a_batch_may_need_several_queries,
                   an_agent_serves_more_runs_than_it_remembers, who_may_not_ask_a_query_cannot_use_batches,
                   a_plain_query_prints_cr_lf_as_a_line_end], at_once=4)
