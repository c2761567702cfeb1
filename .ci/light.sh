#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Checks what ./dev test installs on a new Debian: light.sh before, and later light.sh after.
# It may add 150 packages and 650 MB, half of which is Clang. It may add no SSH server, and no service that starts at boot.
set -eu
{
    dpkg-query -W -f 'package ${Package} ${Installed-Size}\n'
    # The scripts of rcS.d run once, and start no daemon.
    find /etc -type l \( -path '/etc/systemd/system/*' -o -path '/etc/rc[2-5].d/S*' \) -printf 'service %p\n'
} >"/tmp/light.$1"
[ "$1" = after ] || exit 0
awk 'NR == FNR { was_there[$2]; next }
    $2 in was_there { next }
    $1 == "package" { packages++; megabytes += $3 * 1024 / 1e6 }
    $1 == "service" || $2 == "openssh-server" { print "light: unwanted " $1 " " $2; unwanted++ }
    END {
        printf "light: %d new packages (at most 150), %d MB (at most 650)\n", packages, megabytes
        exit (unwanted || packages > 150 || megabytes > 650)
    }' /tmp/light.before /tmp/light.after
