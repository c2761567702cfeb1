#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Runs a command with only the capabilities that `docker run` grants: unprivileged.sh COMMAND…
exec setpriv --bounding-set=-all,+chown,+dac_override,+fowner,+fsetid,+kill,+setgid,+setuid,+setpcap,+net_bind_service,+net_raw,+sys_chroot,+mknod,+audit_write,+setfcap \
    --inh-caps=-all "$@"
