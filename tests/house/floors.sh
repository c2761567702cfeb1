#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Includes point down only: each folder may include what stands in its line, and itself. A folder of the product without a line fails.
set -eu
cd "$1"

rules() {
    cat <<'END'
src/base       base hearsay/types.h
src/wire       wire base hearsay/types.h
src/compare    compare wire base hearsay
src/sets       sets compare membership spread wire base hearsay
src/spread     spread wire base hearsay
src/membership membership spread wire base hearsay
src/serf       serf membership spread wire base hearsay
src/store      store membership spread wire base hearsay
src/replication replication compare store membership spread wire base hearsay
src/streams    streams serf membership spread wire base hearsay
src/detector   detector streams serf membership spread wire base hearsay
src/items      items membership spread wire base hearsay
src/abi        abi base hearsay
src/services   services abi wire base hearsay
src/problems   problems base hearsay
src/inspect    inspect abi wire base hearsay
src/node       node detector sets abi items serf inspect replication streams store membership spread wire base hearsay
include        hearsay uv.h features.h
driver         driver abi base/bytes.h base/cursor.h base/fetch.h hearsay uv.h system
sim            sim base hearsay system
input          input base hearsay system
rpc            rpc base wire/msgpack.h hearsay input driver/address.h system
dns            dns base hearsay system
agent          agent driver/input_limit.h driver/seek.h driver/dial.h driver/lookup.h rpc dns http/http.h base wire/msgpack.h hearsay uv.h input driver/address.h driver/expression.h driver/nettle_digest.h driver/text.h system
agent/base     agent/base driver/input_limit.h base hearsay uv.h input driver/address.h driver/expression.h driver/text.h system
agent/log      agent/log driver/dial.h driver/lookup.h agent/base rpc base hearsay uv.h input driver/address.h driver/expression.h driver/text.h system
agent/config   agent/config agent/log agent/base rpc base hearsay input driver/address.h driver/expression.h driver/nettle_digest.h driver/text.h system
agent/storage  agent/storage agent/config agent/log agent/base base hearsay uv.h input driver/address.h driver/expression.h driver/text.h system
agent/handlers agent/handlers agent/log agent/base base hearsay uv.h input driver/address.h driver/expression.h driver/text.h system
agent/items    agent/items agent/agent.h agent/handlers agent/config agent/log agent/base hearsay system
agent/services agent/services driver/dial.h agent/agent.h agent/handlers agent/config agent/log agent/base base hearsay uv.h input driver/address.h driver/expression.h driver/text.h system
agent/peers    agent/peers agent/agent.h agent/log agent/base rpc base wire/msgpack.h hearsay uv.h input driver/address.h driver/expression.h driver/text.h system
agent/dns      agent/dns agent/agent.h agent/log agent/base dns base hearsay uv.h input driver/address.h driver/expression.h driver/text.h system
agent/views    agent/views agent/agent.h agent/rpc/fields.h agent/rpc/kv_state.h agent/storage agent/peers agent/handlers agent/log agent/base rpc base wire/msgpack.h hearsay driver/address.h system
agent/rpc      agent/rpc agent/items agent/views agent/storage/store.h agent/agent.h agent/services agent/peers agent/handlers agent/config agent/log agent/base rpc base wire/msgpack.h hearsay uv.h input driver/address.h driver/expression.h driver/text.h system
agent/web      agent/web agent/views agent/agent.h agent/rpc agent/peers agent/dns agent/config agent/log agent/base http/http.h rpc base wire/msgpack.h hearsay uv.h input driver/address.h driver/expression.h driver/text.h system
http           http input/lines.h files_table.h hearsay uv.h system
cli            cli sim rpc base wire/msgpack.h agent/process.h agent/base/text.h agent/config/setup.h agent/preflight.h hearsay input driver/address.h driver/expression.h driver/names.h driver/text.h system
examples       examples hearsay uv.h system
END
}

# Folders with C code that must have a line: those of the core, those of the agent, and all others at the top. Tests may include anything.
folders() {
    find src agent -mindepth 2 -name '*.[ch]' | sed 's|^\([^/]*/[^/]*\)/.*|\1|'
    find . -mindepth 2 -name '*.[ch]' | sed -n 's|^\./\([^./][^/]*\)/.*|\1|p' | grep -vxE 'src|tests|fuzz|bench|build.*'
}

unchecked=$(folders | sort -u | while read -r folder; do
    rules | grep -q "^$folder " || echo "$folder has no line in tests/house/floors.sh: say what it may include"
done)
[ -z "$unchecked" ] || {
    echo "$unchecked"
    exit 1
}

twice=$({
    find src -name '*.[ch]' | sed 's|.*/||'
    grep -rhoE '^(struct|enum|union) [a-z_0-9]+ \{' src
} | sort | uniq -d)
[ -z "$twice" ] || {
    echo "names of files and types must be unique in src/: $twice"
    exit 1
}

# The core may ask the C library for this and nothing else.
core_headers='stdbool.h stddef.h stdint.h string.h math.h'

rules | while read -r folder allowed; do
    [ -d "$folder" ] || continue
    grep -rHo --include='*.[ch]' '^[[:space:]]*#[[:space:]]*include[[:space:]]*[<"][^>"]*' "$folder" | sed 's/:[^<"]*/ /' |
        while read -r file include; do
            path=${include#?}
            for allowance in $allowed; do
                case $path in
                "$allowance" | "$allowance"/*) continue 2 ;;
                esac
                case $allowance in
                system) case $include in '<'*) case $path in uv.h | hearsay/*) ;; *) continue 2 ;; esac ;; esac ;;
                esac
            done
            case " $core_headers " in *" $path "*) continue ;; esac
            case "$file $path" in
            'src/base/memory.c stdlib.h' | 'src/abi/released.c stdatomic.h') continue ;;
            esac
            case "$folder $include" in # headers of the same folder without its name
            'driver "'* | 'sim "'* | 'http "'* | 'examples "'*) [ -e "${file%/*}/$path" ] && continue ;;
            esac
            echo "$file includes $path: $folder may include only: $allowed"
        done
done >"${TMPDIR:-/tmp}/floors.$$"

if [ -s "${TMPDIR:-/tmp}/floors.$$" ]; then
    cat "${TMPDIR:-/tmp}/floors.$$"
    rm "${TMPDIR:-/tmp}/floors.$$"
    exit 1
fi
rm "${TMPDIR:-/tmp}/floors.$$"
