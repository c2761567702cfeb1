// SPDX-License-Identifier: MIT
//
// Scene 3: the network splits, both sides write, and it heals. Each node wears the new keys that it has. tree.js draws the comparisons
// that take the keys to the other side.
import {chooseComparisons, findComparisons, findEqualRoots, findKeys, isOfTree, keysIn} from './arrivals.js';
import {colourOf, drawKeys, lettersOf, listKeys} from './keys.js';
import {$, Pen, TAU, clamp, distance, placeButtons, polar, put, range} from './pen.js';
import {endOf, ending, rangeOf, underWay} from './run.js';
import {drawComparison, drawRoots} from './tree.js';
import {count, name, number, seconds} from './words.js';

const NODES = 12, BEGIN = 40, KEYS_WORN_LEAST = 4, DELIVERY_LINGERS = 0.25;
const WALL = {fault: 'partition', nodes: '1-6'};
const OLD_KEYS = {at: 1, fault: 'write', for: 10, rate: 100, bytes: 20}; // written before the scene begins

// A write enters the tree once gossip has had time to spread it. With these options, gossip is over and the key is in the tree after
// RIPE_AFTER seconds. With the agent's defaults, gossip would go on for 15 s, and often cross a healed split before any comparison.
// With a higher fan-out, it would be over within a second, before anybody can heal the split.
// With surveys, nodes may take a quick split for blocked UDP, and then send each packet a second time over TCP.
const OPTIONS = {store: 1, store_mode: 1, store_fanout: 1, store_interval_ms: 300, store_eager: 0, surveys: 0};
const RIPE_AFTER = 3.9;

const isAcross = (a, b) => (a < NODES / 2) !== (b < NODES / 2);
const wallAt = (faults, t) => faults.find((f) => f.fault === WALL.fault && f.at <= t && t < endOf(f));
const ripeAt = (faults) => Math.max(...faults.filter((f) => f.fault === 'write').map((f) => f.at)) + RIPE_AFTER;

// Does the healing wait for the newest key to enter the trees?
function isHealingDue(faults, t) {
  const wall = wallAt(faults, t);
  return wall !== undefined && Math.abs(endOf(wall) - ripeAt(faults.filter((f) => f.at <= t))) < 0.001;
}

function splitOrHeal(faults, at) {
  const wall = wallAt(faults, at);
  if (!wall) return [...faults, {at, ...WALL}];
  return ending(faults, wall, isHealingDue(faults, at) ? at : Math.max(at, ripeAt(faults)));
}

function write(faults, at, node) {
  const wall = wallAt(faults, at), isTooSoon = wall && endOf(wall) < at + RIPE_AFTER;
  return [...isTooSoon ? ending(faults, wall, at + RIPE_AFTER) : faults, {at, fault: 'write', nodes: rangeOf(node)}];
}

// What follows one healing. A comparison belongs to the last healing before its end, since a quick split may interrupt it.
// The trees are free for it from `freeAt` on.
function readSplit({run, keys, comparisons}, wall, next, freeAt) {
  const healedAt = endOf(wall), isAfter = (t) => healedAt <= t && t < (next ? endOf(next) : Infinity);
  const missing = keys.filter((key) => key.t < healedAt && key.everywhereAt > healedAt);
  const shown = chooseComparisons(comparisons.filter((c) => isAcross(...c.pair) && isAfter(c.until) && c.from > freeAt));

  const firstAcross = (key) => key.by.filter((p) => isAcross(p.node, p.to)).sort((a, b) => a.arrives - b.arrives)[0];
  const gossiped = missing.map((key) => ({key, packet: firstAcross(key)})).filter(({packet}) => packet && !isOfTree(packet) && isAfter(packet.t));

  const everywhereAt = Math.max(healedAt, ...missing.map((key) => key.everywhereAt));
  const equalAt = Math.max(findEqualRoots(run, everywhereAt), ...shown.map((c) => c.until + 1e-6));
  const spent = missing.filter((key) => healedAt < key.t + RIPE_AFTER - 0.001 && firstAcross(key) && isOfTree(firstAcross(key)));
  return {wall, healedAt, missing, shown, gossiped, spent, everywhereAt, equalAt: equalAt < (next?.at ?? Infinity) ? equalAt : Infinity};
}

