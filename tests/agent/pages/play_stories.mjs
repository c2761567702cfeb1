// SPDX-License-Identifier: MIT
//
// The playground tells the story of the run that it shows. This reads real films with the page's own modules, without a browser:
// play_stories.mjs URL. PLAY_RUNS=N tries more seeds.
import assert from 'node:assert/strict';
import {test} from 'node:test';

const direct = fetch, RUNS = Number(process.env.PLAY_RUNS ?? 5);
globalThis.fetch = (path, request) => direct(process.argv[2] + path, request);
globalThis.matchMedia = () => ({matches: false});

const load = (file) => import(`../../../src/cli/play/page/${file}.js`);
const [{Player}, {failure}, {split}, {isOfTree}, {rangeOf}] = await Promise.all(['player', 'failure', 'split', 'arrivals', 'run'].map(load));

async function* stories(scene, faults, duration, runs = RUNS) {
  for (let seed = 1; seed <= runs; seed++) {
    const player = new Player({draw() {}, tell() {}});
    await player.open(scene, {warm: true, latency: 0.07, jitter: 0.02, ...scene.example, seed, duration, faults: [...scene.background, ...faults]});
    yield {...player.story, seed, texts: player.story.lines.map((line) => line.text).join('\n')};
  }
}

const switchOff = (node, i = 0) => ({at: 7.002 + i * 0.002, fault: 'switch_off', nodes: rangeOf(node)});
const isolation = [1, 2, 3, 4, 5, 6, 7].map((node) => ({at: 6, fault: 'cut', nodes: rangeOf(0), others: rangeOf(node)}));
const write = (at, node) => ({at, fault: 'write', nodes: rangeOf(node)});
const wall = (at, until) => ({at, fault: 'partition', nodes: '1-6', for: Math.round((until - at) * 1000) / 1000});

test('three failures have three verdicts', async () => {
  for await (const story of stories(failure, [1, 4, 6].map(switchOff), 40, 8 * RUNS)) {
    const outcomes = story.probes.map(({who, outcome}) => `${who} ${outcome}`).sort();
    assert.deepEqual(outcomes, ['1 failed', '4 failed', '6 failed'], `seed ${story.seed}`);
  }
});

test('only an isolated node believes in its verdicts', async () => {
  for await (const {run, probes, seed, texts} of stories(failure, isolation, 120)) {
    assert.deepEqual(probes.filter((probe) => probe.outcome === 'failed').map((probe) => probe.who), [0], `seed ${seed}`);
    assert.doesNotMatch(texts, /n1 suspects n., and gossip spreads|verdict is that n[2-8]/);
    assert.match(texts, /n1 suspects n., but its gossip reaches nobody/);
    for (const {of} of run.views.filter((v) => v.node === 0 && v.view === 'failed')) {
      assert.match(texts, new RegExp(`Only n1 believes that n${of + 1} has failed`), `seed ${seed}`);
    }
  }
});

test('a real failure has its verdict while another node is isolated', async () => {
  for await (const {probes, seed} of stories(failure, [...isolation, switchOff(3)], 60)) {
    const verdicts = probes.filter((probe) => probe.outcome === 'failed' && probe.prober !== 0).map((probe) => probe.who).sort();
    assert.deepEqual(verdicts, [0, 3], `seed ${seed}`);
  }
});

test('with any faults, each member that is given up has a verdict', async () => {
  let state = 1;
  const below = (n) => (state = state * 48271 % 0x7fffffff) % n;
  const randomFault = () => {
    const [at, node, other] = [6 + below(20000) / 1000, below(8), 1 + below(7)], [low, high] = [node, (node + other) % 8].sort();
    return [{at, fault: 'switch_off', nodes: rangeOf(node)}, {at, fault: 'freeze', nodes: rangeOf(node), for: 4},
      {at, fault: 'cut', nodes: rangeOf(low), others: rangeOf(high)}][below(3)];
  };

  for (let round = 0; round < 8 * RUNS; round++) {
    const faults = Array.from({length: 2 + below(6)}, randomFault), where = JSON.stringify(faults);
    for await (const {run, probes, texts} of stories(failure, faults, 70, 1)) {
      const givenUp = new Set(run.views.filter((v) => v.view === 'failed').map((v) => v.of));
      assert.deepEqual(new Set(probes.filter((probe) => probe.verdict).map((probe) => probe.who)), givenUp, where);
      assert.doesNotMatch(texts, /undefined|NaN|Infinity/, where);
    }
  }
});

test('gossip carries a key across a split that heals a second after the write', async () => {
  let carried = 0;
  for await (const {texts, seed} of stories(split, [wall(41, 45), write(43, 1), write(44, 8)], 60)) {
    carried += /Gossip is still spreading the key B/.test(texts);
    assert.match(texts, /Gossip is still spreading the key B|Gossip about (A, )?B ends before it gets across/, `seed ${seed}`);
  }
  assert.ok(carried >= 0.8 * RUNS, `only in ${carried} runs`);
});

test('a key that came by tree has its comparison, also on one side of a split', async () => {
  const hasty = {...split, example: {...split.example, options: {...split.example.options, store_fanout: 3, store_interval_ms: 250}}}; // it gets across in time
  let oneSided = 0;
  for await (const {keys, shown, texts, seed} of stories(hasty, [write(41, 1), wall(41.3, 46)], 60, 2 * RUNS)) {
    if (!keys[0].by.some(isOfTree)) continue;
    assert.ok(shown.some((c) => c.moved.includes(keys[0])), `seed ${seed}`);
    assert.match(texts, /compared their Merkle trees/);
    assert.doesNotMatch(texts, /Gossip spreads it to all nodes/);
    oneSided += shown.some(({pair}) => (pair[0] < 6) === (pair[1] < 6));
  }
  assert.ok(oneSided > 0, 'no run had such a comparison');
});
