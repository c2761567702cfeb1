#!/bin/sh
# SPDX-License-Identifier: MIT
#
# A reload succeeds, but keeps the old token of a credential that the administrator has loaded under a name of their own. `renew` of
# packaging/service.sh.in knows only the package's names, and the agent reads any other credential in systemd's directory. systemd 252 fills
# that directory again for each command of the unit, but 257 does so only at the start. A restart helps, and so does the package's name.
#
#     tests/limits/own_credential.sh build
. "$(dirname "$0")/../driver/container.sh"

container_open
"$(dirname "$0")/../lib/install.sh" "$1" "$root" || fail 'meson install'
mkdir -p "$root/etc/systemd/system/hearsay.service.d"
printf '%s\n' '[Service]' LoadCredential=mine:/etc/mine.token Environment=HEARSAY_RPC_AUTH=@%d/mine \
    >"$root/etc/systemd/system/hearsay.service.d/token.conf"
container_boot

write_token() { # TOKEN
    echo "$1" | inside install -m 600 /dev/stdin /etc/mine.token
}
accepts() { # TOKEN
    inside hearsay members --rpc-auth "$1" >"$work/out" 2>&1
}

write_token first
act 'it starts' inside systemctl start hearsay

write_token second
act 'the reload succeeds' inside systemctl reload hearsay
if [ "$(systemctl --version | awk '{ print $2; exit }')" -ge 257 ]; then
    accepts first || fail 'the reload has ended the old token'
else
    accepts second || fail 'the reload has not taken the new token'
fi

act 'it restarts' inside systemctl restart hearsay
accepts second || fail 'the restart has not taken the new token'
accepts first && fail 'the restart has kept the old token'
exit 0