// Adds a comparison for each further key that came by tree. Gossip may also miss a node without a split, or on one side of it.
// Two comparisons overlap only if a key has moved in no other way.
function withOtherComparisons(across, comparisons) {
  const delivering = comparisons.filter((c) => c.moved.some((key) => key.by.some((p) => c.packets.includes(p))));
  const isFree = (c) => across.every((other) => c.until < other.from || other.until < c.from);
  const shown = [...across, ...chooseComparisons(delivering.filter(isFree), across.flatMap((c) => c.moved))];

  for (const c of delivering) {
    if (c.moved.some((key) => !shown.some((other) => other.moved.includes(key)))) shown.push(c);
  }
  return shown.sort((a, b) => a.from - b.from);
}

// The comparison that has begun or ended last, which is the one that the text tells of.
function latestOf(comparisons, t) {
  const toldAt = (c) => c.until <= t ? c.until : c.from;
  return comparisons.filter((c) => c.from <= t).sort((a, b) => toldAt(a) - toldAt(b)).at(-1);
}

const pairOf = ({pair}) => pair.map(name).join(' and ');

function resultOf(comparison) {
  const {moved, keyCount, bytes} = comparison;
  return `${pairOf(comparison)} compared their Merkle trees, and moved ${number(moved.length)} of ${count(keyCount, 'key')} with ${count(bytes, 'byte')}.`;
}

const linesOfComparison = (c) => [
  {t: c.from, text: `${pairOf(c)} see that their root hashes differ. They compare their trees, and descend only where the hashes differ.`},
  {t: c.until, text: resultOf(c)},
];

// It promises nothing, since the user may split the network in the next moment.
function lineOfWrite(key, walls) {
  const reach = wallAt(walls, key.t) ? 'spreads it only on its side of the split' : 'begins to spread it';
  return {t: key.t, text: `${name(key.writer)} writes the key ${lettersOf([key])}. Gossip ${reach}.`};
}

// `all` are the comparisons of the whole story.
function linesOfSplit({wall, healedAt, missing, shown, gossiped, spent, everywhereAt, equalAt}, all) {
  const splits = {t: wall.at, text: 'The network splits. Each side can still write, but it hears nothing of the other.'};
  if (missing.length === 0) return [splits, {t: healedAt, text: 'The network heals. The stores do not differ, so there is nothing to repair.'}];

  const ends = `All ${NODES} nodes had the keys ${seconds(everywhereAt - healedAt)} after the healing, and their roots are equal again.`;
  const next = spent.length > 0 ? `Gossip about ${lettersOf(spent)} ends before it gets across, so that is left to the trees.` : 'Now the nodes have to find that out.';
  const isOnShow = shown.length === 1 && shown[0] === latestOf(all, equalAt);
  return [
    splits,
    {t: healedAt, text: `The network heals, and the stores differ in ${count(missing.length, 'key')}. ${next}`},
    ...gossiped.map(({key, packet}) => ({
      t: packet.t, text: `Gossip is still spreading the key ${lettersOf([key])}, and carries it from ${name(packet.node)} to ${name(packet.to)}.`,
    })),
    {t: equalAt, text: isOnShow ? `${resultOf(shown[0])} ${ends}` : ends},
  ];
}

function drawHolder(pen, worn, point, r, node, t) {
  pen.computer(point, r, node);
  drawKeys(pen, worn, [point[0], point[1] + r * 0.5], {width: 3.4 * r, height: 1.4 * r, most: 0.84 * r}, (key) => key.since[node] <= t);
}

