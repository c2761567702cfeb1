#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Holds real answers of every operation against the agent's /openapi.json: formats.py PROGRAM. It is as strict as generated clients in typed
# languages: an integer without a format has 32 bits, and a field that its object does not declare is an error.
import json
import re
import signal

from api import Stream, meet, send, start
from stage import play, within

TYPES = {"object": [dict], "array": [list], "string": [str], "boolean": [bool], "integer": [int], "number": [int, float]}
GROWING = re.compile(r"_ms$|_epoch$|bytes|^(index|ltime|number|incarnation|lost)$")  # these may be small in a young cluster


class Description:
    def __init__(self, agent):
        self.agent, self.document = agent, agent.get("/openapi.json")
        self.untried = {(method, path) for path, methods in self.document["paths"].items() for method in methods if method != "parameters"}

    def resolve(self, part):
        if "$ref" not in part:
            return part
        _, _, kind, name = part["$ref"].split("/")
        return self.document["components"][kind][name]

    def faults(self, schema, value, name):
        schema = self.resolve(schema)
        if "oneOf" in schema:
            results = [list(self.faults(choice, value, name)) for choice in schema["oneOf"]]
            if results.count([]) != 1:
                yield f"{name} must fit exactly one choice: {results}"
        elif value is None:
            if not schema.get("nullable"):
                yield f"{name} is null"
        elif type(value) not in TYPES[schema["type"]] or value not in schema.get("enum", [value]):
            yield f"{name} cannot be {value!r}"
        elif schema["type"] == "integer":
            bits = 64 if schema.get("format") == "int64" else 32
            if value.bit_length() >= bits or (bits == 32 and GROWING.search(name)):
                yield f"{name} needs more than {bits} bits"
        elif schema["type"] == "array":
            for item in value:
                yield from self.faults(schema["items"], item, name)
        elif schema["type"] == "object":
            yield from self.faults_of_fields(schema, value, name)
        elif schema.get("format") == "byte" and not re.fullmatch(r"([A-Za-z0-9+/=]{4})*", value):
            yield f"{name} is not base64"

    def faults_of_fields(self, schema, fields, name):
        yield from (f"{name} lacks {key}" for key in schema.get("required", []) if key not in fields)

        others = schema.get("additionalProperties", "properties" not in schema)
        for key, value in fields.items():
            declared = schema.get("properties", {}).get(key, others)
            if declared is False:
                yield f"{name} does not declare {key}"
            elif declared is not True:
                yield from self.faults(declared, value, key)

    def check(self, method, target, answer, content):
        path = next(path for path in self.document["paths"] if re.fullmatch(re.sub(r"\{\w+\}", ".+", path), target.split("?")[0]))
        operation = self.document["paths"][path][method.lower()]
        response = self.resolve(operation["responses"][str(answer.status)])
        faults = list(self.faults(response["content"][answer.headers.get_content_type()]["schema"], content, "the answer"))

        if index := answer.headers["x-hearsay-index"]:  # a client reads it from the header, and sends it back as a parameter
            parameter = next(given for given in map(self.resolve, operation["parameters"]) if given["name"] == "index")
            for place in self.resolve(response["headers"]["X-Hearsay-Index"]), parameter:
                faults += self.faults(place["schema"], int(index), "index")

        assert not faults, (method, target, faults)
        if answer.status == 200:
            self.untried.discard((method.lower(), path))
        return content

    def read(self, method, target, connection, status=200):
        answer = connection.getresponse()
        text = answer.read().decode()
        assert answer.status == status, (method, target, answer.status, text)
        return self.check(method, target, answer, json.loads(text) if answer.headers.get_content_type() == "application/json" else text)

    def call(self, method, target, body=None, status=200):
        return self.read(method, target, send(self.agent, method, target, body), status)


def try_events_and_queries(api, a):
    named, everything = Stream(a, "/v1/events/deploy?since=1-1"), Stream(a, "/v1/events")
    api.call("POST", "/v1/events/deploy", "v2")
    for _ in "reset", "event":
        api.check("GET", "/v1/events/deploy", named.answer, named.next()[1])
    api.check("GET", "/v1/events", everything.answer, json.dumps(everything.next_data()))
    assert "scoped" in api.call("GET", "/v1/token")
    assert api.call("GET", "/v1/spread") and api.call("GET", "/v1/spread/deploy")["nodes"]

    queries = Stream(a, "/v1/queries/load")
    asker = send(a, "POST", "/v1/queries/load?limit=1&timeout=1m&acks", "cpu")
    query = api.check("GET", "/v1/queries/load", queries.answer, queries.next_data())
    api.call("POST", f"/v1/answers/load?id={query['id']}", "0.42")
    assert api.read("POST", "/v1/queries/load", asker)["answers"]


def try_keys(api):
    for key in "a", "b?ttl=1h&copies=2", "%ff":
        api.call("PUT", f"/v1/kv/config/{key}", "value")
    for rest in "a", "b?format=json", "?prefix", "?keys&limit=1":
        api.call("GET", f"/v1/kv/config/{rest}")
    api.call("DELETE", "/v1/kv/config/a")
    within("the store has a peer", lambda: api.call("GET", "/v1/store")["peers"])


def try_totals(api):
    api.call("PUT", "/v1/kv/_counter/hits/edited", "many")
    for method, target in ("POST", "/v1/counters/hits"), ("PUT", "/v1/gauges/load"):
        api.call(method, target, "-3")
        api.call("GET", f"{target}?partial")
    api.call("DELETE", "/v1/gauges/load")


def try_services(api):
    service = {"name": "web", "port": 80, "tags": ["v2"], "meta": {"zone": "a"}, "checks": [{"ttl": "1m"}]}
    api.call("POST", "/v1/self/services", json.dumps(service))
    api.call("PUT", "/v1/self/health/web?state=warning", "slow")
    for rest in "", "?node=n1", "/web":
        within("the service is listed", lambda: api.call("GET", f"/v1/services{rest}")["services"])
    api.call("GET", "/v1/owners/backup?count=2")
    api.call("DELETE", "/v1/self/services/web")


def try_members(api):
    api.call("PUT", "/v1/self/tags/role", "cache")
    within("members report their health", lambda: all("health" in member for member in api.call("GET", "/v1/members?health=ask")))
    api.call("DELETE", "/v1/self/tags/role")


def every_answer_fits_the_description(stage):
    a, b = start(stage), start(stage, 2)
    meet(a, b)
    api = Description(a)
    try_members(api)
    try_events_and_queries(api, a)
    try_keys(api)
    try_totals(api)
    try_services(api)

    for target in "/healthz", "/readyz", "/metrics", "/openapi.json", "/ui/", "/v1/status", "/v1/timeline", "/v1/timeline/earlier":
        api.call("GET", target)
    api.call("GET", "/v1/why/nobody", status=404)
    api.call("GET", "/v1/problems?unknown", status=400)

    b.stop(signal.SIGKILL)
    within("the agent has a problem", lambda: api.call("GET", "/v1/problems")["problems"])
    within("there is an incident", lambda: api.call("GET", "/v1/problems?all")["incidents"])
    for target in "/v1/why/n2?ask", "/v1/members", "/v1/store":
        api.call("GET", target)

    assert not api.untried, api.untried


play([every_answer_fits_the_description])
