#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Writes a compiler that claims another version than the real one that it runs: mock_compiler.sh FILE REAL MAJOR.
set -eu
file=$1 real=$(command -v "$2") major=$3
macro=__GNUC__
! "$real" -dM -E -x c /dev/null | grep -q __clang_major__ || macro=__clang_major__

rm -f "$file" # it may be a link to a real compiler
cat >"$file" <<END
#!/bin/sh
case " \$* " in
*' --version '*) "$real" --version | sed -E '1s/[0-9]+(\.[0-9]+){2}/$major.1.0/g' ;;
*) exec "$real" -w -U$macro -D$macro=$major "\$@" ;;
esac
END
chmod +x "$file"
