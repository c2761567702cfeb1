# SPDX-License-Identifier: MIT
#
# A part of manual.sh: the recipes that deploy host by host and render a file from the store, in the sandbox of the packaged service.
# shellcheck shell=sh disable=SC2154 # manual.sh sets $work

serves_release() { # N RELEASE
    [ "$(on "$1" curl -s http://127.0.0.1:8000/)" = "$2" ]
}
proxy_answers() { # N STATUS
    [ "$(on "$1" curl -s -o /dev/null -w '%{http_code}' http://127.0.0.1:8080/)" = "$2" ]
}
has_healthy_shops() { # COUNT
    [ "$(on 1 hearsay service list shop --healthy | grep -c '^n[23] ')" -eq "$1" ]
}

# What the page supposes. A release of the shop is a configuration of HAProxy, and the release `broken` has none.
for n in 2 3; do
    on "$n" sh -e <<'END' || fail "n$n cannot run the shop"
defaults='defaults\n mode http\n timeout client 9s\n'
for release in v1 v2 broken; do mkdir -p /srv/shop/releases/$release; done
for release in v1 v2; do
    printf "${defaults}frontend shop\n bind :8000\n http-request return content-type text/plain string $release\n" >/srv/shop/releases/$release/shop.cfg
done
ln -s releases/v1 /srv/shop/current
printf '[Service]\nType=notify\nExecStart=/usr/sbin/haproxy -Ws -f /srv/shop/current/shop.cfg\n' >/etc/systemd/system/shop.service
systemctl start shop
printf "${defaults}frontend proxy\n bind :8080\n http-request deny if { src -f /srv/blocked/addresses }\n http-request return\n" >/etc/haproxy/haproxy.cfg
END
done

manual 'Restart services from a handler' 1
manual 'Deploy host by host' 1
within 'both shops are healthy' has_healthy_shops 2
manual 'Deploy host by host' 2
says '^.2/2. n3 done in'
says '^n2 .*release=v2'
serves_release 2 v2 && serves_release 3 v2 || fail 'the deploy has not switched the release'

on 1 hearsay query --batch 1 --tag 'role=^shop$' deploy broken >"$work/out" 2>&1 && fail 'a broken release counts as deployed'
says 'systemctl restart shop has failed'
says '^Not asked .*: n3$'
serves_release 3 v2 || fail 'the broken release has reached n3'
within 'n2 is out of service' has_healthy_shops 1
on 1 hearsay query --batch 1 --node n2 deploy v2 >"$work/out" 2>&1 || fail 'the former release does not bring n2 back'

manual 'Render a file from the store' 1
all_see 3
for n in 2 3; do
    on "$n" systemctl start haproxy || fail "HAProxy does not start on n$n"
    within "n$n lets us in" proxy_answers "$n" 200
done
manual 'Render a file from the store' 2
on 1 hearsay kv put blocked/ourselves 127.0.0.1 >/dev/null
for n in 2 3; do
    within "n$n blocks us" proxy_answers "$n" 403
done
on 2 grep -qx 192.0.2.7 /srv/blocked/addresses || fail 'the file lacks the address of the page'

on 1 hearsay kv put blocked/typo 'no address' >/dev/null
within 'the failed reload is shown' on 2 sh -c 'hearsay status | grep -q watch-failed'
on 2 grep -q 'no address' /srv/blocked/addresses && fail 'HAProxy could not start with the file that is left'
on 1 sh -c 'hearsay kv delete blocked/typo && hearsay kv delete blocked/ourselves' >/dev/null
within 'n2 lets us in again' proxy_answers 2 200

for n in 2 3; do
    on "$n" sh -c 'rm /etc/hearsay/shop.json /etc/hearsay/blocked.json && systemctl reload hearsay' || fail "n$n does not reload"
    within "n$n no longer checks the shop" on "$n" sh -c '! hearsay service checks | grep -q ^shop'
    on "$n" systemctl stop shop haproxy
    warnings "$n" >/dev/null # they are about the failures above
done
