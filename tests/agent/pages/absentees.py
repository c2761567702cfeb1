#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# What the API and the commands say about members that are away, new or restarted. The page draws its verdicts from this:
# absentees.py PROGRAM [TEST…].
import json
import re
import signal
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import NET, Agent, play_side_by_side, within


def cluster(stage, size):
    agents = [Agent(stage, f"n{i}", i, "--retry-join", f"{NET}.{size}", "--data-dir", str(stage.work / f"data-{i}")).start()
              for i in range(size, 0, -1)]
    within("all met", lambda: all(len(each.get("/v1/store")["peers"]) == size - 1 for each in agents))
    return agents[::-1]


def status(agent, member):
    return next((m["status"] for m in agent.get("/v1/members") if m["name"] == member.name), None)


def absent(agent):
    return {reason: sorted(names) for reason, names in json.loads(agent.run("spread", "--format", "json", "deploy"))["absent"].items() if names}


def without_times(text):
    return re.sub(r"[\d.]+ ms", "", text)


def send(sender, *others):
    """Nobody asks for the spread meanwhile, because an agent keeps a complete one for a minute."""
    sender.run("event", "deploy")
    within("all have it", lambda: all(each.get("/v1/spread") for each in others))
    within("gossip has ended", lambda: not any(each.get("/v1/status")["queues"]["events"] for each in (sender, *others)))


def restarted_and_new_members_are_not_missing(stage):
    n1, n2, n3, n4 = cluster(stage, 4)
    send(n2, n1, n3, n4)
    n2.stop(signal.SIGKILL)
    n3.run("leave")
    n3.process.wait()
    for each in n2, n3, Agent(stage, "n5", 5, "--join", n1.ip):
        each.start()

    within("each has its reason", lambda: absent(n1) == {"restarted": ["n2", "n3"], "joined": ["n5"]})
    text = n1.run("spread")
    assert "2 of 2 nodes that can tell" in text and "cannot tell: n" in text and "Joined later: n5." in text and "Missing" not in text, text
    assert n1.get("/v1/spread/deploy")["all_ms"] is not None
    within("top agrees", lambda: "received by 2 of 2" in n1.run("top", "--once"))

    late = Agent(stage, "n6", 6).start()
    late.run("join", "--replay", n1.ip)
    within("n6 has the event", lambda: late.get("/v1/spread"))
    within("a newcomer accuses nobody", lambda: absent(late) == {"unknown": ["n2", "n3", "n5"]})


def a_member_that_missed_it_is_named(stage):
    n1, n2, n3 = cluster(stage, 3)
    n3.freeze()
    within("n3 has failed", lambda: status(n1, n3) == "failed")
    send(n1, n2)
    text = n1.run("spread")
    assert "have not confirmed it: n3." in text and "had 3 members" in text and "all after" not in text and "100 %" not in text, text
    spread = n1.get("/v1/spread/deploy")
    assert without_times(spread["summary"]) in without_times(text) and (spread["heard"], spread["expected"]) == (2, 3), spread
    n3.thaw()
    within("n3 has it", lambda: absent(n1) == {})


def a_member_that_fails_during_the_question_counts_once(stage):
    n1, n2 = cluster(stage, 2)
    n2.freeze()
    send(n1)
    asking = stage.spawn("spread", [sys.argv[1], "spread", "--rpc-addr", n1.ip])
    within("n1 has asked", lambda: n1.get("/v1/status")["queues"]["queries"] or asking.poll() is not None, pause_s=0.01)
    n2.stop(signal.SIGKILL)
    assert asking.wait() == 0 and "had 2 members" in (stage.work / "spread.log").read_text()


def a_member_that_answers_without_it_is_missing(stage):
    """Repair would soon bring a lost event, so a tiny buffer stands in for the loss."""
    n1 = Agent(stage, "n1", 1).start()
    n2 = Agent(stage, "n2", 2, "--join", n1.ip, "--set", "event_buffer=1").start()
    within("they met", lambda: status(n1, n2) == "alive")
    send(n1, n2)
    for _ in range(3):
        n1.run("event", "later")
    within("n2 no longer has it", lambda: all(event["name"] != "deploy" for event in n2.get("/v1/spread")))
    assert absent(n1) == {"missing": ["n2"]}


