#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The agent on hosts as they are: closed streams, names with two addresses, a packaged service, few rights. surroundings.py PROGRAM [TEST…]
import os
import shutil
import socket
import subprocess
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from clients import pack, read_until
from own_host import enter, hearsay, mount
from stage import NET, PATIENCE_S, Agent, Stage, play_side_by_side, within


def spawn(stage: Stage, *command: object) -> subprocess.Popen:
    return stage.spawn("agent", list(map(str, command)))


def answers(address: str) -> bool:
    return hearsay("info", "--rpc-addr", address).returncode == 0


def handlers_run_with_closed_standard_streams(stage: Stage) -> None:
    deployed = stage.work / "deployed"
    for closing in "<&- >&- 2>&-", "<&-":
        agent = spawn(stage, "sh", "-c", f'exec "$@" {closing}', "sh", sys.argv[1], "agent", "--bind", "127.0.0.1", "--coalesce-period", "0",
                      "--event-handler", f"user:deploy=cat >{deployed}")
        within("it answers", lambda: answers("127.0.0.1"))
        deployed.write_text("")
        hearsay("event", "deploy", "v2", check=True)
        within("the handler has run", lambda: "v2" in deployed.read_text())
        hearsay("leave", check=True)
        assert agent.wait() == 0


def a_host_name_for_rpc_serves_ipv4_clients_too(stage: Stage) -> None:
    hosts = stage.work / "etc/hosts"
    hosts.parent.mkdir()
    hosts.write_text("::1 both.test outside.test\n127.0.0.9 both.test\n10.9.9.9 outside.test\n")
    if os.path.exists("/etc/hosts"):
        mount(stage, "/etc/hosts", "--bind", hosts)
    else:  # a minimal system
        mount(stage, "/etc", "-t", "overlay", "-o", f"lowerdir={hosts.parent}:/etc", "overlay")
    subprocess.run("ip addr add 10.9.9.9/32 dev lo".split(), check=True)

    for name, four, is_served in ("both.test", "127.0.0.9", True), ("outside.test", "10.9.9.9", False):
        agent = spawn(stage, sys.argv[1], "agent", "--bind", "127.0.0.1", "--rpc-addr", name, "--rpc-open")
        within("it answers at the first address", lambda: answers("[::1]:7373"))
        assert answers(four) == is_served
        agent.terminate()
        assert agent.wait() == 0


def commands_point_to_the_service_where_there_is_one(stage: Stage) -> None:
    def advice() -> str:
        said = {hearsay(*words).stderr.split(";")[-1].split(". For another product")[0].strip() for words in (["status"], ["why", "n2"], ["members"])}
        assert len(said) == 1, said
        return said.pop()

    etc, _, run = (mount(stage, place, "-t", "tmpfs", "none") for place in ("/etc", "/usr/local/etc", "/run"))
    (etc / "hearsay").mkdir()
    assert "`hearsay agent`" in advice()

    (etc / "hearsay/join.json").write_text("{")
    assert "check the hearsay service" in advice()
    (run / "systemd/system").mkdir(parents=True)
    assert "`systemctl status hearsay`" in advice() and "`hearsay agent`" not in advice()


def port_53_names_its_capability(_: Stage) -> None:
    done = subprocess.run(["setpriv", "--bounding-set", "-net_bind_service", sys.argv[1], "agent", "--bind", "127.0.0.1", "--dns-addr",
                           "127.0.0.1:53"], capture_output=True, text=True, timeout=120)
    assert done.returncode == 1 and "CAP_NET_BIND_SERVICE" in done.stderr, done


def a_limit_of_few_processes_still_lets_it_store(stage: Stage) -> None:
    user = 40000 + os.getpid() % 20000  # the limit counts all processes of a user
    home = stage.work / "home"
    home.mkdir()
    os.chown(home, user, user)
    stage.work.chmod(0o711)
    program = shutil.copy(sys.argv[1], home)

    environment = ("env", "-u", "HEARSAY_STRICT", "ASAN_OPTIONS=detect_leaks=0")  # the search for leaks needs a further process
    for limit in 4, 1:
        agent = spawn(stage, *environment, "setpriv", "--reuid", user, "--regid", user, "--clear-groups", "prlimit",
                      f"--nproc={limit}", program, "agent", "--bind", "127.0.0.1", "--store", "--data-dir", home / f"data{limit}")
        within("it answers", lambda: agent.poll() is not None or answers("127.0.0.1"))
        hearsay("kv", "put", "key", "value", check=True)
        agent.terminate()
        assert agent.wait() == 0


def discovery_without_answers_names_the_firewall_rule(stage: Stage) -> None:
    subprocess.run("ip link set lo multicast on && ip route add 224.0.0.0/4 dev lo", shell=True, check=True)
    a = Agent(stage, "a", 1, "--discover", "prod").start()
    within("the log has the rule", lambda: "must let in UDP to and from port 5353" in a.log.read_text())


def a_listener_of_another_user_gets_no_token(stage: Stage) -> None:
    token = stage.work / "token"
    token.touch(0o600)
    token.write_text("s3cret")
    variables = {"HEARSAY_SELF_RPC_ADDR": f"{NET}.1:7373", "HEARSAY_SELF_TOKEN_FILE": str(token)}

    for user, interface, gets_token in (0, b"lo", True), (1500, b"", False), (1500, b"lo", False):
        with socket.create_server((f"{NET}.1", 7373)) as listener:
            listener.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, interface)
            listener.settimeout(PATIENCE_S)
            stage.spawn("members", [sys.argv[1], "members", "--rpc-addr", f"{NET}.1"], variables)
            os.seteuid(user)  # a connection belongs to the user who accepts it
            client = listener.accept()[0]
            os.seteuid(0)

        with client:
            client.sendall(pack(Error="", Seq=1) + pack(Error="refused", Seq=2))
            client.shutdown(socket.SHUT_WR)
            assert (b"s3cret" in read_until(client, b"")) == gets_token, (user, interface)


enter()
play_side_by_side([handlers_run_with_closed_standard_streams, a_host_name_for_rpc_serves_ipv4_clients_too,
                   commands_point_to_the_service_where_there_is_one, port_53_names_its_capability,
                   a_limit_of_few_processes_still_lets_it_store, discovery_without_answers_names_the_firewall_rule,
                   a_listener_of_another_user_gets_no_token])
