#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Runs a command, and fails if any of its processes has a sanitizer's report: sanitized.sh COMMAND…
# A test alone would miss the report of an agent that it kills anyway, or of a command that it expects to fail.
set -u
reports=$(mktemp -d)
trap 'rm -rf "$reports"' EXIT
chmod 1777 "$reports" # some tests run agents as another user

# AddressSanitizer also reads LSAN_OPTIONS, which tests do not replace. UBSan writes no file beside it, so it aborts, and ASan reports that.
export LSAN_OPTIONS="log_path=$reports/report:handle_abort=1"
export UBSAN_OPTIONS="log_path=$reports/report:halt_on_error=1:abort_on_error=1"
"$@"
result=$?
for report in "$reports"/*; do
    if grep -s -A 40 'ERROR: [A-Za-z]*Sanitizer' "$report"; then
        result=1
    fi
done
exit "$result"
