#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The files that we ship work with the defaults of Prometheus and systemd, and with the SQLite of RHEL 9: defaults.sh SOURCE
. "$(dirname "$0")/../lib/stage.sh"
source=$1

# A rate needs two samples, and Prometheus scrapes once a minute.
grep -E '\[([0-9]+s|[12]m)\]' "$source/packaging/grafana/hearsay.json" "$source/packaging/prometheus/alerts.yml" && fail 'a range is too short'

# By default, systemd stops a service when the kernel kills any of its processes.
has_line "$source/packaging/hearsay.service.in" '^OOMPolicy=continue$' || fail 'a script that runs out of memory would stop the service'

printf 'Name: SQLite\nDescription: an old version\nVersion: 3.34.1\nLibs: -lsqlite3\n' >"$work/sqlite3.pc"
act 'the build accepts SQLite 3.34' env PKG_CONFIG_PATH="$work" meson setup "$work/build" "$source"
has_line "$work/act" 'sqlite3 found: YES 3.34.1' || fail 'the build has found another SQLite'
