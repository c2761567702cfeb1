#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The agent and the commands write JSON with src/common/rpc/json.h, so no string in them spells a JSON key.
# Help texts may show examples: their lines are indented by four blanks or contain an ellipsis.
set -eu
cd "$1"

if grep -rnE --include='*.[ch]' '("|[{]|, ?|\\n ?|%s)\\"[A-Za-z0-9_%.*-]+\\":' src/agent src/cli | grep -vE ':[0-9]+: +"    |…'; then
    echo 'These strings contain a JSON key. Use a list of fields: see src/common/rpc/json.h.'
    exit 1
fi
