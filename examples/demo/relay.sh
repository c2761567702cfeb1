# SPDX-License-Identifier: MIT
#
# A relay as in Bitcoin: each agent checks a block's proof of work, and passes on only a valid block.
# shellcheck shell=sh disable=SC2154,SC2034 # variables of lib.sh

names='n1 n2 n3 n4 n5'
flags="--config-file $dir/relay.json"
has_items=yes
is_valid='sha256sum | grep -q ^00'

mine() { # TEXT: prints a valid block
    nonce=0
    until echo "$1, nonce $nonce" | sh -c "$is_valid"; do
        nonce=$((nonce + 1))
    done
    echo "$1, nonce $nonce"
}

title 'Five agents start. Their validation hook accepts a block only if its SHA-256 begins with 00'
echo "{\"event_handlers\": [\"judge=$is_valid\", \"item=true\"]}" >"$dir/relay.json"
start_all

title 'n1 finds a valid block, and sends it. Each agent checks the block, keeps it, and passes it on'
mine 'pay 5 coins to account 7' | tee "$dir/block-1"
show n1 send "$dir/block-1" 2>/dev/null || fail 'the valid block did not reach all agents'

title 'n1 forges the amount. The other agents reject this block, and none of them passes it on'
sed 's/5 coins/500 coins/' "$dir/block-1" | tee "$dir/block-2"
! show n1 send "$dir/block-2" 2>/dev/null || fail 'the forged block was accepted'

stay_if_asked items
all_well
