#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Which of the shipped alerts fire in which situation, by `promtool test rules` and with their real times: alert_rules.py ALERTS
import json
import sys
import tempfile
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../lib")
from stage import call, need

MINUTES = 20  # each situation has two samples a minute
ALWAYS = 2 * MINUTES


def agent(number, alive=f"3x{ALWAYS}", up=f"1x{ALWAYS}", info=None, job="gossip", **services):
    """A service is given as the series of its healthy and its unhealthy instances, and those in maintenance."""
    target = f'job="{job}",instance="10.0.0.{number}:7380"'
    series = {f"up{{{target}}}": up, f"hearsay_info{{{target}}}": info or up, f'hearsay_members{{{target},status="alive"}}': alive}
    for name, counts in services.items():
        for health, count in zip(("healthy", "unhealthy", "maintenance"), counts):
            values = count if isinstance(count, str) else f"{count}x{ALWAYS}"
            series[f'hearsay_service_health{{{target},service="{name}",health="{health}"}}'] = values
    return [{"series": name, "values": values} for name, values in series.items()]


def cluster(**how):
    return agent(1, **how) + agent(2, **how) + agent(3, **how)


def strangers(job):
    return [{"series": f'up{{job="{job}",instance="10.0.1.{n}:9100"}}', "values": "1x10 0x30"} for n in range(5)]


def missed(number, service, values):
    return [{"series": f'hearsay_service_vanished{{job="gossip",instance="10.0.0.{number}:7380",service="{service}"}}', "values": values}]


def growth():
    """A host joins between any two scrapes, and is first scraped before it has met the others."""
    old = cluster(alive=f"3+1x{ALWAYS}")
    return old + [one for n in range(1, 30) for one in agent(3 + n, f"_x{n} 1 {4 + n}+1x{ALWAYS}", f"_x{n} 1x{ALWAYS}")]


DIES = {"up": "1x10 0x30", "info": "1x10 stale", "alive": "3x10 stale"}
REBOOTS = "7 8 " * MINUTES
UNREACHABLE = ["HearsayAgentsUnreachable"]

SITUATIONS = {
    "a healthy cluster": (cluster(web=(3, 0, 0)), []),
    "all agents die": (cluster(**DIES), UNREACHABLE),
    "two of three die": (agent(1) + agent(2, **DIES) + agent(3, **DIES), UNREACHABLE),
    "one of three is retired": (agent(1) + agent(2) + agent(3, **DIES), []),
    "one of two reboots": (agent(1) + agent(2, up="1x10 0x6 1x30", info="1x10 stale _x6 1x30"), []),
    "service discovery drops all agents": (cluster(up="1x10 stale", alive="3x10 stale"), UNREACHABLE),
    "the token was never right": (cluster(job="hearsay", up=f"0x{ALWAYS}", info="_", alive="_"), UNREACHABLE),
    "another job is down": (cluster() + strangers("node"), []),
    "other targets of the same job are down": (cluster() + strangers("gossip"), []),
    "a lasting split": (agent(1, f"2x{ALWAYS}") + agent(2, f"2x{ALWAYS}") + agent(3, f"1x{ALWAYS}"), ["HearsayViewsDiffer"]),
    "a rolling reboot": (agent(1, "8 " + REBOOTS) + agent(2, REBOOTS) + agent(3, REBOOTS), []),
    "the cluster grows": (growth(), []),
    "the cluster shrinks": (agent(1, f"50-1x{ALWAYS}") + agent(2, f"49-1x{ALWAYS}"), []),
    "two services are down": (cluster(web=(0, 3, 0), db=(0, 1, 1), api=(2, 0, 0)), ["HearsayServiceDown web", "HearsayServiceDown db"]),
    "a service has lost most instances": (cluster(web=(1, 2, 0), db=(2, 2, 0)), ["HearsayServiceDegraded web"]),
    "maintenance": (cluster(web=(0, 0, 3), db=(1, 0, 2)), []),
    "new instances boot for four minutes": (cluster(web=("2x12 10x30", "0x4 8x7 0x30", 0)), []),
    "a service is scaled down": (cluster(web=("10x10 2x30", 0, 0)), []),
    "clients of one agent miss a service": (cluster() + missed(1, "web", "_x10 1x30"), ["HearsayServiceVanished web"]),
    "a service is back within a minute": (cluster() + missed(1, "web", "_x10 1 stale") + missed(2, "web", "_x10 1 stale"), []),
    "one agent reaches no instance": (agent(1, web=(0, 2, 0)) + agent(2, web=(2, 0, 0)) + agent(3, web=(2, 0, 0)), []),
}


def sample(alert):
    name, _, service = alert.partition(" ")
    return {"labels": f'{{alertname="{name}"' + (f',service="{service}"}}' if service else "}"), "value": 1}


def test(title, series, alerts):
    ever_fired = 'group by (alertname, service) (last_over_time(ALERTS{alertstate="firing"}[1h]))'
    check = {"expr": ever_fired, "eval_time": f"{MINUTES}m", "exp_samples": [sample(alert) for alert in alerts]}
    return {"name": title, "interval": "30s", "input_series": series, "promql_expr_test": [check]}


need("promtool")
with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
    tests = [test(title, *situation) for title, situation in SITUATIONS.items()]
    json.dump({"rule_files": [str(Path(sys.argv[1]).resolve())], "evaluation_interval": "30s", "tests": tests}, file)
    file.flush()
    done = call(["promtool", "test", "rules", file.name])
assert done.returncode == 0, done.stdout + done.stderr
