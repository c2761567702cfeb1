#!/bin/sh
# SPDX-License-Identifier: MIT
#
# A compiler that copies the product's object files from the up-to-date build in $HEARSAY_UNCHANGED, if that is set. The preprocessor still
# runs, so that Ninja learns which files to compile after a bug is planted in a header.
object='' previous=''
for argument; do
    [ "$previous" != -o ] || object=$argument
    previous=$argument
done

case $object in
src/*.o)
    if [ -n "${HEARSAY_UNCHANGED:-}" ] && [ -f "$HEARSAY_UNCHANGED/$object" ]; then
        cc "$@" -E && exec cp "$HEARSAY_UNCHANGED/$object" "$object"
    fi
    ;;
esac
exec cc "$@"
