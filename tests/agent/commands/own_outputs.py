#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Commands get the name of one of their own outputs. A private link stands in for /dev/stdout. own_outputs.py PROGRAM [TEST…]
import socket
import sys
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import NET, PATIENCE_S, Agent, Stage, call, play


def link_to(stage: Stage, fd: int) -> Path:
    link = stage.work / f"output-{fd}"
    link.symlink_to(f"/proc/self/fd/{fd}")
    return link


def in_a_script(stage: Stage, fd: int, *words: object) -> str:
    """What the command writes between two lines of a script whose output is a file."""
    script = f'{{ echo before >&{fd}; "$@"; echo after >&{fd}; }} {fd}>{stage.work}/file'
    call(["sh", "-ec", script, "sh", sys.argv[1], *words], check=True)
    text = (stage.work / "file").read_text()
    assert text.startswith("before\n") and text.endswith("after\n"), text[:200]
    return text[len("before\n"):-len("after\n")]


def a_backup_continues_a_file(stage: Stage) -> None:
    a = Agent(stage, "a", 1).start()
    for fd in 1, 2, 7:
        text = in_a_script(stage, fd, "kv", "backup", "--rpc-addr", a.ip, link_to(stage, fd))
        assert text.startswith('{"backup":1') and text.endswith('{"entries":0}\n'), text


def a_backup_goes_into_a_socket(stage: Stage) -> None:
    a = Agent(stage, "a", 1).start()
    ours, theirs = socket.socketpair()
    call([sys.argv[1], "kv", "backup", "--rpc-addr", a.ip, link_to(stage, 1)], stdout=theirs, check=True)
    theirs.close()
    assert ours.makefile().read().endswith('{"entries":0}\n')


def the_event_log_goes_into_a_socket(stage: Stage) -> None:
    ours, theirs = socket.socketpair()
    stage.spawn("a", [sys.argv[1], "agent", "--bind", f"{NET}.1", "--rpc-addr", f"{NET}.1", "--event-log", link_to(stage, 1)], stdout=theirs)
    theirs.close()
    ours.settimeout(PATIENCE_S)
    assert any('"schema":1' in line for line in ours.makefile())


def the_simulator_continues_a_file(stage: Stage) -> None:
    link = link_to(stage, 1)
    assert "</svg>" in in_a_script(stage, 1, "sim", "spread", "--nodes", "10", "--plot", link)
    assert "</svg>" in in_a_script(stage, 1, "sim", "cluster", "--nodes", "3", "--html", link)


play([a_backup_continues_a_file, a_backup_goes_into_a_socket, the_event_log_goes_into_a_socket, the_simulator_continues_a_file])
