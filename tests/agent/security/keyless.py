#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Gossip beyond loopback needs a key or consent, for agents and for C programs: keyless.py PROGRAM [TEST…]
import json
import os
import shutil
import signal
import sys
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from lab import PROGRAM, Machine, expect_cluster, play
from stage import call, within

del os.environ["HEARSAY_GOSSIP_OPEN"]  # which the harness sets for all other tests
MEMBER = Path(PROGRAM).parent / "tests/agent/agent_keyless_member"
GUIDE = Path(__file__).parent / "../../../doc/cluster.md"
KEY = "AAECAwQFBgcICQoLDA0ODw=="


def host(lab, number):
    return Machine(lab, f"n{number}", f"eth0 lan 10.0.0.{number}/24 fd00::{number}/64")


def gossip_sockets(machine):
    """The addresses of its UDP sockets and TCP listeners, apart from RPC."""
    return {line.split()[4].replace("*", "0.0.0.0") for line in machine.shell("ss -Hlntu").splitlines()} - {"127.0.0.1:7373"}


def refusal(machine, *flags, variables=()):
    done = machine.call("env", *variables, "timeout", "60", PROGRAM, "agent", "--node", machine.name, *flags)
    assert done.returncode == 1, (flags, done)
    return done.stderr


def names_both_remedies(text):
    return "--encrypt @FILE" in text and "--gossip-open" in text


def with_names(machine, *lines):
    """The command that runs a program with this /etc/hosts."""
    file = machine.lab.work / "hosts"
    file.write_text("".join(f"{line}\n" for line in lines))
    return "unshare", "-m", "sh", "-c", f'mount --bind {file} /etc/hosts && exec "$@"', "sh"


def a_plain_agent_stays_on_loopback_and_says_why_it_cannot_join(lab):
    plain, other = host(lab, 1).start("--store"), host(lab, 2).start("--gossip-open", "--bind", "::")
    assert gossip_sockets(plain) == {"127.0.0.1:7946"}
    within("the log says so", lambda: plain.logged("OTHER HOSTS CANNOT JOIN"))
    assert other.ask("join", "10.0.0.1").returncode == 1

    for seed in "10.0.0.2", "[fd00::2]":  # a socket of the other family cannot be bound to 127.0.0.1
        done = plain.ask("join", seed)
        assert done.returncode == 1 and names_both_remedies(done.stderr), done
    assert list(other.members("any")) == ["n2"]

    done = plain.ask("join", "127.0.0.9")
    assert done.returncode == 1 and "loopback" not in done.stderr, done


def an_agent_that_knows_of_other_hosts_does_not_start(lab):
    n1 = host(lab, 1)
    for flags in ("--bind 10.0.0.1", "--bind 0.0.0.0", "--bind [::]:7000", "--bind 10.0.0.0/24", "--iface eth0", "--join 10.0.0.2",
                  "--retry-join localhost --retry-join n2/10.0.0.2:7000", "--retry-join srv:_hearsay._tcp.invalid", "--discover lan",
                  "--advertise 10.0.0.1", "--advertise 10.0.0.0/24", "--allowed-network 10.0.0.0/8", "--store --dns-addr 10.0.0.1",
                  "--store --consul-addr 0.0.0.0 --http-token 0123456789abcdef"):
        said = refusal(n1, *flags.split())
        cause = next(word for word in reversed(flags.split()) if word != "0123456789abcdef" and not word.startswith("--"))
        assert names_both_remedies(said) and cause in said, (flags, said)

    assert "HEARSAY_GOSSIP_OPEN must be 1 or 0" in refusal(n1, variables=["HEARSAY_GOSSIP_OPEN=perhaps"])
    assert names_both_remedies(refusal(n1, "--bind", "10.0.0.1", variables=["HEARSAY_GOSSIP_OPEN=0"]))
    assert "does not exist" in refusal(n1, "--iface", "eth9")

    n1.shell("ip address add 10.9.9.9/32 dev lo")
    assert names_both_remedies(refusal(n1, "--iface", "lo", "--bind", "10.9.9.9"))


