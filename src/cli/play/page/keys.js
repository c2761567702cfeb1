// SPDX-License-Identifier: MIT
//
// How the new keys of scene 3 look: each has a letter and a colour. A list says how each has reached the nodes.
import {isOfTree} from './arrivals.js';
import {$, put} from './pen.js';
import {count, name} from './words.js';

const COLOURS = 6, LETTERS = 26, LETTER_SIZE_LEAST = 9;

const letter = (n) => String.fromCharCode(65 + n);
const letterOf = ({n}) => n < LETTERS ? letter(n) : `${letter(n % LETTERS)}${Math.floor(n / LETTERS) + 1}`;
export const lettersOf = (keys) => keys.map(letterOf).join(', ');
export const colourOf = (key) => `key${key.n % COLOURS}`;

export function drawKey(pen, point, key, size, isHere = true) {
  pen.box(point, size, size, isHere ? colourOf(key) : 'paper', isHere ? 'paper' : 'grey', size / 4);
  if (!isHere || size < LETTER_SIZE_LEAST) return;
  pen.text(letterOf(key), [point[0], point[1] + 1], {size: size * 0.7, colour: 'paper', weight: 700, most: size - 2});
}

// Draws the keys in rows, from this point down. They shrink until all of them fit the room.
export function drawKeys(pen, keys, [x, y], {width, height, most}, isHere = () => true) {
  const columnsOf = (size) => Math.max(1, Math.floor(width / size));
  let size = Math.min(most, width);
  while (size > 2 && Math.ceil(keys.length / columnsOf(size)) * size > height) size--;

  const columns = Math.ceil(keys.length / Math.ceil(keys.length / columnsOf(size)));
  keys.forEach((key, k) => {
    const point = [x + (k % columns - (columns - 1) / 2) * size, y + (Math.floor(k / columns) + 0.5) * size];
    drawKey(pen, point, key, size - 1, isHere(key));
  });
}

function wayOf(key, now) {
  const packets = key.by.filter((_, node) => key.since[node] <= now), byTree = packets.filter(isOfTree).length;
  return `from ${name(key.writer)} to ${count(packets.length - byTree, 'node')} by gossip, and to ${byTree} by tree`;
}

export function listKeys(keys, now) {
  const list = $('keys');
  while (list.children.length > keys.length) list.lastChild.remove();
  keys.forEach((key, i) => {
    if (!list.children[i]) {
      const sign = Object.assign(document.createElement('b'), {textContent: letterOf(key)});
      sign.style.background = `var(--${colourOf(key)})`;
      list.appendChild(document.createElement('li')).append(sign, '');
    }
    put(list.children[i].lastChild, 'data', ` ${wayOf(key, now)}`);
  });
}
