#!/bin/sh
# SPDX-License-Identifier: MIT
#
# ./dev on a system without apt, with a tiny project in place of hearsay: dev_test.sh ROOT. It lists missing libraries, goes on if they are
# there, and builds and installs the program even if a test does not compile or lacks a library. On a Mac it names the way through a container.
# shellcheck source=tests/lib/stage.sh
. "$(dirname "$0")/../lib/stage.sh"
cp "$1/dev" "$work/"
cd "$work" || exit 1
mkdir bin nothing
for folder in /usr/local/bin /usr/bin; do
    ln -s "$folder"/* bin/ 2>/dev/null
done
rm -f bin/apt-get bin/dpkg-query bin/dnf bin/pacman
PATH=$work/bin
unset HEARSAY_BUILD

echo "option('tests', type : 'boolean', value : true)" >meson_options.txt
echo 'int main(void) { return 0; }' >program.c
echo 'broken' >test.c
cat >meson.build <<'EOF'
project('tiny', 'c')
executable('hearsay', 'program.c', install : true)
if dependency('libcares', required : false).found()
  executable('optional', 'program.c')
endif
if get_option('tests')
  executable('a_test', 'test.c', dependencies : dependency('no-such-library'))
endif
EOF

PKG_CONFIG_PATH='' PKG_CONFIG_LIBDIR=nothing ./dev build >out 2>&1 && fail 'it goes on without libraries'
has_line out 'missing: libuv nettle jansson sqlite3 zlib libcurl' || fail 'the missing libraries are not listed'

for manager in dnf pacman; do
    ln -s true bin/$manager
    PKG_CONFIG_PATH='' PKG_CONFIG_LIBDIR=nothing ./dev build >out 2>&1
    [ "$(grep -c "^ *sudo $manager .* libuv.* libmicrohttpd" out)" = 1 ] || fail "there is not one command for $manager"
    rm bin/$manager
done

mkdir mac
printf '#!/bin/sh\necho Darwin\n' >mac/uname
chmod +x mac/uname
for command in demo test; do
    PATH=$work/mac:$PATH ./dev $command >out 2>&1 && fail "$command passes on a Mac"
    has_line out 'docker run' && [ ! -e build ] || fail "$command does not name the container at once"
done

mkdir libraries
for library in libuv nettle jansson sqlite3 zlib libcurl libcares; do
    printf 'Name: %s\nDescription: a mock\nVersion: 1\n' $library >libraries/$library.pc
done
export PKG_CONFIG_PATH='' PKG_CONFIG_LIBDIR="$work/libraries"
mv libraries/libcares.pc .
./dev build >out 2>&1 || fail 'a library that only tests need stops the build'
build/hearsay || fail 'the program was not built'

./dev demo play >out 2>&1 && fail 'the playground starts without its library'
has_line out 'the playground needs libmicrohttpd' || fail "the playground's library is not named"

sed -i "s/, dependencies : .*/)/" meson.build
./dev build >out 2>&1 || fail 'a test that does not compile stops the build'
has_line out 'its tests are not' || fail 'the broken test is not mentioned'
DESTDIR=$work/installed meson install -C build >out 2>&1 || fail 'a test that does not compile stops the installation'

cp program.c test.c
./dev build >out 2>&1 || fail 'the build fails'
build/a_test || fail 'the mended test is not built'

[ ! -e build/optional ] || fail 'an optional library counts before it is installed'
mv libcares.pc libraries
./dev build >out 2>&1 && build/optional || fail 'an optional library does not count once it is installed'

echo 'broken' >program.c
! ./dev build >out 2>&1 || fail 'a program that does not compile passes'