def loopback_needs_no_key_however_it_is_written(lab):
    n1 = host(lab, 1)
    names = with_names(n1, "127.0.0.1 localhost", "127.0.1.1 laptop")
    for flags, bound in (("--bind localhost", "127.0.0.1:7946"), ("--bind laptop", "127.0.1.1:7946"), ("--bind ::1", "[::1]:7946"),
                         ("--bind 127.0.0.0/8", "127.0.0.1:7946"), ("--iface lo", "127.0.0.1:7946"), ("--bind :7000", "127.0.0.1:7000"),
                         ("--advertise 127.0.0.5", "127.0.0.5:7946"), ("--retry-join laptop:7000", "127.0.0.1:7946"),
                         ("--allowed-network 127.0.0.0/8", "127.0.0.1:7946")):
        n1.process = n1.spawn(*names, PROGRAM, "agent", *flags.split())
        n1.await_start()
        assert gossip_sockets(n1) == {bound}, flags
        n1.stop(signal.SIGKILL)


def each_kind_of_consent_opens_the_port(lab):
    file = lab.work / "open.json"
    file.write_text('{"gossip_open": true, "retry_join": ["10.0.0.1"]}')
    n1, n2, n3 = host(lab, 1).start("--gossip-open"), host(lab, 2).start("--config-file", str(file)), host(lab, 3)
    n3.process = n3.spawn("env", "HEARSAY_GOSSIP_OPEN=1", PROGRAM, "agent", "--node", "n3", "--retry-join", "10.0.0.1")
    n3.await_start()
    expect_cluster({n1: "10.0.0.1", n2: "10.0.0.2", n3: "10.0.0.3"})
    within("the log warns", lambda: n1.logged("RUNNING WITHOUT ENCRYPTION"))

    file.write_text('{"retry_join": ["10.0.0.1"]}')
    n2.process.send_signal(signal.SIGHUP)
    within("a reload foresees the refusal", lambda: n2.logged("the next start will fail: gossip with other hosts needs a key"))


def only_a_former_member_on_another_host_prevents_a_start(lab):
    n1 = host(lab, 1).start_with_data("--gossip-open")
    n1.run("kv", "put", "a", "b")
    n1.stop()
    n1.start_with_data(node="renamed")
    assert gossip_sockets(n1) == {"127.0.0.1:7946"}
    within("it has its entry", lambda: n1.ask("kv", "get", "a").stdout.strip() == "b")
    n1.stop()

    first = host(lab, 2).start_with_data("--encrypt", KEY)
    second = host(lab, 3).start("--encrypt", KEY, "--join", "10.0.0.2")
    expect_cluster({first: "10.0.0.2", second: "10.0.0.3"})
    first.stop()
    said = refusal(first, "--store", "--data-dir", first.data)  # it has lost its flag
    assert names_both_remedies(said) and "the member n3" in said, said


def an_empty_key_is_an_error_from_any_source(lab):
    n1, key, settings = host(lab, 1), lab.work / "empty.key", lab.work / "agent.json"
    key.write_text("\n")
    settings.write_text('{"encrypt_key": ""}')

    for consent in (), ("--gossip-open",):
        for flags in ("--encrypt", ""), ("--encrypt", " "), ("--encrypt", f"@{key}"), ("--config-file", settings):
            assert "is empty" in refusal(n1, *flags, *consent), flags
        assert "is empty" in refusal(n1, *consent, variables=["HEARSAY_ENCRYPT="])
    assert "is empty" in n1.ask("validate", settings).stderr


def validate_and_migrate_check_foresee_what_the_agent_does(lab):
    n1, file = host(lab, 1), lab.work / "serf.json"
    for settings, warning in (({"bind": "10.0.0.1"}, "does not start"), ({"retry_join": ["10.0.0.2"]}, "does not start"),
                              ({"interface": "eth9"}, "does not start"), ({}, "OTHER HOSTS CANNOT JOIN"), ({"bind": "127.0.0.1"}, None),
                              ({"bind": "10.0.0.1", "encrypt_key": KEY}, None), ({"bind": "10.0.0.1", "gossip_open": True}, None)):
        file.write_text(json.dumps(settings))
        valid, compared = n1.ask("validate", file), n1.ask("migrate-check", file)
        assert valid.returncode == 0 and (warning or "") in valid.stderr and ("--gossip-open" in valid.stderr) == bool(warning), valid
        assert compared.returncode == bool(warning) and ("--gossip-open" in compared.stdout) == bool(warning), compared


