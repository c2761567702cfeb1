#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Which compiler ./dev takes or installs, with a tiny project and mocks of apt and of the compilers: compiler_choice_test.sh ROOT.
# Runs without: clang-22 libclang-rt-22-dev build-essential debhelper fakeroot
# shellcheck source=tests/lib/stage.sh
# shellcheck disable=SC2016 # the mocks expand their own variables
. "$(dirname "$0")/../lib/stage.sh"
cd "$work" || exit 1
mkdir bin tests packaging
cp "$1/dev" .
cp "$1/tests/needs.sh" "$1/tests/summary.sh" "$1/tests/choose.py" tests
export MOCK_COMPILER="$1/tests/lib/mock_compiler.sh" REAL
REAL=$(command -v cc)

for folder in /usr/local/bin /usr/bin; do
    ln -s "$folder"/* bin/ 2>/dev/null
done
rm -f bin/gcc-16 bin/clang-22 bin/ccache
PATH=$work/bin
unset CC HEARSAY_BUILD HEARSAY_LONG

mock() { # FILE COMMAND
    rm -f "$1"
    printf '#!/bin/sh\n%s\n' "$2" >"$1"
    chmod +x "$1"
}

is_built_by() { # MAJOR: the mocks differ only in their versions
    [ "$(build/hearsay)" = "$1" ]
}

mock bin/id 'echo 1000'
mock bin/sudo '[ "$1" != -n ] && "$@"' # it wants a password
mock bin/apt-get 'exit 1'
mock bin/dpkg-query 'case $4 in gcc-16 | clang-22) exit 1 ;; *) echo install ok installed ;; esac'
mock calls_cc.sh 'cd "$(dirname "$0")" && cc program.c -o by_test'
cat >program.c <<'END'
int printf(const char *, ...);
#ifdef __clang__
constexpr int major = __clang_major__;
#else
constexpr int major = __GNUC__;
#endif
int main(void) { printf("%d\n", major); }
END
echo "option('tests', type : 'boolean', value : true)" >meson_options.txt
cat >meson.build <<'END'
project('tiny', 'c')
executable('hearsay', 'program.c', c_args : '--std=gnu23')
test('calls cc', files('calls_cc.sh'))
END

"$MOCK_COMPILER" bin/cc "$REAL" 15
mock packaging/install.sh 'exit 1'
./dev build >out 2>&1 && fail 'an old compiler passes'
[ "$(grep -c 'needs GCC 16 or Clang 22.*Install' out)" = 1 ] || fail "there is not one error with the remedy: $(cat out)"

# The folder is one that an earlier release has left.
meson setup build --prefix=/opt/mine >out && ninja -C build >out && is_built_by 15 || fail "the old compiler does not build: $(cat out)"
mock packaging/install.sh 'echo "$*" >>installed; for last; do :; done; "$MOCK_COMPILER" "bin/$last" "$REAL" 30'
./dev build >out 2>&1 && is_built_by 30 || fail "no new compiler is installed and used: $(cat out)"
meson introspect --buildoptions build | grep -q /opt/mine || fail "the folder's options are lost"
expected=gcc-16
! grep -qs '^1[23]\.' /etc/debian_version || expected=clang-22
[ "$(cat installed)" = "--if-offered $expected" ] || fail "instead of $expected, it installs $(cat installed)"

./dev test >out 2>&1 && [ "$(./by_test)" = 30 ] || fail "a test's cc is not the new compiler: $(cat out)"
grep Compiling out && fail 'a current folder is replaced'
mock packaging/package.sh '$CC -std=gnu23 program.c -o packaged'
./dev package >out 2>&1 && [ "$(./packaged)" = 30 ] || fail "the packages do not get the new compiler: $(cat out)"

"$MOCK_COMPILER" bin/$expected "$REAL" 31
./dev build >out 2>&1 && is_built_by 31 || fail 'the objects of a compiler outlast its upgrade'

CC=cc ./dev build >out 2>&1 && fail 'an old compiler in CC passes'
has_line out "CC names 'cc'" || fail 'the error does not name CC'
"$MOCK_COMPILER" bin/mine "$REAL" 32
rm -r build
CC='mine -O1' ./dev build >out 2>&1 && is_built_by 32 || fail 'the compiler in CC is not used'

rm bin/mine
"$MOCK_COMPILER" bin/cc "$REAL" 33
./dev build >out 2>&1 && is_built_by 33 || fail 'cc does not replace a compiler that is gone'
[ "$(wc -l <installed)" = 1 ] || fail 'a compiler is installed although there is one'
