# SPDX-License-Identifier: MIT
"""A laptop gets new addresses, and a hook of its network runs `hearsay join` each time. The script needs network namespaces."""
import subprocess
import time

from scene import STAGE, Agent, expect, need, play, soon
from own_host import Namespace, enter


def ip(command, inside=()):
    subprocess.run([*inside, "ip", *command.split()], check=True)


def plug_in():
    """Connects a second namespace to ours, and returns the command that enters it."""
    holder = Namespace(STAGE)
    for command in f"link add lan up type veth peer name wifi netns {holder.pid}", "address add 10.9.0.1/24 dev lan":
        ip(command)
    for command in "link set wifi up", "address add 10.9.0.2/24 dev wifi":
        ip(command, holder.inside)
    return holder.inside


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


enter(needs_root=False)
play(user)
