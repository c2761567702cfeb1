#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The tags that a queued handler sees, and those that a query matches. tags_in_use.py PROGRAM [TEST…]
import json
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import Agent, Stage, play, within


def tags_seen(stage: Stage, limit: int, scripts: int, events: int) -> list[str]:
    """The role changes while the first script runs, and all events wait already."""
    seen, gate, settings = stage.work / "seen", stage.work / "gate", stage.work / "settings.json"
    script = f"user=echo $SERF_SELF_ROLE/$SERF_TAG_ROLE/$SERF_TAG_GONE >>{seen}; while [ -e {gate} ]; do sleep 0.05; done"
    settings.write_text(json.dumps({"handler_limit": limit, "event_handlers": [f"{script} # {n}" for n in range(scripts)]}))
    gate.touch()
    seen.touch()

    a = Agent(stage, "a", 1, "--config-file", str(settings), "--tag", "role=old", "--tag", "gone=x").start()
    for _ in range(events):
        a.run("event", "--coalesce=false", "deploy")
    within("the first scripts run", lambda: len(seen.read_text().split()) == min(limit, scripts))
    a.run("tags", "--set", "role=new", "--delete", "gone")
    gate.unlink()

    within("all scripts have run", lambda: len(seen.read_text().split()) == scripts * events)
    return seen.read_text().split()


def a_queued_event_gets_the_present_tags(stage: Stage) -> None:
    assert tags_seen(stage, limit=8, scripts=1, events=2) == ["old/old/x", "new/new/"]


def a_later_script_of_the_same_event_does_too(stage: Stage) -> None:
    assert tags_seen(stage, limit=2, scripts=3, events=1) == ["old/old/x", "old/old/x", "new/new/"]


def serial_scripts_of_one_event_get_the_same_tags(stage: Stage) -> None:
    assert tags_seen(stage, limit=1, scripts=2, events=2) == ["old/old/x", "old/old/x", "new/new/", "new/new/"]


def a_query_warns_of_a_partial_match(stage: Stage) -> None:
    a = Agent(stage, "a", 1, "--tag", "role=mongodb").start()
    for wanted, advice in ("db", "^db$"), ("web|db", "^(web|db)$"), ("", "^$"), ("mongodb", ""), (".*db", ""), ("^mongo", ""), ("web", ""):
        done = a.call("query", "--timeout", "200ms", "--format", "json", "--tag", f"role={wanted}", "load")
        assert done.returncode == 0 and "Acks" in json.loads(done.stdout), done
        if advice:
            assert "'mongodb' on a" in done.stderr and f"--tag 'role={advice}'" in done.stderr, done
        else:
            assert "Warning" not in done.stderr, done


play([a_queued_event_gets_the_present_tags, a_later_script_of_the_same_event_does_too, serial_scripts_of_one_event_get_the_same_tags,
      a_query_warns_of_a_partial_match])
