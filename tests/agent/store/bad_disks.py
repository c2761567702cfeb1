#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The agent's files on a disk that is full or fails, and files that it may not read. bad_disks.py PROGRAM [TEST…]
import base64
import json
import os
import resource
import shlex
import shutil
import signal
import socket
import sys
from contextlib import suppress
from pathlib import Path
from urllib.error import HTTPError

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from own_host import enter, mount
from stage import DIRECT, NET, Agent, Stage, play_side_by_side, throughout, within
from tracing import failing, fault_flags

OLD, NEW, THIRD = (base64.b64encode(bytes([byte]) * 32).decode() for byte in (1, 2, 3))
READS, LOOKUPS, OPENS = "read,pread64", "%%stat,?access,faccessat", "?open,openat"
NOBODY = 65534


def wrapper(stage: Stage, *words: object) -> str:
    """A program that runs these words with its own arguments."""
    script = stage.work / "wrapper"
    script.write_text(f'#!/bin/sh\nASAN_OPTIONS=$ASAN_OPTIONS:detect_leaks=0 exec {shlex.join(map(str, words))} "$@"\n')
    script.chmod(0o755)
    return str(script)


def with_fault(stage: Stage, calls: str, error: str, *files: Path) -> str:
    return wrapper(stage, "strace", "-D", "-o", stage.work / "trace", *fault_flags(calls, error, *files), sys.argv[1])


def refusal_of(agent: Agent, program: str) -> str:
    agent.log.write_text("")
    process = agent.stage.spawn(agent.log, [program, "agent", *agent.flags])
    within("the agent ends or answers", lambda: process.poll() is not None or agent.call("info").returncode == 0)
    assert process.poll() == 1, "it has started"
    return agent.log.read_text()


def small_disk(stage: Stage) -> Path:
    (stage.work / "disk").mkdir()
    return mount(stage, stage.work / "disk", "-t", "tmpfs", "-o", "size=2m", "none")


def fill(disk: Path) -> Path:
    with suppress(OSError):
        (disk / "filler").write_bytes(bytes(4 << 20))
    assert shutil.disk_usage(disk).free == 0
    return disk / "filler"


def keys_of(agent: Agent) -> set[str]:
    return set(agent.run("keys list").split()) & {OLD, NEW, THIRD}


def start_ready(agent: Agent, program: str = "") -> Agent:
    agent.start(program)
    within("it is ready", lambda: agent.call("status", "--ready").returncode == 0)
    return agent


def send_large_item(agent: Agent, name: str) -> None:
    """Only one of these fits, so the former one is evicted."""
    (agent.stage.work / name).write_bytes(os.urandom(700000))
    agent.run("send", str(agent.stage.work / name))


def leave_all_files(stage: Stage, program: str = "") -> Agent:
    """Returns an agent that has stopped, and has left one file of each kind in data/ and items/."""
    agent = Agent(stage, "a", 1, "--encrypt", OLD, "--data-dir", str(stage.work / "data"), "--items-dir", str(stage.work / "items"),
                  "--items-max-mib", "1")
    start_ready(agent, program)
    agent.run("keys rotate", NEW)
    agent.run("tags", "--set", "draining=yes")
    agent.run("kv put", "greeting", "hello")
    agent.run("service register", "web", "--port", "80")
    agent.run("event", "deploy")
    send_large_item(agent, "first")
    send_large_item(agent, "second")
    within("the first is remembered", lambda: len(list(stage.work.glob("items/.hearsay/*.manifest"))) == 1)
    agent.stop()
    return agent


# ---- keys ----


def a_repeated_removal_of_a_key_is_saved(stage: Stage) -> None:
    disk = small_disk(stage)
    agent = Agent(stage, "a", 1, "--encrypt", OLD, "--data-dir", str(disk)).start()
    agent.run("keys install", NEW)
    agent.run("keys use", NEW)

    filler = fill(disk)
    for _ in range(2):
        assert agent.call("keys remove", OLD).returncode == 1
    filler.unlink()
    agent.run("keys remove", OLD)

    agent.stop(signal.SIGKILL)
    assert keys_of(agent.start()) == {NEW}


def a_rotation_after_a_start_on_a_full_disk_is_kept(stage: Stage) -> None:
    disk = small_disk(stage)
    filler = fill(disk)
    agent = Agent(stage, "a", 1, "--encrypt", OLD, "--data-dir", str(disk)).start()
    filler.unlink()
    agent.run("keys rotate", NEW)

    agent.stop(signal.SIGKILL)
    assert keys_of(agent.start()) == {NEW}


