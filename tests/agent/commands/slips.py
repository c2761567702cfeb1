#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Typical slips in a configuration or a command get a message that names the remedy. slips.py PROGRAM [TEST…]
import json
import subprocess
import sys
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import NET, Agent, Stage, call, play_side_by_side, within


def hearsay(*words: object, stdin: str = "") -> "subprocess.CompletedProcess[str]":
    return call([sys.argv[1], *map(str, words)], input=stdin, timeout=120)


def private_file(stage: Stage, name: str, text: str) -> Path:
    file = stage.work / name
    file.touch(0o600)
    file.write_text(text)
    return file


def configuration(stage: Stage, **keys: object) -> Path:
    return private_file(stage, "agent.json", json.dumps(keys))


def warnings_of(stage: Stage, **keys: object) -> str:
    done = hearsay("validate", configuration(stage, **{"encrypt_key": hearsay("keygen").stdout.strip(), **keys}))
    assert done.returncode == 0, done
    return done.stderr


def a_path_without_its_at_sign_is_named_but_not_shown(stage: Stage) -> None:
    token = private_file(stage, "my.token", "0123456789abcdefgh")
    for key in "rpc_auth", "http_token", "http_read_token", "store_secret":
        for path in token, stage.work / "missing.token":
            said = warnings_of(stage, **{key: str(path)})
            assert "[WARN]" in said and key in said and "write @" in said and path.name not in said, said
        for harmless in f"@{token}", "/7Zq/0123456789abcdefghi", "." * 16:
            assert warnings_of(stage, **{key: harmless}) == ""
    said = warnings_of(stage, http_tokens=[{"token": str(token), "allow": []}])
    assert "entry 1 of 'http_tokens'" in said and "write @" in said and token.name not in said, said

    a = Agent(stage, "a", 1, "--http-token", str(token)).start()
    assert "--http-token) is the path of a file" in a.log.read_text() and token.name not in a.log.read_text()
    a.run("status")

    for command in "agent", "inspect":
        done = hearsay(command, "--encrypt", token, *[a.ip] * (command == "inspect"))
        assert done.returncode == 1 and "write @" in done.stderr, done


def true_for_a_number_and_lists_of_seeds_are_named(stage: Stage) -> None:
    assert "unreachable_ms is not a switch" in warnings_of(stage, unreachable_ms=True)
    assert "indirect_checks is not a switch" in warnings_of(stage, numbers={"indirect_checks": True})
    assert warnings_of(stage, unreachable_ms=False, buddy=True, retry_join=["a,b/10.0.0.1"]) == ""
    for seeds in "10.0.0.1,10.0.0.2", "a:7946, b:7946", "a;b", "a b", "n1/10.0.0.1,n2/10.0.0.2":
        assert f'"{seeds}" is taken as one address' in warnings_of(stage, retry_join=[seeds])

    first = Agent(stage, "a", 1).start()
    file = configuration(stage, unreachable_ms=True)
    b = Agent(stage, "b", 2, "--config-file", str(file), "--retry-join", first.ip, "--retry-join", f"{NET}.8,{NET}.9").start()
    assert "repeat --retry-join" in b.log.read_text() and "true counts as 1" in b.log.read_text()
    within("it joins through the other entry", lambda: "a " in b.run("members"))


def a_cluster_on_another_port_is_told_that_seeds_need_it(stage: Stage) -> None:
    def differences(bind: str, **seeds: list[str]) -> list[str]:
        done = hearsay("migrate-check", "--format", "json", configuration(stage, bind=bind, **seeds))
        return [one["key"] for one in json.loads(done.stdout)["differences"] if "port 7946" in one["hearsay"]]

    assert differences("0.0.0.0:7947", retry_join=["a:7947", "n2/b"], start_join=["fd00::1"]) == ["start_join", "retry_join"]
    assert differences("0.0.0.0:7947", retry_join=["a:7947", "n2/b:7947", "[fd00::1]:7947", "srv:_gossip._tcp.test"]) == []
    assert differences("0.0.0.0:7946", retry_join=["a"]) == differences("0.0.0.0", retry_join=["a"]) == []

    hint = "if the cluster uses port 7947, add it to each address"
    done = hearsay("agent", "--bind", f"{NET}.1:7947", "--rpc-addr", f"{NET}.1", "--join", f"{NET}.9")
    assert done.returncode == 1 and hint in done.stdout, done
    for number, seed, hints in (2, f"{NET}.9", 1), (3, f"{NET}.9:7947", 0):
        a = Agent(stage, "a", number, "--bind", f"{NET}.{number}:7947", "--retry-join", seed, "--retry-interval", "100ms").start()
        within("two joins have failed", lambda: a.log.read_text().count("Join failed") >= 2)
        assert a.log.read_text().count(hint) == hints
        assert a.call("join", seed).stderr.count(hint) == hints


