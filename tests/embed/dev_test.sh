#!/bin/sh
# SPDX-License-Identifier: MIT
#
# ./dev on a system without apt, with a tiny project in place of hearsay: dev_test.sh ROOT. It lists missing libraries, goes on if they are
# there, and builds and installs the program even if a test does not compile or lacks a library.
# shellcheck source=tests/lib/stage.sh
. "$(dirname "$0")/../lib/stage.sh"
cp "$1/dev" "$work/"
cd "$work" || exit 1
mkdir bin nothing
for folder in /usr/local/bin /usr/bin; do
    ln -s "$folder"/* bin/ 2>/dev/null
done
rm -f bin/apt-get bin/dpkg-query
PATH=$work/bin
unset HEARSAY_BUILD

echo "option('tests', type : 'boolean', value : true)" >meson_options.txt
echo 'int main(void) { return 0; }' >program.c
echo 'broken' >test.c
cat >meson.build <<'EOF'
project('tiny', 'c')
executable('hearsay', 'program.c', install : true)
if get_option('tests')
  executable('a_test', 'test.c', dependencies : dependency('no-such-library'))
endif
EOF

PKG_CONFIG_PATH='' PKG_CONFIG_LIBDIR=nothing ./dev build >out 2>&1 && fail 'it goes on without libraries'
has_line out 'missing: libuv nettle jansson sqlite3 zlib libcurl' || fail 'the missing libraries are not listed'

./dev build >out 2>&1 || fail 'a library that only tests need stops the build'
build/hearsay || fail 'the program was not built'

sed -i "s/, dependencies : .*/)/" meson.build
./dev build >out 2>&1 || fail 'a test that does not compile stops the build'
has_line out 'its tests are not' || fail 'the broken test is not mentioned'
DESTDIR=$work/installed meson install -C build >out 2>&1 || fail 'a test that does not compile stops the installation'

cp program.c test.c
./dev build >out 2>&1 || fail 'the build fails'
build/a_test || fail 'the mended test is not built'

echo 'broken' >program.c
! ./dev build >out 2>&1 || fail 'a program that does not compile passes'
