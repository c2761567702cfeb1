#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# `hearsay debug` in a cluster of a few agents and many programs, which have no cluster-wide documents. HEARSAY_LIBRARY names the library.
import sys
import tarfile

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import NET, Agent, Stage, play, within

PROGRAMS = 150
NODES = f"""
import hearsay, resource, signal
resource.setrlimit(resource.RLIMIT_NOFILE, resource.getrlimit(resource.RLIMIT_NOFILE)[1:] * 2)
nodes = [hearsay.Node(f"app-{{i}}", bind=f"{NET}.3:{{8000 + i}}", tags={{"filler": chr(1) * 480}}, seeds="{NET}.1") for i in range({PROGRAMS})]
signal.pause()
"""


def only_agents_count_for_the_size_of_wide_files(stage: Stage) -> None:
    """JSON needs six bytes for each of the tag's, so a list from every member would exceed 64 MiB."""
    a = Agent(stage, "a", 1, "--set", "response_bytes_max=8192").start()
    b = Agent(stage, "b", 2, "--set", "response_bytes_max=8192", "--join", a.ip).start()
    stage.spawn("programs", [sys.executable, "-B", "-c", NODES], {"PYTHONPATH": f"{sys.path[0]}/../../../bindings/python"})
    for agent in a, b:
        within(f"{agent.name} knows all", lambda: agent.run("members --status alive").count(" alive") == PROGRAMS + 2)

    a.run("debug", str(stage.work / "all.tar.gz"))
    with tarfile.open(stage.work / "all.tar.gz") as archive:
        sizes = [file.size for file in archive if file.name.endswith("members.json")]
    assert len(sizes) == 2 and min(sizes) * PROGRAMS > 64 << 20, sizes


play([only_agents_count_for_the_size_of_wide_files])
