#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# `items withdraw` beside a mock agent whose members always report a newer withdrawal: endless_withdrawal.py PROGRAM
import socket
import sys

sys.path.insert(1, f"{sys.path[0]}/../lib")
from clients import pack
from stage import NET, PATIENCE_S, Stage, play


def a_withdrawal_that_is_replaced_again_and_again_keeps_its_timeout(stage: Stage) -> None:
    item = "ab" * 32
    header = pack(Error="", Seq=1)
    answers = [{"Name": "b", "State": "dropped", "Problem": "it was withdrawn"}, {"Name": "c", "State": "missing"}]
    report = pack(Item=item, Name="app", Withdrawal=True, Members=[], Left=[], Answers=answers)
    log = stage.work / "withdraw.log"

    with socket.create_server((f"{NET}.1", 7373)) as listener:
        listener.settimeout(PATIENCE_S)
        command = stage.spawn(log, [sys.argv[1], "items", "withdraw", "app", "--timeout", "300ms", "--rpc-addr", f"{NET}.1"])
        with listener.accept()[0] as client:
            client.sendall(header + header + pack(Item=item) + (header + report) * 40)
            client.shutdown(socket.SHUT_WR)  # a command that ignores its timeout runs out of answers, and says so instead
            assert command.wait(PATIENCE_S) == 1

    assert "has replaced this one" in log.read_text(), log.read_text()


play([a_withdrawal_that_is_replaced_again_and_again_keeps_its_timeout])
