#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The amalgamation renames what C23 can declare, in a tiny core whose two files use the same names: amalgamate_test.sh ROOT.
# shellcheck source=tests/lib/stage.sh
. "$(dirname "$0")/../lib/stage.sh"
cd "$work" || exit 1
mkdir -p packaging include/hearsay src/core src/driver/part
cp "$1/packaging/amalgamate.sh" packaging
echo 'int hearsay_sum(int (*each)(void));' >include/hearsay/hearsay.h
touch src/driver/meson.build src/driver/driver.c src/driver/part/part.c

write_source() { # NAME NUMBER
    cat >"src/core/$1.c" <<END
constexpr int PLAIN = $2;
static constexpr int STATIC = $2;
[[maybe_unused]] constexpr int UNUSED = $2;
static thread_local int calls;
static int marked [[maybe_unused]] = $2;
thread_local int $1_calls;

enum size : unsigned char { $1_size = $2 };

enum phase : long {
    $1_phase = $2,
};

[[nodiscard]]
static int on_its_own_line(void)
{
    return PLAIN + $1_size + calls;
}

[[nodiscard]] [[gnu::cold]] static int on_the_same_line(void)
{
    return STATIC + $1_phase + $1_calls;
}

[[nodiscard]]
int $1_half(void)
{
    return on_its_own_line();
}

[[nodiscard]] int $1_sum(void)
{
    return $1_half() + on_the_same_line();
}
END
}

write_source first 1
write_source second 10
echo 'int main(void) { return first_sum() != 4 || second_sum() != 40; }' >>src/core/second.c

act 'the amalgamation is written' packaging/amalgamate.sh "$work/out"
act 'it compiles' cc -std=c23 -Wall -Wextra -Werror -c out/hearsay.c
nm -g --defined-only hearsay.o | grep -Ev ' (hearsay_.*|main)$' && fail 'the linker sees names without hearsay_'
act 'it links' cc hearsay.o -o program
act 'each file uses its own names' ./program
