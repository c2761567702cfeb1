#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# `hearsay validate` judges files as the agent and the package's service do: validate.py PROGRAM [TEST…]
import json
import os
import re
import shutil
import sys
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import NET, Stage, call, play, skip, within

PROGRAM = sys.argv[1]


def warnings_in(log: str) -> set[str]:
    return set(re.findall(r"\[WARN\] (.*)", log))


def write_secret(path: Path, mode: int = 0o600) -> None:
    path.write_text(call([PROGRAM, "keygen"]).stdout)
    path.chmod(mode)


def it_prints_the_warnings_that_the_agent_logs(stage: Stage) -> None:
    stage.work.chmod(0o755)
    key, file = stage.work / "readable.key", stage.work / "agent.json"
    write_secret(key, 0o644)
    file.write_text(json.dumps({
        "node_name": "n1", "bind": f"{NET}.1", "rpc_addr": f"{NET}.1", "store": True, "encrypt_key": f"@{key}", "http_token": "in-a-public-file",
        "event_handlers": ["user:deploy=/opt/no-such-deploy.sh", "kv:config/*=true", "user:a*=true"], "http_metrics": "other",
        "services": [{"name": "web", "port": 80, "enable_tag_override": True, "checks": [{"script": "/opt/no-such-check.sh", "interval": "1h"}]}],
        "numbers": {"verify_incoming": 0, "probe_interval_ms": 500, "probe_timeout_ms": 900}}))

    done = call([PROGRAM, "validate", file])
    assert (done.returncode, done.stdout) == (0, "The configuration is valid.\n"), done
    for words in ("readable.key holds", "agent.json holds", "no-such-deploy.sh", "no-such-check.sh", "'kv:config/*' looks mistyped", "'user:a*'",
                  "'other' is no set", "enable_tag_override", "encryption-unfinished", "probe_timeout_ms"):
        assert words in done.stderr, (words, done.stderr)

    stage.spawn("agent", [PROGRAM, "agent", "--config-file", file])
    within("the agent logs each of them", lambda: warnings_in(done.stderr) <= warnings_in((stage.work / "agent.log").read_text()))


def it_warns_of_open_ports_and_of_nothing_in_a_sound_file(stage: Stage) -> None:
    key, file = stage.work / "key", stage.work / "agent.json"
    write_secret(key)
    sound = {"encrypt_key": f"@{key}", "store": True, "min_members": 3, "retry_join": ["10.0.0.1"], "dns_addr": "8600",
             "event_handlers": ["user:deploy=/bin/true"]}

    file.write_text(json.dumps(sound))
    done = call([PROGRAM, "validate", file])
    assert (done.returncode, done.stderr) == (0, ""), done

    file.write_text(json.dumps({**sound, "encrypt_key": None, "dns_addr": "0.0.0.0:8600", "rpc_addr": "0.0.0.0", "rpc_open": True}))
    done = call([PROGRAM, "validate", file])
    assert done.returncode == 0 and all(words in done.stderr for words in ("ANSWERS ANYBODY", "RPC IS OPEN", "WITHOUT ENCRYPTION")), done


def it_accepts_the_folder_of_the_package(stage: Stage) -> None:
    folder = stage.work / "etc"
    folder.mkdir()
    (folder / "settings.json").write_text('{"http_addr": "0.0.0.0:7380", "retry_join": ["10.0.0.1"]}')
    for name in "cluster.key", "http.token", "http-read.token", "rpc.token", "http.key":
        (folder / name).touch(0o600)
    assert "set a token" in call([PROGRAM, "validate", folder]).stderr, "an empty file counts as missing"

    for name in "cluster.key", "http.token", "http-read.token":
        write_secret(folder / name)
    done = call([PROGRAM, "validate", folder])
    assert (done.returncode, done.stderr) == (0, ""), done

    (folder / "cluster.key").write_text("c2hvcnQ=\n")
    done = call([PROGRAM, "validate", folder])
    assert done.returncode == 1 and "cluster.key" in done.stderr, done


def secrets_that_the_user_cannot_read_count_as_given(stage: Stage) -> None:
    as_nobody = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]
    if os.geteuid() != 0 or call([*as_nobody, "true"]).returncode != 0:
        skip("may not run a command as another user")
    stage.work.chmod(0o755)
    program, folder = shutil.copy(PROGRAM, stage.work), stage.work / "etc"
    folder.mkdir()
    (folder / "settings.json").write_text('{"rpc_addr": "0.0.0.0", "retry_join": ["10.0.0.1"]}')
    for name in "cluster.key", "rpc.token", "store.secret", "http.token", "http-read.token", "http.key":
        write_secret(folder / name)

    done = call([*as_nobody, program, "validate", folder])
    assert (done.returncode, done.stderr) == (0, ""), done


play([it_prints_the_warnings_that_the_agent_logs, it_warns_of_open_ports_and_of_nothing_in_a_sound_file, it_accepts_the_folder_of_the_package,
      secrets_that_the_user_cannot_read_count_as_given])
