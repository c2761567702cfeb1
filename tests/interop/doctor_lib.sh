# SPDX-License-Identifier: MIT
#
# For tests of hearsay doctor: a finding is expected by its kind, as programs read it, and by its sentence, as people do. tests/lint/findings.sh wants
# each kind of the source to be expected by such a line.

: >"$work/out"

# says CODE PATTERN ARGUMENTS…
says() {
    code=$1 pattern=$2
    shift 2
    "$HEARSAY" doctor --all --timeout 1000 "$@" >"$work/out" 2>&1
    got=$?
    unwrap
    [ $got -eq "$code" ] && grep -Eq -- "$pattern" "$work/out"
}

# expect: the same with patience: a machine without CPU to spare loses pings, too
expect() {
    within "exit code $1 and '$2' for: doctor ${3:-} ${4:-} ${5:-}" says "$@"
}

# shows KIND PATTERN ARGUMENTS…: the JSON has a finding of this kind, whose severity and sentence match
shows() {
    kind=$1 pattern=$2
    shift 2
    "$HEARSAY" doctor --timeout 1000 --format json "$@" >"$work/json" 2>&1
    awk -v kind="$kind" '{ split($0, word, "\"") }
        word[2] == "severity" { severity = word[4] }
        word[2] == "kind" { is_it = word[4] == kind }
        word[2] == "finding" && is_it { sub(/^[^:]*: "/, ""); sub(/",$/, ""); print severity "  " $0 }' "$work/json" | grep -Eq -- "$pattern"
}

# finds KIND PATTERN ARGUMENTS…: sooner or later, for people and for programs. What passes by itself is asked for with shows, within a loop that
# brings it back.
finds() {
    kind=$1 pattern=$2
    shift 2
    within "$kind: $pattern" says 1 "$pattern" "$@"
    within "$kind in JSON" shows "$kind" "$pattern" "$@"
}

# notes: the same of what is worth a word but is no trouble
notes() {
    kind=$1 pattern=$2
    shift 2
    within "$kind: $pattern" says 0 "$pattern" "$@"
    within "$kind in JSON" shows "$kind" "$pattern" "$@"
}
