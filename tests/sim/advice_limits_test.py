#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# `sim advise` is right at high rates, and says where it is unsure: advice_limits_test.py PROGRAM [TEST…]
import json
import sys
from typing import Any

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import Stage, call, play

LATE = "up to a tenth of the writes can be late"


def advise(flags: str, code: int = 0) -> str:
    done = call([sys.argv[1], "sim", "advise", *flags.split()])
    assert done.returncode == code, (flags, done.stdout, done.stderr)
    assert done.stdout.splitlines()[-1].startswith("{") == (code == 0), done.stdout
    return str(done.stdout)


def reach_of_defaults(stage: Stage, rate: int, loss: float) -> Any:
    """Five nodes write for 3 s, and the run ends a second later."""
    path = stage.work / "scenario.json"
    path.write_text(json.dumps({"loss": loss, "faults": [{"at": 2, "fault": "write", "rate": rate, "for": 3}]}))
    done = call([sys.argv[1], "sim", "cluster", "--nodes", "5", "--warm", "--duration", "6", "--scenario", path, "--format", "json"])
    return json.loads(done.stdout)["write_reach"]


def the_defaults_stay_where_they_carry_the_rate(stage: Stage) -> None:
    for rate, loss in (600, 0), (50000, 0), (3000, 0.01), (1000, 0.1):
        reach = reach_of_defaults(stage, rate, loss)
        assert reach["100"]["writes"] >= 0.99 * reach["writes"] and reach["100"]["mean_s"] < 0.05, (rate, loss, reach)
        assert advise(f"--nodes 5 --within 1s --rate {rate} --loss {loss}").startswith("Keep the defaults"), (rate, loss)


def nothing_is_promised_beyond_that(stage: Stage) -> None:
    reach = reach_of_defaults(stage, 8000, 0.1)
    assert reach["100"]["writes"] < 0.99 * reach["writes"], reach

    advise("--nodes 5 --within 1s --rate 8000 --loss 0.1", code=1)
    advise("--nodes 3 --within 1s --rate 10000000", code=1)
    assert not advise("--nodes 5 --within 1s --rate 1400 --loss 0.05 --rumor-bytes 1000").startswith("Keep the defaults")


def it_names_slow_start_for_large_values(stage: Stage) -> None:
    sites = "--nodes 2 --sites 2 --site-latency 40ms --within 400ms --rate 5"
    assert "slow start" in advise(f"{sites} --rumor-bytes 500000")
    assert json.loads(advise(f"{sites} --rumor-bytes 500000 --format json"))["omits_slow_start"] is True
    assert "slow start" not in advise(f"{sites} --rumor-bytes 10000")


def it_warns_of_heavy_loss_with_a_short_deadline(stage: Stage) -> None:
    assert LATE in advise("--nodes 6 --within 800ms --loss 0.15")
    assert LATE in advise("--nodes 6 --within 800ms --sites 2 --site-loss 0.15")
    assert LATE in advise("--nodes 6 --within 300ms --loss 0.01 --rate 3000")
    assert json.loads(advise("--nodes 6 --within 800ms --loss 0.15 --format json"))["may_be_late"] is True

    assert LATE not in advise("--nodes 6 --within 3s --loss 0.15")
    assert LATE not in advise("--nodes 6 --within 800ms --loss 0.05")


play([the_defaults_stay_where_they_carry_the_rate, nothing_is_promised_beyond_that, it_names_slow_start_for_large_values,
      it_warns_of_heavy_loss_with_a_short_deadline])