// A packet that brings a node new keys stays for a moment, and says how they came. Returns the labels.
function drawPackets(pen, {run, keys}, comparison, fly, now) {
  return underWay(run.packets, now, DELIVERY_LINGERS).flatMap((p) => {
    const brought = keys.filter((key) => key.by[p.to] === p);
    if (brought.length > 0) {
      const [colour, way] = isOfTree(p) ? ['relay', 'tree'] : [colourOf(brought[0]), 'gossip'];
      return [[`${brought.length > 3 ? count(brought.length, 'key') : lettersOf(brought)} by ${way}`, fly(p, colour, 3), colour]];
    }

    if (now >= p.arrives + 0.04) return [];
    if (comparison?.packets.includes(p)) return [['compare', fly(p, 'relay', 3), 'relay']];
    const [copy] = keysIn(p, keys);
    pen.faded(0.4, () => fly(p, copy ? colourOf(copy) : 'grey', 1));
    return [];
  });
}

function drawSides(story, worn, comparison, now) {
  const {run} = story, pen = Pen.begin('sides'), middle = pen.width / 2, r = clamp(Math.min(pen.width / 20, pen.height / 17), 18, 25);
  const isSplit = wallAt(run.scenario.faults, now) !== undefined;
  const at = range(NODES).map((node) => {
    const [x, y] = polar([0, 0], 1, -(node + 0.5) / NODES * TAU);
    return [middle + Math.sign(x) * 16 + x * (middle - 2 * r - 14), pen.height / 2 - 6 + y * (pen.height / 2 - r - 26)];
  });
  pen.line([[middle, 16], [middle, pen.height - 16]], isSplit ? 'bad' : 'faint', isSplit ? 7 : 2, isSplit ? [] : [4, 10]);

  const fly = (p, colour, width) => {
    const way = distance(at[p.node], at[p.to]), toWall = way * (middle - at[p.node][0]) / (at[p.to][0] - at[p.node][0]);
    return pen.flight(p, at, now, r + 3, colour, width, {lostAt: clamp((toWall - r - 11) / (way - 2 * r - 6)) || 0});
  };
  const labels = drawPackets(pen, story, comparison, fly, now);

  at.forEach((point, node) => {
    if (comparison?.pair.includes(node)) pen.dot(point, r + 5, null, 'relay', 3);
    drawHolder(pen, worn, point, r, node, now);
  });
  pen.pills(labels);

  [0, NODES - 1].forEach((node, side) => {
    const seen = range(NODES).filter((other) => run.view(node, other, now) !== 'failed').length;
    if (seen < NODES) pen.pill(`${name(node)} sees ${seen} of ${NODES}`, [side === 0 ? 66 : pen.width - 70, 16], 'bad', 11);
  });

  const held = (node) => lettersOf(worn.filter((key) => key.since[node] <= now)) || 'no new key';
  placeButtons($('sides-nodes'), at, r, (node) => `Write a key at ${name(node)}, which has ${held(node)}`);

  const heal = isHealingDue(run.scenario.faults, now) ? 'Heal at once' : 'Heal the network';
  put($('wall'), 'textContent', isSplit ? heal : 'Split the network');
}

// The roots of the two nodes that will compare their trees, or else of one node from each side.
function drawWaiting(pen, {run, keys, shown}, drawNode, now) {
  const pair = shown.find((c) => c.from > now)?.pair ?? [0, NODES - 1], differs = !run.hasSameRoot(...pair, now);
  const hasSameKeys = keys.every(({since}) => (since[pair[0]] <= now) === (since[pair[1]] <= now));

  let words = hasSameKeys ? 'The same keys give the same root hash.' : 'A new key enters the tree after about 3 s.';
  if (differs) words = wallAt(run.scenario.faults, now) && isAcross(...pair) ? 'The roots differ, but the split hides that.' : 'The roots differ until both trees have the keys.';

  drawRoots(pen, pair, differs, words, drawNode);
  put(pen.canvas, 'ariaLabel', words);
}

