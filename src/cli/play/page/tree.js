// SPDX-License-Identifier: MIT
//
// Draws the comparison of two Merkle trees from its packets. A node of the tree differs if a packet descends into it. Its siblings are
// equal, because no packet does.
import {clamp, mix, range} from './pen.js';
import {count, number} from './words.js';

const CHILDREN = 16;

function drawHash(pen, point, width, differs) {
  if (differs === false) pen.faded(0.2, () => pen.box(point, width, 26, 'good', null, Math.min(6, width / 4)));
  else pen.box(point, width, 26, differs ? 'bad' : 'faint', null, Math.min(6, width / 4));
  if (differs === undefined || width < 7) return;
  pen.text(differs ? '≠' : '=', [point[0], point[1] + 1], {size: Math.min(18, width), colour: differs ? 'paper' : 'good', weight: 700});
}

function drawKeys(pen, from, y, keys, room) {
  const size = clamp(room / keys - 4, 3, 14), width = keys * (size + 4) + 8, x = clamp(from[0], width / 2 + 20, pen.width - width / 2 - 20);
  pen.line([[from[0], from[1] + 13], [x, y - 13]], 'bad', 2.5);
  pen.box([x, y], width, 26, 'paper', 'bad', 8);
  for (const k of range(keys)) pen.box([x + (k - (keys - 1) / 2) * (size + 4), y], size, 14, 'grey', null, size / 4);
  if (room > 44) pen.text(count(keys, 'key'), [x, y + 25], {size: 12, colour: 'dim'});
}

// Draws the levels below the root. The differing nodes of a level share the width for their children.
function drawLevels(pen, messages, root, bottom) {
  const at = (depth) => messages.filter((m) => m.depth === depth), levels = Math.max(2, ...messages.map((m) => m.depth ?? 0));
  const y = (depth) => root[1] + (bottom - root[1]) * depth / (levels + 0.7);

  let parents = [{index: 0, point: root}];
  for (let depth = 0; parents.length > 0; depth++) {
    const width = (pen.width - 20) / parents.length, named = new Set(at(depth + 1).map((m) => m.index));
    parents = parents.flatMap(({index, point}, n) => {
      const found = at(depth).filter((m) => m.index === index), keys = found.find((m) => m.is === 'keys');
      if (keys) drawKeys(pen, point, y(depth + 0.7), keys.count, width - 12);
      if (keys || found.length === 0) return [];

      const cell = width * 0.95 / CHILDREN;
      return range(CHILDREN).flatMap((k) => {
        const child = {index: index * CHILDREN + k, point: [10 + width * (n + 0.5) + (k - 7.5) * cell, y(depth + 1)]};
        const differs = named.size > 0 ? named.has(child.index) : undefined;
        pen.line([[point[0], point[1] + 13], [child.point[0], child.point[1] - 13]], differs ? 'bad' : 'faint', differs ? 2.5 : 1);
        drawHash(pen, child.point, cell * 0.88, differs);
        return differs ? child : [];
      });
    });
  }
}

// One arrow for each direction in which keys travel.
function drawMoves(pen, sent, pair, [left, right], now, drawKey) {
  pair.forEach((node, side) => {
    const moves = sent.filter((p) => p.node === node).flatMap((p) => p.messages.filter((m) => m.is === 'entry').map((m) => ({p, key: m.key})));
    if (moves.length === 0) return;

    const y = left[1] + (side === 0 ? -15 : 15), ends = [[left[0] + 40, y], [right[0] - 40, y]];
    if (side === 1) ends.reverse();
    pen.arrow(...ends, 'relay', 2.5);
    moves.forEach(({p, key}, k) => drawKey(mix(...ends, (k + 1) / (moves.length + 1) * clamp((now - p.t) / (p.arrives - p.t))), key));
  });
}

// Before a comparison: two nodes with their trees, of which only the roots are known to differ or not.
export function drawRoots(pen, pair, differs, words, drawNode) {
  const middle = pen.width / 2, reach = Math.min(170, middle / 2), y = pen.height / 2, cell = reach * 1.7 / CHILDREN;
  const colour = differs ? 'bad' : 'good';

  pair.forEach((node, side) => {
    const x = middle + (side === 0 ? -reach : reach);
    for (const k of range(CHILDREN)) {
      const child = [x + (k - 7.5) * cell, y + 70];
      pen.line([[x, y], [child[0], child[1] - 13]], 'faint', 1);
      drawHash(pen, child, cell * 0.88);
    }
    pen.line([[x, y - 100], [x, y]], 'grey', 2);
    pen.box([x, y - 14], 92, 28, colour);
    pen.text('root hash', [x, y - 13], {colour: 'paper', weight: 700});
    drawNode([x, y - 100], node);
  });

  pen.text(differs ? '≠' : '=', [middle, y - 13], {size: 32, colour, weight: 700});
  pen.text(words, [middle, y + 120], {colour: 'dim', most: pen.width - 24});
}

// drawNode(point, node, t) draws a node with the keys that it had at time t, and drawKey(point, key) one key.
export function drawComparison(pen, {repair, packets, keyCount}, now, drawNode, drawKey) {
  const sent = packets.filter((p) => p.t <= now), pair = [repair.node, repair.with].sort((a, b) => a - b);
  const middle = pen.width / 2, reach = Math.min(170, middle - 52), row = (y) => [[middle - reach, y], [middle + reach, y]];

  const top = row(48), root = [middle, 48];
  pen.line(top, 'grey', 2);
  pair.forEach((node, side) => drawNode(top[side], node, packets[0].t));
  drawLevels(pen, sent.flatMap((p) => p.messages), root, pen.height - 150);
  drawHash(pen, root, 70, true);
  pen.text(keyCount ? `one hash of ${number(keyCount)} keys` : 'one hash of all keys', [middle, 20], {colour: 'dim'});

  const bottom = row(pen.height - 78);
  if (sent.some((p) => p.messages.some((m) => m.is === 'entry'))) {
    pair.forEach((node, side) => drawNode(bottom[side], node, now));
    drawMoves(pen, sent, pair, bottom, now, drawKey);
  }
  if (repair.t <= now) {
    const words = `${count(repair.moved, 'key')} moved, with ${count(repair.bytes, 'byte')} in ${count(packets.length, 'packet')}`;
    pen.text(words, [middle, pen.height - 20], {size: 16, weight: 700, most: pen.width - 24});
  }
}
