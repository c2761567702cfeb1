#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# kv import reads what `consul kv export` writes, however it was saved. tests/agent/services/real_clients.py does that with Consul itself.
# consul_exports.py PROGRAM [TEST…]
import base64
import json
import re
import subprocess
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import Agent, need, play

VALUES = {"shop/": b"", "shop/größe & <more>": b"12", 'shop/}],"{': b"\0\xff\n"}
ENTRIES = [{"key": key, "flags": 0, "value": base64.b64encode(value).decode()} for key, value in VALUES.items()]
EXPORT = json.dumps(ENTRIES, indent="\t", ensure_ascii=False) + "\n"


def import_file(stage, agent, content):
    file = stage.work / "export"
    file.write_bytes(content if isinstance(content, bytes) else content.encode())
    return agent.call("kv import", str(file))


def values_of(agent):
    return {line["key"]: base64.b64decode(line["value"]) for line in map(json.loads, agent.run("kv export").splitlines())}


def each_form_gives_the_same_entries(stage):
    a = Agent(stage, "a", 1).start()
    windows = EXPORT.replace("\n", "\r\n")
    appended = f"[]\n{json.dumps(ENTRIES[:1])}\n{json.dumps(ENTRIES[1:], indent=4)}"
    for form in EXPORT, windows.encode("utf-16"), windows.encode("utf-8-sig"), json.dumps(ENTRIES), appended:
        done = import_file(stage, a, form)
        assert done.stdout == "3 entries imported\n" and values_of(a) == VALUES, (form, done)
        a.run("kv delete", "--prefix", "shop/")


def a_wrong_export_names_its_line(stage):
    a = Agent(stage, "a", 1).start()
    for content, error in [(EXPORT[:-2], "line 16: the file ends before the array does; it may be incomplete; 3 entries were put before"),
                           (EXPORT[:EXPORT.index("MTI=") + 6], "line 10: the file ends before the array does"),
                           (EXPORT.replace("},", "}", 1), "line 7: ',' or ']' expected"),
                           (EXPORT.replace("}\n]", "},\n]"), "line 17: unexpected ']'; remove the comma before it"),
                           (EXPORT.replace('"MTI="', "'MTI='"), "line 10: invalid token; strings need double quotes"),
                           (EXPORT.replace("MTI=", "?"), "line 7: the value is not base64; 1 entry was put before"),
                           (EXPORT[:-1] + "[]", "line 17: text follows the end of the array"),
                           (EXPORT.encode("utf-16-le"), "line 1: this looks like UTF-16 without a byte-order mark"),
                           (EXPORT.encode("utf-16-be"), "line 1: this looks like UTF-16 without a byte-order mark")]:
        done = import_file(stage, a, content)
        assert done.returncode == 1 and error in done.stderr, (error, done)


def the_advice_for_flags_works(stage):
    need("jq")
    a = Agent(stage, "a", 1).start()
    semaphore = [{**entry, "flags": 0xE0F69A2BAA414DE0} for entry in ENTRIES]
    done = import_file(stage, a, json.dumps(semaphore))
    assert done.returncode == 1 and "flags must be 0" in done.stderr and values_of(a) == {}, done

    advice = re.search("`(jq .*)`", done.stderr)[1]
    for form in json.dumps(semaphore), "\n".join(map(json.dumps, semaphore)):
        lines = subprocess.run(advice, shell=True, input=form.encode(), capture_output=True, check=True).stdout
        assert import_file(stage, a, lines).stdout == "3 entries imported\n" and values_of(a) == VALUES


def only_the_default_namespace_and_partition_are_taken(stage):
    a = Agent(stage, "a", 1).start()
    for field in "namespace", "partition":
        for value in "team", "default\0", 7:
            done = import_file(stage, a, json.dumps([{**ENTRIES[0], field: value}]))
            assert done.returncode == 1 and f'{field} must be "default"' in done.stderr and values_of(a) == {}, done

    export = json.dumps([{**entry, "namespace": "default", "partition": "default"} for entry in ENTRIES])
    assert import_file(stage, a, export).stdout == "3 entries imported\n" and values_of(a) == VALUES


def restore_names_utf_16_without_a_mark(stage):
    a = Agent(stage, "a", 1).start()
    import_file(stage, a, EXPORT)
    for encoding in "utf-16-le", "utf-16-be":
        (stage.work / "backup").write_bytes(a.run("kv backup", "-").encode(encoding))
        done = a.call("kv restore", str(stage.work / "backup"))
        assert done.returncode == 1 and "UTF-16 without a byte-order mark; save it as UTF-8; nothing was restored" in done.stderr, done


play([each_form_gives_the_same_entries, a_wrong_export_names_its_line, the_advice_for_flags_works,
      only_the_default_namespace_and_partition_are_taken, restore_names_utf_16_without_a_mark])
