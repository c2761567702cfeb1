#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# examples/worker.mjs with agents that hang or lack entries, and with unusual jobs: worker.py PROGRAM [TEST…].
import json
import os
import re

from api import call, exchange, meet, start
from firewall import FIREWALL, drop, mend
from guide_worker import JOBS, WORKER, Worker, share
from own_host import enter
from stage import NET, play, throughout, within


def a_worker_gives_up_its_jobs_while_its_agent_hangs(stage):
    a, b = start(stage), start(stage, 2)
    meet(a, b)
    first, second = Worker(a), Worker(b)
    within("two workers share the jobs", lambda: share(JOBS, first, second))

    b.freeze()
    within("the second gives up its jobs", lambda: not second.jobs(), seconds=10)
    within("the first takes over", lambda: share(JOBS, first))

    b.thaw()
    within("they share the jobs again", lambda: share(JOBS, first, second))


def jobs_stay_away_from_an_agent_that_cannot_name_owners(stage):
    a = start(stage)
    meet(a)
    for number in range(3):
        call(a, "PUT", f"/v1/kv/large{number}", os.urandom(1000000))

    drop(f"ip daddr {NET}.2 ip length > 8000")  # gossip passes, but the copy of the store does not
    b = start(stage, 2)
    within("the second agent has joined", lambda: len(b.get("/v1/members")) == 2)
    second = Worker(b)
    within("its worker has asked in vain", lambda: "/v1/owners/" in second.log.read_text())

    first = Worker(a)  # only now, since an agent that has just started is unready while it compares its store with a newcomer's
    within("the first worker has all jobs", lambda: share(JOBS, first))
    throughout(4, "the first worker keeps all jobs", lambda: share(JOBS, first), pause_s=0.2)
    assert exchange(b, "GET", "/v1/owners/backup?service=worker")[0] == 503

    mend()
    within("they share the jobs", lambda: share(JOBS, first, second))


def any_name_can_be_a_job(stage):
    jobs = ["https://example.org/feed?page=2&a=b", "chat#ops", "50%", "größe", "..", "a+b", ">>>???", "nul\0", "", "long" * 5000, 7]
    script = stage.work / "worker.mjs"
    script.write_text(re.sub("const jobs = .*", lambda _: f"const jobs = {json.dumps(jobs)};", WORKER.read_text()))

    a, b = start(stage), start(stage, 2)
    meet(a, b)
    workers = Worker(a, script), Worker(b, script)
    within("each job runs once", lambda: share(map(str, jobs), *workers))


enter(FIREWALL)
play([a_worker_gives_up_its_jobs_while_its_agent_hangs, jobs_stay_away_from_an_agent_that_cannot_name_owners, any_name_can_be_a_job])
