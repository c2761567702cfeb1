#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# examples/mempool.c, and its section of the library's guide. An agent plays the member that sends what an honest node would not.
# Arguments: hearsay. MEMPOOL names the example.
import base64
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import NET, Agent, Member, call, play_side_by_side, throughout, within

MEMPOOL = os.path.abspath(os.environ["MEMPOOL"])
ROOT = Path(__file__).resolve().parents[2]
KEY = base64.b64encode(os.urandom(32)).decode()
LIFETIME_S = 600
OFFERED_S = 65  # members offer a large event to a newcomer for a minute


class Node(Member):
    def __init__(self, stage, number, **variables):
        self.name, self.log = f"n{number}", stage.work / f"n{number}.log"
        words = [MEMPOOL, self.name, f"{NET}.{number}", f"{NET}.1"]
        self.process = stage.spawn(self.log, words, {"CLUSTER_KEY": KEY, **variables}, stdin=subprocess.PIPE, text=True)

    def submit(self, *transactions):
        print(*transactions, sep="", end="", file=self.process.stdin, flush=True)

    def lines(self):
        return self.log.read_text().splitlines()

    def accepted(self):
        return sorted(line.partition(": ")[2] for line in self.lines() if line.startswith("accepted"))

    def prints(self, line, times=1):
        within(f"{self.name} prints {line}", lambda: self.lines().count(line) == times)

    def holds(self, *texts):
        within(f"{self.name} has accepted each transaction once", lambda: self.accepted() == sorted(texts))


def sign(text, **variables):
    return call([MEMPOOL, "sign", text], env={**os.environ, **variables}, check=True).stdout


def start_nodes(stage, count):
    nodes = [Node(stage, number) for number in range(1, count + 1)]
    for node in nodes:
        for other in nodes:
            node.prints(f"{other.name} joined")
    return nodes


def start_rogue(stage, nodes):
    rogue = Agent(stage, "rogue", 9, "--encrypt", KEY, "--join", f"{NET}.1").start()
    for node in nodes:
        node.prints("rogue joined")
    return rogue


def send(rogue, payload):
    file = rogue.stage.work / "payload"
    file.write_text(payload)
    rogue.run("event", "--large", "tx", str(file))


def the_guide_runs_as_printed(stage):
    section = (ROOT / "doc/library.md").read_text().split("\n## A relay with a mempool\n")[1].split("\n## ")[0]
    commands, first_log, late_commands, late_log = re.findall(r"```(?:sh|text)\n(.*?)```", section.replace("127.0.0.1", f"{NET}.1"), re.S)
    compiling, *steps = commands.splitlines()

    library = Path(sys.argv[1]).resolve().parent / "src/driver"
    flags = f"-Wall -Wextra -Werror -I{ROOT}/include -L{library} -lhearsay $(pkg-config --cflags --libs libuv"
    (stage.work / "examples").symlink_to(ROOT / "examples")
    subprocess.run(compiling.replace("$(pkg-config --cflags --libs hearsay", flags), shell=True, cwd=stage.work, check=True)

    # The build's own copy runs, because a sanitized library needs a sanitized program.
    (stage.work / "mempool").unlink()
    (stage.work / "mempool").symlink_to(MEMPOOL)

    def type_in(step):
        if step.endswith("&"):
            stage.spawn("shell", ["sh", "-c", f"exec {step[:-1]}"], {"CLUSTER_KEY": KEY}, cwd=stage.work)
        else:
            subprocess.run(step, shell=True, cwd=stage.work, check=True)

    def shows(name, lines):
        log = stage.work / name
        within(f"{name} is as in the guide", lambda: log.exists() and set(lines.splitlines()) <= set(log.read_text().splitlines()))

    for step in steps:
        type_in(step)
    shows("m1.log", first_log)

    for step in late_commands.splitlines():
        type_in(step)
    shows("m2.log", late_log)


