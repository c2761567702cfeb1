// SPDX-License-Identifier: MIT
//
// Scene 3: the network splits, both sides write, and it heals. Each node wears the newest keys that it has. tree.js draws the first
// comparison after the healing.
import {$, Pen, TAU, clamp, distance, placeButtons, polar, put, range} from './pen.js';
import {between, endOf, message, rangeOf, underWay} from './run.js';
import {drawComparison, drawRoots} from './tree.js';
import {count, name, number, seconds} from './words.js';

const NODES = 12, BEGIN = 40, KEYS_WORN = 4;
const WALL = {fault: 'partition', nodes: '1-6'};
const OLD_KEYS = {at: 1, fault: 'write', for: 10, rate: 100, bytes: 20}; // written before the scene begins

const letterOf = (n) => String.fromCharCode(65 + n % 26);
const colourOf = (n) => `key${n % KEYS_WORN}`;
const saltOf = (packet) => packet.messages.find((m) => m.salt !== undefined)?.salt;

// The first comparison that ends within this time. Its packets share a salt.
function findComparison(run, from, until) {
  const repair = between(run.repairs, from, until)[0];
  if (!repair) return undefined;

  const before = between(run.packets, BEGIN, repair.t), isOfPair = (p) => [p.node, p.to].every((n) => n === repair.node || n === repair.with);
  const last = before.findLast((p) => isOfPair(p) && p.node === repair.node && message(p, 'store-ask'));
  if (!last) return undefined;

  const packets = before.filter((p) => isOfPair(p) && saltOf(p) === saltOf(last));
  const keyCount = before.filter((p) => p.node === repair.node && p.t <= packets[0].t).flatMap((p) => p.messages).findLast((m) => m.keys)?.keys;
  return {repair, packets, keyCount};
}

// Each new key with its writer, and the time at which each node has it.
function readKeys(run) {
  const keys = new Map();
  for (const {key, node, t} of run.keys) {
    if (!keys.has(key)) keys.set(key, {id: key, n: keys.size, writer: node, t, since: range(NODES).fill(Infinity)});
    keys.get(key).since[node] = t;
  }
  return [...keys.values()];
}

function linesOfSplit({wall, healedAt, comparison, missing, equalAt}) {
  const lines = [{t: wall.at, text: 'The network splits. Each side can still write, but it hears nothing of the other.'}];
  if (missing.length === 0) return [...lines, {t: healedAt, text: 'The network heals. The stores do not differ, so there is nothing to repair.'}];

  lines.push({t: healedAt, text: `The network heals, and the sides differ in ${count(missing.length, 'key')}. Now the nodes have to find that out.`});
  if (!comparison) {
    const text = 'The writes were so recent that gossip was still spreading them, so no Merkle comparison was needed. Leave the network split for longer.';
    return [...lines, {t: equalAt, text}];
  }

  const {repair, packets, keyCount} = comparison, pair = `${name(repair.node)} and ${name(repair.with)}`;
  const moved = keyCount ? `${number(repair.moved)} of ${count(keyCount, 'key')}` : count(repair.moved, 'key');
  const result = `${pair} compared their Merkle trees, and moved ${moved} with ${count(repair.bytes, 'byte')}.`;
  return [
    ...lines,
    {t: packets[0].t, text: `${pair} see that their root hashes differ. They compare their trees, and descend only where the hashes differ.`},
    {t: repair.t, text: result},
    {t: Math.max(equalAt, repair.t + 1e-6), text: `${result} All ${NODES} nodes had the keys ${seconds(equalAt - healedAt)} after the healing.`},
  ];
}

function drawKey(pen, point, key, isHere = true, size = 20) {
  pen.box(point, size, size, isHere ? colourOf(key.n) : 'paper', isHere ? 'paper' : 'grey', 5);
  if (isHere) pen.text(letterOf(key.n), [point[0], point[1] + 1], {size: size * 0.65, colour: 'paper', weight: 700});
}

function drawHolder(pen, worn, point, r, node, t) {
  const size = r * 0.8;
  pen.computer(point, r, node);
  worn.forEach((key, k) => drawKey(pen, [point[0] + (k - (worn.length - 1) / 2) * (size + 1), point[1] + r], key, key.since[node] <= t, size));
}

