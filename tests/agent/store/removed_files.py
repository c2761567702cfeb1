#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The files of a running store are removed, replaced, or only seem to be. removed_files.py PROGRAM [TEST…]
import signal
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from own_host import enter, mount
from stage import Agent, Stage, call, play_side_by_side, within


def shell(stage: Stage, command: str) -> None:
    call(["sh", "-ec", command], cwd=stage.work, check=True)


def store_in(stage: Stage, folder: str) -> Agent:
    a = Agent(stage, "a", 1, "--data-dir", str(stage.work / folder)).start()
    a.run("kv put", "early", "x")
    return a


def writes_are_refused_and_the_remedy_works(stage: Stage) -> None:
    backup = str(stage.work / "backup")
    for mishap in [
        "rm data/store.db",
        "rm data/store.db-wal",
        "cp -al data old; rm -r data",
        "cp -a data old; mv old/store.* data",
        "mv data old; cp -a old data",
        "mv data old; mkdir data",
    ]:
        a = store_in(stage, "data")
        a.freeze()
        shell(stage, mishap)
        a.thaw()

        done, status = a.call("kv put", "late", "x"), " ".join(a.call("status").stdout.split())
        assert done.returncode == 1 and "was removed or replaced" in done.stderr and "restart" in done.stderr, (mishap, done)
        assert "kv backup" in status and "resumes by itself" not in status, status
        assert a.call("status", "--ready").returncode != 0
        assert a.run("kv get", "early").strip() == "x"

        a.run("kv backup", backup)
        a.stop()
        a.start().run("kv restore", backup)
        assert a.run("kv get", "early").strip() == "x"
        a.stop()
        shell(stage, "rm -rf data old")


def writing_resumes_when_the_file_is_back(stage: Stage) -> None:
    a = store_in(stage, "data")
    shell(stage, "mv data/store.db .")
    assert a.call("kv put", "late", "x").returncode == 1

    shell(stage, "mv store.db data")
    within("the agent is ready again", lambda: a.call("status", "--ready").returncode == 0)
    a.run("kv put", "late", "y")
    a.stop(signal.SIGKILL)
    assert a.start().run("kv get", "late").strip() == "y"


def links_and_new_names_do_no_harm(stage: Stage) -> None:
    shell(stage, "mkdir app")
    a = store_in(stage, "app/data")
    steps = ["cp -al app copy", "mv app new; mkdir -p app/data", "mv new/data new/moved", "ln -s moved new/data", "touch new/data/store.db"]
    for step in steps:
        shell(stage, step)
        a.run("kv put", step, "x")
    a.stop(signal.SIGKILL)

    listed = store_in(stage, "new/data").run("kv list")
    assert all(step in listed for step in steps), listed


def the_store_may_begin_in_the_lower_layer_of_an_overlay(stage: Stage) -> None:
    shell(stage, "mkdir lower top merged")
    mount(stage, stage.work / "lower", "-t", "tmpfs", "none")
    top = mount(stage, stage.work / "top", "-t", "tmpfs", "none")
    for how in signal.SIGTERM, signal.SIGKILL:  # a crash leaves the log in that layer too
        store_in(stage, f"lower/{how.name}").stop(how)

    shell(stage, "mkdir top/upper top/work")
    mount(stage, stage.work / "merged", "-t", "overlay", "-o", f"lowerdir={stage.work}/lower,upperdir={top}/upper,workdir={top}/work", "none")
    for how in signal.SIGTERM, signal.SIGKILL:
        a = store_in(stage, f"merged/{how.name}")
        a.run("kv put", "late", "x")
        shell(stage, f"rm merged/{how.name}/store.db")
        assert a.call("kv put", "later", "x").returncode == 1
        a.stop()


enter()
play_side_by_side([writes_are_refused_and_the_remedy_works, writing_resumes_when_the_file_is_back, links_and_new_names_do_no_harm,
                   the_store_may_begin_in_the_lower_layer_of_an_overlay])
