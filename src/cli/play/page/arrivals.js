// SPDX-License-Identifier: MIT
//
// Finds in a film how each new key has reached each node: by gossip, or in a comparison of two Merkle trees.
import {range} from './pen.js';

const saltOf = (packet) => packet.messages.find((m) => m.salt !== undefined)?.salt;
export const isOfTree = (packet) => saltOf(packet) !== undefined;
export const keysIn = (packet, keys) => keys.filter(({id}) => packet.messages.some((m) => m.is === 'entry' && m.key === id));

// Each new key with its writer. For each node, `since` tells when it has got the key, and `by` in which packet.
export function findKeys(run) {
  const keys = new Map();
  for (const {key, place, node, t} of run.keys) {
    if (!keys.has(key)) keys.set(key, {id: key, n: keys.size, place, writer: node, t, since: range(run.nodes).fill(Infinity), by: []});
    keys.get(key).since[node] = t;
  }

  // An earlier copy may have been ignored, since its sender counted as failed. TCP may deliver a packet long after it was first lost.
  for (const packet of run.packets) {
    for (const {since, by} of packet.messages.flatMap((m) => m.is === 'entry' && keys.get(m.key) || [])) {
      const t = since[packet.to];
      if (packet.t < t && t < Infinity && by[packet.to]?.arrives !== t) by[packet.to] = packet;
    }
  }
  return [...keys.values()].map((key) => ({...key, everywhereAt: Math.max(...key.since)}));
}

const countHeld = (keys, nodes, t) => keys.filter(({since}) => nodes.some((node) => since[node] <= t)).length;

// The keys with which all nodes began. A root counts them, and those of the node's new keys that have entered its tree.
const countOldKeys = (run, keys) => Math.max(0, ...run.roots.map(({node, t, count}) => count - countHeld(keys, [node], t)));

function describe(packets, keys, oldKeys) {
  const [{node, to, t: from}] = packets, pair = [node, to].sort((a, b) => a - b);
  const arrived = packets.filter((p) => !p.isLost), moved = [...new Set(arrived.flatMap((p) => keysIn(p, keys)))];
  const differs = ({since}) => (since[node] <= from) !== (since[to] <= from);
  return {
    pair, packets, from, moved,
    until: Math.max(from, ...arrived.map((p) => p.arrives)),
    bytes: packets.reduce((sum, p) => sum + p.bytes, 0),
    leftOut: keys.filter((key) => differs(key) && !moved.includes(key)),
    keyCount: oldKeys + countHeld(keys, pair, from),
  };
}

// The comparisons that have moved a new key, in the order of their beginning. The packets of one comparison share a salt.
export function findComparisons(run, keys) {
  const bySalt = new Map(), oldKeys = countOldKeys(run, keys);
  for (const packet of run.packets.filter(isOfTree)) {
    if (!bySalt.has(saltOf(packet))) bySalt.set(saltOf(packet), []);
    bySalt.get(saltOf(packet)).push(packet);
  }
  return [...bySalt.values()].map((packets) => describe(packets, keys, oldKeys)).filter(({moved}) => moved.length > 0);
}

// Enough of these comparisons to show each key once, one after the other. Of those that run at the same time, it takes the one with most keys.
export function chooseComparisons(comparisons, shown = []) {
  const news = ({moved}) => moved.filter((key) => !shown.includes(key)).length;
  const open = comparisons.filter((c) => news(c) > 0);
  if (open.length === 0) return [];

  const [best] = open.filter((c) => c.from <= open[0].until).sort((a, b) => news(b) - news(a));
  return [best, ...chooseComparisons(open.filter((c) => c.from > best.until), [...shown, ...best.moved])];
}

// The first time from t on at which all nodes have the same root hash.
export function findEqualRoots(run, t) {
  const times = [t, ...run.roots.map((root) => root.t).filter((later) => later > t)];
  return times.find((at) => range(run.nodes).every((node) => run.hasSameRoot(0, node, at))) ?? Infinity;
}
