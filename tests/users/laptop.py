# SPDX-License-Identifier: MIT
"""A laptop gets new addresses, and a hook of its network runs `hearsay join` each time. The script needs network namespaces."""
import os
import subprocess
import sys
import time

from scene import Agent, expect, need, play, report, soon

UNSHARE = ["unshare", "--net", *(["--map-root-user"] if os.geteuid() != 0 else [])]


def ip(command, inside=()):
    subprocess.run([*inside, "ip", *command.split()], check=True)


def plug_in():
    """Connects a second namespace to ours, and returns the command that enters it."""
    holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec sleep 1h"], stdout=subprocess.PIPE)
    holder.stdout.readline()
    inside = ("nsenter", "--net", "--target", str(holder.pid))
    for command in "link set lo up", f"link add lan up type veth peer name wifi netns {holder.pid}", "address add 10.9.0.1/24 dev lan":
        ip(command)
    for command in "link set lo up", "link set wifi up", "address add 10.9.0.2/24 dev wifi":
        ip(command, inside)
    return inside


def user():
    inside = plug_in()
    server = Agent(1, "--store", bind="10.9.0.1").start()
    laptop = Agent(2, "--store", "--retry-join", "10.9.0.1", bind="0.0.0.0", inside=inside).start()
    laptop.run("service", "register", "dev", "--port", "80")
    need("it joins", lambda: server.providers("dev") == ["n2"])

    def moves_to(address):
        ip("address flush dev wifi", inside)
        ip(f"address add {address}/24 dev wifi", inside)
        for _ in range(20):
            time.sleep(0.1)
            laptop.code("join", "10.9.0.1")
        need("the server sees the move", lambda: server.alive().get("n2") == address)
        return soon(lambda: laptop.alive().get("n2") == address and laptop.providers("dev") == ["n2"], 15)

    expect("it lists itself and its service after each move", all(moves_to(f"10.9.0.{last}") for last in range(51, 55)))


if "HEARSAY_OWN_NET" in os.environ:
    play(user)
elif subprocess.run([*UNSHARE, "true"], stderr=subprocess.DEVNULL).returncode == 0:
    os.execvpe("unshare", [*UNSHARE, sys.executable, *sys.argv], {**os.environ, "HEARSAY_OWN_NET": "1"})
else:
    report(what="the script reaches its end", got=True, is_right=True, not_tried="it needs the right to create network namespaces")
