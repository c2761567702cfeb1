#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The log of refused requests begins anew each minute, so this test takes that long: refusal_log.py PROGRAM
import re
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from rights_client import OWN, ask, start
from stage import PATIENCE_S, play, within


def a_minute_ends_with_the_number_of_omitted_refusals(stage):
    a = start(stage, {"s3cret": ["read:app/"]})
    for _ in range(5):
        assert ask(OWN, "s3cret", "GET", "/v1/kv/db")[0] == 403

    summary = within("the minute ends", lambda: re.search(r"further HTTP requests refused in the last minute: (\d+)", a.log.read_text()),
                     60 + PATIENCE_S, pause_s=1)
    assert summary[1] == "4" and a.log.read_text().count("read:db") == 1

    assert ask(OWN, "s3cret", "GET", "/v1/kv/db")[0] == 403
    within("the same refusal is logged again", lambda: a.log.read_text().count("read:db") == 2)


play([a_minute_ends_with_the_number_of_omitted_refusals])
