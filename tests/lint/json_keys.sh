#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The agent and the commands write JSON with src/common/rpc/json.h, so no string in them spells a JSON key.
# Help texts may show examples: their lines are indented by four blanks or contain an ellipsis.
# The HTTP module is a library of its own with a few constant answers.
set -eu
cd "$1"

if grep -rnE --include='*.[ch]' --exclude-dir=http '("|[{]|, ?|\\n ?|%s)\\"[A-Za-z0-9_%.*-]+\\":' src/agent src/cli | grep -vE ':[0-9]+: +"    |…'; then
    echo 'These strings contain a JSON key. Use a list of fields: see src/common/rpc/json.h.'
    exit 1
fi
