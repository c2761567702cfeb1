#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The handler of a plain query or of a watch fails if its shell gets the last process that its user may have. Only a second shell around the
# script could tell that from the script's own failure (survivors_wrap of src/agent/handlers/survivors.c), and each run would pay for it.
# The failure is logged. The remedy is a higher limit.
#
#     tests/limits/forks.py build/hearsay [TEST]
import sys

sys.path.insert(1, f"{sys.path[0]}/../lib")
from cramped import Cramped, lines
from stage import Stage, play, within


def a_query_gets_no_answer_if_only_its_shell_starts(stage: Stage) -> None:
    a = Cramped(stage, "query=echo $SERF_QUERY_NAME | tee -a asked", "user=cat >>got")
    with a.room_for_one_shell():
        a.peer.call("query", "--timeout", "5s", "--node", "a", "first")
        within("the handler fails", lambda: "Error invoking" in a.log.read_text())

    a.peer.call("query", "--timeout", "5s", "--node", "a", "second")
    within("only the next query is handled", lambda: lines("asked") == ["second"])


play([a_query_gets_no_answer_if_only_its_shell_starts])
