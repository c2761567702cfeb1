# SPDX-License-Identifier: MIT
"""In a cluster, each agent has another feature switched off. All still share events and services, and DNS prefers the own host."""
import socket
import struct

from scene import NET, PATIENCE_S, cluster, expect, lines_of, note, play, soon, with_data

SWITCHES = {"n1": "coordinates", "n2": "healing", "n3": "compression", "n4": "watch_connections"}
QUESTION = struct.pack("!6H", 1, 0, 1, 0, 0, 0) + b"\3web\7service\7hearsay\0" + struct.pack("!2H", 1, 1)


def first_address(agent):
    with socket.socket(type=socket.SOCK_DGRAM) as client:
        client.settimeout(PATIENCE_S)
        client.sendto(QUESTION, (agent.ip, 8600))
        return socket.inet_ntoa(client.recv(4096)[len(QUESTION) + 12:][:4])


def user():
    agents = cluster(4, lambda name: (*with_data(name), "--set", f"{SWITCHES[name]}=0", "--dns-addr", f"{NET}.{name[1]}:8600"))
    for agent in agents:
        agent.run("service", "register", "web", "--port", "80")
        agent.run("event", "--coalesce=false", agent.name)

    for agent in agents:
        switch = SWITCHES[agent.name]
        expect(f"all events arrive without {switch}", soon(lambda: sorted(lines_of(f"{agent.name}.events")) == list(SWITCHES)))
        expect(f"all services are known without {switch}", soon(lambda: agent.providers("web") == list(SWITCHES)))
    note("DNS always puts the own host first without coordinates", all(first_address(agents[0]) == agents[0].ip for _ in range(40)))
    expect("status is 0", soon(lambda: agents[0].code("status") == 0))


play(user)
