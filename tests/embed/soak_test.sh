#!/bin/sh
# SPDX-License-Identifier: MIT
#
# ./dev soak draws fresh seeds, continues after a failure or a crash, and prints their replays. Its programs are mocks: soak_test.sh ROOT.
# shellcheck source=tests/lib/stage.sh
# shellcheck disable=SC2016 # the mocks expand their own variables
. "$(dirname "$0")/../lib/stage.sh"
soak=$1/tests/soak.py
cd "$work" || exit 1
mkdir -p build/tests/story build/tests/repair
export HEARSAY_BUILD=build

mock() { # FILE COMMAND
    printf '#!/bin/sh\n%s\n' "$2" >"build/$1"
    chmod +x "build/$1"
}

mock hearsay 'echo "  again: hearsay sim search --seed 9 --faults 2 --hubs"; exit 1'
mock tests/repair/story_hubs_test 'kill -KILL $$'
mock tests/story/story_sound_test 'echo "$2" >>seeds'

"$soak" 0 --seed 7 --jobs 1 --only hubs --only sound >out 2>&1 && fail 'a finding does not fail the run'
has_line out 'again: build/hearsay sim search --seed 9 --faults 2 --hubs' || fail 'the replay of the search is missing'
has_line out 'again: build/tests/repair/story_hubs_test --seed 7' || fail 'a crash has no replay'
has_line out '12 seeds in 3 of 3 checks, 2 failed' || fail 'the run ends at a failure'

"$soak" 0.002 --only sound >out 2>&1 || fail 'a run without findings fails'
"$soak" 0 --only sound >out 2>&1 || fail 'a second run fails'
[ -z "$(sort seeds | uniq -d)" ] || fail 'a seed is drawn twice'
! "$soak" 0 --only typo >out 2>&1 || fail 'a run without checks passes'

# An hour on two cores in virtual time, in which the histories take far more than their share.
PYTHONPATH=$1/tests python3 -B - <<'END' || fail 'the usual clusters do not get a little more than half of the time'
import soak

run, left_s = soak.Soak(soak.all_checks(), 1), 7200
while left_s > 0:
    batch = run.draw(left_s)
    batch.took_s = 1100 if batch.check.name == 'histories' else 5
    run.record(batch)
    left_s -= batch.took_s

share = sum(check.spent_s for check in run.checks if check.name.startswith('usual')) / 7200
assert 0.5 < share < 0.6, share
END
