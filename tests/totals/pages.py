#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Runs doc/counting.md and doc/testing.md as they are printed: pages.py PROGRAM [TEST…]. HEARSAY_LIBRARY names the library.
import os
import re
import shutil
import socket
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../lib")
import own_host
from stage import call, need, play_side_by_side, skip, within

ROOT = Path(__file__).resolve().parents[2]
os.environ.update(PATH=f"{Path(sys.argv[1]).resolve().parent}:{os.environ['PATH']}", PYTHONDONTWRITEBYTECODE="1",
                  PYTHONPATH=str(ROOT / "bindings/python"), no_proxy="127.0.0.1")


def blocks(page, language):
    return re.findall(rf"```{language}\n(.*?)```", (ROOT / "doc" / page).read_text(), re.S)


def follow(stage, console):
    for command, output in re.findall(r"\$ (.*)\n([^$]*)", console):
        done = call(["sh", "-c", command], cwd=stage.work)
        assert (done.returncode, done.stdout) == (0, output), done


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def start_agent(stage):
    need("curl")
    own_host.enter(needs_root=False)
    stage.spawn("agent", ["sh", "-c", "exec " + blocks("counting.md", "sh")[0].strip("&\n")])
    within("the agent is ready", lambda: call(["hearsay", "status", "--ready"]).returncode == 0)


def the_commands_print_what_the_page_shows(stage):
    start_agent(stage)
    for console in blocks("counting.md", "console")[:2]:
        follow(stage, console)


def the_rate_limiter_limits_both_copies(stage):
    need("curl")
    own_host.enter(needs_root=False)
    (stage.work / "limiter.py").write_text(blocks("counting.md", "python")[0])
    start = re.fullmatch(r"for n in 1 2; do (.*) & done\n", blocks("counting.md", "sh")[1])[1]
    for n in "12":
        stage.spawn(f"copy{n}", ["sh", "-c", f"n={n}; exec {start}"], cwd=stage.work)
    within("both serve", lambda: listens(8081) and listens(8082))

    within("a window begins", lambda: time.time() % 10 < 1)
    follow(stage, blocks("counting.md", "console")[2])


def the_limiter_over_http_admits_up_to_the_limit(stage):
    need("jq")
    start_agent(stage)
    limiter = "date() { echo 1800000005; }\n" + blocks("counting.md", "sh")[2]  # so the window cannot end meanwhile
    assert call(["hearsay", "counter", "add", "requests-180000000", "99"]).returncode == 0
    assert [call(["sh", "-c", limiter]).stdout for _ in range(2)] == ["admitted\n", "refused\n"]


def the_c_function_admits_up_to_the_limit(stage):
    library = Path(os.environ["HEARSAY_LIBRARY"]).resolve().parent
    (stage.work / "main.c").write_text(blocks("counting.md", "c")[0] + """
        int main(void)
        {
            struct hearsay_uv_options options;
            hearsay_uv_options(&options);
            options.node.name = "c", options.node.store = 1, options.bind = "127.0.0.1:0";
            struct hearsay_uv *node = hearsay_uv_start(uv_default_loop(), &options, NULL, 0);
            int admitted = admit(node, "a/b");
            for (int i = 0; i < 150; i++)
                admitted += admit(node, "window");

            options.node.name = "restarted";
            node = hearsay_uv_start(uv_default_loop(), &options, NULL, 0);
            hearsay_uv_join(node, (const char *[]){"127.0.0.1:1"}, 1, true, NULL, NULL);
            printf("%d %d", admitted, admit(node, "window"));
        }""")
    subprocess.run(["cc", "-std=c11", "-Wall", "-Werror", "main.c", f"-I{ROOT}/include", f"-L{library}", f"-Wl,-rpath,{library}", "-lhearsay",
                    "-luv"], cwd=stage.work, check=True)
    done = call([stage.work / "a.out"])
    assert done.stdout == "100 0" and "a/b: the name" in done.stderr, done


def the_test_of_faults_passes_without_root(stage):
    need("unshare")
    shutil.copytree(ROOT / "bindings/python/hearsay", stage.work / "hearsay")  # the other user may not read this tree
    shutil.copy(os.environ["HEARSAY_LIBRARY"], stage.work / "hearsay/libhearsay.so")
    (stage.work / "faults.py").write_text(blocks("testing.md", "python")[0])
    stage.work.chmod(0o755)

    user = {"user": 65534, "group": 65534, "extra_groups": []} if os.geteuid() == 0 else {}
    options = {"cwd": stage.work, "env": {"PATH": os.environ["PATH"]}, **user}
    if call(["sh", "-c", "PATH=$PATH:/usr/sbin unshare -Urn sh -c 'ip link && nft list tables'"], **options).returncode != 0:
        skip("an ordinary user gets no network namespace with ip and nft")

    done = call(["sh", "-c", blocks("testing.md", "sh")[0]], **options)
    assert (done.returncode, done.stdout) == (0, "passed\n"), done


play_side_by_side([the_commands_print_what_the_page_shows, the_rate_limiter_limits_both_copies, the_c_function_admits_up_to_the_limit,
                   the_limiter_over_http_admits_up_to_the_limit, the_test_of_faults_passes_without_root])
