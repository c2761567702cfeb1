#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Rules that matter in a large cluster, tried with a few agents. `./dev bench thousands` tries the size itself.
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import Agent, Stage, play_side_by_side, throughout, within


def query_counts_the_members_that_have_not_acknowledged(stage: Stage) -> None:
    patient = "--set", "suspicion_mult=100"
    a = Agent(stage, "a", 1, "--tag", "role=web", *patient).start()
    b = Agent(stage, "b", 2, "--tag", "role=db", "--join", a.ip, *patient).start()
    within("a knows b", lambda: b.ip in a.run("members"))

    b.freeze()
    done = a.call("query --timeout 2s load")
    assert done.returncode == 0 and done.stdout.endswith("Total Acks: 1\nTotal Responses: 0\n"), done
    assert "1 of 2 members did not acknowledge the query: b." in done.stderr, done.stderr

    for flags in "--tag role=web", "--node a", "--no-ack":
        done = a.call(f"query --timeout 2s {flags} load")
        assert done.returncode == 0 and "acknowledge" not in done.stderr, (flags, done.stderr)


def query_names_a_member_that_it_cannot_reach(stage: Stage) -> None:
    a = Agent(stage, "a", 1, "--profile", "local").start()
    b = Agent(stage, "b", 2, "--profile", "local", "--join", a.ip).start()
    within("a knows b", lambda: b.ip in a.run("members"))
    b.freeze()
    within("b has failed", lambda: b.ip in a.run("members", "--status", "failed"))

    for flags in "", "--no-ack", "--format json":
        done = a.call(f"query --timeout 1s --node a --node b --node c {flags} load")
        assert done.returncode == 0 and "'a'" not in done.stderr, done
        assert "'b', whose status is failed" in done.stderr and "'c', whose status is unknown" in done.stderr, done


def only_a_change_of_members_rewrites_the_address_book(stage: Stage) -> None:
    book = stage.work / "data/addresses"
    a = Agent(stage, "a", 1, "--data-dir", str(book.parent)).start()
    b = Agent(stage, "b", 2, "--join", a.ip).start()
    within("the book lists b", lambda: book.exists() and b.ip in book.read_text())
    written_ns = book.stat().st_mtime_ns

    b.run("event deploy")
    within("a has the event", lambda: "user-event: deploy" in a.log.read_text())
    throughout(4, "the book stays as it is", lambda: book.stat().st_mtime_ns == written_ns)

    b.run("leave")
    within("the book drops b", lambda: b.ip not in book.read_text())


play_side_by_side([query_counts_the_members_that_have_not_acknowledged, only_a_change_of_members_rewrites_the_address_book,
                   query_names_a_member_that_it_cannot_reach])
