#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The commands that ask all members hear each healthy one, although the network or the asker's socket drops answers.
# `./dev bench fleet 1000` tries the same at full size.
import json
import os
import pty
import re
import signal
import sys
import tarfile
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from typing import Any

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from firewall import FIREWALL, drop, mend
from own_host import enter
from small_buffer import STOCK_BYTES, small_buffer
from stage import NET, Agent, Stage, call, play, within

KEY = "A" * 22 + "=="
OWN_FILES = ["problems.json", "status.json", "services.json", "settings.json", "metrics.txt", "log.txt"]
WIDE_FILES = ["members.json", "store.json", "timeline.jsonl"]
LOSS = "udp dport 7946 numgen random mod 100 < 5"


def count_alive(agent: Agent) -> int:
    return agent.run("members --status alive").count(" alive")


def await_agreement(agents: list[Agent]) -> None:
    for agent in agents:
        within(f"{agent.name} lists the running members", lambda: count_alive(agent) == len(agents))


def start_cluster(stage: Stage, size: int, buffer_bytes: int = STOCK_BYTES, **settings: Any) -> list[Agent]:
    """All report that members are lacking, so that `status` shows how many it has heard."""
    config = stage.work / "config.json"
    config.write_text(json.dumps({"encrypt_key": KEY, "retry_join": [f"{NET}.1"], "min_members": 1000, **settings}))
    variables = small_buffer(stage, buffer_bytes)

    agents = [Agent(stage, f"production-host-{number}", number) for number in range(1, size + 1)]
    for agent in agents:
        agent.flags = ["--node", agent.name, "--bind", agent.ip, "--rpc-addr", agent.ip, "--config-file", str(config)]
        agent.start(**variables)

    await_agreement(agents)
    return agents


def crash_the_last(agents: list[Agent], count: int) -> None:
    """The report of each survivor then has several pages."""
    for _ in range(count):
        agents.pop().stop(signal.SIGKILL)
    await_agreement(agents)


def send_event(agents: list[Agent], name: str) -> None:
    agents[0].run("event", name)
    for agent in agents:
        within(f"{agent.name} has the event", lambda: f"user-event: {name}" in agent.log.read_text())


def ask_json(agent: Agent, command: str, *words: str) -> Any:
    return json.loads(agent.call(f"{command} --format json", *words).stdout)


def count_heard_by_status(agent: Agent) -> int:
    status = ask_json(agent, "status")
    assert status["silent"] == [], (status["asking"], status["silent"])
    return sum(problem["node_count"] for problem in status["problems"] if problem["id"] == "too-few-members")


def expect_all_to_be_heard(asker: Agent, size: int) -> None:
    heard = {"status": count_heard_by_status(asker),
             "reachability": asker.call("reachability --verbose").stdout.count("Ack from"),
             "why": len(ask_json(asker, "why", "production-host-9")["observers"]),
             "spread": ask_json(asker, "spread", "deploy")["answered"]}
    assert heard == dict.fromkeys(heard, size), heard

    assert f"Rotated: {size} members" in asker.run("keys rotate --ignore-failed")


def count_files(stage: Stage) -> Counter[str]:
    with tarfile.open(stage.work / "all.tar.gz") as archive:
        paths = archive.getnames()
    print(call(["tar", "-xzOf", stage.work / "all.tar.gz", "hearsay-debug/missing.txt"]).stdout[:1000])

    assert len(set(paths)) == len(paths), "the archive has a file twice"
    return Counter(os.path.basename(path) for path in paths if "/members/" in path)


def expect_whole_archive(stage: Stage, size: int) -> None:
    assert count_files(stage) == dict.fromkeys(OWN_FILES + WIDE_FILES, size), count_files(stage)


