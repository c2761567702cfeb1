#!/bin/sh
# SPDX-License-Identifier: MIT
#
# doc/reference/metrics.md lists what an agent with store and DNS serves: metrics.sh PROGRAM PAGE [--write]. --write prints the tables anew, between
# <!-- metrics PATTERN --> and <!-- end -->. Each metric goes into the first table whose pattern matches its name.
program=$(realpath "$1") page=$(realpath "$2") mode=${3:-}
# shellcheck disable=SC2034
AGENT="$program agent"
# shellcheck source=tests/lib/stage.sh
. "$(dirname "$0")/../lib/stage.sh"
. "$(dirname "$0")/../agent/http_lib.sh"
need_http "$program"

start n1 1 --store --dns-addr "$net.1:8600" --http-addr "$net.1:7380" --http-metrics hearsay,serf,memberlist
started n1
within 'the agent serves metrics' curl -fsS -H 'Accept: text/plain;version=0.0.4' -o "$work/metrics" "http://$net.1:7380/metrics"

awk '
    NR == FNR && $2 == "HELP" { name = names[++count] = $3; sub(/^# HELP [^ ]* /, ""); gsub(/[|*<]/, "\\\\&"); help[name] = $0; next }
    NR == FNR && $2 == "TYPE" { type[name] = $4; next }
    NR == FNR && name == "hearsay_info" { labels[name] = "{version}"; next }
    NR == FNR && name == "hearsay_problem" { next }
    NR == FNR && split($0, part, /[{="]+/) > 2 { labels[name] = "{" part[2] "}"; values[name] = values[name] (values[name] ? ", " : ": ") part[3] }
    NR == FNR { next }
    /^<!-- end -->$/ { is_inside = 0 }
    !is_inside { print }
    /^<!-- metrics .* -->$/ {
        is_inside = 1
        labels["hearsay_problem"] = "{id,severity}"
        labels["hearsay_service_health"] = "{service,health}"
        labels["hearsay_service_vanished"] = "{service}"
        print "| metric | type | meaning |\n|---|---|---|"
        for (i = 1; i <= count; i++) {
            name = names[i]
            if (name ~ $3 && !is_listed[name]++)
                print "| `" name labels[name] "` | " type[name] " | " help[name] (values[name] ? " (" substr(values[name], 3) ")" : "") " |"
        }
    }
    END { for (i = 1; i <= count; i++) if (!is_listed[names[i]]) exit 1 }
' "$work/metrics" "$page" >"$work/page" || fail 'a metric matches no table of the page'

if [ "$mode" = --write ]; then
    cat "$work/page" >"$page"
else
    diff "$page" "$work/page" || fail 'the page has other metrics than the program; tests/lint/metrics.sh build/hearsay doc/reference/metrics.md --write'
fi
