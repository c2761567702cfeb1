#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The rules of a stop that only root can try: containers, and other users.
import os
import shlex
import shutil
import signal
import socket
from pathlib import Path

from scripted import SAY, SLOW, Host, expect, is_alive, open_files, play_all, test, words, write_program
from own_host import CONTAINER, need_containers
from stage import Agent, within

NOBODY = 65534


def youngest_child(pid: int) -> int:
    return int(words(f"/proc/{pid}/task/{pid}/children")[-1])


def stop_container_with_a_script(stage, init: str) -> None:
    a = Host(stage, f"user=trap 'echo trap >>got; exit 1' TERM; {SLOW}")
    shutil.copy("/bin/sh", "tini")
    reset = "env --default-signal=TERM"  # the unshare of Debian 11 leaves it ignored
    write_program("container", f'exec {shlex.join(CONTAINER)} {reset} {init} "$HEARSAY" "$@"')
    a.start_slow_script(program="./container")
    process_1 = youngest_child(a.process.pid)
    agent = youngest_child(process_1) if init else process_1

    os.kill(process_1, signal.SIGTERM)
    within("the agent has stopped", lambda: not is_alive(agent))
    a.open_gate()


@test
def process_1_lets_traps_run(stage):
    stop_container_with_a_script(stage, "")
    expect("slow", "trap")


@test
def another_user_holds_no_handler_up(stage):
    a = Host(stage, f"user={SAY}", data_dir=None).start()
    a.send("first")
    expect("first")
    sockets = open_files(a.process.pid)
    rows = [line.split() for line in Path("/proc/net/unix").read_text().splitlines() if "@hearsay/handler" in line]
    claim, = (row[7] for row in rows if f"socket:[{row[6]}]" in sockets)
    a.stop()

    with socket.socket(socket.AF_UNIX) as other:
        os.seteuid(NOBODY)
        other.bind(claim.replace("@", "\0"))
        other.listen()
        os.seteuid(0)
        a.start().send("second")
        expect("first", "second")


@test
def an_agent_behind_an_init_lets_traps_run(stage):
    stop_container_with_a_script(stage, """./tini -c '"$@" & trap "kill $!" TERM; wait; wait' init""")
    expect("slow", "trap")


@test
def scripts_outlive_an_agent_that_is_not_the_main_process(stage):
    stop_container_with_a_script(stage, """./tini -c 'sleep 999 & "$@" & trap "kill $!" TERM; wait; wait' init""")
    expect("slow", "end")


@test
def nothing_lingers_under_the_id_of_an_agent_that_has_left(stage):
    """Process 1 is a shell that reaps it. An init script would take any program with that id for the agent."""
    watch = "while read -r name </proc/$PPID/comm; do echo $name >>names; sleep .02; done"
    a = Host(stage, f'query=cat /proc/$PPID/comm >names; "$HEARSAY" leave >/dev/null; {watch}; echo gone >>got')
    write_program("container", f"""exec {shlex.join(CONTAINER)} sh -c '"$@"; sleep 999' init "$HEARSAY" "$@" """)
    a.start("./container").call("query", "--timeout", "1s", "upgrade")
    expect("gone")
    assert len(set(words("names"))) == 1, words("names")


@test
def a_container_with_the_same_data_path_holds_no_handler_up(stage):
    a = Host(stage, f"user={SAY}")
    os.mkdir("data", 0o700)
    write_program("container", """exec unshare --mount sh -c 'mount -t tmpfs -o mode=700 none data && exec "$HEARSAY" "$@"' sh "$@" """)
    guest = Agent(stage, "guest", 2, "--data-dir", "data", "--event-handler", f"user={SLOW}").start(program="./container")
    guest.run("event", "--coalesce=false", "slow")
    expect("slow")

    a.start().send("next")
    expect("slow", "next")
    a.open_gate()


need_containers()
play_all()
