#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The package's unit, its service script and the secrets that its installation makes, without systemd: packaged.py PROGRAM [TEST…]
import json
import os
import re
import shutil
import signal
import sys
from http.client import HTTPConnection
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import Agent, call, play_side_by_side, within

PACKAGING = Path(sys.path[0]).parents[2] / "packaging"
PROGRAM = os.path.abspath(sys.argv[1])
KEY, OTHER_KEY = "A" * 22 + "==", "B" * 21 + "A=="
SECRETS = "cluster.key", "store.secret", "rpc.token", "http.token", "http-read.token", "http.key", "http.crt"
INCUS = "LoadCredential=", "ImportCredential="  # the drop-in that every service gets there
# The agent runs as our own user, who may lack the right to call setgroups. The test `driver unit` changes the user for real.
SAME_USER = '#!/bin/sh\nwhile case $1 in -*) ;; *) false ;; esac; do shift; done\nexec "$@"\n'


class Service(Agent):
    """A host on which the package has just been installed."""

    def __init__(self, stage, number=1):
        super().__init__(stage, f"n{number}", number)
        self.root = stage.work / self.name
        self.etc = self.root / "etc/hearsay"
        for folder in self.etc, self.root / "lib/hearsay", self.root / "bin", self.root / "state":
            folder.mkdir(parents=True)

        self.unit, self.last_drop_in, self.credentials = self.fill("hearsay.service.in"), self.fill("secrets.conf.in"), {}
        (self.root / "bin/hearsay").symlink_to(PROGRAM)
        scripts = {"lib/hearsay/service": self.fill("service.sh.in"), "bin/systemctl": f"#!/bin/sh\ncat {self.root}/unit\n",
                   "bin/setpriv": SAME_USER}
        for path, text in scripts.items():
            (self.root / path).write_text(text)
            (self.root / path).chmod(0o755)
        self.variables = {"PATH": f"{self.root}/bin:{os.environ['PATH']}", "RUNTIME_DIRECTORY": f"{self.root}/run",
                          "CREDENTIALS_DIRECTORY": f"{self.root}/credentials", "STATE_DIRECTORY": f"{self.root}/state"}

        generate = re.search(r"^generate\(\).*?^}", (PACKAGING / "debian/hearsay.postinst").read_text(), re.M | re.S)[0]
        self.shell(generate.replace("/etc/hearsay", str(self.etc)) + "; generate http.token; generate cluster.key").check_returncode()
        self.configure("host", node_name=self.name, bind=self.ip, rpc_addr=self.ip, http_addr=self.ip, store=True)

    def fill(self, name):
        places = {"@sysconfdir@": self.root / "etc", "@libexecdir@": self.root / "lib", "@bindir@": self.root / "bin",
                  "@datadir@/hearsay": PACKAGING, "%n": "hearsay.service"}
        return re.sub("|".join(places), lambda found: str(places[found[0]]), (PACKAGING / name).read_text())

    def shell(self, script, **variables):
        return call(["sh", "-ec", script], env={**os.environ, **self.variables, **variables})

    def write(self, name, text):
        (self.etc / name).touch(0o600)
        (self.etc / name).write_text(text)

    def configure(self, name, **settings):
        self.write(f"{name}.json", json.dumps(settings))

    def add_drop_in(self, *lines, **credentials):
        """The credentials are what systemd makes of the lines. The test `driver unit` has the real one."""
        self.unit += "\n".join(["[Service]", *lines, ""])
        self.credentials.update(credentials)

    def use_older_unit(self):
        """An administrator's copy of the unit of 0.15.0, which the package's drop-in does not reach."""
        self.last_drop_in = ""
        self.unit = re.sub(r"^ExecStartPre=.*", "", self.unit, flags=re.M)
        for name in SECRETS:
            content = (self.etc / name).read_text() if (self.etc / name).exists() else "\n"
            self.add_drop_in(f"LoadCredential={name}:{self.etc}/{name}", f"SetCredential={name}:\\n", **{name: content})

    def run_lines(self, setting, **variables):
        (self.root / "unit").write_text(self.unit)
        lines = re.findall(rf"^{setting}=\+?(.*)", self.unit + self.last_drop_in, re.M)
        return self.shell("\n".join(lines), **variables)

    def prepare(self):
        for folder in self.root / "run", self.root / "credentials":
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir(0o700)
        for name, content in self.credentials.items():
            (self.root / "credentials" / name).write_text(content)
        return self.run_lines("ExecStartPre")

    def refusal(self):
        done = self.prepare()
        if done.returncode == 0:
            done = self.run_lines("ExecStart")
        assert done.returncode == 1, done
        return done.stderr

    def start(self, **variables):
        done = self.prepare()
        assert done.returncode == 0, done.stderr
        self.process = self.stage.spawn(self.log, [self.root / "lib/hearsay/service"], {**self.variables, **variables})
        within(f"{self.name} answers", lambda: not self.runs() or self.call("info").returncode == 0)
        assert self.runs(), f"{self.name} did not start"
        return self

    def restart(self):
        self.stop()
        return self.start()

    def reload(self):
        return self.run_lines("ExecReload", MAINPID=str(self.process.pid))

    def accepts(self, token):
        connection = HTTPConnection(self.ip, 7380)
        connection.request("GET", "/v1/members", headers={"Authorization": f"Bearer {token.strip()}"})
        return connection.getresponse().status == 200

    def keys(self):
        return re.findall(r"\S+=(?= +\[)", self.run("keys list"))

    def ignored(self):
        listed = json.loads(self.call("status", "--format", "json").stdout)["problems"]
        return [one["about"] for one in listed if one["id"] == "setting-ineffective"]

    def validate(self):
        done = call([PROGRAM, "validate", self.etc])
        assert done.returncode == 0, done.stderr
        return done.stderr


