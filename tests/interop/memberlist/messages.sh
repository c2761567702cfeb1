#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Our library and HashiCorp's memberlist exchange messages, with and without a key: messages.sh MEMBER, where MEMBER is member.c as built.
# Both kinds of message arrive unchanged in both directions. A bystander on each library gets none of them. Broadcasts reach
# everybody. All this holds with hearsay's extensions, and when the library imitates memberlist.
# shellcheck source=tests/lib/stage.sh
. "$(dirname "$0")/../../lib/stage.sh"
ours=$(realpath "$1") theirs=$work/member

export GOPATH=/usr/share/gocode GO111MODULE=off CGO_ENABLED=0
command -v go >/dev/null || skip 'golang-go is not installed'
[ -d "$GOPATH/src/github.com/hashicorp/memberlist" ] || skip 'golang-github-hashicorp-memberlist-dev is not installed'
act 'the Go member compiles' go build -o "$theirs" "$(dirname "$0")/member.go"
cd "$work" || exit 1

# memberlist compresses what it sends. That makes random bytes longer, and zeros a thousand times shorter.
printf x >byte
seq 200 >text
head -c 1200 /dev/urandom >datagram
head -c 5M /dev/urandom >large
head -c 16M /dev/zero >largest

# start_member PROGRAM NAME: it joins all earlier members, so that nobody depends on gossip to know it.
start_member() {
    number=$((number + 1))
    mkfifo "$2.in"
    # shellcheck disable=SC2086 # a list of addresses
    "$1" "$2" "$net.$number" "$key" $peers <>"$2.in" >"$2.log" 2>&1 &
    within "$2 listens" has_line "$2.log" '^listening$'
    for other in $members; do
        within "$2 knows $other" has_line "$2.log" "^joined $other\$"
        within "$other knows $2" has_line "$other.log" "^joined $2\$"
    done
    members="$members $2" peers="$peers $net.$number"
}

has_lines() { # MEMBER PATTERN COUNT
    [ "$(grep -c "$2" "$1.log")" -eq "$3" ]
}

has_news() { # MEMBER
    for message in "$1".[0-9]*; do
        ! cmp -s news "$message" || return 0
    done
    return 1
}

# send FROM TO KIND FILE
send() {
    next=$(($(grep -c '^received' "$2.log") + 1))
    echo "$3 $2 $4" 1<>"$1.in" # does not block if the member has ended
    within "$2 gets '$4' from $1 ($3)" has_line "$2.log" "^received $next\$"
    act "$2 gets '$4' from $1 unchanged ($3)" cmp "$4" "$2.$next"
}

number=0
for variant in protocol protocol-keyed imitation imitation-keyed; do
    c=c-$variant go=go-$variant key='' members='' peers=''
    case $variant in *-keyed) key=0123456789abcdef0123456789abcdef ;; esac
    start_member "$ours" "$c"
    start_member "$theirs" "$go"
    start_member "$ours" "$c-bystander"
    start_member "$theirs" "$go-bystander"

    for file in byte text datagram; do
        send "$c" "$go" best-effort $file
        send "$go" "$c" best-effort $file
    done
    sent=0
    for file in byte text large largest; do
        send "$c" "$go" reliable $file
        sent=$((sent + 1))
        within "$c learns that $go has read '$file', without a confirmation" has_lines "$c" "^done $go is_ok=0 contacted=1\$" $sent
        send "$go" "$c" reliable $file
    done

    # The bystanders can receive, and this is their first message.
    send "$go" "$c-bystander" reliable text
    send "$c" "$go-bystander" reliable text
    for member in "$c" "$go"; do
        has_lines "$member" '^received' 7 || fail "$member has got a message twice, or one for another member"
        has_lines "$member-bystander" '^received' 1 || fail "$member-bystander has got a message for another member"
    done

    for sender in "$c" "$go"; do
        echo "news of $sender" >news
        echo 'broadcast all news' 1<>"$sender.in"
        for member in $members; do
            [ "$member" = "$sender" ] || within "$member gets the broadcast of $sender" has_news "$member"
        done
    done
done
