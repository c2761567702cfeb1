#!/bin/sh
# SPDX-License-Identifier: MIT
#
# A compiler for the test of the packages. It takes each object file from the build in $HEARSAY_COMPILED instead of compiling it again.
# Sources that depend on the prefix or on the type of build are compiled, and everything is linked with the package's own flags.
object='' source='' previous=''
for argument; do
    case $previous in
    -o) object=$argument ;;
    -c) source=$argument ;;
    esac
    previous=$argument
done
if [ -n "${HEARSAY_COMPILED:-}" ] && [ -f "$source" ] && [ -f "$HEARSAY_COMPILED/$object" ] && ! grep -q 'HEARSAY_MODULES\|loop_guard' "$source"; then
    exec cp "$HEARSAY_COMPILED/$object" "$object"
fi
exec cc "$@"