def commands_name_the_remedy(stage: Stage) -> None:
    a = Agent(stage, "a", 1).start()
    form = '{"key":"…","value":"BASE64"}'
    for words, stdin, code, advice in [
        (["tags", "role=db"], "", 2, "--set KEY=VALUE"),
        (["leave", "n2"], "", 2, "`hearsay force-leave NAME`, or a running one with `hearsay evict NAME`"),
        (["why"], "", 2, "name a member"),
        (["join", f"{NET}.9"], "", 1, f"hearsay join: cannot join through {NET}.9"),
        (["service", "list", "nosuch"], "", 0, "No service has this name"),
        (["kv", "import"], '{"colour": "red"}\n', 1, form),
        (["kv", "import"], '{\n  "colour": "red"\n}\n', 1, form),
    ]:
        done = hearsay(*words, "--rpc-addr", a.ip, stdin=stdin)
        assert (done.returncode, done.stdout, done.stderr.count("\n")) == (code, "", 1) and advice in done.stderr, done

    a.register({"name": "web"})
    assert a.call("service list", "--unhealthy", "web").stderr == ""


def all_tags_narrow_a_list_of_services(stage: Stage) -> None:
    a = Agent(stage, "a", 1).start()
    a.register(*({"name": "web", "id": "-".join(tags), "tags": tags} for tags in (["prod", "v2"], ["prod", "v1"], ["test", "v2"])))
    within("all are listed", lambda: len(a.get("/v1/services/web")["services"]) == 3)

    for tags, wanted in (["prod", "V2"], ["prod-v2"]), (["", "v1", ""], ["prod-v1"]), (["prod", "test"], []):
        done = a.call("service list", "web", "--format", "json", *(f"--tag={tag}" for tag in tags))
        assert done.returncode == 0 and ("all of these tags" in done.stderr) == (not wanted), done
        for answer in json.loads(done.stdout), a.get("/v1/services/web?" + "&".join(f"tag={tag}" for tag in tags)):
            assert [instance["id"] for instance in answer["services"]] == wanted, answer


def a_dropped_check_or_flag_is_named(stage: Stage) -> None:
    a = Agent(stage, "a", 1).start()
    file = str(private_file(stage, "web.json", '{"name": "web"}'))
    for words, warning in [
        (["web", "--tcp", f"{a.ip}:1", "--tcp", f"{a.ip}:2"], "only the last --tcp counts"),
        (["web", "--http", a.web, "--http", a.web + "/healthz"], "only the last --http counts"),
        (["web", "--ttl", "1h", "--ttl", "2h"], "only the last --ttl counts"),
        (["--file", "missing.json", "--file", file], "only the last --file counts"),
        (["--file", file, "--tag", "v1"], "--tag has no effect beside --file"),
        (["--file", file, "--ttl", "1h"], "--ttl has no effect beside --file"),
        (["web", "--port", "1", "--port", "2", "--ttl", "1h", "--ttl", "1h"], ""),
    ]:
        done = a.call("service register", *words)
        assert done.returncode == 0 and warning in done.stderr and done.stderr.count("\n") == bool(warning), done


def a_bare_maint_says_what_it_has_done(stage: Stage) -> None:
    a = Agent(stage, "a", 1).start()
    done = a.call("maint")
    assert (done.returncode, done.stdout) == (0, "") and "`hearsay maint --off`" in done.stderr, done
    assert a.call("maint", "--reason", "new disk").stderr == a.call("maint", "--off").stderr == ""


def a_star_in_a_selector_is_named(stage: Stage) -> None:
    for selector in "judge:*.tar", "item:*.tar", "user:deploy-*", "query:*":
        assert f"'{selector}' matches only this exact name" in warnings_of(stage, event_handlers=[f"{selector}=true"])
    assert "'user:v*'" in warnings_of(stage, event_handlers=["member-join,user:v*,user:b=true"])
    assert warnings_of(stage, event_handlers=["*=true", "judge:app.tar=ls *"]) == ""

    a = Agent(stage, "a", 1, "--items-dir", str(stage.work / "items"), "--event-handler", "judge:*.tar=false").start()
    within("the agent warns", lambda: "other files are installed unchecked" in a.log.read_text())


def the_help_of_the_agent_is_readable(_: Stage) -> None:
    def probe_interval(*flags: str) -> str:
        return next(line.split()[1] for line in hearsay("agent", *flags).stdout.splitlines() if line.startswith("  probe_interval_ms "))

    assert probe_interval("--set", "help") == "1000"
    assert probe_interval("--profile", "wan", "--set", "help") == probe_interval("-set=help", "-profile=wan") == "5000"
    text = hearsay("agent", "--help").stdout
    assert max(map(len, text.splitlines())) <= 130 and "@cluster.key" in text


play_side_by_side([a_path_without_its_at_sign_is_named_but_not_shown, true_for_a_number_and_lists_of_seeds_are_named,
                   a_cluster_on_another_port_is_told_that_seeds_need_it, commands_name_the_remedy, the_help_of_the_agent_is_readable,
                   all_tags_narrow_a_list_of_services, a_dropped_check_or_flag_is_named, a_bare_maint_says_what_it_has_done,
                   a_star_in_a_selector_is_named])