# ---- services ----


def consul_says(agent: Agent, path: str) -> tuple[int, object]:
    try:
        with DIRECT.open(f"http://{agent.ip}:8500/v1/{path}") as answer:
            return answer.status, json.load(answer)
    except HTTPError as error:
        return error.code, None


def consuls_api_denies_no_service_that_a_full_disk_keeps_away(stage: Stage) -> None:
    def register(name: str) -> None:
        a.run("kv put", name, "x")
        a.run("service register", name, "--port", "80")
        within("that is no news any more", lambda: a.get("/v1/store")["store"]["unsettled"] == 0)

    def never_denies(*paths: str) -> None:
        within("it lacks entries", lambda: "disk-full" in b.call("status").stdout and b.call("status", "--ready").returncode != 0)
        throughout(5, "no list is empty", lambda: all(status == 503 or body for status, body in (consul_says(b, path) for path in paths)), 0.2)

    disk, a = small_disk(stage), Agent(stage, "a", 1).start()
    b = Agent(stage, "b", 2, "--data-dir", str(disk), "--retry-join", a.ip, "--consul-addr", f"{NET}.2:8500")
    register("web")
    filler = fill(disk)
    b.start()
    never_denies("health/service/web", "catalog/services")

    filler.unlink()
    within("its store is complete", lambda: (disk / "store.complete").exists() and (disk / "cluster").exists())
    b.stop()
    register("db")
    fill(disk)
    b.start()
    never_denies("health/service/db")
    within("it serves what it had", lambda: consul_says(b, "health/service/web")[1])


# ---- files that cannot be read ----


def a_read_error_stops_the_start_and_changes_nothing(stage: Stage) -> None:
    agent = leave_all_files(stage)
    (stage.work / "data/services.journal").write_text('{"maintenance":"web","reason":"repair"}\n')
    (stage.work / "data/store.complete").touch()
    reads = ["data/" + name for name in ("keyring.json", "keyring.seed", "keyring.replaced", "runtime-tags.json", "cluster", "seeds", "names",
                                         "own-address", "snapshot", "addresses", "services.json", "services.journal", "events.journal", "store.db")]
    reads += ["items/.hearsay/" + name for name in ("cluster", "seeds", "created", "remembered", "*.manifest")]
    lookups = ["data/store.complete", *("items/.hearsay/" + name for name in ("remembered", "*.manifest", "*.data", "*.accepted"))]

    for calls, pattern in [(READS, name) for name in reads] + [(LOOKUPS, name) for name in lookups]:
        print(calls, pattern, flush=True)
        file = next(stage.work.glob(pattern))
        before = file.read_bytes()
        said = refusal_of(agent, with_fault(stage, calls, "EIO", file))
        assert file.stem in said and "Input/output error" in said and "move " not in said and "damaged" not in said, said
        assert file.read_bytes() == before

    said = refusal_of(agent, with_fault(stage, OPENS, "EIO:when=2", stage.work / "data/addresses"))  # the diagnosis reads it too
    assert "addresses: Input/output error" in said, said

    start_ready(agent)
    assert keys_of(agent) == {NEW} and "draining=yes" in agent.run("members") and agent.run("kv get", "greeting").strip() == "hello"
    assert "repair" in agent.run("service checks")
    assert {"first", "second"} <= set(agent.run("items", "--all").split())


def as_nobody(stage: Stage) -> str:
    stage.work.chmod(0o755)
    for name in "data", "items":
        (stage.work / name).mkdir()
        os.chown(stage.work / name, NOBODY, NOBODY)
    shutil.copy(sys.argv[1], stage.work)
    shutil.copy(Path(sys.argv[1]).parent / "src/agent/http/hearsay-http.so", stage.work)
    return wrapper(stage, "setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups", stage.work / "hearsay")


def a_file_of_root_that_cannot_be_rebuilt_stops_the_start(stage: Stage) -> None:
    program = as_nobody(stage)
    agent = leave_all_files(stage, program)

    for name in "keyring.json", "keyring.seed", "runtime-tags.json", "cluster":
        file = stage.work / "data" / name
        os.chown(file, 0, 0)
        file.chmod(0o600)
        said = refusal_of(agent, program)
        assert f"{file}: Permission denied; give the file to" in said, said
        os.chown(file, NOBODY, NOBODY)

    start_ready(agent, program)
    assert keys_of(agent) == {NEW} and "draining=yes" in agent.run("members")


