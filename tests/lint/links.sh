#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Every relative link in the Markdown pages at or below these paths leads to a file, and to its heading: links.sh PATH...
# The checkout, `meson install`, the packages and the tar file each have their own selection of pages, so their tests all run this.
set -eu

find "$@" -name '*.md' | awk '
    function complain(text) {
        print text
        is_bad = 1
    }

    # Notes whether the file exists, and the anchor of each heading. A "#" in a code block is a comment.
    function load(file, line, status, is_code) {
        if (file in exists) return
        while ((status = (getline line <file)) > 0 && file ~ /\.md$/) {
            if (line ~ /^ *```/) is_code = !is_code
            if (is_code) continue

            prose[file] = prose[file] line "\n"
            if (!sub(/^#+ /, "", line)) continue
            gsub(/[^A-Za-z0-9_ -]/, "", line)
            gsub(/ /, "-", line)
            anchors[file "#" tolower(line)] = 1
        }
        exists[file] = status >= 0
        close(file)
    }

    function check(page, link, parts, target) {
        split(link, parts, "#")
        target = page
        if (parts[1] != "") sub(/[^\/]+$/, parts[1], target)

        load(target)
        if (!exists[target]) complain("a link leads nowhere: " link " in " page)
        else if (parts[2] != "" && !((target "#" parts[2]) in anchors)) complain("a link leads to no heading: " link " in " page)
    }

    {
        load($0)
        count = split(prose[$0], links, /\]\(/)
        for (i = 2; i <= count; i++) {
            link = substr(links[i], 1, index(links[i], ")") - 1)
            if (link !~ /^[a-z]+:/) check($0, link)
        }
    }

    END {
        if (NR == 0) complain("there are no pages")
        exit is_bad
    }'
