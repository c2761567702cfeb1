#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Prints the names of five planted bugs, the same for the same word: sample.sh WORD
while read -r bug _; do
    echo "$(echo "$1 $bug" | sha256sum) $bug"
done <"$(dirname -- "$0")/caught.txt" | LC_ALL=C sort | awk 'NR <= 5 { print $NF }'
