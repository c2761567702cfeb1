# SPDX-License-Identifier: MIT
"""Programs in C have joined, although one of their seeds is down. Each gets SIGTERM."""
import os
import subprocess
import time
from pathlib import Path

from scene import NET, STAGE, Agent, exit_code, expect, need, play, soon, timed

PROGRAMS = 12


def user():
    library = Path(os.environ["HEARSAY_LIBRARY"])
    uv = subprocess.check_output(["pkg-config", "--cflags", "--libs", "libuv"], text=True).split()
    subprocess.run(["cc", "-o", "seeker", Path(__file__).with_name("seeker.c"), "-I", os.environ["HEARSAY_HEADERS"], library,
                    f"-Wl,-rpath,{library.parent}", *uv], check=True)

    seed = Agent(1).start()
    programs = [STAGE.spawn(Path(f"p{n}.log"), ["./seeker", f"p{n}", f"{NET}.{n}", seed.ip, f"{NET}.99"]) for n in range(2, PROGRAMS + 2)]
    need("all have joined", lambda: len(seed.alive()) == PROGRAMS + 1)

    with timed("the stops"):
        for program in programs:
            time.sleep(0.13)  # each is at another point between two searches
            program.terminate()
        expect("exit codes", sorted({exit_code(program) for program in programs}, key=str), [0])
    expect("all have left", soon(lambda: len(seed.run("members", "--status", "left").splitlines()) == PROGRAMS, 10))


play(user)