function drawSides({run, keys}, worn, comparison, now) {
  const pen = Pen.begin('sides'), middle = pen.width / 2, r = clamp(pen.width / 20, 18, 25), isSplit = run.faults('partition', now).length > 0;
  const at = range(NODES).map((node) => {
    const [x, y] = polar([0, 0], 1, -(node + 0.5) / NODES * TAU);
    return [middle + Math.sign(x) * 16 + x * (middle - 2 * r - 14), pen.height / 2 + y * (pen.height / 2 - r - 26)];
  });
  pen.line([[middle, 16], [middle, pen.height - 16]], isSplit ? 'bad' : 'faint', isSplit ? 7 : 2, isSplit ? [] : [4, 10]);

  const fly = (p, colour, width) => {
    const way = distance(at[p.node], at[p.to]), toWall = way * (middle - at[p.node][0]) / (at[p.to][0] - at[p.node][0]);
    return pen.flight(p, at, now, r + 3, colour, width, {lostAt: clamp((toWall - r - 11) / (way - 2 * r - 6)) || 0});
  };
  for (const p of underWay(run.packets, now, 0.02)) {
    const key = keys.find(({id}) => id === message(p, 'entry')?.key);
    if (key) fly(p, colourOf(key.n), 2.5); else pen.faded(0.4, () => fly(p, 'grey', 1));
  }
  const labels = underWay(comparison?.packets ?? [], now, 0.06).map((p) => [message(p, 'entry') ? 'key' : 'compare', fly(p, 'relay', 3), 'relay']);

  at.forEach((point, node) => {
    if (comparison && [comparison.repair.node, comparison.repair.with].includes(node)) pen.dot(point, r + 5, null, 'relay', 3);
    drawHolder(pen, worn, point, r, node, now);
  });
  for (const label of labels) pen.pill(...label);

  [0, NODES - 1].forEach((node, side) => {
    const seen = range(NODES).filter((other) => run.view(node, other, now) !== 'failed').length;
    if (seen < NODES) pen.pill(`${name(node)} sees ${seen} of ${NODES}`, [side === 0 ? 66 : pen.width - 70, 16], 'bad', 11);
  });

  const held = (node) => worn.filter((key) => key.since[node] <= now).map((key) => letterOf(key.n)).join(', ') || 'no new key';
  placeButtons($('sides-nodes'), at, r, (node) => `Write a key at ${name(node)}, which has ${held(node)}`);
  put($('wall'), 'textContent', isSplit ? 'Heal the network' : 'Split the network');
}

// The roots of the two nodes that will compare their trees, or else of one node from each side.
function drawWaiting(pen, {run, keys}, worn, coming, now) {
  const pair = coming ? [coming.repair.node, coming.repair.with].sort((a, b) => a - b) : [0, NODES - 1];
  const differs = keys.some(({since}) => (since[pair[0]] <= now) !== (since[pair[1]] <= now));

  let words = 'The same keys give the same root hash.';
  if (differs) words = run.faults('partition', now).length > 0 ? 'The roots differ, but the split hides that.' : 'The roots differ until the keys arrive.';

  drawRoots(pen, pair, differs, words, (point, node) => drawHolder(pen, worn, point, 24, node, now));
  put(pen.canvas, 'ariaLabel', words);
}

export const split = {
  begin: BEGIN,
  span: 45,
  longest: 300,
  kinds: ['partition', 'write'],
  example: {
    nodes: NODES, seed: 1, options: {store: 1, store_eager: 0},
    faults: [OLD_KEYS, {at: 41, ...WALL, for: 24}, {at: 42, fault: 'write', nodes: '2-2'}, {at: 43, fault: 'write', nodes: '10-10'}],
  },
  background: [OLD_KEYS],

  accepts: ({nodes, faults}) => nodes === NODES && faults.every((f) => f.fault !== 'partition' || f.nodes === WALL.nodes),
  variants: (scenario) => [{scenario}],

  read([run]) {
    const keys = readKeys(run), walls = run.scenario.faults.filter((f) => f.fault === 'partition');
    const splits = walls.map((wall, i) => {
      const healedAt = endOf(wall), missing = keys.filter((key) => key.t < healedAt && Math.max(...key.since) > healedAt);
      const equalAt = Math.max(...missing.flatMap((key) => key.since));
      return {wall, healedAt, missing, equalAt, comparison: findComparison(run, healedAt, Math.min(equalAt + 1, walls[i + 1]?.at ?? Infinity))};
    });

    const writes = keys.map((key) => {
      const reach = run.faults('partition', key.t).length > 0 ? 'only on its side of the split' : 'to all nodes';
      return {t: key.t, text: `${name(key.writer)} writes the key ${letterOf(key.n)}. Gossip spreads it ${reach}.`};
    });
    const lines = [...splits.flatMap(linesOfSplit), ...writes], focus = splits.flatMap((s) => s.comparison?.packets ?? []);
    const moments = [...lines.map((line) => line.t), ...run.keys.map((k) => k.t), ...focus.map((p) => p.arrives)];
    return {run, keys, splits, lines, moments, focus, end: Infinity};
  },

  summary({lines}, now) {
    return lines.findLast((line) => line.t <= now)?.text ?? `${NODES} nodes hold the same keys. Split the network, write on both sides, and heal it.`;
  },

  draw(story, now) {
    const worn = story.keys.filter((key) => key.t <= now).slice(-KEYS_WORN);
    const found = story.splits.findLast((s) => s.wall.at <= now)?.comparison, comparison = found?.packets[0].t <= now ? found : undefined;
    drawSides(story, worn, comparison, now);

    const pen = Pen.begin('tree');
    if (!comparison) {
      drawWaiting(pen, story, worn, found, now);
      return;
    }
    put(pen.canvas, 'ariaLabel', 'Two nodes compare their Merkle trees.');
    drawComparison(pen, comparison, now, (point, node, t) => drawHolder(pen, worn, point, 24, node, t), (point, id) => {
      const key = story.keys.find((other) => other.id === id);
      if (key) drawKey(pen, point, key);
    });
  },

  showSettings() {},

  connect(player) {
    $('wall').onclick = () => player.toggle(WALL);
    $('sides-nodes').onclick = ({target}) => {
      if (target.dataset.node) player.add({fault: 'write', nodes: rangeOf(+target.dataset.node)});
    };
  },
};
