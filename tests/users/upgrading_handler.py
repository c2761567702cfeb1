# SPDX-License-Identifier: MIT
"""A handler upgrades its own agent from the last release, and later rolls it back. Each time it outlives that agent."""
from pathlib import Path
from subprocess import run

from scene import LAST_RELEASE, PROGRAM, Agent, expect, lines_of, need, play, soon

START = """
setsid "./$1" agent {flags} --data-dir data --event-handler 'user,events-missed=sh handler' >>n2.log 2>&1 </dev/null &
echo $! >pid
"""
HANDLER = """
name=${SERF_USER_EVENT:-missed}
echo "$name" >>runs
[ -x "$name" ] || exit 0
old=$(cat pid)
kill "$old"
while grep -qs '^State:.[^Z]' "/proc/$old/status"; do sleep 0.1; done
sh start "$name"
until [ -e "checked-$name" ]; do sleep 0.1; done
echo end >>runs
"""


def user():
    sender = Agent(1).start()
    host = Agent(2, "--retry-join", sender.ip)
    Path("new").symlink_to(PROGRAM)
    Path("old").symlink_to(LAST_RELEASE / "hearsay")
    Path("start").write_text(START.format(flags=" ".join(host.flags)))
    Path("handler").write_text(HANDLER)
    run(["sh", "start", "old"], check=True)
    need("the host joins", lambda: len(sender.alive()) == 2 and host.is_ready())

    for release in "new", "old":
        before = lines_of("pid")
        Path("runs").write_text("")
        sender.run("event", "--coalesce=false", release)
        expect(f"the {release} agent runs", soon(lambda: lines_of("pid") != before and host.is_ready()))

        sender.run("event", "--coalesce=false", "next")
        soon(lambda: "next" in lines_of("runs"), 1)
        Path(f"checked-{release}").touch()
        soon(lambda: "next" in lines_of("runs"))
        expect(f"each event runs once and in order with the {release} agent", lines_of("runs"), [release, "end", "next"])


play(user)