def a_share_without_chmod_keeps_tags_maintenance_and_keys(stage: Stage) -> None:
    for error in "EPERM", "EOPNOTSUPP":
        program = with_fault(stage, "?chmod,fchmod,fchmodat,fchown", error)
        agent = start_ready(Agent(stage, "a", 1, "--encrypt", OLD, "--data-dir", str(stage.work / error)), program)
        agent.run("service register", "web", "--port", "80")
        agent.run("maint", "--reason", "kernel")
        agent.run("keys rotate", NEW)
        for rack in "rack=1", "rack=2":
            agent.run("tags", "--set", rack)
        agent.stop()

        start_ready(agent, program)
        assert keys_of(agent) == {NEW} and "rack=2" in agent.run("members") and "kernel" in agent.run("service checks")
        assert (stage.work / error / "keyring.json").stat().st_mode & 0o077 == 0
        agent.stop()


def files_of_root_are_set_aside_and_never_replaced(stage: Stage) -> None:
    program = as_nobody(stage)
    agent = leave_all_files(stage, program)

    files = [stage.work / "data" / name for name in ("seeds", "names", "own-address")]
    files += [stage.work / "items/.hearsay" / name for name in ("cluster", "seeds", "remembered")]
    kept = {}
    for ending in ".unread", ".unread.2":
        for file in files:
            os.chown(file, 0, 0)
            file.chmod(0o600)
            kept[file.with_name(file.name + ending)] = file.read_bytes()

        start_ready(agent, program)
        send_large_item(agent, "item" + ending)
        within("it has its own files again", lambda: all(file.exists() and file.stat().st_uid == NOBODY for file in files))
        agent.stop()

    assert {file: file.read_bytes() for file in kept} == kept


def a_socket_in_the_place_of_a_file_does_not_stop_the_start(stage: Stage) -> None:
    (stage.work / "data").mkdir()
    for name in "cluster", "names", "own-address", "runtime-tags.json", "keyring.json":
        with socket.socket(socket.AF_UNIX) as other:
            other.bind(str(stage.work / "data" / name))

    start_ready(Agent(stage, "a", 1, "--encrypt", OLD, "--data-dir", str(stage.work / "data")))


def damaged_services_are_copied_without_a_second_read(stage: Stage) -> None:
    file = stage.work / "data/services.json"
    file.parent.mkdir()
    file.write_text('{"services": [{"name": "we')
    program = with_fault(stage, READS, "EIO:when=4+", file)  # one read looks at its beginning, and two read it all
    Agent(stage, "a", 1, "--data-dir", str(file.parent)).start(program)
    assert file.with_name("services.json.damaged").read_text() == '{"services": [{"name": "we'


def unread_notes_of_handlers_are_not_cleared(stage: Stage) -> None:
    runs, gate, notes = stage.work / "runs", stage.work / "gate", stage.work / "data/handlers.lock"
    handler = f"user=echo $SERF_USER_EVENT >>{runs}; until [ -e {gate} ] || [ ! -e {runs} ]; do sleep 0.1; done"
    agent = Agent(stage, "a", 1, "--data-dir", str(notes.parent), "--event-handler", handler).start()
    agent.run("event", "once")
    within("the handler runs", runs.exists)
    agent.run("event", "next")  # its confirmation also saves that the first is running
    agent.stop(signal.SIGKILL)
    gate.touch()
    within("it ends without its agent", lambda: "done " in notes.read_text())

    agent.start(with_fault(stage, READS, "EIO:when=1..2", notes))
    within("the next event is handled", lambda: "next" in runs.read_text())
    assert runs.read_text().split() == ["once", "next"]
    assert agent.log.read_text().count("cannot read handlers.lock") == 1


# ---- causes ----


def an_error_while_opening_the_store_is_named_or_passes(stage: Stage) -> None:
    agent = Agent(stage, "a", 1, "--data-dir", str(stage.work / "data"))
    store, log = stage.work / "data/store.db", stage.work / "data/store.db-wal"
    for file in store, log:
        said = refusal_of(agent, with_fault(stage, OPENS, "EIO", file))
        assert "store.db: Input/output error" in said, said

    start_ready(agent).run("kv put", "greeting", "hello")
    for file in store, log:
        agent.stop(signal.SIGKILL)  # which leaves the log
        start_ready(agent, with_fault(stage, OPENS, "EIO:when=1", file)).run("kv put", "greeting", file.name)
        assert "INJECTED" in (stage.work / "trace").read_text()


