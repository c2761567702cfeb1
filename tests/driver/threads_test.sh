#!/bin/sh
# SPDX-License-Identifier: MIT
#
# ThreadSanitizer reports nothing in a user's test that links the ordinary library. Arguments: the shared library, the folder of headers.
set -eu
library=$(realpath "$1")
work=$(mktemp -d -p /dev/shm) # syncs are quick there, so the threads meet often
trap 'rm -rf "$work"' EXIT

# shellcheck disable=SC2046 # a list of flags
cc -g -fsanitize=thread -I"$2" "$(dirname "$0")/threads.c" "$library" $(pkg-config --cflags --libs libuv) -o "$work/threads"

# Older versions of the sanitizer cannot run with a recent kernel's random addresses.
setarch -R true || { echo 'skipped: needs to turn off the randomisation of addresses' && exit 77; }
cd "$work"
LD_LIBRARY_PATH=${library%/*}${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH} setarch -R ./threads
