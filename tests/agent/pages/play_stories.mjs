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
const [{Player}, {failure}, {split}, {rumour}, {isOfTree}, {rangeOf}] = await Promise.all(['player', 'failure', 'split', 'rumour', 'arrivals', 'run'].map(load));

async function playerOf(scene, changes) {
  const player = new Player({draw() {}, tell: (text, {isError} = {}) => assert.ok(!isError, text)});
  await player.open(scene, {warm: true, latency: 0.07, jitter: 0.02, duration: scene.begin + scene.span, ...scene.example, ...changes});
  return player;
}

const settle = (player) => new Promise((resolve) => { player.later(resolve); });
const textsOf = ({lines}) => lines.map((line) => line.text).join('\n');

async function* stories(scene, faults, duration, runs = RUNS) {
  for (let seed = 1; seed <= runs; seed++) {
    const {story} = await playerOf(scene, {seed, duration, faults: [...scene.background, ...faults]});
    yield {...story, seed, texts: textsOf(story)};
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

test('an isolated node has no verdict in the last seconds of a film either', async () => {
  for await (const {run, seed} of stories(failure, isolation, 60)) {
    const {t, of} = run.views.find((v) => v.node === 0 && v.view === 'failed');
    const {story} = await playerOf(failure, {seed, faults: isolation, duration: Math.ceil(t)});
    assert.match(textsOf(story), new RegExp(`Only n1 believes that n${of + 1} has failed`), `seed ${seed}`);
    assert.doesNotMatch(textsOf(story), /verdict is that n[2-8]/, `seed ${seed}`);
  }
});

test('a real failure has its verdict in the last second of a film', async () => {
  for await (const {probes: [{verdict}], seed} of stories(failure, [switchOff(3)], 40)) {
    const {story} = await playerOf(failure, {seed, faults: [switchOff(3)], duration: Math.ceil(verdict.t * 100) / 100});
    assert.match(textsOf(story), /the verdict is that n4 has failed/, `seed ${seed}`);
  }
});

test('a sentence stays when the film goes on, and after an action', async () => {
  const cases = [[failure, isolation, {fault: 'switch_off', nodes: rangeOf(0)}], [split, [write(41, 1), write(42, 8)], {fault: 'partition', nodes: '1-6'}]];
  for (const [scene, faults, fault] of cases) {
    const whole = {faults: [...scene.background, ...faults]}, times = (await playerOf(scene, whole)).story.lines.map(({t}) => t);

    for (const t of [...new Set(times.map((each) => Math.ceil(each * 10 + 0.1) / 10))].slice(1, 1 + RUNS)) {
      const player = await playerOf(scene, {...whole, duration: t}), shown = player.story.lines;
      const said = () => [...shown.map((line) => line.t), t - 0.01].map((at) => scene.summary(player.story, at)), before = said();
      player.seek(t);
      for (const goOn of [() => player.stepForward(), () => (player.seek(t), player.toggle(scene, fault))]) {
        goOn();
        await settle(player);
        assert.ok(player.scenario.duration > t);
        assert.deepEqual([player.story.lines.filter((line) => line.t <= t), said()], [shown, before], `until ${t}`);
      }
    }
  }
});

test('presses that wait for the simulator all count, each in its scene', async () => {
  const race = {...rumour, showSettings() {}}, player = await playerOf(race, {nodes: 16}); // its controls need a browser
  player.restart((scenario) => ({...scenario, seed: 7}), race);
  player.later(() => player.resume(failure));
  player.restart((scenario) => ({...scenario, faults: []}));
  player.restart((scenario) => ({...scenario, loss: 0.1}), race);
  player.togglePause();
  await settle(player);
  assert.deepEqual([player.scene, player.scenario.faults, player.isPaused], [failure, [], true]);

  player.later(() => player.resume(race));
  player.toggle(failure, {fault: 'switch_off', nodes: rangeOf(2)});
  await settle(player);
  assert.deepEqual([player.scene, player.scenario.seed, player.scenario.loss, player.scenario.faults.length], [race, 7, 0.1, 1]);
  assert.deepEqual(player.workOf(failure).scenario.faults.map((f) => f.nodes), [rangeOf(2)]);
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

test('after an early healing, each key that came by tree has a comparison, which counts the keys of both nodes', async () => {
  const writes = [3, 8, 1, 9, 5, 10, 2, 7].map((node, i) => write(41.5 + 0.4 * i, node));
  for await (const {keys, shown, seed} of stories(split, [wall(41, 46), ...writes], 58, 20 * RUNS)) {
    for (const key of keys.filter(({by}) => by.some(isOfTree))) assert.ok(shown.some((c) => c.moved.includes(key)), `seed ${seed}`);
    for (const {pair, from, keyCount} of shown) {
      assert.equal(keyCount, 1000 + keys.filter(({since}) => Math.min(since[pair[0]], since[pair[1]]) <= from).length, `seed ${seed}`);
    }
    if (shown.some((c, i) => c.from < shown[i - 1]?.until)) return;
  }
  assert.fail('no run needed two comparisons at a time');
});

test('the race does not credit gossip with what anti-entropy has done', async () => {
  for (let seed = 1; seed <= 20 * RUNS; seed++) {
    const {story} = await playerOf(rumour, {seed, nodes: 16, loss: 0.1, duration: 40});
    for (const {mode, heard, doneAt} of story.races) {
      const count = heard.filter(({by}) => by && isOfTree(by)).length, line = story.lines.find(({t, text}) => t === doneAt && text.startsWith(`With ${mode},`));
      assert.equal(/\((\d+) by anti-entropy/.exec(line.text)?.[1] ?? '0', `${count}`, `seed ${seed}`);
      if (count > 0) assert.match(rumour.summary(story, 40), new RegExp(`Anti-entropy.* ${count} nodes? with ${mode}`));
    }
    if (story.races.some(({heard}) => heard.some(({by}) => by && isOfTree(by)))) return;
  }
  assert.fail('anti-entropy reached no node first');
});
