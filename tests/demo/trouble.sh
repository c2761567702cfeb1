#!/bin/sh
# SPDX-License-Identifier: MIT
#
# A demo that cannot go on says why, and does not wait for its deadline: trouble.sh PROGRAM. The tour also works where the kernel refuses
# all socket options of its switch, and its agents stay if they are asked to.
program=$(realpath "$1") demo=$(dirname "$0")/../../examples/demo.sh
# shellcheck source=tests/lib/stage.sh
. "$(dirname "$0")/../lib/stage.sh"
strace -o /dev/null true || skip 'strace is missing, or may not trace'
mkdir -p "$work/build/examples/demo" "$work/tmp"

# Without the filter, strace stops a process at every system call, and on a busy machine an agent then needs seconds for an answer.
# Each process gets a file of its own, since strace writes the line of a call in two parts, and another process could come between them.
trace="strace -D -ff --seccomp-bpf -o '$work/trace'"

# Gives the demo a version of this program in which a system call fails.
refuse() { # FILE CALL ERROR
    rm -f "$work/build/$1"
    printf '#!/bin/sh\nexec %s -e trace=%s -e inject=%s:error=%s "%s" "$@"\n' "$trace" "$2" "$2" "$3" "${program%/*}/$1" >"$work/build/$1"
    chmod +x "$work/build/$1"
}

run_tour() { # [FLAG]
    TMPDIR=$work/tmp "$demo" "$work/build/hearsay" "$@" >"$work/demo.log" 2>&1
}

gives_up() { # PROCESS
    ! run_tour || fail "the demo succeeds without $1"
    act "the demo names $1" has_line "$work/demo.log" "^demo: the process '$1' has ended"
    act 'the demo gives the cause' has_line "$work/demo.log" 'in use'
    [ -z "$(ls "$work/tmp")" ] || fail 'the demo leaves files behind'
}

ln -s "${program%/*}/examples/demo/demo_switch" "$work/build/examples/demo"
refuse hearsay bind EADDRINUSE
gives_up 'n[1-5]'

ln -sf "$program" "$work/build/hearsay"
refuse examples/demo/demo_switch listen EADDRINUSE
gives_up switch

# Agents that stay are nobody's children, so strace reports how they end.
rm "$work/build/hearsay"
cat >"$work/build/hearsay" <<END
#!/bin/sh
[ "\$1" = agent ] || exec "$program" "\$@"
exec $trace -e trace=bind "$program" "\$@"
END
chmod +x "$work/build/hearsay"

refuse examples/demo/demo_switch setsockopt EPERM
run_tour --stay || fail 'the tour fails without socket options'
eval "$(grep '^  export ' "$work/demo.log")"
alive=$("$program" members --status alive | wc -l)
stayers=$(cat "$work"/tmp/*/*.pid) || fail 'the demo has left no pid files'
act 'the printed command stops the agents' sh -c "$(grep '^  kill ' "$work/demo.log")"

act 'an option was refused' grep -q 'EPERM.*INJECTED' "$work"/trace.*
[ "$alive" = 5 ] || fail "$alive of 5 agents have stayed"
within 'the agents stop' not "$program" members
for stayer in $stayers; do
    within "process $stayer has ended" has_line "$work/trace.$stayer" '[+]{3} (exited|killed) '
done
act 'none has crashed' not grep -Eq 'killed by SIG(ILL|TRAP|ABRT|BUS|FPE|SEGV)' "$work"/trace.*
