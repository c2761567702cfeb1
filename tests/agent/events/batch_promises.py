#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Exit code 0 of `hearsay query --batch` means that each host that matches has run the query's handler, or has been named. Any other end
# says where the hosts stand. batch_promises.py PROGRAM [TEST…]
import json
import os
import signal
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from batch_cluster import Cluster, Command
from stage import Agent, play_side_by_side, within

ANOTHER_RUN = "nobody was asked, because another run of 'deploy' goes on"


def deploy(agent, *flags):
    return [sys.argv[1], "query", "--rpc-addr", f"{agent.ip}:7373", "--batch", "1", "--tag", "role=web", *flags, "deploy"]


def leave(cluster, name):
    cluster.hosts[name].stop(signal.SIGINT)
    within(f"{name} has left", lambda: cluster.hosts[name].ip in cluster.asker.run("members", "--status", "left"))


def members_that_are_left_out_are_named(stage):
    cluster = Cluster(stage, ["a", "b"], a="true")
    leave(cluster, "b")

    done = cluster.run("--batch", "1")
    assert done.returncode == 0 and done.stdout.endswith("Left out, since they have left the cluster: b\n"), done
    a, b = json.loads(cluster.run("--batch", "1", "--format", "json").stdout)["hosts"]
    assert (a["state"], b["state"], b["error"]) == ("done", "ignored", "it has left the cluster")

    done = cluster.run("--batch", "1", "--node", "a", "--node", "asker")
    assert done.returncode == 0 and "Left out, since their tags do not match: asker\n" in done.stdout, done


def members_that_come_meanwhile_fail_it(stage):
    cluster = Cluster(stage, ["a", "rebooted"])
    leave(cluster, "rebooted")
    command = cluster.begin("--batch", "1")
    within("a runs", cluster.asked)

    cluster.hosts["rebooted"].start()
    Agent(stage, "new", 10, "--tag", "role=web", "--join", cluster.asker.ip).start()
    Agent(stage, "other", 11, "--tag", "role=db", "--join", cluster.asker.ip).start()
    cluster.asker.run("tags", "--set", "role=web")
    within("all are there", lambda: cluster.asker.run("members").count("alive") == 5)

    cluster.release("a")
    assert command.wait() == 1 and "were not asked: asker, new, rebooted. " in command.said(), command.said()
    assert "Done: a\nNot asked (untouched): asker, new, rebooted\n" in command.said() and cluster.asked() == ["a"]


def only_handlers_that_name_the_query_run(stage):
    logged = stage.work / "logged"
    loggers = ["--event-handler", f"query=touch {logged}; false", "--event-handler", f'*=[ "$SERF_EVENT" != query ] || touch {logged}']
    cluster = Cluster(stage, ["a"], a="true", flags={"a": loggers})
    assert cluster.run("--batch", "1").returncode == 0

    done = cluster.asker.call("query", "--batch", "1", "--node", "a", "depoly")
    assert done.returncode == 1 and "add one with the selector query:depoly" in done.stdout and not logged.exists(), done

    cluster.asker.run("query", "--node", "a", "--timeout", "1s", "depoly")
    within("a plain query reaches the loggers", logged.exists)


def a_run_holds_all_its_hosts_and_no_others(stage):
    cluster = Cluster(stage, ["a", "b", "c", "d"], a="true", c="true", d="true", common=["--event-handler", "query:load=true"])
    first = cluster.begin("--batch", "1", "--node", "a", "--node", "b", "--node", "c")
    within("b runs", lambda: "b" in cluster.asked())

    for name in "abc":
        done = cluster.hosts["d"].call("query", "--batch", "1", "--node", name, "deploy")
        assert done.returncode == 1 and f"{ANOTHER_RUN}. Its command uses the agent asker, and includes the member {name}" in done.stderr, done

    cluster.asker.run("query", "--batch", "1", "load")
    cluster.asker.run("query", "--batch", "1", "--node", "d", "deploy")
    cluster.release("b")
    assert first.wait() == 0 and cluster.asked() == ["a", "b", "d", "c"]


def the_handler_of_a_killed_command_holds_its_host(stage):
    cluster = Cluster(stage, ["a", "b"], b="true")
    first = cluster.begin("--batch", "1")
    within("a runs", cluster.asked)
    first.process.kill()
    first.wait()

    done = cluster.run("--batch", "1")
    assert done.returncode == 1 and "a still runs the handler for another run of 'deploy'" in done.stderr, done
    assert cluster.run("--batch", "1", "--node", "b").returncode == 0

    cluster.release("a")
    within("a is free", lambda: cluster.run("--batch", "1").returncode == 0)
    assert cluster.asked() == ["a", "b", "a", "b"]


def one_of_several_commands_that_start_together_goes_ahead(stage):
    cluster = Cluster(stage, ["a", "b"], b="true")
    for _ in range(5):
        cluster.journal.write_text("")
        commands = [Command(stage, deploy(agent)) for agent in (cluster.asker, *cluster.hosts.values())]
        within("two have given way", lambda: sum(ANOTHER_RUN in command.said() for command in commands) == 2)

        cluster.release("a")
        assert sorted(command.wait() for command in commands) == [0, 1, 1] and cluster.asked() == ["a", "b"]
        (stage.work / "go-a").unlink()


def a_hangup_tells_where_it_stands_unless_it_is_ignored(stage):
    cluster = Cluster(stage, ["a", "b", "c"], c="true")
    command = Command(stage, ["nohup", *deploy(cluster.asker, "--node", "a", "--node", "c")])
    within("a runs", cluster.asked)
    command.process.send_signal(signal.SIGHUP)
    cluster.release("a")
    assert command.wait() == 0, command.said()

    command = Command(stage, ["env", "--default-signal=HUP", *deploy(cluster.asker)])
    within("b runs", lambda: "b" in cluster.asked())
    command.process.send_signal(signal.SIGHUP)
    assert command.wait() == -signal.SIGHUP and "Done: a\nStill running: b\nNot asked (untouched): c\n" in command.said(), command.said()


def a_closed_pipe_moves_the_summary_to_standard_error(stage):
    cluster = Cluster(stage, ["a", "b"])
    pipe = stage.work / "pipe"
    os.mkfifo(pipe)
    reader = os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)
    command = Command(stage, ["sh", "-c", f'exec "$@" >{pipe}', "sh", *deploy(cluster.asker)])
    within("a runs", cluster.asked)

    os.close(reader)
    cluster.release("a")
    assert command.wait() == -signal.SIGPIPE and "Done: a\nNot asked (untouched): b\n" in command.said(), command.said()
    assert cluster.asked() == ["a"]


play_side_by_side([members_that_are_left_out_are_named, members_that_come_meanwhile_fail_it, only_handlers_that_name_the_query_run,
                   a_run_holds_all_its_hosts_and_no_others, the_handler_of_a_killed_command_holds_its_host,
                   one_of_several_commands_that_start_together_goes_ahead, a_hangup_tells_where_it_stands_unless_it_is_ignored,
                   a_closed_pipe_moves_the_summary_to_standard_error], at_once=4)