def all_are_heard_through_a_small_socket(stage: Stage) -> None:
    agents = start_cluster(stage, 77, STOCK_BYTES // 12)
    crash_the_last(agents, 7)
    send_event(agents, "deploy")

    expect_all_to_be_heard(agents[1], 70)

    agents[5].freeze()
    done = agents[1].call("keys rotate --ignore-failed")
    assert done.returncode == 1 and "69 of 70" in done.stderr, done.stderr


def all_are_heard_despite_loss(stage: Stage) -> None:
    agents = start_cluster(stage, 40)
    send_event(agents, "deploy")
    stage.callback(mend)
    drop(LOSS)

    for asker in agents[-3:]:
        expect_all_to_be_heard(asker, 40)

    agents[1].run("debug", str(stage.work / "all.tar.gz"))
    expect_whole_archive(stage, 40)


def status_runs_on_all_hosts_at_once(stage: Stage) -> None:
    agents = start_cluster(stage, 48)
    crash_the_last(agents, 8)

    with ThreadPoolExecutor(len(agents)) as pool:
        heard = list(pool.map(count_heard_by_status, agents))
    assert heard == [40] * 40, heard


def a_repeated_answer_carries_true_times(stage: Stage) -> None:
    agents = start_cluster(stage, 4)
    send_event(agents, "deploy")
    member = agents[3]
    stage.callback(mend)

    def time_in_spread(asker: Agent) -> float:
        return float(next(node["after_ms"] for node in ask_json(asker, "spread", "deploy")["nodes"] if node["name"] == member.name))

    def time_in_why(asker: Agent) -> float:
        records = ask_json(asker, "why", agents[0].name)["records"]
        return float(min(record["time_ms"] for record in records if record["observer"] == member.name))

    for time_ms in time_in_spread, time_in_why:
        true_ms = time_ms(agents[0])

        drop(f"ip saddr {member.ip} ip daddr {agents[1].ip} udp dport 7946 limit rate 1/hour burst 5 packets")
        repeated_ms = time_ms(agents[1])
        mend()
        assert repeated_ms - true_ms < 350, f"{time_ms.__name__}: {true_ms} ms became {repeated_ms} ms"  # reminders take 400 ms


def debug_loses_no_file_and_shows_its_progress(stage: Stage) -> None:
    asker = start_cluster(stage, 105, STOCK_BYTES // 4)[1]
    screen, terminal = pty.openpty()
    stage.callback(os.close, screen)
    stage.callback(os.close, terminal)

    call([sys.argv[1], "debug", "--rpc-addr", asker.ip, stage.work / "all.tar.gz"], stderr=terminal, check=True)
    expect_whole_archive(stage, 105)

    shown = os.read(screen, 65536).decode()
    assert re.search(r"105 of 945 files after \d+ s; fetching status.json", shown), shown


def debug_leaves_out_only_wide_files_that_are_too_large(stage: Stage) -> None:
    """JSON needs six bytes for each of the tag's. The logs exceed 64 MiB too, so they come in two parts."""
    agents = start_cluster(stage, 150, tags={"filler": "\x01" * 480}, user_event_size_limit=1200, query_response_size_limit=4096)
    for number in range(512):
        agents[0].run("event", f"{number:01000}")
    send_event(agents, "last")

    done = agents[1].call("debug", str(stage.work / "all.tar.gz"))
    assert re.search("members.json: only this agent's .* would exceed 64 MiB", done.stderr), done.stderr
    assert count_files(stage) == {**dict.fromkeys(OWN_FILES + WIDE_FILES, 150), "members.json": 1}, count_files(stage)

    with tarfile.open(stage.work / "all.tar.gz") as archive:
        assert sum(file.size for file in archive if file.name.endswith("log.txt")) > 64 << 20


def debug_leaves_out_wide_files_that_take_too_long(stage: Stage) -> None:
    asker = start_cluster(stage, 105, tags={"filler": "\x01" * 200})[1]
    stage.callback(mend)
    drop(LOSS)

    done = asker.call("debug", str(stage.work / "all.tar.gz"))
    assert re.search("members.json: only this agent's .* would take more than 30 s", done.stderr), done.stderr
    assert count_files(stage) == {**dict.fromkeys(OWN_FILES, 105), **dict.fromkeys(WIDE_FILES, 1), "store.json": 105}, count_files(stage)


enter(FIREWALL)
play([a_repeated_answer_carries_true_times, all_are_heard_through_a_small_socket, all_are_heard_despite_loss,
      status_runs_on_all_hosts_at_once, debug_loses_no_file_and_shows_its_progress, debug_leaves_out_only_wide_files_that_are_too_large,
      debug_leaves_out_wide_files_that_take_too_long])