# ---- secrets that are given twice ----


def the_settings_win_over_what_the_installation_has_made(stage):
    a = Service(stage).start()  # as after a reboot, before the host is set up
    made = (a.etc / "http.token").read_text()
    a.configure("secrets", encrypt_key=KEY, http_token="chosen")
    b = Agent(stage, "n2", 2, "--encrypt", KEY).start()

    a.restart().run("join", b.ip)
    assert a.keys() == [KEY] and a.accepts("chosen") and not a.accepts(made)
    assert a.ignored() == [] and a.validate() == ""


def so_do_a_key_file_a_keyring_and_a_variable(stage):
    a, elsewhere = Service(stage), stage.work / "cluster.key"
    elsewhere.touch(0o600)
    for settings, content in ({"encrypt_key": f"@{elsewhere}"}, KEY), ({"keyring_file": str(elsewhere)}, json.dumps([OTHER_KEY])):
        elsewhere.write_text(content)
        a.configure("secrets", **settings)
        assert a.start().keys()[0] in content
        a.stop()

    a.configure("secrets")
    assert a.start(HEARSAY_ENCRYPT=OTHER_KEY).keys() == [OTHER_KEY]


def a_host_of_an_older_package_keeps_its_key_and_reports_the_setting(stage):
    a = Service(stage)
    (a.etc / "generated.sha256").unlink()
    a.configure("secrets", encrypt_key=KEY)

    assert a.start().keys() == [(a.etc / "cluster.key").read_text().strip()]
    assert a.ignored() == ["encrypt_key"] and a.call("status").returncode == 1
    assert f"ignores encrypt_key, because {a.etc}/cluster.key overrides it" in a.validate()
    assert KEY not in a.log.read_text()

    a.configure("secrets")
    assert a.reload().returncode == 0 and a.ignored() == []


def a_chosen_file_wins_and_only_another_value_is_reported(stage):
    a = Service(stage)
    a.write("cluster.key", f"{KEY}\r\n")
    for setting, ignored in (KEY, []), (f"@{a.etc}/cluster.key", []), (OTHER_KEY, ["encrypt_key"]), ("@/no/cluster.key", ["encrypt_key"]):
        a.configure("secrets", encrypt_key=setting)
        assert a.start().keys() == [KEY] and a.ignored() == ignored
        a.stop()


