#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Writes keeper.sh as a C file on stdout: embed.sh FILE
echo 'const char keeper_script[] = {'
od -An -v -tu1 "$1" | sed 's/[0-9][0-9]*/&,/g'
echo '0};'
