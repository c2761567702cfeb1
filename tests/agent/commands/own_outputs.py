#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Commands get the name of one of their own streams, or find it closed. A private link stands in for /dev/stdout.
# own_outputs.py PROGRAM [TEST…]
import fcntl
import os
import socket
import sys
import tarfile
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from clients import rpc
from stage import NET, PATIENCE_S, Agent, Stage, call, play, within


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
        assert text.startswith('{"backup":1') and text.endswith('{"entries":0,"sum":0}\n'), text


def the_caller_reads_its_temporary_file_back(stage: Stage) -> None:
    a, link = Agent(stage, "a", 1).start(), link_to(stage, 7)
    script = f'exec 7<>{stage.work}/file; rm {stage.work}/file; "$@" >/dev/null; cat <&7'
    for words, end in (["kv", "backup", "--rpc-addr", a.ip], '{"entries":0,"sum":0}'), (["sim", "spread", "--nodes", "10", "--plot"], "</svg>"):
        assert end in call(["sh", "-ec", script, "sh", sys.argv[1], *words, link], check=True).stdout

    with (stage.work / "backup").open("w+") as file:
        call([sys.argv[1], "kv", "backup", "--rpc-addr", a.ip, f"/proc/self/fd/{file.fileno()}"], pass_fds=[file.fileno()], check=True)
        assert not fcntl.fcntl(file, fcntl.F_GETFL) & os.O_APPEND, "the caller could not overwrite it"


def a_backup_goes_into_a_socket(stage: Stage) -> None:
    a = Agent(stage, "a", 1).start()
    ours, theirs = socket.socketpair()
    call([sys.argv[1], "kv", "backup", "--rpc-addr", a.ip, link_to(stage, 1)], stdout=theirs, check=True)
    theirs.close()
    assert ours.makefile().read().endswith('{"entries":0,"sum":0}\n')


def a_backup_waits_for_the_reader_of_a_non_blocking_pipe(stage: Stage) -> None:
    a = Agent(stage, "a", 1).start()
    a.run("kv put", "large", "x" * 100_000)
    ours, theirs = os.pipe()
    fcntl.fcntl(theirs, 1031, 4096)  # F_SETPIPE_SZ, which Python 3.9 does not name
    os.set_blocking(theirs, False)

    backup = stage.spawn("backup", [sys.argv[1], "kv", "backup", "--rpc-addr", a.ip, link_to(stage, 1)], stdout=theirs)
    os.close(theirs)
    assert b"".join(iter(lambda: os.read(ours, 10), b"")).splitlines()[-1].startswith(b'{"entries":1,') and backup.wait() == 0


def the_event_log_keeps_what_its_file_has(stage: Stage) -> None:
    file = stage.work / "events"
    file.write_text("older\n")
    with file.open("r+") as output:
        stage.spawn("a", [sys.argv[1], "agent", "--bind", f"{NET}.1", "--rpc-addr", f"{NET}.1", "--event-log", link_to(stage, output.fileno())],
                    pass_fds=[output.fileno()])
    within("the agent logs its own join", lambda: '"schema":1' in file.read_text())
    assert file.read_text().startswith("older\n")


def the_event_log_goes_into_a_socket(stage: Stage) -> None:
    ours, theirs = socket.socketpair()
    stage.spawn("a", [sys.argv[1], "agent", "--bind", f"{NET}.1", "--rpc-addr", f"{NET}.1", "--event-log", link_to(stage, 1)], stdout=theirs)
    theirs.close()
    ours.settimeout(PATIENCE_S)
    assert any('"schema":1' in line for line in ours.makefile())


def the_event_log_stays_out_of_the_agents_own_descriptors(stage: Stage) -> None:
    for fd in range(3, 9):
        done = call([sys.argv[1], "agent", "--bind", f"{NET}.1", "--rpc-addr", f"{NET}.1", "--event-log", link_to(stage, fd)])
        assert done.returncode == 1 and "cannot open" in done.stdout + done.stderr, done


def the_simulator_continues_a_file(stage: Stage) -> None:
    link = link_to(stage, 1)
    assert "</svg>" in in_a_script(stage, 1, "sim", "spread", "--nodes", "10", "--plot", link)
    assert "</svg>" in in_a_script(stage, 1, "sim", "cluster", "--nodes", "3", "--html", link)


def with_closed(closing: str, *words: object) -> int:
    return call(["sh", "-c", f'exec "$@" {closing}', "sh", sys.argv[1], *words], env={**os.environ, "HEARSAY_RPC_ADDR": f"{NET}.1"}).returncode


def a_closed_output_leaves_the_exit_code(stage: Stage) -> None:
    a, value = Agent(stage, "a", 1).start(), stage.work / "value"
    value.write_bytes(rpc("kv-put", Key="smuggled", Value="x"))
    for closing in ">&-", "<&- >&- 2>&-":
        assert with_closed(closing, "kv", "put", "--file", value, "request") == 0
        assert [with_closed(closing, "kv", "get", key) for key in ("request", "smuggled")] == [0, 1]
        assert with_closed(closing, "members") == with_closed(closing, "kv", "backup", stage.work / "backup") == 0
    assert a.run("kv export").count('"key"') == 1

    assert with_closed("2>&-", "debug", stage.work / "debug.tgz") == 0
    with tarfile.open(stage.work / "debug.tgz") as archive:
        assert archive.getnames()


def data_for_a_closed_output_is_an_error(stage: Stage) -> None:
    Agent(stage, "a", 1).start()
    for words in ["kv", "export"], ["kv", "backup", "-"], ["kv", "backup", link_to(stage, 1)], ["debug", "-"], ["keygen"]:
        assert with_closed(">&-", *words) == with_closed("<&- >&- 2>&-", *words) == 1, words
    assert with_closed("2>&-", "kv", "backup", link_to(stage, 2)) == 1


def a_closed_input_is_not_empty(stage: Stage) -> None:
    a, link = Agent(stage, "a", 1, "--items-dir", str(stage.work / "items")).start(), link_to(stage, 0)
    a.run("kv put", "key", "value")
    for words in (["kv", "put", "key", "-"], ["kv", "put", "--file", link, "key"], ["kv", "import", "-"], ["kv", "import", link],
                  ["send", "--name", "file", "-"], ["send", link], ["decode", "-"], ["validate", link]):
        assert with_closed("<&-", *words) == 1, words
    assert a.run("kv get", "key") == "value" and not list((stage.work / "items").glob("[!.]*"))


play([a_backup_continues_a_file, a_backup_goes_into_a_socket, a_backup_waits_for_the_reader_of_a_non_blocking_pipe,
      the_event_log_keeps_what_its_file_has, the_event_log_goes_into_a_socket, the_event_log_stays_out_of_the_agents_own_descriptors,
      the_simulator_continues_a_file, the_caller_reads_its_temporary_file_back, a_closed_output_leaves_the_exit_code,
      data_for_a_closed_output_is_an_error, a_closed_input_is_not_empty])
