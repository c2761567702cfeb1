#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The agent on hosts that lack a hardware clock, fallocate or a large shell: small_hosts.py PROGRAM [TEST…]
# Each test has mounts and a network of its own.
import json
import os
import shutil
import signal
import subprocess
import sys
import time
import uuid
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../lib")
from own_host import contain, enter, mount
from stage import Agent, Stage, play_side_by_side, skip, throughout, within
from wrong_clock import clock

HERE = Path(__file__).resolve().parent
SAMPLE_BOOT_ID = "6f1d3c52-8a0e-4b7d-9c44-2e5b7a91d0f3"


def boot(stage: Stage, boot_id: str = "") -> None:
    file = stage.work / str(uuid.uuid4())
    file.write_text(f"{boot_id or file.name}\n")
    mount(stage, "/proc/sys/kernel/random/boot_id", "--bind", file)


def worker_state(agent: Agent) -> str:
    services = json.loads(agent.run("service checks", "--format", "json"))["services"]
    return str(services[0]["checks"][0]["state"])


def crash_after_a_heartbeat(stage: Stage) -> Agent:
    a = Agent(stage, "a", 1, "--data-dir", str(stage.work / "a")).start()
    a.register({"name": "worker", "checks": [{"ttl": "24h"}]})
    a.run("service pass", "worker")
    within("the heartbeat is on disk", lambda: any("passing" in file.read_text() for file in stage.work.glob("a/services.j*[nl]")))
    a.stop(signal.SIGKILL)
    return a


def a_heartbeat_does_not_survive_a_boot_without_a_clock(stage: Stage) -> None:
    a = crash_after_a_heartbeat(stage)
    boot(stage)
    assert worker_state(a.start(**clock("-60"))) == "critical"


def a_heartbeat_survives_when_the_clock_is_set_back(stage: Stage) -> None:
    assert worker_state(crash_after_a_heartbeat(stage).start(**clock("-60"))) == "passing"


def a_clock_that_is_set_forward_is_no_boot(stage: Stage) -> None:
    a = Agent(stage, "a", 1, "--data-dir", str(stage.work / "a")).start()
    a.register({"name": "worker", "checks": [{"ttl": "24h"}]})
    a.run("service pass", "worker")
    a.stop()

    # The heartbeat now seems to be older than the boot, which was ten minutes ago.
    shift = 600 - int(time.monotonic())
    young = wrapper(stage, f"unshare --time --monotonic={shift} --boottime={shift}")
    assert worker_state(a.start(young, **clock("+2h"))) == "passing"


def the_stored_sample_counts_only_in_its_boot(stage: Stage) -> None:
    sample = HERE / "../agent/samples/services-7"
    written_at = json.loads((sample / "services.json").read_text())["results"][0]["at_ms"] / 1000

    for number, (boot_id, state) in enumerate(((SAMPLE_BOOT_ID, "passing"), ("", "critical")), 1):
        boot(stage, boot_id)
        folder = shutil.copytree(sample, stage.work / state)
        a = Agent(stage, "a", number, "--data-dir", str(folder)).start(**clock(f"{written_at + 5 - time.time():+.0f}"))
        assert worker_state(a) == state


def an_item_arrives_without_fallocate(stage: Stage) -> None:
    library, flash, item = stage.work / "musl.so", stage.work / "flash", stage.work / "firmware"
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, HERE / "musl_fallocate.c"], check=True)
    flash.mkdir()
    mount(stage, flash, "-t", "ramfs", "none")
    item.write_bytes(os.urandom(300000))

    a = Agent(stage, "a", 1, "--items-dir", str(stage.work / "a")).start()
    Agent(stage, "b", 2, "--items-dir", str(flash), "--join", a.ip).start(LD_PRELOAD=str(library))
    within("a knows b", lambda: len(a.run("members").splitlines()) == 2)
    a.run("send", str(item))
    assert (flash / "firmware").read_bytes() == item.read_bytes()


def write_script(file: Path, text: str) -> str:
    file.write_text(f"#!/bin/sh\n{text}\n")
    file.chmod(0o755)
    return str(file)


def wrapper(stage: Stage, command: str) -> str:
    return write_script(stage.work / "wrapper", f'exec {command} "{os.path.abspath(sys.argv[1])}" "$@"')


def runs(pid_file: Path) -> bool:
    try:
        return Path(f"/proc/{int(pid_file.read_text())}/stat").read_text().rpartition(") ")[2][0] != "Z"
    except (OSError, ValueError):
        return False


def under_busybox_the_timeout_ends_an_orphan_and_spares_its_daemon(stage: Stage) -> None:
    work, tools = stage.work, stage.work / "tools"
    tools.mkdir()
    for name in "sh", "cat", "sed", "sleep", "tr":
        (tools / name).symlink_to(str(shutil.which("busybox")))
    place = Path("/bin").resolve()
    mount(stage, place, "-t", "overlay", "-o", f"lowerdir={tools}:{place}", "none")

    daemon = write_script(work / "daemon", f"echo $$ >{work}/daemon.pid; while sleep 1; do :; done")
    deploy = write_script(work / "deploy", f"setsid {daemon} &\nsleep 999 & echo $! >{work}/job.pid\necho $$ >{work}/deploy.pid; sleep 999; echo done")
    (work / "settings.json").write_text('{"handler_timeout": "8s"}')
    a = Agent(stage, "a", 1, "--config-file", f"{work}/settings.json", "--data-dir", f"{work}/a",
              "--event-handler", f"user=flock {work}/lock {deploy}").start()
    a.run("event", "--coalesce=false", "deploy")
    within("the script and its daemon run", lambda: runs(work / "deploy.pid") and runs(work / "daemon.pid"))
    a.run("members")  # the agent tells its keeper of a script only after it has started it

    a.stop(signal.SIGKILL)
    within("the timeout has ended the script and its job", lambda: not runs(work / "deploy.pid") and not runs(work / "job.pid"))
    throughout(3, "the daemon runs", lambda: runs(work / "daemon.pid"), pause_s=0.5)


if not shutil.which("busybox"):
    skip("busybox is not installed")
enter("unshare --time true")
contain()
play_side_by_side([
    a_heartbeat_does_not_survive_a_boot_without_a_clock,
    a_heartbeat_survives_when_the_clock_is_set_back,
    a_clock_that_is_set_forward_is_no_boot,
    the_stored_sample_counts_only_in_its_boot,
    an_item_arrives_without_fallocate,
    under_busybox_the_timeout_ends_an_orphan_and_spares_its_daemon,
])
