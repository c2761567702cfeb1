#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Restores backups that people have edited, or that cannot be read to their end. edited_backups.py PROGRAM [TEST…]
import json
import sys
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import Agent, Stage, call, play, within
from tracing import need_tracing

KEYS = {"app/mode", "db/host", "mail/relay", "web/title"}


def keys_of(agent: Agent) -> set[str]:
    return {json.loads(line)["key"] for line in agent.run("kv export").splitlines()}


def backed_up(stage: Stage) -> tuple[Agent, Path]:
    a, file = Agent(stage, "a", 1).start(), stage.work / "backup"
    for key in KEYS:
        a.run("kv put", key, "x")
    a.run("kv backup", str(file))
    a.run("kv put", "later", "x")
    return a, file


def keys_may_be_in_any_order(stage: Stage) -> None:
    a, file = backed_up(stage)
    edited = file.read_text().replace("app/", "shop/")
    for encoding, newline in ("utf-8", "\n"), ("utf-8-sig", "\r\n"), ("utf-16", "\r\n\r\n"):
        file.write_bytes(edited.replace("\n", newline).encode(encoding))
        a.run("kv restore", "--exact", str(file))
        assert keys_of(a) == KEYS - {"app/mode"} | {"shop/mode"}


def a_wrong_line_changes_nothing(stage: Stage) -> None:
    a, file = backed_up(stage)
    lines, before = file.read_text().splitlines(), a.run("kv list")
    for line, complaint in [
        ('{"key":"mail/relay"}', "line 4: it needs a value"),
        ('{"Key":"mail/relay","Value":"eA=="}', 'line 4: the field "Key" is unknown'),
        ('{"key":"mail/relay","value":"plain text!"}', "line 4: the value is not base64"),
        ("", "counts 4 entries, but it has 3"),
    ]:
        file.write_text("\n".join([*lines[:3], line, *lines[4:]]))
        done = a.call("kv restore", "--exact", str(file))
        assert done.returncode == 1 and complaint in done.stderr, done
        assert a.run("kv list") == before


def a_comment_may_replace_an_entry(stage: Stage) -> None:
    a, file = backed_up(stage)
    lines = file.read_text().splitlines()
    file.write_text("\n".join([lines[0], '{"comment":"left out","keys_removed":1}', *lines[2:]]))
    a.run("kv delete", "web/title")
    a.run("kv restore", str(file))
    assert "web/title" in keys_of(a)

    a.run("kv restore", "--exact", str(file))
    assert keys_of(a) == KEYS - {"app/mode"}


def a_read_error_deletes_nothing(stage: Stage) -> None:
    need_tracing()
    a, file = backed_up(stage)

    for read in range(1, 7):  # three passes, each with a second read that finds the end
        done = call(["strace", "-o", stage.work / "trace", "-E", "ASAN_OPTIONS=detect_leaks=0", "-P", file, "-e", f"inject=read:error=EIO:when={read}",
                     sys.argv[1], "kv", "restore", "--rpc-addr", a.ip, "--exact", file])
        assert done.returncode == 1 and "Input/output error" in done.stderr, done
        assert keys_of(a) == KEYS | {"later"}


def a_file_that_is_overwritten_meanwhile_deletes_nothing(stage: Stage) -> None:
    a, file = backed_up(stage)
    a.freeze()
    restore = stage.spawn("restore", [sys.argv[1], "kv", "restore", "--rpc-addr", a.ip, "--exact", file])
    within("it has read the file, and asks the agent", lambda: any(fd.is_socket() for fd in Path(f"/proc/{restore.pid}/fd").glob("[3-9]")))
    file.write_text("")
    a.thaw()

    assert restore.wait() == 1 and "has changed" in (stage.work / "restore.log").read_text()
    assert keys_of(a) == KEYS | {"later"}


play([keys_may_be_in_any_order, a_wrong_line_changes_nothing, a_comment_may_replace_an_entry,
      a_read_error_deletes_nothing, a_file_that_is_overwritten_meanwhile_deletes_nothing])
