#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# What people type is read as they mean it, and what they get fits 80 columns. terminal.py PROGRAM [TEST…]
import fcntl
import json
import os
import re
import signal
import struct
import subprocess
import sys
import termios
from contextlib import suppress

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import Agent, Stage, call, play, within

PEM = "-----BEGIN EXAMPLE-----\nc2VjcmV0==\n-----END EXAMPLE-----"


def hearsay(*words: str) -> "subprocess.CompletedProcess[str]":
    return call([sys.argv[1], *words])


def fitting(text: str, width: int = 80) -> str:
    assert text and max(map(len, text.splitlines())) <= width, text
    return text


def on_terminal(stage: Stage, *words: str, width: int = 80) -> str:
    screen, device = os.openpty()
    fcntl.ioctl(device, termios.TIOCSWINSZ, struct.pack("4H", 24, width, 0, 0))
    stage.spawn("terminal", [sys.argv[1], *words], stdout=device)
    os.close(device)

    shown = b""
    with suppress(OSError):  # a terminal ends with EIO
        while more := os.read(screen, 4096):
            shown += more
    os.close(screen)
    return fitting(shown.decode().replace("\r", ""), width)


def all_help_fits(stage: Stage) -> None:
    def visit(*command: str) -> int:
        text = fitting(hearsay(*command, "--help").stdout)
        names = re.findall(r"^  ([a-z-]+)  ", text, re.MULTILINE) if " COMMAND [flags]" in text else []
        return 1 + sum(visit(*command, name) for name in names)

    assert visit() > 60
    fitting(on_terminal(stage, "agent", "--set", "help"))
    assert re.search(r"probe_interval_ms .* ms: \w", hearsay("agent", "--set", "help").stdout)
    assert on_terminal(stage, "why", "--help", width=60).split() == hearsay("why", "--help").stdout.split()
    assert re.search(r"hearsay service register web .* \\\n +--", hearsay("service", "register", "--help").stdout)


def serfs_short_flag_prints_the_version(stage: Stage) -> None:
    done = hearsay("-v")
    assert (done.returncode, done.stdout) == (0, hearsay("version").stdout)


def a_word_after_a_switch_stays_an_argument_with_a_warning(stage: Stage) -> None:
    payload = stage.work / "payload"
    agent = Agent(stage, "n1", 1, "--event-handler", f"user:deploy=cat >{payload}").start()
    done = agent.call("event", "deploy", "--coalesce", "false")
    assert done.returncode == 0 and "--coalesce=false" in done.stderr and "enabled: true" in done.stdout
    within("the payload arrives", lambda: payload.exists() and payload.read_text().strip() == "false")

    serf = stage.work / "serf"  # under this name the switch is on already
    serf.symlink_to(os.path.abspath(sys.argv[1]))
    assert "--coalesce=false" in call([serf, "event", "--rpc-addr", agent.ip, "a", "--coalesce", "0"]).stderr
    assert "--no-ack=true" in agent.call("query", "--timeout=10ms", "a", "--no-ack", "true").stderr
    for line in ("a false", "--coalesce a false", "a --coalesce=false false", "a --coalesce -- false", "a -v"):
        assert agent.call("event", *line.split()).stderr == "", line


def documents_are_values_and_errors_do_not_quote_them(stage: Stage) -> None:
    agent = Agent(stage, "n1", 1).start()
    for value in (PEM, PEM.replace("\n", "\r\n"), PEM.replace("\n", "\\n"), "---\na: 1", "- A=1\n- B=2", "-- n=1\nSELECT 1;"):
        agent.run("kv put", "key", value)
        assert agent.run("kv get", "key") == value.replace("\r", "")

    for words in (["key", "-Xmx2g"], ["key", f"--fiel={PEM}"], ["key", "--file\n"], [PEM], ["key", "value", PEM]):
        done = agent.call("kv put", *words)
        assert done.returncode == 2 and " -- " in done.stderr and done.stderr.count("\n") == 1, done.stderr
    for words in ([PEM], ["agent", PEM], ["keygen", PEM], ["keygen", "--", PEM]):
        done = hearsay(*words)
        assert done.returncode == 2 and "c2VjcmV0" not in done.stderr, done.stderr


def top_and_why_tell_of_a_crash(stage: Stage) -> None:
    first = Agent(stage, "n1", 1).start()
    others = [Agent(stage, name, 2 + i, "--join", first.ip).start() for i, name in enumerate(("n2", "a-member-with-a-long-name"))]
    address = f"--rpc-addr={first.ip}:7373"
    within("n2 reports its health", lambda: re.search(r"\nn2 +alive +ok", first.run("top", "--once")))
    others[0].stop(signal.SIGKILL)
    within("n2 has failed", lambda: "n2" in first.run("members", "--status=failed"))

    assert re.search(r"\nn2 +failed +- +- .* ago: ", first.run("top", "--once"))
    assert re.search(r"\nn2 +failed +- +- +\d+s +(process gone|declared dead|no answer)\n", on_terminal(stage, "top", "--once", address))
    assert others[0].ip in on_terminal(stage, "top", "--once", "--filter=n2", address)

    assert len(re.findall(r"\n\d\d:\d\d:\d\d\.\d{3} .* joined:", on_terminal(stage, "why", "n2", address))) == 1
    assert re.search(r"\n[\d:.]{12} +\+[\d.]+ s +n1 says: +member-failed\s+failed:", on_terminal(stage, "why", "--all", "n2", address))


def the_simulators_report_fits(stage: Stage) -> None:
    flags = ["sim", "cluster", "--nodes=20", "--warm", "--scenario=event-and-crash"]
    report = fitting(hearsay(*flags).stdout)
    assert "All nodes detected the failure within" in report and report.count("\nevent ") == 1
    assert "MiB at most" in report and "recipient" not in report
    assert "recipient" in json.loads(hearsay(*flags, "--format=json").stdout)["per_node_second"]

    scenario = stage.work / "deaf.json"
    scenario.write_text('{"faults": [{"at": 1, "fault": "freeze", "nodes": "1-1", "for": 99}, {"at": 2, "fault": "crash", "nodes": "2-2"}]}')
    assert "Some of the nodes detected" in fitting(hearsay(*flags, f"--scenario={scenario}", "--duration=30").stdout)
    assert "--set gossip_nodes=VALUE" in hearsay("sim", "cluster", "--fanout", "3").stderr


play([all_help_fits, serfs_short_flag_prints_the_version, a_word_after_a_switch_stays_an_argument_with_a_warning,
      documents_are_values_and_errors_do_not_quote_them, top_and_why_tell_of_a_crash, the_simulators_report_fits])
