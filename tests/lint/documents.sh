#!/bin/sh
# SPDX-License-Identifier: MIT
#
# The documents tell the truth about names: documents.sh ROOT. Every path and every C name between backticks exists in the tree, every link
# leads to a file and its heading, every `./dev COMMAND` and benchmark is one, every Debian package of ./dev is explained, and the README's figures are those of
# doc/performance.md. Every source file that a comment names exists too, and doc/reference/rpc.md has every request.
# shellcheck disable=SC2086,SC2013,SC2016 # lists of files, of words without blanks; backticks of Markdown
set -eu
cd "$1"
pages='README.md ARCHITECTURE.md CONTRIBUTING.md HACKING.md CHANGELOG.md SECURITY.md tests/README.md doc/*.md doc/reference/*.md internals/*.md bench/README.md'
code='src include tests/lib examples bench'
status=0
complain() {
    echo "$1"
    status=1
}

# Conventions and placeholders, not names in the tree.
is_pattern() {
    case $1 in
    hearsay_verb | file_verb | _ms | _at | is_ | has_ | can_ | *NAME* | *TOPIC* | *FOLDER* | build*) return 0 ;;
    esac
    return 1
}

words=$(mktemp)
trap 'rm -f "$words"' EXIT
grep -rhoIE '[A-Za-z0-9]*_[A-Za-z0-9_]*' $code | awk '!seen[$0]++' >"$words"
for name in $(grep -oh --exclude=metrics.md '`[a-z][a-z0-9]*_[a-z0-9_]*`' $pages | tr -d '`' | sort -u | grep -vxF -f "$words"); do
    case $name in hearsay_*) ! grep -qF "(p, \"${name#hearsay_}\"" src/core/diagnosis/metrics.c || continue ;; esac # a metric of the core
    case $name in hearsay_*_total) name=${name#hearsay_} name=${name%_total} ;; esac # a metric of a counter
    is_pattern "$name" || grep -rqw -e "$name" $code || complain "no such name: $name ($(grep -l -e "\`$name\`" $pages | tr '\n' ' '))"
done
for path in $(grep -oh '`[a-z][a-z]*/[A-Za-z0-9_./-]*`\|([a-z]*/[a-z0-9_./]*\.[ch])' $pages | tr -d '`()' | sort -u); do
    is_pattern "$path" || [ -e "$path" ] || complain "no such path: $path ($(grep -lF -e "$path" $pages | tr '\n' ' '))"
done
tests/lint/links.sh $pages bindings/python/README.md examples packaging || status=1
grep -n '](\.\./src/' bench/*.md internals/*.md tests/*.md && complain 'the tar file has these pages, but not src/: name the file instead'
for page in doc/*.md doc/reference/*.md; do
    [ "$page" = doc/README.md ] || grep -qF "](${page#doc/})" doc/README.md || complain "doc/README.md does not list $page"
done
# The installed manual is doc/ alone.
grep -n '](\.\./' doc/*.md && complain 'these links leave the installed manual'
grep -n '](\.\./\.\./' doc/reference/*.md && complain 'these links leave the installed manual'
for page in $(grep -rhoE '(doc|internals)/[A-Za-z/-]*\.md' -I src include examples bindings packaging | grep -v doc/hearsay/ | sort -u); do
    [ -e "$page" ] || complain "the program or a package names no page: $page"
done
for request in $(sed -n 's/^    {"\([a-z-]*\)", \(true\|false\), .*/\1/p' src/agent/rpc/requests.c); do
    grep -qF -e "\`$request\`" doc/reference/rpc.md || complain "doc/reference/rpc.md lacks the request $request"
done
sources=$(find $code tests -name '*.[ch]')
for file in $(grep -rhE --include='*.[ch]' '^ \* |/\* ' $code | grep -oE '[ (][a-z][a-z0-9_/]*\.[ch]\b' | tr -d ' (' | sort -u); do
    case /$sources in *[!a-z_]"$file"*) ;; *) complain "a comment names no file: $file ($(grep -rlwF -e "$file" $code | tr '\n' ' '))" ;; esac
done
help=$(./dev help)
for command in $(grep -oh '\./dev [a-z][a-z-]*' $pages | sed 's/.* //' | sort -u); do
    echo "$help" | grep -q -e "^  $command " || complain "no such command: ./dev $command"
done
for command in $(echo "$help" | sed -n 's/^  \([a-z-]*\) .*/\1/p'); do
    grep -q -e "^$command)\|^$command |" dev || complain "./dev help speaks of $command, which is not there"
done
benchmarks="$(sed -n 's/^all=.\(.*\).$/\1/p' bench/run.sh | xargs)"
for name in $(grep -oh '\./dev bench [a-z -]*' $pages | sed 's/.* bench //;s/--.*//'); do
    echo " $benchmarks " | grep -q -F -e " $name " || complain "no such benchmark: ./dev bench $name"
done
for package in $(sed -n "s/^for_[a-z_]*='\(.*\)'\$/\1/p" dev); do
    grep -q -w -e "$package" internals/build.md || complain "internals/build.md does not explain the package $package"
done
rows=$(sed -n '/^## What it costs/,/^## When to choose it/{/^|/p}' README.md)
[ -n "$rows" ] || complain 'README.md has no figures'
echo "$rows" | grep -vxF -f doc/performance.md && complain 'README.md has these rows of figures, and doc/performance.md has not'
first_screen=$(sed '/^## /q' README.md)
pairs=$(echo "$first_screen" | grep -oE '[0-9.]+ m?s \(Serf: [^)]*' | sed 's/^/| /; s/(Serf:/|/; s/$/ |/')
[ "$(echo "$pairs" | wc -l)" = 2 ] && [ "$(grep -oF "$pairs" doc/performance.md | sort -u | wc -l)" = 2 ] ||
    complain "the README's first screen needs two figures of doc/performance.md: $pairs"
# tutorial.sh compares the tutorial's output with that of real agents.
output=$(echo "$first_screen" | sed -n '/^```console/,/^```$/{/^```/d; /^…$/d; s/^\$ //; p}')
echo "${output:-no output}" | grep -vxF -f doc/tutorial.md && complain "the README's first screen shows these lines, and doc/tutorial.md does not"
exit $status