def the_stored_list_of_checksums_is_understood(stage):
    a = Service(stage)
    shutil.copy(Path(sys.path[0]).parent / "samples/generated.sha256", a.etc)
    a.write("cluster.key", f"{OTHER_KEY}\n")
    a.configure("secrets", encrypt_key=KEY)
    assert a.start().keys() == [KEY]


# ---- where the secrets come from ----


def every_secret_is_copied_also_under_incus(stage):
    a = Service(stage)
    a.add_drop_in(*INCUS)
    for name in SECRETS:
        a.write(name, f"the {name}\r\n\n")

    assert a.prepare().returncode == 0
    for name in SECRETS:
        copy = a.root / "run" / name
        assert copy.read_bytes() == (a.etc / name).read_bytes() and copy.stat().st_mode & 0o777 == 0o600, name


def a_secret_that_cannot_be_copied_stops_the_start(stage):
    a = Service(stage)
    for name in SECRETS:
        (a.etc / name).unlink(missing_ok=True)
        (a.etc / name).symlink_to(stage.work / "unmounted")
        assert f"cannot copy {a.etc}/{name}" in a.refusal()
        (a.etc / name).unlink()

    (a.etc / "rpc.token").mkdir()
    assert f"cannot copy {a.etc}/rpc.token" in a.refusal()


def a_secret_that_a_drop_in_fetches_is_used(stage):
    a = Service(stage)
    a.add_drop_in(f"ExecStartPre=+echo fetched >{a.etc}/http.token")
    assert a.start().accepts("fetched") and not a.accepts("another")


def so_is_one_whose_link_leads_nowhere_until_it_is_fetched(stage):
    a, in_memory = Service(stage), stage.work / "fetched.token"
    (a.etc / "http-read.token").symlink_to(in_memory)
    a.add_drop_in(f"ExecStartPre=+echo fetched >{in_memory}")
    assert a.start().accepts("fetched")


def a_drop_in_that_was_removed_hides_no_later_one(stage):
    a = Service(stage)
    (a.root / "token").write_text("mine")
    (a.root / "late.conf").write_text("\n".join([f"LoadCredential=http.token:{a.root}/token", *INCUS]))
    (a.root / "bin/systemctl").write_text(f'#!/bin/sh\n[ "$1" = show ] && echo {a.root}/unit {a.root}/gone.conf {a.root}/late.conf\n')
    assert a.start().accepts("mine") and not a.accepts("another")


def blank_files_are_no_secrets(stage):
    a = Service(stage)
    a.write("rpc.token", " \r\n")
    (a.etc / "store.secret").symlink_to("/dev/null")
    assert a.start().reload().returncode == 0

    a.use_older_unit()
    a.credentials["rpc.token"] = " \r\n"
    assert a.restart().reload().returncode == 0


def a_line_that_incus_has_cancelled_still_wins_or_stops_the_start(stage):
    a, other = Service(stage), stage.work / "other.token"
    a.add_drop_in(f"LoadCredential=http.token:{other}", *INCUS)
    assert "cannot get the credential http.token" in a.refusal()

    other.write_text("first")
    assert a.start().accepts("first") and not a.accepts((a.etc / "http.token").read_text())
    other.write_text("second")
    assert a.reload().returncode == 0 and a.accepts("second")

    a.stop()
    unit = a.unit
    for line in "LoadCredential=rpc.token:/etc/%H.token", "ImportCredential=rpc.*":
        a.unit = unit
        a.add_drop_in(line, *INCUS)
        assert "cannot get the credential rpc.token" in a.refusal()


