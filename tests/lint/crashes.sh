#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Both harnesses fail a test that ignores a crash, and show the log of the process. A kill is no crash.
# Runs without: iproute2 serf
. "$(dirname "$0")/../lib/stage.sh"
export PYTHONPATH="${0%/*}/../lib" VICTIM="$work/victim"
printf '#!/bin/sh\nulimit -c 0; echo last words >&2; kill -$SIGNAL $$\n' >"$VICTIM"
chmod +x "$VICTIM"

in_shell() {
    sh -c '. "$PYTHONPATH/stage.sh"; eval "$1"; true' sh "$1"
}

in_python() {
    python3 -B -c "from stage import *; victim = [os.environ['VICTIM']]; perform(lambda stage: $1, Stage())"
}

notices() { # TEXT COMMAND…
    text=$1
    shift
    export SIGNAL=KILL
    act "a kill fails: $*" "$@"

    SIGNAL=ILL
    ! "$@" >"$work/out" 2>&1 || fail "a crash passes: $*"
    has_line "$work/out" 'crashed with SIGILL' && has_line "$work/out" "$text" || fail "the report lacks the crash or '$text': $*"
}

notices 'last words' in_shell 'spawn a "$VICTIM"; wait $pid'
notices 'last words' in_shell 'spawn a "$VICTIM"; within end not kill -0 $pid'
notices process in_shell '"$VICTIM" & within end not kill -0 $!'
notices victim in_shell 'not "$VICTIM"'
notices 'last words' in_python 'stage.spawn("a", victim).wait()'
notices 'last words' in_python 'stage.spawn("a", ["sh", "-c", "$VICTIM; exit"]).wait()'
notices 'last words' in_python 'call(victim)'
