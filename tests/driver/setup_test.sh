#!/bin/sh
# SPDX-License-Identifier: MIT
#
# What ./dev setup installs starts no daemons: setup_test.sh INSTALL. In a container with a systemd and a package archive of its own, packages with a
# daemon are installed; as Debian does it, as packaging/install.sh does it, where that fails, and where the machine has a policy of its own.
# It removes no package, and leaves the user's own server alone. Skips itself where no container can be booted or there is no apt-get.
# Runs without: haproxy prometheus
. "$(dirname "$0")/container.sh"
install=$1

command -v apt-get >/dev/null && command -v deb-systemd-helper >/dev/null || skip 'this is no Debian'
container_open

# An archive of packages as debhelper makes them, each with a daemon that does nothing.
mkdir "$root/archive"
offer() { # NAME [FIELD]
    folder=$work/$1
    mkdir -p "$folder/DEBIAN" "$folder/lib/systemd/system"
    printf 'Package: %s\nVersion: 99:1\nArchitecture: all\nMaintainer: nobody <nobody@hearsay.invalid>\nDescription: sleeps\n' "$1" >"$folder/DEBIAN/control"
    [ -z "${2:-}" ] || echo "$2" >>"$folder/DEBIAN/control"
    printf '[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n' >"$folder/lib/systemd/system/$1.service"
    cat >"$folder/DEBIAN/postinst" <<SCRIPT
#!/bin/sh
set -e
deb-systemd-helper unmask $1.service >/dev/null
deb-systemd-helper enable $1.service >/dev/null
if [ -d /run/systemd/system ]; then
    systemctl --system daemon-reload >/dev/null
    deb-systemd-invoke start $1.service >/dev/null
fi
SCRIPT
    chmod 755 "$folder/DEBIAN/postinst"
    dpkg-deb --build --root-owner-group "$folder" "$root/archive/$1.deb" >/dev/null || fail "cannot make the package $1"
    cat "$folder/DEBIAN/control"
    echo "Filename: ./$1.deb"
    echo "Size: $(wc -c <"$root/archive/$1.deb")"
    echo "SHA256: $(sha256sum "$root/archive/$1.deb" | cut -d ' ' -f 1)"
    echo
}
{
    for name in somebody haproxy serf prometheus harmless; do offer $name; done
    offer rival 'Conflicts: somebody'
} >"$root/archive/Packages"
rm -f "$root/usr/sbin/policy-rc.d"
rm -rf "$root/etc/apt/sources.list.d" "$root/var/lib/apt/lists"/* "$root/var/lib/man-db/auto-update" # the last two only cost time
echo 'deb [trusted=yes] file:/archive ./' >"$root/etc/apt/sources.list"
cp "$install" "$root/install.sh"
container_boot
inside dpkg --force-depends --purge haproxy serf prometheus >/dev/null 2>&1 # if this system has them, that is the container's copy

policy=$root/usr/sbin/policy-rc.d
is() { # UNIT ACTIVE ENABLED
    active=$(inside systemctl is-active "$1") enabled=$(inside systemctl is-enabled "$1")
    [ "$active $enabled" = "$2 $3" ] || fail "$1 is $active and $enabled, not $2 and $3"
}
quietly() {
    inside "$@" >"$work/out" 2>&1
}

inside apt-get update -qq
quietly env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq somebody || fail "apt-get: $(cat "$work/out")"
is somebody active enabled # so the test would see it

quietly /install.sh haproxy || fail "install.sh: $(cat "$work/out")"
is haproxy inactive disabled
[ ! -e "$policy" ] || fail 'the policy is still there'
is somebody active enabled

quietly /install.sh haproxy no-such-package && fail 'a package that does not exist was installed'
[ ! -e "$policy" ] || fail 'the policy is still there after a failure'
quietly /install.sh --if-offered no-such-package haproxy || fail "a package that is not offered stops the others: $(cat "$work/out")"
[ "$(grep 'does not offer' "$work/out" | cut -d ' ' -f 7)" = 'no-such-package;' ] || fail "what was left out is not named: $(cat "$work/out")"

quietly /install.sh --if-offered rival harmless || fail "a conflict stops the others: $(cat "$work/out")"
has_line "$work/out" 'rival conflicts' || fail 'the conflict is not named'
is somebody active enabled
inside dpkg -s harmless >/dev/null || fail 'a conflict keeps another package out'
quietly /install.sh rival && fail 'a required package is left out without a failure'
is somebody active enabled

cp "$work/prometheus/lib/systemd/system/prometheus.service" "$root/etc/systemd/system" # as if from a tar file
inside sh -c 'systemctl daemon-reload && systemctl start prometheus'
quietly /install.sh prometheus || fail "install.sh: $(cat "$work/out")"
is prometheus active disabled
inside systemctl --quiet enable prometheus
quietly /install.sh prometheus || fail "install.sh: $(cat "$work/out")"
is prometheus active enabled

printf '#!/bin/sh\nexit 0\n' >"$policy" # somebody else's, which allows everything
chmod 755 "$policy"
cp "$policy" "$work/theirs"
quietly /install.sh serf || fail "install.sh: $(cat "$work/out")"
is serf inactive disabled
cmp -s "$policy" "$work/theirs" || fail "the machine's own policy was changed"
exit 0