def a_clients_bad_transactions_go_no_further(stage):
    a, b = start_nodes(stage, 2)
    good = sign("pay 5")
    malformed = ["\n", "short\n", "z" * 300 + "\n", good.strip() + "x" * 5000 + "\n", sign("pay \x1b[2J"), good.replace("pay", "p\0y")]

    a.submit(good.replace("pay 5", "pay 9"), *malformed, good, good.replace("\n", "\r\n"), good[:128].upper() + good[128:], sign("last"))
    b.holds("pay 5", "last")
    a.prints("dropped from a client: invalid", 1 + len(malformed))
    a.prints("dropped from a client: duplicate", 2)
    assert not [line for line in b.lines() if "invalid" in line]


def a_members_forged_and_duplicate_transactions_are_dropped(stage):
    nodes = start_nodes(stage, 3)
    rogue = start_rogue(stage, nodes)
    good = sign("pay 5")

    for payload in good.replace("pay 5", "pay 9"), good, good, sign("last"):
        send(rogue, payload)

    for node in nodes:
        node.holds("pay 5", "last")
        node.prints("dropped from an event: invalid")
        within(f"{node.name} drops the copy", lambda: "dropped from an event: duplicate" in node.lines())


def a_node_does_not_pass_on_what_it_has_dropped(stage):
    [a] = start_nodes(stage, 1)
    rogue = start_rogue(stage, [a])
    good = sign("pay 5")
    send(rogue, good.replace("pay 5", "pay 9"))
    send(rogue, good)
    a.holds("pay 5")
    a.prints("dropped from an event: invalid")
    rogue.stop(signal.SIGKILL)

    b = Node(stage, 2)
    b.holds("pay 5")
    throughout(5, "the forged transaction stays with n1", lambda: not any("invalid" in line for line in b.lines()))


def a_transaction_that_all_nodes_get_from_clients_is_accepted_once(stage):
    nodes = start_nodes(stage, 3)
    shared = sign("shared")

    for node in nodes:
        node.submit(shared, sign(node.name))

    for node in nodes:
        node.holds("shared", "n1", "n2", "n3")


def a_newcomer_catches_up_after_the_sender_has_gone(stage):
    a, b = start_nodes(stage, 2)
    texts = [f"pay {amount}" for amount in range(100)]
    b.submit(*map(sign, texts))
    a.holds(*texts)
    within("events carry new transactions", lambda: any("from an event" in line for line in a.lines()))
    b.stop(signal.SIGKILL)
    throughout(OFFERED_S, "the pool stays while its events grow old", lambda: a.runs() and not any("expired" in line for line in a.lines()))

    newcomer = Node(stage, 3)
    newcomer.submit(sign("before the join"))
    newcomer.holds(*texts, "before the join")
    a.holds(*texts, "before the join")
    assert {f"accepted from the set: {text}" for text in texts} <= set(newcomer.lines())


def a_transaction_expires_and_cannot_return(stage):
    from wrong_clock import clock, clock_in, set_clock

    offset = stage.work / "clock"
    set_clock(offset, "+0")
    node = Node(stage, 1, **clock_in(offset))
    old, young = sign("old", **clock(f"-{LIFETIME_S // 2}")), sign("young")

    node.submit(sign("from the future", **clock("+1h")), old, young)
    node.holds("old", "young")
    node.prints("dropped from a client: not current")

    set_clock(offset, f"+{LIFETIME_S // 2}")
    node.prints("expired: old")
    node.submit(old, young)
    node.prints("dropped from a client: not current", 2)
    node.prints("dropped from a client: duplicate")


play_side_by_side([
    the_guide_runs_as_printed,
    a_clients_bad_transactions_go_no_further,
    a_members_forged_and_duplicate_transactions_are_dropped,
    a_node_does_not_pass_on_what_it_has_dropped,
    a_transaction_that_all_nodes_get_from_clients_is_accepted_once,
    a_newcomer_catches_up_after_the_sender_has_gone,
    a_transaction_expires_and_cannot_return,
])
