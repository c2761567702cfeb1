#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Restores backups that people have edited, that are damaged, or that cannot be read to their end. edited_backups.py PROGRAM [TEST…]
import json
import re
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


def without_sum(file: Path) -> str:
    return re.sub(r',"sum":\d+', "", file.read_text())


def no_wrong_bit_changes_the_store(stage: Stage) -> None:
    """A bit that changes no entry, such as one of the date, may pass."""
    def content() -> list[tuple[str, str]]:
        return [(line["key"], line["value"]) for line in map(json.loads, a.run("kv export").splitlines())]

    a, file = Agent(stage, "a", 1).start(), stage.work / "backup"
    a.run("kv put", "--ttl", "1h", "db/host", "10.0.0.15")
    a.run("kv backup", str(file))
    whole, before, complaints = file.read_bytes(), content(), ""

    for at in range(whole.index(b"\n"), len(whole)):
        file.write_bytes(whole[:at] + bytes([whole[at] ^ 1 << at % 3]) + whole[at + 1:])
        done = a.call("kv restore", "--exact", str(file))
        assert done.returncode == 0 or "nothing was restored" in done.stderr or "not a backup" in done.stderr, done
        complaints += done.stderr
    assert content() == before and "is damaged" in complaints and 'remove "sum"' in complaints


def a_wrong_line_of_an_old_backup_is_found_before_any_write(stage: Stage) -> None:
    a, file = backed_up(stage)
    a.run("kv delete", "app/mode")
    file.write_text(without_sum(file).replace('"web/title","value":"eA=="', '"web/title","value":"e?=="'))
    assert "line 5: the value is not base64; nothing was restored" in a.call("kv restore", str(file)).stderr
    assert "app/mode" not in keys_of(a)


def the_checksum_survives_other_programs(stage: Stage) -> None:
    a, file = Agent(stage, "a", 1).start(), stage.work / "backup"
    first, *entries, last = (Path(sys.path[0]) / "../samples/summed.backup").read_text().splitlines()
    text = "\n".join(json.dumps(json.loads(line), sort_keys=True) for line in [first, *reversed(entries), last])
    assert "sum" in json.loads(last)

    for encoding, newline in ("utf-8", "\n"), ("utf-8-sig", " \r\n"), ("utf-16", "\r\n\r\n"):
        file.write_bytes(text.replace("\n", newline).encode(encoding))
        assert "3 entries restored" in a.run("kv restore", str(file))
    assert keys_of(a) == {"app/mode", "city/Malmö", "licence"}


def a_distant_expiry_is_restored(stage: Stage) -> None:
    a, file = Agent(stage, "a", 1).start(), stage.work / "backup"
    ends = {"2099": 4102444800000, "9999": 253402300799000, "most": 2**63 - 1}
    file.write_text("".join(json.dumps({"key": key, "value": "", "expires_ms": end}) + "\n" for key, end in ends.items()))
    a.run("kv import", str(file))
    a.run("kv backup", str(file))

    a.run("kv delete", "2099")
    a.run("kv restore", "--exact", str(file))
    assert keys_of(a) == set(ends) and abs(json.loads(a.run("kv export", "2099"))["expires_ms"] - ends["2099"]) < 60000

    file.write_text('{"backup":1}\n{"key":"old","value":"","ttl_s":2300000000.000,"expires_ms":4102444800000}\n{"entries":1}\n')
    assert "1 entry restored" in a.run("kv restore", str(file))
    file.write_text('{"key":"long","value":"","ttl_s":2300000000}\n')
    assert "31 years" in a.call("kv import", str(file)).stderr and "31 years" in a.call("kv put", "--ttl", "876000h", "k", "v").stderr


def keys_may_be_in_any_order(stage: Stage) -> None:
    a, file = backed_up(stage)
    edited = without_sum(file).replace("app/", "shop/")
    for encoding, newline in ("utf-8", "\n"), ("utf-8-sig", "\r\n"), ("utf-16", "\r\n\r\n"):
        file.write_bytes(edited.replace("\n", newline).encode(encoding))
        a.run("kv restore", "--exact", str(file))
        assert keys_of(a) == KEYS - {"app/mode"} | {"shop/mode"}


def a_wrong_line_changes_nothing(stage: Stage) -> None:
    a, file = backed_up(stage)
    lines, before = without_sum(file).splitlines(), a.run("kv list")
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
    lines = without_sum(file).splitlines()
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


play([no_wrong_bit_changes_the_store, a_wrong_line_of_an_old_backup_is_found_before_any_write, the_checksum_survives_other_programs,
      a_distant_expiry_is_restored, keys_may_be_in_any_order, a_wrong_line_changes_nothing, a_comment_may_replace_an_entry,
      a_read_error_deletes_nothing, a_file_that_is_overwritten_meanwhile_deletes_nothing])