// A comparison stays on show until the next split or write after its end.
function comparisonAt({run, shown}, now) {
  const comparison = latestOf(shown, now);
  return comparison && !run.scenario.faults.some((f) => comparison.until < f.at && f.at <= now) ? comparison : undefined;
}

// The newest keys, and all that some node has lacked since the last split began.
function wornAt({splits}, written, now) {
  const since = splits.findLast(({wall}) => wall.at <= now)?.wall.at ?? BEGIN;
  return written.filter((key, i) => i >= written.length - KEYS_WORN_LEAST || key.everywhereAt > since);
}

export const split = {
  begin: BEGIN,
  span: 45,
  longest: 300,
  kinds: ['partition', 'write'],
  example: {
    nodes: NODES, seed: 1, options: OPTIONS,
    faults: [OLD_KEYS, {at: 41, ...WALL, for: 24}, {at: 42, fault: 'write', nodes: '2-2'}, {at: 43, fault: 'write', nodes: '10-10'}],
  },
  background: [OLD_KEYS],

  accepts: ({nodes, faults}) => nodes === NODES && faults.every((f) => f.fault !== WALL.fault || f.nodes === WALL.nodes),
  variants: (scenario) => [{scenario}],

  read([run]) {
    const keys = findKeys(run), comparisons = findComparisons(run, keys), walls = run.scenario.faults.filter((f) => f.fault === WALL.fault);
    const splits = [], across = [];
    walls.forEach((wall, i) => {
      splits.push(readSplit({run, keys, comparisons}, wall, walls[i + 1], across.at(-1)?.until ?? 0));
      across.push(...splits[i].shown);
    });

    const shown = withOtherComparisons(across, comparisons);
    const lines = [...splits.flatMap((one) => linesOfSplit(one, shown)), ...shown.flatMap(linesOfComparison), ...keys.map((key) => lineOfWrite(key, walls))];
    const focus = [...shown.flatMap((c) => c.packets), ...splits.flatMap((s) => s.gossiped.map(({packet}) => packet))];
    const moments = [...new Set([...lines.map((line) => line.t), ...run.keys.map((k) => k.t), ...focus.map((p) => p.arrives)])];
    return {run, keys, splits, shown, lines, moments, packets: run.packets, focus, end: Infinity};
  },

  summary({run, keys, lines}, now) {
    const text = lines.findLast((line) => line.t <= now)?.text ?? `${NODES} nodes hold the same keys. Split the network, write on both sides, and heal it.`;
    if (!isHealingDue(run.scenario.faults, now)) return text;

    const newest = lettersOf(keys.filter((key) => key.t <= now).slice(-1));
    return `${text} The network heals as soon as ${newest} is in the Merkle trees and its gossip has ended, about 4 s after the write.`;
  },

  draw(story, now) {
    const written = story.keys.filter((key) => key.t <= now), worn = wornAt(story, written, now), comparison = comparisonAt(story, now);
    drawSides(story, worn, comparison, now);
    listKeys(written, now);

    const pen = Pen.begin('tree'), drawNode = (point, node) => drawHolder(pen, worn, point, 24, node, now);
    if (comparison) drawComparison(pen, comparison, story.run, drawNode, now);
    else drawWaiting(pen, story, drawNode, now);
  },

  showSettings() {},

  connect(player) {
    $('wall').onclick = () => {
      if (wallAt(player.scenario.faults, player.now)) $('trees').scrollIntoView({block: 'nearest'}); // on a phone they lie below the button
      player.act(split, splitOrHeal);
    };
    $('sides-nodes').onclick = ({target}) => {
      if (target.dataset.node) player.act(split, (faults, at) => write(faults, at, +target.dataset.node));
    };
  },
};
