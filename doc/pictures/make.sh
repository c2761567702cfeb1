#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Makes the pictures of the README and the manual again: make.sh PROGRAM [race|plots|page]…. `./dev pictures` calls it.
set -eu
program=$(realpath "$1")
shift
cd "$(dirname "$0")/.."

[ $# -gt 0 ] || set -- race plots page
for picture; do
    case $picture in
    race)
        svg=$(pictures/race.py "$program")
        printf '%s\n' "$svg" >race.svg
        ;;
    plots) sed -n 's/^hearsay \(sim spread .* --plot \(spread\|growth\)\.svg\)$/\1/p' ./*.md | xargs -L 1 "$program" >/dev/null ;;
    page) PYTHONPATH=../tests/lib HEARSAY_SHOTS=. pictures/page.py "$program" ;;
    *)
        echo "there is no picture '$picture': choose race, plots or page" >&2
        exit 2
        ;;
    esac
done
