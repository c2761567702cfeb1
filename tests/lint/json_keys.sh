#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The agent and the commands write JSON with src/common/rpc/json.h, so no string in them spells a JSON key, and they build no jansson
# tree in order to print it.
# Help texts may show examples: their lines are indented by four blanks or contain an ellipsis.
set -eu
cd "$1"

if grep -rnE --include='*.[ch]' '("|[{]|, ?|\\n ?|%s)\\"[A-Za-z0-9_%.*-]+\\":' src/agent src/cli | grep -vE ':[0-9]+: +"    |…'; then
    echo 'These strings contain a JSON key. Use a list of fields: see src/common/rpc/json.h.'
    exit 1
fi

if grep -rnE --include='*.[ch]' '\<json_v?pack' src/agent src/cli src/common; then
    echo 'These lines build a jansson tree. Use a list of fields: see src/common/rpc/json.h.'
    exit 1
fi

# Only these files may print a tree. Each passes on what it has parsed.
exceptions() {
    cat <<END
src/agent/config/config_json.c      a service definition from the configuration
src/agent/services/own.c            a service definition from a client
src/agent/services/registry_file.c  the other hosts of each service, which it has read from the same file
src/agent/web/timeline_earlier.c    events from another agent
src/cli/doctor/doctor.c             the incidents, with their remedies in another product's words
src/cli/status/info.c                      the agent's figures, whatever their names
src/cli/kv/facts.c                  the agent's answers about the store, whatever their keys
src/cli/status/overview.c                  the agent's lists of problems and of silent members
src/cli/base/plain.c                     defines plain_put_json
src/cli/service/service_list.c      the agent's lists of services and checks
src/cli/service/service_register.c  service definitions from a file
src/cli/status/status.c                    three answers of the agent, merged
src/cli/why/why.c                   the incidents that the agent has found
END
}

differing=$({
    grep -rlE --include='*.c' '\<(json_dump[a-z_]*|plain_put_json)\(' src/agent src/cli src/common
    exceptions | cut -d ' ' -f 1
} | sort | uniq -u)
if [ -n "$differing" ]; then
    echo "$differing"
    echo 'These files print a jansson tree, or are listed as exceptions and print none. Use a list of fields: see src/common/rpc/json.h.'
    exit 1
fi
