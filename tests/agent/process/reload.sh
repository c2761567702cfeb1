#!/bin/sh
# SPDX-License-Identifier: MIT
#
# hearsay reload and --auto-reload, with files that are replaced as the kubelet does it: settings, tokens, and the key of the cluster.
# shellcheck disable=SC2034,SC2154 # stage.sh's variables
AGENT="$1 agent"
HEARSAY=$1
# shellcheck source=tests/lib/stage.sh
. "$(dirname "$0")/../../lib/stage.sh"
. "$(dirname "$0")/../http_lib.sh"
need_http "$1"
umask 077

# publish NUMBER FILE CONTENT: the agent's folder is a link, which moves to a changed copy
publish() {
    copy=$(mktemp -d "$work/files.XXXXXX")
    [ ! -e "$work/$1" ] || cp "$work/$1"/* "$copy"
    echo "$3" >"$copy/$2"
    ln -s "$copy" "$work/link" && mv -T "$work/link" "$work/$1"
}
pod() { # NUMBER FLAGS...
    number=$1
    shift
    start "a$number" "$number" --config-dir "$work/$number" --encrypt "@$work/$number/key" --rpc-auth "@$work/$number/token" \
        --http-addr "$net.$number:7380" --http-token "@$work/$number/token" --data-dir "$work/data$number" \
        --retry-join "$net.1" --retry-interval 1s "$@"
}
at() { # NUMBER COMMAND ARGUMENTS...
    number=$1 command=$2
    shift 2
    "$HEARSAY" "$command" --rpc-addr "$net.$number" --rpc-auth "@$work/$number/token" "$@" >"$work/out" 2>&1
}
has_only() { # NUMBER KEY MEMBERS
    at "$1" keys list && [ "$(grep '\]$' "$work/out")" = "$2  [$3/$3]" ]
}
takes() { # NUMBER TOKEN
    curl -sf --noproxy '*' -o /dev/null --oauth2-bearer "$2" "http://$net.$1:7380/v1/members"
}

first=$("$HEARSAY" keygen) second=$("$HEARSAY" keygen) third=$("$HEARSAY" keygen)
for number in 1 2 3 4; do
    publish $number key "$first"
    publish $number token old
    publish $number a.json '{}'
done

# By command.
pod 4 --label apart
within 'a4 runs' at 4 info
publish 4 a.json '{"tags": {"role": "db"}, "dns_ttl": "7s"}'
{ at 4 reload && has_line "$work/out" 'old values of dns_ttl'; } || fail 'reload does not name what waits'
{ at 4 members && has_line "$work/out" role=db; } || fail 'reload returns before the tag is applied'
publish 4 a.json '{'
{ ! at 4 reload && has_line "$work/out" 'a\.json'; } || fail 'reload accepts a broken file'
publish 4 a.json '{}'
publish 4 key "$second"
{ at 4 reload && has_line "$work/out" 'old values of encrypt_key' && has_only 4 "$first" 1; } || fail 'only --auto-reload may rotate'
kill "$pid"
exits "$pid" 0

# By itself.
pod 1 --auto-reload
pod 2 --auto-reload
pod 3 --auto-reload
within 'they meet' has_only 1 "$first" 3
publish 1 token new
within 'HTTP takes the new token' takes 1 new
{ at 1 info && ! takes 1 old; } || fail 'RPC lacks the new token, or HTTP takes the old one'
publish 2 key "${second%????????}x"
within 'half a key is reported' has_line "$work/a2.log" 'problem config-invalid'
publish 2 key "$second"
within 'one file rotates all' has_only 1 "$second" 3
publish 1 key "$second"
publish 3 key "$second"
within 'a3 finds the work done' has_line "$work/a3.log" 'now the only one'
! grep -E 'problem (member-failed|restart-needed|key-not-rotated)|not saved' "$work"/a[123].log || fail 'a rotation raises an alarm'

# A pod is replaced and has the new key before the others.
at 3 leave
exits "$pid" 0
publish 3 key "$third"
pod 3 --auto-reload
within 'a3 is refused' has_line "$work/a3.log" 'Join failed'
publish 1 key "$third"
publish 2 key "$third"
within 'a3 joins after the rotation' has_only 3 "$third" 3

# A member misses a rotation, and returns when it gets the file.
freeze "$pid"
within 'a3 fails' has_line "$work/a1.log" 'problem member-failed'
publish 1 key "$first"
publish 2 key "$first"
within 'the others rotate' has_only 1 "$first" 2
publish 3 key "$first"
thaw "$pid"
within 'a3 catches up' has_only 3 "$first" 3

[ -n "${HEARSAY_LONG:-}" ] || exit 0

# A full keyring stops the rotation, and the old key stays in use.
for _ in $(seq 15); do
    at 1 keys install "$("$HEARSAY" keygen)" || fail 'cannot fill the keyring'
done
spare=$("$HEARSAY" keygen)
publish 1 key "$spare"
within 'the refusal is reported' has_line "$work/a1.log" 'problem key-not-rotated: .*keyring is full'
at 1 keys rotate "$first" || fail 'cannot empty the keyring'
within 'the rotation goes on' has_only 2 "$spare" 3
within 'the problem ends' has_line "$work/a1.log" 'problem key-not-rotated is over'
