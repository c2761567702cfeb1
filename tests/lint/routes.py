#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# openapi.json describes exactly the routes of the agent's own API, and the parameters of each: routes.py ROOT.
import json
import re
import sys
from pathlib import Path

# The store tolerates these, and they have no effect.
IGNORED = {("GET", "/v1/kv/"): {"ttl", "copies", "timeout"}, ("PUT", "/v1/kv/"): {"format"}, ("DELETE", "/v1/kv/"): {"format"}}
FILES = {"/openapi.json", "/ui/"}  # they share the route "/"

agent = Path(sys.argv[1]) / "src/agent"
table = re.findall(r'\{"([A-Z]+)",\s*"(/[^"]+)",\s*\w+,\s*(?:"([^"]*)")?', (agent / "web/web.c").read_text())
routes = {(method, path): set(filter(None, names.split(","))) for method, path, names in table}
document = json.loads((agent / "http/openapi.json").read_text())


def query_parameters(operation):
    shared = document["components"]["parameters"]
    parameters = [shared[given["$ref"].split("/")[-1]] if "$ref" in given else given for given in operation.get("parameters", [])]
    return {parameter["name"] for parameter in parameters if parameter["in"] == "query"}


described = {(method.upper(), path.split("{")[0]): query_parameters(operation)
             for path, methods in document["paths"].items() for method, operation in methods.items() if method != "parameters" and path not in FILES}

assert routes, "web.c has no table of routes"
assert routes.keys() == described.keys(), f"only one of web.c and openapi.json has {sorted(routes.keys() ^ described.keys())}"
for route, names in routes.items():
    missing = names - described[route] - IGNORED.get(route, set())
    assert not missing, f"openapi.json lacks the parameters {sorted(missing)} of {route}"
