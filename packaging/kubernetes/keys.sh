#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Prints the keys that the chart accepts under `config`, from the tables of the manual: keys.sh >chart/config-keys.yaml
set -eu
doc=$(dirname "$0")/../../doc
cat <<'END'
# SPDX-License-Identifier: MIT
#
# The keys of the agent's configuration with their types, and the ranges of its numbers. packaging/kubernetes/keys.sh writes this file.
END
awk -F ' [|] ' '
    /^<!-- (keys|numbers) / { split($0, words, " "); table = words[2] }
    /^<!-- end -->$/ { table = "" }
    table == "" || !/^[|] `/ { next }
    { gsub(/[`\\]/, ""); name = substr($1, 3) }
    table == "keys" {
        type = $0
        sub(/^[|][^|]*[|][^|]*[|] /, "", type)
        sub(/ [|].*/, "", type)
        keys = keys "  " name ": \"" type "\"\n"
    }
    table == "numbers" { sub(/ to /, ", ", $3); numbers = numbers "  " name ": [" $3 "]\n" }
    END { printf "keys:\n%snumbers:\n%s", keys, numbers }
' "$doc/configuration.md" "$doc"/reference/*.md
