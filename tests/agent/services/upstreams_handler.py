#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The handler of examples/haproxy with the real HAProxy: two regular web servers fail, a standby takes over, and both return.
import shutil
import subprocess
import sys
from collections import Counter
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import DIRECT, NET, Agent, Stage, call, play, within

EXAMPLE = Path(__file__).resolve().parents[3] / "examples/haproxy"


def haproxy_follows_the_handler_through_a_failure_and_a_recovery(stage: Stage) -> None:
    def serve(number: int) -> subprocess.Popen:
        folder = stage.work / f"web{number}"
        folder.mkdir(exist_ok=True)
        (folder / "index.html").write_text(str(number))
        return stage.spawn(f"web{number}", [sys.executable, "-m", "http.server", "--bind", f"{NET}.{number}", "--directory", folder, "8000"])

    def ask() -> str:
        try:
            with DIRECT.open(f"http://{NET}.1:8080/", timeout=60) as answer:
                return answer.read().decode()
        except OSError:
            return "nobody"

    def expect_servers(**shares: int) -> None:
        within("the list is written", lambda: upstreams.exists() and upstreams.read_text().count("server ") == len(shares))
        within(f"HAProxy asks {shares}", lambda: Counter(f"web{ask()}" for _ in range(sum(shares.values()))) == shares)

    upstreams, pid_file = stage.work / "upstreams.cfg", stage.work / "haproxy.pid"
    a = Agent(stage, "a", 1, "--event-handler", f"service:web={EXAMPLE}/write-upstreams {upstreams} {pid_file}").start()
    b, regulars = Agent(stage, "b", 2, "--join", a.ip).start(), [serve(2), serve(3)]
    serve(4)
    b.register(*({"name": "web", "id": f"#{number}'", "address": f"{NET}.{number}", "port": 8000, **more,
                  "check": {"tcp": f"{NET}.{number}:8000", "interval": "100ms"}}
                 for number, more in ((2, {"weights": {"passing": 3}}), (3, {}), (4, {"standby": True}))))
    within("both servers are listed", lambda: upstreams.exists() and upstreams.read_text().count("server ") == 2)
    haproxy = stage.spawn("haproxy", ["env", f"WEB={NET}.1:8080", "haproxy", "-W", "-db", "-p", pid_file, "-f", EXAMPLE / "frontend.cfg", "-f", upstreams])
    stage.callback(haproxy.wait)
    stage.callback(haproxy.terminate)
    expect_servers(web2=6, web3=2)

    regulars[0].kill()
    expect_servers(web3=4)
    regulars[1].kill()
    expect_servers(web4=4)
    serve(2)
    serve(3)
    expect_servers(web2=6, web3=2)


RELOADING = """
import pathlib, signal, sys, time
pathlib.Path("/proc/self/comm").write_text("haproxy")
signal.signal(signal.SIGUSR2, signal.SIG_IGN)
print(flush=True)
sys.stdin.read()
signal.signal(signal.SIGUSR2, lambda *_: sys.exit(0))
while True:
    time.sleep(0.1)
"""


def the_handler_waits_for_the_end_of_a_reload(stage: Stage) -> None:
    """At first the pid file is empty and the stand-in ignores the signal, as during a reload of HAProxy."""
    upstreams, pid_file = stage.work / "upstreams.cfg", stage.work / "haproxy.pid"
    proxy = stage.spawn("proxy", [sys.executable, "-c", RELOADING], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    proxy.stdout.readline()
    pid_file.touch()

    a = Agent(stage, "a", 1, "--event-handler", f"service:web={EXAMPLE}/write-upstreams {upstreams} {pid_file}").start()
    within("the list is written", upstreams.exists)
    within("the handler waits", lambda: "slow, execution" in a.log.read_text())
    pid_file.write_text(str(proxy.pid))
    a.run("info")
    proxy.stdin.close()
    within("the signal arrives", lambda: proxy.poll() == 0)


def the_handler_spares_a_process_that_has_the_id_of_a_former_haproxy(stage: Stage) -> None:
    script = "import signal, sys; signal.signal(signal.SIGUSR2, lambda *_: sys.exit(1)); print(flush=True); sys.stdin.read()"
    other = stage.spawn("other", [sys.executable, "-c", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    other.stdout.readline()
    (stage.work / "haproxy.pid").write_text(str(other.pid))

    said = subprocess.check_output([EXAMPLE / "write-upstreams", "upstreams.cfg", "haproxy.pid"], cwd=stage.work, text=True,
                                   input='{"service": "web", "services": []}')
    other.stdin.close()
    assert other.wait() == 0 and "does not run" in said


def the_handler_repeats_a_reload_that_has_failed(stage: Stage) -> None:
    def write_upstreams() -> int:
        words = [EXAMPLE / "write-upstreams", "upstreams.cfg", "haproxy.pid"]
        return call(words, cwd=stage.work, input='{"service": "web", "services": []}').returncode

    proxy = stage.spawn("proxy", [sys.executable, "-c", RELOADING], stdin=subprocess.DEVNULL)
    pid_file = stage.work / "haproxy.pid"
    pid_file.write_text("unreadable")
    assert [write_upstreams(), write_upstreams()] == [1, 1]

    within("the stand-in has its name", lambda: Path(f"/proc/{proxy.pid}/comm").read_text() == "haproxy\n")
    pid_file.write_text(str(proxy.pid))
    assert write_upstreams() == 0
    within("the signal arrives", lambda: proxy.poll() == 0)

    pid_file.write_text("unreadable")
    assert write_upstreams() == 0, "it reloads although nothing has changed"


if not shutil.which("haproxy"):
    print("skipped: haproxy is not installed")
    sys.exit(77)
play([haproxy_follows_the_handler_through_a_failure_and_a_recovery, the_handler_waits_for_the_end_of_a_reload,
      the_handler_spares_a_process_that_has_the_id_of_a_former_haproxy, the_handler_repeats_a_reload_that_has_failed])
