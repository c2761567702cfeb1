# SPDX-License-Identifier: MIT
#
# SWIM's main path: a host falls silent. Its ping gets no ack and the relays send nacks. The others suspect it, and then declare it failed.
# shellcheck shell=sh disable=SC2154,SC2034 # variables of lib.sh

names='n1 n2 n3 n4 n5'
flags=''

logged() { # EVENT: by one of the agents that stay connected
    grep -q "\"event\":\"$1\".*\"name\":\"n5\"" "$dir"/n[1-4].events
}

all_others_see_it_failed() {
    for name in n1 n2 n3 n4; do
        on "$name" members --status failed | grep -q '^n5 ' || return 1
    done
}

title 'Five agents start and meet. Each pings one member a second'
start_switch
start_all
show n1 members

title 'The host of n5 falls silent: nothing answers, and nothing refuses a connection'
cut_links 5 '1 2 3 4'
silent_since=$(now_ms)

title 'A ping gets no ack. Its sender asks relays to ping n5. They get no ack either, and say so with a nack. n5 becomes a suspect'
wait_for 90 'a suspicion' logged member-suspect
echo "The first agent suspects n5 after $(($(now_ms) - silent_since)) ms."

title 'n5 could refute that with a higher incarnation, but it hears nothing. The suspicion runs out, and the verdict spreads'
wait_for 90 'the verdict' all_others_see_it_failed
echo "All four have declared n5 failed after $(($(now_ms) - silent_since)) ms."
show n1 members
show n1 why n5
echo 'Each relay that "got no answer either" has sent a nack. That tells the suspecting agent that its own network works.'

stay_if_asked 'why n5'

title 'The host is back. n5 learns of the verdict, and refutes it with a higher incarnation'
mend_links
wait_for 90 'the return' all_see alive 5
show n1 why --local n5
all_well
