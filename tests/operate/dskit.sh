#!/bin/sh
# SPDX-License-Identifier: MIT
#
# inspect and doctor find out that a cluster uses the transport of Loki, Mimir and Tempo: dskit.sh PROGRAM.
# shellcheck source=tests/lib/stage.sh
. "$(dirname "$0")/../lib/stage.sh"

spawn mock python3 -B "$(dirname "$0")/dskit.py" "$net.1" 120 loki
within 'the mock listens' has_line "$work/mock.log" listening

"$1" doctor --timeout 60s --label loki "$net.1:7000" >"$work/out" 2>&1
has_line "$work/out" 'of 120 members reported their view, the others were pinged' || fail 'doctor does not see the cluster'
has_line "$work/out" '^problem' && fail 'doctor finds problems'
[ "$(grep -c unframed "$work/mock.log")" -eq 1 ] || fail 'only the seed should be asked in the wrong way'
[ "$(grep -c 'exchange\|ping' "$work/mock.log")" -eq 120 ] || fail 'each member should be asked once'

"$1" inspect --label loki "$net.1:7003" >"$work/out" || fail 'inspect sees nothing'
has_line "$work/out" '^ingester-119 .* alive' || fail 'a member is missing'
has_line "$work/out" blocked && fail 'inspect misses UDP'

"$1" inspect "$net.1:7003" >"$work/out" && fail 'inspect succeeds without the label'
has_line "$work/out" 'requires a label.*NAMESPACE/NAME.*cluster_label' || fail 'it does not say where to find the label'
exit 0
