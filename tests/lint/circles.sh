#!/bin/sh
# SPDX-License-Identifier: MIT
#
# No files of an archive call each other in a circle: circles.sh ARCHIVE. tsort names the files of each circle that it finds.
set -eu

calls=$(nm -A -P "$1" | sed 's|^[^ ]*/||' | awk '
    $3 == "U" { uses[$1 " " $2] }
    $3 ~ /^[TDRB]$/ { home[$2] = $1 }
    END { for (use in uses) { split(use, part, " "); if (part[2] in home) print part[1], home[part[2]] } }')
[ -n "$calls" ] || {
    echo "no calls were found in $1"
    exit 1
}
echo "$calls" | sort -u | tsort >/dev/null
