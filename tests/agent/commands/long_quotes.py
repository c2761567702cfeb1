#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# No error quotes more than a line of its input, and the cause still follows the quote. long_quotes.py PROGRAM [TEST…]
import json
import sys
from urllib.parse import quote

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from clients import CONSUL, IP, OWN, agent, ask
from stage import call, play

INPUTS = ["Z" * 100_000, "Z" * 300, "ZZ " * 30_000 + "Z", "Z\n" * 50_000, "ZZZ\nZZZ", "Zä" * 30_000]


def check(error, cause):
    assert 0 < error.count("Z") <= 120 and "Z\nZ" not in error and "Z\\nZ" not in error, error[:1000]
    assert "..." in error and cause in error and "?" not in error, error  # a character that is cut would become one


def commands(stage):
    a = agent(stage).start()
    for text in INPUTS:
        for command, words, cause in [("members", ["--tag", text], "give it as key=regexp"),
                                      ("members", [f"--tag=role=({text}"], "is not a regular expression"),
                                      ("members", [f"--format={text}"], "it must be text or json"),
                                      ("kv put", ["--ttl", text, "key", "value"], "give a time"),
                                      ("kv import", [text], "cannot read"),
                                      ("service register", [text], "must be a DNS label"),
                                      ("evict", [text], "evict takes a name")]:
            check(a.call(command, *words).stderr, cause)

        for words, cause in [([text], "see hearsay --help"), (["kv", text], "see hearsay kv --help"),
                             (["agent", "--tag", text], "must be KEY=VALUE"), (["agent", "--dns-ttl", text], "is no time span"),
                             (["agent", "--bind", IP, "--profile", text[:250]], "it must be lan")]:
            check(call([sys.argv[1], *words]).stderr, cause)

    check(a.call("members", INPUTS[0]).stderr, "see hearsay members --help")
    check(a.call("members", "--" + INPUTS[0]).stderr, "see hearsay members --help")


def a_line_is_quoted_in_full_and_a_long_path_keeps_its_end(stage):
    assert f"--format {'Z' * 120}: it must be" in call([sys.argv[1], "members", "--format", "Z" * 120]).stderr
    check(call([sys.argv[1], "validate", "Z/" * 100 + "agent.json"]).stderr, "/agent.json: No such file")


def files(stage):
    file = stage.work / "agent.json"
    for text in INPUTS:
        for config, cause in [({text: 1}, "unknown key"), ({"tags": {text: 1}}, "must be a string"),
                              ({"retry_interval": text}, "is no time span"), ({"log_level": text}, "log_level"),
                              ({"services": [{"name": "web", text: 1}]}, "of a service")]:
            file.write_text(json.dumps(config))
            check(call([sys.argv[1], "validate", file]).stderr.replace(str(file), ""), cause)


def apis(stage):
    agent(stage, "--http-commands").start()
    for text in INPUTS:
        path = quote(text[:1000])
        for port, method, target, body, cause in [(OWN, "POST", "/v1/self/services", {"name": text}, "must be a DNS label"),
                                                  (CONSUL, "PUT", "/v1/agent/service/register", {text: 1}, "of a service"),
                                                  (CONSUL, "PUT", "/v1/agent/check/update/x", {"Status": text}, "send a JSON object"),
                                                  (CONSUL, "PUT", f"/v1/agent/check/pass/{path}", None, "does not have associated TTL"),
                                                  (CONSUL, "GET", f"/v1/agent/service/{path}", None, "unknown service ID")]:
            check(ask(port, method, target, json.dumps(body) if body else "")[1].decode(), cause)


play([commands, a_line_is_quoted_in_full_and_a_long_path_keeps_its_end, files, apis])
