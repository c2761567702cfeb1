#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Each route of the agent's own API is in openapi.json: routes.py ROOT. tests/agent/api/http.sh checks the other direction.
import json
import re
import sys
from pathlib import Path

agent = Path(sys.argv[1]) / "src/agent"
routes = set(re.findall(r'\{"([A-Z]+)",\s*"(/[^"]+)"', (agent / "web/web.c").read_text()))
paths = json.loads((agent / "http/openapi.json").read_text())["paths"]
described = {(method.upper(), path.split("{")[0]) for path, methods in paths.items() for method in methods}

assert routes, "web.c has no table of routes"
assert routes <= described, f"openapi.json lacks {sorted(routes - described)}"
