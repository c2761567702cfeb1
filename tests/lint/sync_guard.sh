#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Both harnesses end an agent that syncs a file on its loop, and the program leaves fsync and fdatasync alone: sync_guard.sh PROGRAM.
# Runs without: iproute2 serf
. "$(dirname "$0")/../lib/stage.sh"
need cc nm
export PYTHONPATH="${0%/*}/../lib" PROGRAM="$1" FAULT="$work/fault.so"

nm -D --defined-only "$PROGRAM" | grep -Ew 'fsync|fdatasync' && fail 'the program replaces a function that syncs'
nm "$PROGRAM" | grep -qw loop_guard_begin || skip 'only builds for developers have the check'

# With this library, the loop syncs whenever it accepts a client.
cat >"$work/fault.c" <<'END_OF_FILE'
#include <sys/syscall.h>
#include <unistd.h>

int accept4(int fd, void *address, void *size, int flags)
{
    SYNC(STDOUT_FILENO);
    return (int)syscall(SYS_accept4, fd, address, size, flags);
}
END_OF_FILE

in_shell() {
    LD_PRELOAD=$FAULT sh -c 'AGENT="$PROGRAM agent"; . "$0"; start a 1; started a; "$PROGRAM" info --rpc-addr "$net.1"
        within "it ends" not kill -0 $pid' "$PYTHONPATH/stage.sh"
}

in_python() {
    python3 -B -c 'from stage import *; perform(lambda stage: Agent(stage, "a", 1).start(LD_PRELOAD=os.environ["FAULT"]), Stage())' "$PROGRAM"
}

notices() { # FUNCTION HARNESS
    act 'the fault compiles' cc -shared -fPIC -DSYNC="$1" -o "$FAULT" "$work/fault.c"
    ! "$2" >"$work/out" 2>&1 || fail "$1 on the loop passes $2"
    has_line "$work/out" "^$1 was called on the agent's loop" && has_line "$work/out" 'crashed with SIGABRT' || fail "no report of $1 $2"
}

# shellcheck disable=SC3045 # all shells know -c
ulimit -c 0
notices fsync in_shell
notices fdatasync in_python
