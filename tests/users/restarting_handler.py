# SPDX-License-Identifier: MIT
"""The handler of the event `upgrade` restarts its own agent through an init script."""
from pathlib import Path
from subprocess import run

from scene import PROGRAM, Agent, expect, lines_of, need, note, play, soon, timed

INIT_SCRIPT = """
if [ "$1" = restart ]; then
    old=$(cat pid)
    kill "$old"
    while grep -qs '^State:.[^Z]' "/proc/$old/status"; do sleep 0.1; done
fi
setsid '{program}' agent {flags} --data-dir data --event-handler 'user:upgrade=echo run >>runs; sh init restart' >>n2.log 2>&1 </dev/null &
echo $! >pid
"""


def user():
    sender = Agent(1).start()
    host = Agent(2, "--retry-join", sender.ip)
    Path("init").write_text(INIT_SCRIPT.format(program=PROGRAM, flags=" ".join(host.flags)))
    run(["sh", "init", "start"], check=True)
    need("the host joins", lambda: len(sender.alive()) == 2 and host.is_ready())
    first = lines_of("pid")

    sender.run("event", "--coalesce=false", "upgrade")
    with timed("the restart"):
        expect("the agent runs again", soon(lambda: lines_of("pid") != first and host.answers(), 30))
    note("the handler runs a second time", soon(lambda: len(lines_of("runs")) > 1, 3))


play(user)