def an_older_unit_works_but_does_not_start_without_its_secrets(stage):
    a = Service(stage)
    a.use_older_unit()
    assert a.start().accepts((a.etc / "http.token").read_text())
    a.write("http.token", "new")
    assert a.reload().returncode == 0 and a.accepts("new")

    a.stop()
    a.add_drop_in(*INCUS, **dict.fromkeys(SECRETS, "\n"))
    advice = a.refusal()
    assert f"has not handed over {a.etc}/cluster.key" in advice

    a.add_drop_in(re.search("'(ExecStartPre=.*?)'", advice)[1].replace("%n", "hearsay.service"))
    assert a.start().accepts("new")


# ---- reloads ----


def a_reload_that_cannot_renew_a_credential_keeps_it_and_fails_after_the_rest(stage):
    lines = ("LoadCredential=http.token:/etc/%H.token", "ImportCredential=http.token", "ImportCredential=http.t*",
             "ImportCredential=shop.token:http.token", r"SetCredential=http.token:k\x65pt")
    for number, line in enumerate((*lines, lines[1]), 1):
        a = Service(stage, number)
        if number > len(lines):
            (a.etc / "http.token").unlink()
            a.use_older_unit()
        a.add_drop_in(line, **{"http.token": "kept"})
        a.start().write("http-read.token", "reader")

        done = a.reload()
        assert done.returncode == 1 and "renew the credential http.token. If it has changed, restart" in done.stderr, done
        assert a.accepts("kept") and a.accepts("reader"), line
        a.stop()


def a_reload_fails_after_the_rest_if_a_token_in_the_environment_has_changed(stage):
    a = Service(stage)
    a.variables["HEARSAY_HTTP_READ_TOKEN"] = "first"
    assert a.start().reload().returncode == 0

    a.variables["HEARSAY_HTTP_READ_TOKEN"] = "second"
    a.write("http.token", "new")
    done = a.reload()
    assert done.returncode == 1 and "environment has changed" in done.stderr and a.accepts("new"), done
    assert a.restart().reload().returncode == 0 and a.accepts("second")


def a_token_that_a_wrapper_adds_to_the_environment_fails_no_reload(stage):
    a = Service(stage).start(HEARSAY_HTTP_READ_TOKEN="from-a-vault")
    assert a.reload().returncode == 0 and a.accepts("from-a-vault")


def the_credentials_of_other_programs_do_not_matter(stage):
    a = Service(stage)
    a.add_drop_in("ImportCredential=shop.*", "LoadCredential=shop:/etc/%H", "# LoadCredential=http.token:/etc/%H", shop="secret")
    assert a.start().reload().returncode == 0


def a_reload_takes_a_credential_that_was_set_anew(stage):
    a = Service(stage)
    a.add_drop_in("SetCredential=http.token:first", **{"http.token": "first"})
    assert a.start().reload().returncode == 0 and a.accepts("first")

    a.add_drop_in(r"SetCredential=http.token:second\n")
    assert a.reload().returncode == 0 and a.accepts("second") and not a.accepts("first")


def the_removed_file_of_a_drop_in_revives_no_older_token(stage):
    a, other = Service(stage), stage.work / "other.token"
    a.write("http-read.token", "older")
    a.add_drop_in(f"LoadCredential=http-read.token:{other}", **{"http-read.token": "newer"})
    assert a.start().accepts("newer")
    assert a.reload().returncode == 1 and not a.accepts("newer") and not a.accepts("older")


def a_reload_returns_when_the_settings_are_in_force(stage):
    a = Service(stage)
    a.write("rpc.token", "first")
    os.environ["HEARSAY_RPC_AUTH"] = f"@{a.etc}/rpc.token"
    a.start()

    for n in range(10):
        old, new = (a.etc / "http.token").read_text(), f"token-{n}"
        a.write("http.token", new)
        a.write("rpc.token", new)
        a.configure("more", tags={"round": str(n)}, services=[{"name": f"s{n}-{i}", "port": 80} for i in range(200)])
        done = a.reload()
        assert done.returncode == 0, done.stderr
        assert not a.accepts(old) and a.accepts(new)
        assert f"round={n}" in a.run("members") and f"s{n}-199" in a.run("service list")


