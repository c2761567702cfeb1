#!/bin/sh
# SPDX-License-Identifier: MIT
#
# What scripts and deployments of Serf rely on: its signals, its keys, and how it writes the keyring and the tags.
HEARSAY=$1
AGENT="$HEARSAY agent"
# shellcheck source=tests/lib/stage.sh
. "$(dirname "$0")/../../lib/stage.sh"

on() {
    command=$1
    shift
    "$HEARSAY" "$command" -rpc-addr "$net.1:7373" "$@" >"$work/out" 2>&1
}

begin() {
    start a 1 -keyring-file "$work/etc/keyring" -tags-file "$work/etc/tags" -config-file "$work/config"
    within "the agent answers" on members
}

# saves WHERE: the files in the folder "volume" get a new key and a shorter list of tags
saves() {
    key=$("$HEARSAY" keygen)
    on keys -install "$key" || fail "$1: a key is installed"
    grep -qF "$key" "$work/volume/keyring" || fail "$1: the keyring is saved"
    on tags -set long=0123456789 || fail "$1: a tag is set"
    has_line "$work/volume/tags" long || fail "$1: the tag is saved"
    on tags -delete long || fail "$1: a tag is deleted"
    [ "$(cat "$work/volume/tags")" = '{}' ] || fail "$1: nothing of the old content stays"
    [ "$(stat -c %a "$work/volume/keyring" "$work/volume/tags" | xargs)" = '640 644' ] || fail "$1: the modes stay"
}

mkdir "$work/etc" "$work/volume"
echo '{"MsgpackUseNewTimeFormat": true, "retry_max_attempts": -1, "protocol": -1}' >"$work/config"
echo "[\"$("$HEARSAY" keygen)\"]" >"$work/volume/keyring"
echo null >"$work/volume/tags"
chmod 640 "$work/volume/keyring"
chmod 644 "$work/volume/tags"

ln -s ../volume/keyring ../volume/tags "$work/etc"
begin
saves "symbolic links"
rm "$work/etc/keyring" "$work/etc/tags"
ln "$work/volume/keyring" "$work/volume/tags" "$work/etc"
saves "hard links"

for signal in USR2 ALRM PIPE XCPU XFSZ VTALRM PROF IO PWR RTMAX USR1; do
    kill -s $signal "$pid"
done
within "SIGUSR1 prints metrics" has_line "$work/a.log" "^\[.*\]\[C\] 'serf-agent.agent.ipc.command': Count: 1 Sum: [1-9]"
on members || fail "the agent survives these signals"
kill "$pid"
exits "$pid" 0

# Root may write to any folder, unless it gives that right up.
rm "$work/etc/keyring" "$work/etc/tags"
ln -s ../volume/keyring ../volume/tags "$work/etc"
printf 'half a line' >"$work/volume/snapshot"
echo "{\"snapshot_path\": \"$work/volume/snapshot\"}" >"$work/config"
chmod 555 "$work/volume"
[ "$(id -u)" != 0 ] || AGENT="setpriv --bounding-set -dac_override $AGENT"
begin
saves "a folder that cannot be written"
within "the snapshot is written anew" has_line "$work/volume/snapshot" "^alive: a "
chmod 755 "$work/volume"
