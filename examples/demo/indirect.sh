# SPDX-License-Identifier: MIT
#
# SWIM's indirect ping: the link between two agents is cut, and relays keep both alive.
# shellcheck shell=sh disable=SC2154,SC2034 # variables of lib.sh

names='n1 n2 n3 n4 n5'
flags='--set probe_interval_ms=600 --set probe_timeout_ms=250 --set suspicion_mult=10' # quick probes, but time to refute on a busy machine

# The conclusion ends at the first empty line. On a busy machine it may also mention stalls.
why_blames_the_link() { # FLAG…
    show n1 why "$@" n2 >"$dir/why" || fail 'n1 does not answer'
    sed '/^$/q' "$dir/why" | grep -q 'n2 .* only through relays'
}

is_direct_again() {
    ! why_blames_the_link --local
}

title 'Five agents start and meet'
start_switch
start_all
show n1 members

title 'The link between n1 and n2 is cut. The pings of n1 get no answer, so it asks others to ping n2'
cut_links 1 2
wait_for 90 'an indirect ping' why_blames_the_link
cat "$dir/why"

title 'n2 stays a member. Without indirect pings, n1 would have suspected it'
show n1 members
! grep -q '"member-failed"' "$dir"/*.events || fail 'a member was declared failed'

stay_if_asked 'why n2'

title 'The link is back'
mend_links
wait_for 90 'a direct answer' is_direct_again
cat "$dir/why"
all_well