def a_program_stays_on_loopback_until_it_has_a_key_or_an_address(lab):
    n1, n2 = host(lab, 1).start("--gossip-open"), host(lab, 2)
    for variables, bound in ((), "127.0.0.1:7946"), ([f"KEY={KEY}"], "0.0.0.0:7946"), (["ADVERTISE=127.0.0.5"], "127.0.0.5:7946"):
        n2.process = n2.spawn("env", *variables, MEMBER, "n2")
        assert within("it listens", lambda: gossip_sockets(n2)) == {bound}, variables
        n2.stop(signal.SIGKILL)

    for variables, seeds in ((), ["10.0.0.1"]), (["ADVERTISE=10.0.0.2"], []), (["NODE_ADVERTISE=10.0.0.2"], []):
        done = n2.call("env", *variables, "timeout", "60", MEMBER, "n2", *seeds)
        assert done.returncode == 1 and "give it a key" in done.stderr and "set bind" in done.stderr, done

    n2.process = n2.spawn("env", "RETRY_MS=100", MEMBER, "n2", "10.0.0.1")
    within("a program that keeps trying says why it fails", lambda: n2.logged("give it a key"))
    n2.stop(signal.SIGKILL)

    n2.spawn("env", "BIND=0.0.0.0", MEMBER, "n2", "10.0.0.1")
    within("a program that sets bind has chosen", lambda: n1.members().get("n2") == "10.0.0.2")


def set_up_as_the_guide_says(lab, user):
    make_key, start = (block.partition("\n")[2] for block in GUIDE.read_text().split("## Joining")[1].split("```")[1:4:2])
    hosts = {host(lab, number): f"10.0.0.{number}" for number in (1, 2, 3)}
    lab.work.chmod(0o755)
    shutil.copy(PROGRAM, lab.work / "hearsay")

    def typed(machine, command):
        machine.data.mkdir(exist_ok=True)
        shutil.chown(machine.data, user)
        return ("setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups", "env", "-C", machine.data,
                f"PATH={lab.work}:{os.environ['PATH']}", "sh", "-ec", command)

    first, *others = hosts
    assert call(typed(first, make_key)).returncode == 0
    for machine in others:
        assert call(typed(machine, "umask 077; cat >cluster.key"), input=(first.data / "cluster.key").read_text()).returncode == 0

    for machine in hosts:
        machine.process = machine.spawn(*typed(machine, f"exec {start.strip()} --node {machine.name}"))  # they share one host name
        machine.await_start()
    expect_cluster(hosts)
    for machine in hosts:
        within(f"{machine.name} has no problems", lambda: machine.call(*typed(machine, "hearsay status")).stdout.startswith("No problems."))


def root_sets_up_three_hosts_from_the_guide(lab):
    set_up_as_the_guide_says(lab, 0)


def an_ordinary_user_sets_up_three_hosts_from_the_guide(lab):
    set_up_as_the_guide_says(lab, 1234)


play([a_plain_agent_stays_on_loopback_and_says_why_it_cannot_join, an_agent_that_knows_of_other_hosts_does_not_start,
      loopback_needs_no_key_however_it_is_written, each_kind_of_consent_opens_the_port, only_a_former_member_on_another_host_prevents_a_start,
      an_empty_key_is_an_error_from_any_source, validate_and_migrate_check_foresee_what_the_agent_does,
      a_program_stays_on_loopback_until_it_has_a_key_or_an_address, root_sets_up_three_hosts_from_the_guide,
      an_ordinary_user_sets_up_three_hosts_from_the_guide])
