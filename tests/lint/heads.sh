#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Every file says what it is and under which licence; no function of the product is longer than 70 lines.
set -eu
cd "$1"
list=$(find include src tests bench examples -name '*.[ch]' | sort)
# shellcheck disable=SC2086
awk '
    FNR == 1 { if ($0 !~ /^\/\* SPDX-License-Identifier: MIT/) { print FILENAME ": the first line is not the SPDX line"; bad = 1 } start = 0 }
    FNR == 3 && $0 !~ /^ \* ./ { print FILENAME ": the head does not say what the file is"; bad = 1 }
    /^\{/ { start = FNR }
    /^\}/ { if (start && FNR - start > 70 && FILENAME !~ /^(tests|bench)/) { print FILENAME ":" start ": a function of " FNR - start " lines"; bad = 1 } start = 0 }
    length($0) > 150 { print FILENAME ":" FNR ": a line of " length($0) " columns"; bad = 1 }
    END { exit bad }' $list