def an_earlier_event_does_not_pass_for_a_large_one(stage):
    n1, n2 = cluster(stage, 2)
    send(n1, n2)
    n1.run("event", "--large", "deploy", __file__)
    for each in n1, n2:
        within("the large event is the newest", lambda: "was a large one" in each.call("spread", "deploy").stderr)
        assert each.call("spread").returncode == 1 and "2 of 2" in each.run("spread", "--ltime", "1", "deploy")
    n1.run("event", "deploy", "v3")
    assert "deploy (clock" in n1.run("spread", "deploy")


def a_restarted_agent_still_counts_a_failed_replica(stage):
    n1, n2, n3 = cluster(stage, 3)
    n3.freeze()
    within("n3 has failed", lambda: status(n1, n3) == status(n2, n3) == "failed")
    n1.stop(signal.SIGKILL)
    n1.start()
    within("n1 knows of it again", lambda: status(n1, n3) == "failed")
    assert n1.get("/v1/store")["failed_peers"] == ["n3"]


def a_failed_member_without_a_store_is_no_replica(stage):
    n1 = Agent(stage, "n1", 1).start()
    others = [Agent(stage, "router", 2, "--join", n1.ip), Agent(stage, "like-serf", 3, "--join", n1.ip, "--set", "announce_abilities=0")]
    for each in others:
        each.flags.remove("--store")
        each.start()
    within("both have answered", lambda: sum("coordinate" in m for m in n1.get("/v1/members")) == 3)
    for each in others:
        each.stop(signal.SIGKILL)
    within("both have failed", lambda: all(status(n1, each) == "failed" for each in others))
    assert "failed_peers" not in n1.get("/v1/store")


def a_member_that_has_left_did_not_fail(stage):
    n1, n2, n3 = cluster(stage, 3)
    n1.run("leave")
    within("n1 has left", lambda: status(n2, n1) == status(n3, n1) == "left")
    n4 = Agent(stage, "n4", 4, "--join", n2.ip).start()
    within("n4 knows of it", lambda: status(n4, n1) == "left")
    for text in json.dumps(n4.get("/v1/timeline")), json.dumps(n4.get("/v1/why/n1")), n4.call("why", "--local", "n1").stdout:
        assert "had left before" in text and "fail" not in text, text
    assert "declared dead" not in n4.run("top", "--once") and "failed_peers" not in n4.get("/v1/store")


def the_api_has_the_first_line_of_status(stage):
    def both_say(line):
        within(line, lambda: n1.call("status").stdout.startswith(f"{line}\n") and n1.get("/v1/problems?all").get("summary") == line)
        answer = n1.get("/v1/problems?all")
        assert (answer["problem_count"], answer["worth_a_look"]) == (0, line != "No problems."), answer

    n1, n2 = cluster(stage, 2)
    both_say("No problems.")
    n1.register({"name": "web"})
    n2.register({"name": "Cache"}, {"name": "web", "checks": [{"ttl": "1h"}]})
    n2.run("service maint", "Cache", "--reason", "repair")
    both_say("Worth a look: no healthy instance of cache; 1 unhealthy instance of web; 1 instance in maintenance on n2.")

    n2.register(*({"name": "web", "id": f"web-{i}", "checks": [{"ttl": "1h"}]} for i in range(1500)))  # the answer comes in slices
    both_say("Worth a look: no healthy instance of cache; 1501 unhealthy instances of web; 1 instance in maintenance on n2.")

    n2.stop(signal.SIGKILL)
    within("a problem takes its place", lambda: (answer := n1.get("/v1/problems?all"))["problem_count"] > 0 and "summary" not in answer)


play_side_by_side([restarted_and_new_members_are_not_missing, a_member_that_missed_it_is_named, a_member_that_answers_without_it_is_missing,
                   an_earlier_event_does_not_pass_for_a_large_one, a_restarted_agent_still_counts_a_failed_replica,
                   a_failed_member_without_a_store_is_no_replica, a_member_that_has_left_did_not_fail,
                   a_member_that_fails_during_the_question_counts_once, the_api_has_the_first_line_of_status])