def an_exceeded_quota_is_a_full_disk(stage: Stage) -> None:
    log = stage.work / "data/store.db-wal"
    agent = start_ready(Agent(stage, "a", 1, "--data-dir", str(log.parent)))
    agent.stop()
    agent.start(with_fault(stage, "pwrite64", "EDQUOT", log)).stop()  # an empty store writes at each start

    start_ready(agent).run("kv put", "greeting", "hello")
    with failing(stage, agent.process.pid, "pwrite64", "EDQUOT", log):
        assert "quota" in agent.call("kv put", "greeting", "bye").stderr
        within("it is reported", lambda: "disk-full" in json.dumps(agent.get("/v1/problems")))

    agent.stop()
    agent.start(with_fault(stage, OPENS, "EDQUOT", log))
    within("it starts, and serves reads", lambda: agent.call("kv get", "greeting").stdout.strip() == "hello")


def a_short_write_of_services_names_its_cause(stage: Stage) -> None:
    agent = start_ready(Agent(stage, "a", 1, "--data-dir", str(stage.work / "data")))
    resource.prlimit(agent.process.pid, resource.RLIMIT_FSIZE, (10, resource.RLIM_INFINITY))
    said = agent.call("service register", "web", "--port", "80").stderr
    assert "until it is saved" in said and "services.journal: File too large" in said, said


def a_damaged_store_advises_a_backup_that_works(stage: Stage) -> None:
    store = stage.work / ("long" * 25) / "store.db"
    agent = start_ready(Agent(stage, "a", 1, "--data-dir", str(store.parent)))
    lines = (json.dumps({"key": f"key/{i}", "value": base64.b64encode(os.urandom(900)).decode()}) + "\n" for i in range(10000))
    (stage.work / "import").write_text("".join(lines))  # more than SQLite's cache holds
    agent.run("kv import", str(stage.work / "import"))
    agent.stop()
    start_ready(agent)
    with store.open("r+b") as file:
        file.write(b"\xff" * store.stat().st_size)

    advice = ("save the keys with `hearsay kv backup` before a restart. Then stop this node, move that file and its -wal away and start again;"
              " this node then takes everything from the other members")
    refusals = (agent.call("kv put", f"key/{i}", "new").stderr for i in range(0, 10000, 500))
    assert advice in next(filter(None, refusals))
    within("status has it", lambda: advice in " ".join(agent.call("status").stdout.split()))
    within("the log has it", lambda: advice in agent.log.read_text())
    agent.run("kv backup", str(stage.work / "backup"))
    assert (stage.work / "backup").read_text().count('"key/') == 10000


# ---- failed removals ----


def an_ended_maintenance_stays_ended_if_the_journal_cannot_be_removed(stage: Stage) -> None:
    journal = stage.work / "data/services.journal"
    agent = start_ready(Agent(stage, "a", 1, "--data-dir", str(journal.parent)))
    agent.run("maint")
    with failing(stage, agent.process.pid, "?unlink,unlinkat", "EIO", journal) as trace:
        agent.run("service register", "web", "--port", "80")
        agent.run("maint", "--off")
        agent.stop(signal.SIGKILL)
    assert "INJECTED" in trace.read_text()

    checks = start_ready(agent).run("service checks", "--format", "json")
    assert "web" in checks and '"state": "maintenance"' not in checks, checks


enter("strace true")
play_side_by_side([a_repeated_removal_of_a_key_is_saved, a_rotation_after_a_start_on_a_full_disk_is_kept,
                   a_read_error_stops_the_start_and_changes_nothing, files_of_root_are_set_aside_and_never_replaced,
                   a_file_of_root_that_cannot_be_rebuilt_stops_the_start, a_share_without_chmod_keeps_tags_maintenance_and_keys,
                   consuls_api_denies_no_service_that_a_full_disk_keeps_away, a_socket_in_the_place_of_a_file_does_not_stop_the_start,
                   damaged_services_are_copied_without_a_second_read, unread_notes_of_handlers_are_not_cleared,
                   an_error_while_opening_the_store_is_named_or_passes, an_exceeded_quota_is_a_full_disk,
                   a_short_write_of_services_names_its_cause, a_damaged_store_advises_a_backup_that_works,
                   an_ended_maintenance_stays_ended_if_the_journal_cannot_be_removed], at_once=4)
