#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# `hearsay query --batch` while packets are lost, and while hosts fail or restart: batch_faults.py PROGRAM. No handler may run twice.
import json
import signal
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
import firewall
import own_host
from batch_cluster import Cluster
from stage import play_side_by_side, throughout, within

PATIENT = "--set", "suspicion_mult=1000"
QUERY_S = 4  # BATCH_QUERY_MS


def await_failure(cluster, name):
    within(f"{name} has failed", lambda: cluster.hosts[name].ip in cluster.asker.run("members", "--status", "failed"))


def a_failed_member_stops_it_unless_it_is_ignored(stage):
    cluster = Cluster(stage, ["a", "b", "c"], a="true", c="true")
    cluster.hosts["b"].stop(signal.SIGKILL)
    await_failure(cluster, "b")

    done = cluster.run("--batch", "1")
    assert done.returncode == 1 and "have failed: b." in done.stderr and cluster.asked() == [], done.stderr

    done = cluster.run("--batch", "1", "--ignore-failed", "--format", "json")
    assert done.returncode == 0 and [host["state"] for host in json.loads(done.stdout)["hosts"]] == ["done", "ignored", "done"]
    assert cluster.asked() == ["a", "c"]


def a_host_that_fails_during_its_turn_stops_it(stage):
    cluster = Cluster(stage, ["a", "b"])
    command = cluster.begin("--batch", "1")
    within("a runs", cluster.asked)

    cluster.hosts["a"].stop(signal.SIGKILL)
    assert command.wait() == 1 and "the member has failed" in command.said() and cluster.asked() == ["a"], command.said()


def a_host_that_leaves_before_its_turn_spares_its_batch(stage):
    cluster = Cluster(stage, ["a", "b", "c", "d"], b="true")
    command = cluster.begin("--batch", "2")
    within("a runs", lambda: "a" in cluster.asked())

    cluster.hosts["d"].run("leave")
    cluster.release("a")
    assert command.wait() == 1 and "so it was not asked" in command.said() and sorted(cluster.asked()) == ["a", "b"], command.said()


def an_agent_that_restarts_during_its_turn_is_not_asked_again(stage):
    cluster = Cluster(stage, ["a", "b"], common=PATIENT)
    command = cluster.begin("--batch", "1")
    within("a runs", cluster.asked)

    cluster.hosts["a"].stop(signal.SIGKILL)
    cluster.hosts["a"].start()
    assert command.wait() == 1 and "its agent has restarted" in command.said() and cluster.asked() == ["a"], command.said()


def an_agent_that_stops_says_so(stage):
    cluster = Cluster(stage, ["a", "b"], common=PATIENT)
    command = cluster.begin("--batch", "1")
    within("a runs", cluster.asked)

    cluster.hosts["a"].stop()
    assert command.wait() == 1 and "its agent stopped" in command.said() and cluster.asked() == ["a"], command.said()


def an_agent_that_restarts_before_its_turn_takes_part(stage):
    cluster = Cluster(stage, ["a", "b"], common=PATIENT, b="true")
    command = cluster.begin("--batch", "1")
    within("a runs", cluster.asked)

    cluster.hosts["b"].stop(signal.SIGKILL)
    cluster.hosts["b"].start()
    within("b is back", lambda: cluster.hosts["b"].run("members").count("alive") == 3)
    cluster.release("a")
    assert command.wait() == 0 and cluster.asked() == ["a", "b"], command.said()


def the_end_of_our_own_agent_leaves_a_report(stage):
    cluster = Cluster(stage, ["a", "b"])
    command = cluster.begin("--batch", "1")
    within("a runs", cluster.asked)

    cluster.asker.stop(signal.SIGKILL)
    assert command.wait() == 1 and "Still running: a\nNot asked (untouched): b\n" in command.said(), command.said()


def a_result_outlasts_a_cut(stage):
    cluster = Cluster(stage, ["a", "b"], common=PATIENT, b="true")
    command = cluster.begin("--batch", "1")
    within("a runs", cluster.asked)

    firewall.separate([cluster.hosts["a"].ip], [cluster.asker.ip, cluster.hosts["b"].ip])
    cluster.release("a")
    throughout(2 * QUERY_S, "the command waits for a", lambda: command.process.poll() is None and cluster.asked() == ["a"])
    firewall.mend()
    assert command.wait() == 0 and cluster.asked() == ["a", "b"], command.said()


def lost_packets_repeat_no_handler(stage):
    cluster = Cluster(stage, ["a", "b", "c", "d"], common=PATIENT, b="true", c="sleep 3", d="true")
    command = cluster.begin("--batch", "1")
    within("a runs", cluster.asked)

    firewall.drop("udp dport 7946 numgen random mod 10 lt 4")
    cluster.release("a")
    assert command.wait() == 0 and cluster.asked() == ["a", "b", "c", "d"], command.said()


def a_question_that_comes_after_the_end_starts_nothing(stage):
    cluster = Cluster(stage, ["a", "b"], common=PATIENT, b="true")
    command = cluster.begin("--batch", "1", "--timeout", "8s")
    within("a runs", cluster.asked)

    cluster.hosts["b"].freeze()
    cluster.release("a")
    assert command.wait() == 1 and "b failed" in command.said(), command.said()

    cluster.hosts["b"].thaw()
    cluster.hosts["b"].run("query", "--batch", "1", "--node", "b", "deploy")  # behind any run that the old questions have queued
    assert cluster.asked() == ["a", "b"]


own_host.enter(firewall.FIREWALL, needs_root=False)
play_side_by_side([a_failed_member_stops_it_unless_it_is_ignored, a_host_that_fails_during_its_turn_stops_it,
                   a_host_that_leaves_before_its_turn_spares_its_batch, an_agent_that_restarts_during_its_turn_is_not_asked_again,
                   an_agent_that_stops_says_so, an_agent_that_restarts_before_its_turn_takes_part, the_end_of_our_own_agent_leaves_a_report,
                   a_result_outlasts_a_cut, lost_packets_repeat_no_handler, a_question_that_comes_after_the_end_starts_nothing], at_once=5)