def a_reload_fails_if_the_agent_rejects_the_files(stage):
    a = Service(stage).start()
    a.write("more.json", '{"tags": {"rack": "a1"},}')
    done = a.reload()
    assert done.returncode == 1 and "more.json" in done.stderr and a.runs(), done

    a.configure("more", tags={"rack": "a1"})
    assert a.reload().returncode == 0 and "rack=a1" in a.run("members")


def a_token_ends_also_if_the_reload_fails_for_another_setting(stage):
    a = Service(stage).start()
    for settings, cause in ({"rpc_addr": "0.0.0.0"}, "the next start will fail"), ({"label": "other"}, "old values of label"):
        old = (a.etc / "http.token").read_text()
        a.write("http.token", cause.replace(" ", "-"))
        a.configure("more", **settings)
        done = a.reload()
        assert done.returncode == 1 and cause in done.stderr and not a.accepts(old), done


def a_token_ends_when_its_file_is_removed(stage):
    a = Service(stage)
    a.write("http-read.token", "reader")
    assert a.start().accepts("reader")

    (a.etc / "http-read.token").unlink()
    assert a.reload().returncode == 0 and not a.accepts("reader")

    (a.etc / "http.token").unlink()
    done = a.reload()
    assert done.returncode == 1 and "refuses all requests until a restart: http_token" in done.stderr, done


def an_agent_that_cannot_answer_still_gets_the_signal(stage):
    a = Service(stage).start()
    old = (a.etc / "http.token").read_text()
    a.write("http.token", "new")
    (a.root / f"run/hearsay-{a.process.pid}.sock").unlink()

    done = a.reload()
    assert done.returncode == 1 and "SIGHUP" in done.stderr, done
    within("the old token ends", lambda: not a.accepts(old))


def reloads_at_the_same_time_all_get_an_answer(stage):
    a = Service(stage).start()
    command = [PROGRAM, "reload", "--pid", str(a.process.pid)]
    a.freeze()
    commands = [stage.spawn("reload", command, a.variables) for _ in range(20)]
    commands.pop().kill()
    a.thaw()
    assert [one.wait() for one in commands] == [0] * 19

    a.stop(signal.SIGINT)
    assert not list((a.root / "run").glob("*.sock"))
    done = call(command, env={**os.environ, **a.variables})
    assert done.returncode == 1 and "No such process" in done.stderr, done


play_side_by_side([
    the_settings_win_over_what_the_installation_has_made,
    so_do_a_key_file_a_keyring_and_a_variable,
    a_host_of_an_older_package_keeps_its_key_and_reports_the_setting,
    a_chosen_file_wins_and_only_another_value_is_reported,
    the_stored_list_of_checksums_is_understood,
    every_secret_is_copied_also_under_incus,
    a_secret_that_cannot_be_copied_stops_the_start,
    a_secret_that_a_drop_in_fetches_is_used,
    so_is_one_whose_link_leads_nowhere_until_it_is_fetched,
    a_drop_in_that_was_removed_hides_no_later_one,
    blank_files_are_no_secrets,
    a_line_that_incus_has_cancelled_still_wins_or_stops_the_start,
    an_older_unit_works_but_does_not_start_without_its_secrets,
    a_reload_that_cannot_renew_a_credential_keeps_it_and_fails_after_the_rest,
    a_reload_fails_after_the_rest_if_a_token_in_the_environment_has_changed,
    a_token_that_a_wrapper_adds_to_the_environment_fails_no_reload,
    the_credentials_of_other_programs_do_not_matter,
    a_reload_takes_a_credential_that_was_set_anew,
    the_removed_file_of_a_drop_in_revives_no_older_token,
    a_reload_returns_when_the_settings_are_in_force,
    a_reload_fails_if_the_agent_rejects_the_files,
    a_token_ends_also_if_the_reload_fails_for_another_setting,
    a_token_ends_when_its_file_is_removed,
    an_agent_that_cannot_answer_still_gets_the_signal,
    reloads_at_the_same_time_all_get_an_answer,
])
