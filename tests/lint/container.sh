#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The container file agrees with the tree: it installs what the Debian packages are built with, and at the end the libraries behind that; what it starts is what meson
# installs there; commands that it names exist; its user is the one of the manifests, by number. container.sh PROGRAM ROOT
set -eu
program=$(realpath "$1")
cd "$2"
file=packaging/Containerfile
failed=0
complain() {
    echo "$*"
    failed=1
}

# the packages of the two stages, one a line
packages() { # 1 or 2
    tr '\n' ' ' <$file | sed 's/\\//g; s/--no-install-recommends/\n&/g' | sed -n "$(($1 + 1))s/--no-install-recommends\\([^&]*\\)&&.*/\\1/p" | tr -s ' ' '\n' | grep .
}
[ "$(grep -c '^ARG [A-Z]*=debian:12' $file)" -eq 2 ] || complain 'it builds and runs on Debian 12 unless told otherwise'
for package in $(sed -n '/^Build-Depends:/,/^[A-Z]/p' packaging/debian/control | sed 's/|[^,]*//g' | grep -o '[a-z0-9-]*-dev'); do
    packages 1 | grep -qx -- "$package" || complain "the build needs $package, which the image does not install"
done
[ "$(packages 1 | wc -l)" -ge 12 ] && [ "$(packages 2 | wc -l)" -ge 6 ] || complain "the packages could not be read: $(packages 1) / $(packages 2)"
for package in $(packages 1); do
    case $package in libcmocka-dev | libgif-dev | libc6-dev) continue ;; *-dev) ;; *) continue ;; esac
    grep -qs '^VERSION_ID="12"' /etc/os-release || break # other releases have other names for their libraries
    depends=$(dpkg-query -W -f '${Depends}' "$package" 2>/dev/null) || continue # not Debian
    found=no
    for library in $(packages 2); do
        echo "$depends" | tr ',' '\n' | grep -Eq "^ *$library( |\$)" && found=yes
    done
    [ $found = yes ] || complain "nothing of what $package needs at run time ($depends) is installed in the end"
done

grep -q -- '--native-file /hearsay/packaging/hardening.ini' $file || complain 'the image is built without hardening'

# what is started stands where it is installed
prefix=$(grep -o -- '--prefix=[^ ]*' $file | cut -d = -f 2)
for path in $(sed -n 's/^\(ENTRYPOINT\|HEALTHCHECK CMD\) \["\([^"]*\)".*/\2/p' $file); do
    [ "$path" = "$prefix/bin/$(basename "$program")" ] || complain "$path is started, but $prefix/bin/$(basename "$program") installed"
done
check=$(sed -n 's/^HEALTHCHECK CMD \[\(.*\)\]/\1/p' $file | tr -d '",' | cut -d ' ' -f 2-)
# shellcheck disable=SC2086 # a command and its flags
"$program" $check --help >/dev/null || complain "the program does not know what the health check calls: $check"
sed -n 's/^# .* hearsay \(agent\|sim search\) \(--[a-z-]*\) .*/\1 \2/p' $file >"${TMPDIR:-/tmp}/container.$$"
[ "$(wc -l <"${TMPDIR:-/tmp}/container.$$")" -eq 2 ] || complain "the examples could not be read"
while read -r example; do
    # shellcheck disable=SC2086
    "$program" ${example% *} --help | grep -q -- "^  ${example##* }" || complain "the program does not take: $example"
done <"${TMPDIR:-/tmp}/container.$$"
rm "${TMPDIR:-/tmp}/container.$$"

# who runs it
user=$(sed -n 's/^USER \([0-9]*\):\([0-9]*\)$/\1/p' $file)
[ -n "$user" ] && [ "$user" -gt 0 ] || complain "USER must be two numbers, and not root's"
grep -q "install -d .*-o $user -g $user /var/lib/hearsay" $file || complain "the image has no data folder that belongs to $user"
for manifest in packaging/kubernetes/*.yaml; do
    grep -q '^kind: \(StatefulSet\|Job\)' "$manifest" || continue
    [ "$(sed -n 's/^ *runAsUser: //p' "$manifest")" = "$user" ] || complain "$manifest runs as another user than $user"
    [ "$(sed -n 's/^ *fsGroup: //p' "$manifest")" = "$user" ] || complain "$manifest: fsGroup is not $user, who could not use the volumes"
done

# each image that a manifest or its comments name is of this release
version=$("$program" version | sed -n '1s/^hearsay //p')
if grep -n '/hearsay:[0-9]' packaging/kubernetes/*.yaml | sed "s|/hearsay:$version||g" | grep '/hearsay:[0-9]'; then
    complain "these lines name an image of another release than $version"
fi

for left_out in .git 'build*'; do
    grep -qxF "$left_out" .dockerignore || complain ".dockerignore lets $left_out into the image"
done
exit $failed
