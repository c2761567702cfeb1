#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Installs a build below a folder: install.sh BUILD FOLDER. It keeps Meson's list of the files that the user has installed.
# Every `meson install` replaces that list, and `ninja uninstall` removes only what it names.
set -eu
list=$1/meson-logs/install-log.txt
exec 9>"$list.lock" # tests run side by side
flock 9
[ ! -e "$list" ] || [ -e "$list.kept" ] || mv "$list" "$list.kept"
trap 'rm -f "$list"; [ ! -e "$list.kept" ] || mv "$list.kept" "$list"' EXIT
trap 'exit 1' HUP INT TERM
DESTDIR=$2 meson install -C "$1" --no-rebuild --quiet
