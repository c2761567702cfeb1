# SPDX-License-Identifier: MIT
#
# `$faked FAKETIME=OFFSET COMMAND…` runs a command with a wrong wall clock. Source it after stage.sh; without libfaketime it skips the test.
# The library's own command fails if a killed process once had the same id.
for library in /usr/lib/*/faketime/libfaketimeMT.so.1; do
    [ -e "$library" ] || skip 'libfaketime is not installed'
done
# shellcheck disable=SC2034 # for the test
faked="env LD_PRELOAD=$library ASAN_OPTIONS=verify_asan_link_order=0 FAKETIME_DONT_FAKE_MONOTONIC=1 NO_FAKE_STAT=1"
