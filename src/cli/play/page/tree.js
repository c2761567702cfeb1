// SPDX-License-Identifier: MIT
//
// Draws the comparison of two Merkle trees from its packets. A node of the tree differs if a packet descends into it. Its siblings are
// equal, because no packet does. Once the two roots are equal, the branches that differed turn green.
import {isOfTree, keysIn} from './arrivals.js';
import {drawKey, drawKeys, lettersOf} from './keys.js';
import {clamp, distance, mix, put, range} from './pen.js';
import {count} from './words.js';

const CHILDREN = 16, PLACES = 2 ** 32;

// The colour tells whether the two hashes differ (bad), have become equal (good), or are not compared yet (faint).
function drawHash(pen, point, width, colour, isPale = false) {
  pen.faded(isPale ? 0.2 : 1, () => pen.box(point, width, 26, colour, null, Math.min(6, width / 4)));
  if (colour === 'faint' || width < 7) return;
  pen.text(colour === 'bad' ? '≠' : '=', [point[0], point[1] + 1], {size: Math.min(18, width), colour: isPale ? colour : 'paper', weight: 700});
}

// A leaf has the number of keys that are listed, and below it those that move. It stays within its room.
function drawLeaf(pen, from, [middle, y], room, listed, moving, colour) {
  const width = Math.min(room, 64), x = clamp(from[0], middle - (room - width) / 2, middle + (room - width) / 2);
  pen.line([[from[0], from[1] + 13], [x, y - 11]], colour, 2.5);
  pen.box([x, y], width, 22, 'paper', colour, Math.min(8, width / 4));
  if (width > 12) pen.text(width > 46 ? count(listed, 'key') : listed, [x, y + 1], {size: 12, most: width - 4});
  drawKeys(pen, moving, [x, y + 14], {width, height: 22, most: 21});
}

// Draws the levels below the root. The differing nodes of a level share the width for their children.
function drawLevels(pen, {packets, moved}, root, bottom, colour, now) {
  const steps = packets.flatMap((p) => p.messages.filter((m) => m.depth !== undefined).map((m) => ({...m, t: p.t})));
  const stepsAt = (depth, index) => steps.filter((m) => m.depth === depth && m.index === index);
  const levels = Math.max(2, ...steps.map((m) => m.depth)), y = (depth) => root[1] + (bottom - root[1]) * depth / (levels + 0.7);

  let parents = [{index: 0, point: root}];
  for (let depth = 0; parents.length > 0; depth++) {
    const width = (pen.width - 20) / parents.length, isAnswered = steps.some((m) => m.depth === depth + 1 && m.t <= now);
    const keysBelow = (index) => moved.filter(({place}) => Math.floor(place / PLACES * CHILDREN ** depth) === index);

    parents = parents.flatMap(({index, point}, n) => {
      const sent = stepsAt(depth, index).filter((m) => m.t <= now), leaf = sent.find((m) => m.is === 'keys'), middle = 10 + width * (n + 0.5);
      if (leaf) drawLeaf(pen, point, [middle, y(depth + 0.7)], width * 0.9, leaf.count, keysBelow(index), colour);
      if (leaf || sent.length === 0) return [];

      const cell = width * 0.95 / CHILDREN;
      return range(CHILDREN).flatMap((k) => {
        const child = {index: index * CHILDREN + k, point: [middle + (k - 7.5) * cell, y(depth + 1)]};
        const differs = isAnswered && stepsAt(depth + 1, child.index).length > 0, isEqual = isAnswered && !differs;
        pen.line([[point[0], point[1] + 13], [child.point[0], child.point[1] - 13]], differs ? colour : 'faint', differs ? 2.5 : 1);
        if (isEqual) drawHash(pen, child.point, cell * 0.88, 'good', true);
        else drawHash(pen, child.point, cell * 0.88, differs ? colour : 'faint');
        return differs ? child : [];
      });
    });
  }
}

// One arrow for each direction in which keys travel.
function drawMoves(pen, {pair, packets, moved}, [left, right], now) {
  const moves = packets.filter((p) => p.t <= now && !p.isLost).flatMap((p) => keysIn(p, moved).map((key) => ({p, key})));
  if (moves.length === 0) return;

  pair.forEach((node, side) => {
    pen.computer([left, right][side], 22, node);
    const own = moves.filter(({p}) => p.node === node), y = left[1] + (side === 0 ? -12 : 12), ends = [[left[0] + 26, y], [right[0] - 26, y]];
    if (own.length === 0) return;

    if (side === 1) ends.reverse();
    pen.arrow(...ends, 'relay', 2.5);
    const size = Math.min(20, distance(...ends) / (own.length + 1));
    own.forEach(({p, key}, k) => drawKey(pen, mix(...ends, (k + 1) / (own.length + 1) * clamp((now - p.t) / (p.arrives - p.t))), key, size));
  });
}

// What has become of the keys in which the two nodes differed, but which this comparison does not move.
function explainLeftOut({pair, leftOut}, now) {
  const fateOf = (key) => {
    const node = key.since[pair[0]] > key.since[pair[1]] ? pair[0] : pair[1];
    if (key.since[node] > now) return 'Not in these trees';
    return isOfTree(key.by[node]) ? 'Moved by another comparison' : 'Carried by gossip';
  };
  return [...new Set(leftOut.map(fateOf))].map((fate) => `${fate}: ${lettersOf(leftOut.filter((key) => fateOf(key) === fate))}.`).join(' ');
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
      drawHash(pen, child, cell * 0.88, 'faint');
    }
    pen.line([[x, y - 100], [x, y]], 'grey', 2);
    pen.box([x, y - 14], 92, 28, colour);
    pen.text('root hash', [x, y - 13], {colour: 'paper', weight: 700});
    drawNode([x, y - 100], node);
  });

  pen.text(differs ? '≠' : '=', [middle, y - 13], {size: 32, colour, weight: 700});
  pen.text(words, [middle, y + 120], {colour: 'dim', most: pen.width - 24});
}

// drawNode(point, node) draws a node with its keys.
export function drawComparison(pen, comparison, run, drawNode, now) {
  const {pair, packets, moved, bytes, until} = comparison, isOver = until <= now, isEqual = isOver && run.hasSameRoot(...pair, now);
  const middle = pen.width / 2, reach = Math.min(170, middle - 52), row = (y) => [[middle - reach, y], [middle + reach, y]];

  const top = row(44), root = [middle, 44], colour = isEqual ? 'good' : 'bad';
  pen.line(top, 'grey', 2);
  drawLevels(pen, comparison, root, pen.height - 138, colour, now);
  pair.forEach((node, side) => drawNode(top[side], node));
  drawHash(pen, root, 70, colour);

  const roots = isEqual ? 'the roots are equal again' : 'one hash of all keys';
  pen.text(roots, [middle, 18], {colour: isEqual ? 'good' : 'dim'});
  drawMoves(pen, comparison, row(pen.height - 74), now);

  const result = isOver ? `${count(moved.length, 'key')} moved, with ${count(bytes, 'byte')} in ${count(packets.length, 'packet')}.` : '';
  const others = explainLeftOut(comparison, now);
  pen.text(result, [middle, pen.height - 34], {size: 16, weight: 700, most: pen.width - 24});
  pen.text(others, [middle, pen.height - 14], {colour: 'dim', most: pen.width - 24});
  put(pen.canvas, 'ariaLabel', `Two nodes compare their Merkle trees. The roots ${isEqual ? 'are equal again' : 'differ'}. ${result} ${others}`.trim());
}
