// SPDX-License-Identifier: MIT
//
// The plot of scene 4: rounds against nodes. The axis of the nodes is logarithmic, so growth with log n is a straight line.
import {Pen, put} from './pen.js';
import {number, seconds} from './words.js';

const LEFT = 44, RIGHT = 58, TOP = 78, BOTTOM = 50;
const DASH = [4, 5];

function drawLegend(pen, curves) {
  pen.text('Rounds until all nodes know', [16, 24], {size: 16, align: 'left', weight: 700});

  const entries = [...curves.map(({mode}) => ({words: mode, colour: mode})), {words: 'theory', colour: 'dim', dash: DASH}];
  let x = 16;
  for (const {words, colour, dash} of entries) {
    if (dash) pen.line([[x, 49], [x + 14, 49]], colour, 1.5, dash); else pen.dot([x + 9, 49], 4.5, colour);
    pen.text(words, [x + 19, 49], {colour, align: 'left', weight: 600});
    x += pen.g.measureText(words).width + 33;
  }
}

function drawAxes(pen, {sizes, interval}, {x, y, step, highest}) {
  const right = pen.width - RIGHT, label = {size: 12, colour: 'dim'};
  for (let rounds = 0; rounds <= highest; rounds += step) {
    pen.line([[LEFT, y(rounds)], [right, y(rounds)]], rounds === 0 ? 'grey' : 'faint', 1);
    pen.text(rounds, [LEFT - 12, y(rounds)], {...label, align: 'right'});
    pen.text(`${+(rounds * interval).toFixed(1)} s`, [right + 12, y(rounds)], {...label, align: 'left'});
  }

  const hasRoom = (right - LEFT) / sizes.length > 52;
  const isLabelled = (i) => hasRoom || (sizes.length - 1 - i) % 2 === 0;
  sizes.forEach((nodes, i) => {
    pen.line([[x(nodes), y(0)], [x(nodes), y(0) + 4]], 'grey', 1);
    if (isLabelled(i)) pen.text(number(nodes), [x(nodes), y(0) + 16], label);
  });
  pen.text('nodes', [(LEFT + right) / 2, y(0) + 35], label);
}

function drawCurve(pen, {mode, points}, isChosen, {x, y}) {
  const measured = points.map((point) => [x(point.nodes), y(point.rounds.mean)]);
  pen.faded(0.25, () => pen.line(measured, mode, isChosen ? 8 : 3));
  pen.line(points.map((point) => [x(point.nodes), y(point.theory.rounds)]), mode, 1.5, DASH);
  for (const place of measured) pen.dot(place, isChosen ? 5.5 : 4, mode, 'paper', 1);
}

// Each curve has a mode, and as its points the measurements that have arrived so far.
export function drawGrowth(view) {
  const {curves, sizes, mode, interval} = view, pen = Pen.begin('growth');
  const most = Math.max(4, ...curves.flatMap(({points}) => points.flatMap((point) => [point.rounds.mean, point.theory.rounds])));
  const step = [1, 2, 5].find((candidate) => most / candidate <= 7), highest = Math.ceil(most / step) * step;
  const x = (nodes) => LEFT + (pen.width - LEFT - RIGHT) * Math.log(nodes / sizes[0]) / Math.log(sizes.at(-1) / sizes[0]);
  const y = (rounds) => TOP + (pen.height - TOP - BOTTOM) * (1 - rounds / highest);

  drawLegend(pen, curves);
  drawAxes(pen, view, {x, y, step, highest});
  for (const curve of curves) drawCurve(pen, curve, curve.mode === mode, {x, y});

  const result = curves.find((curve) => curve.mode === mode).points.find((point) => point.nodes === sizes.at(-1));
  if (result) pen.pill(seconds(result.rounds.mean * interval), [x(result.nodes) - 26, y(result.rounds.mean) - 18], mode);

  const inWords = ({mode, points}) => `${mode}: ${points.map((point) => `${point.rounds.mean.toFixed(1)} among ${number(point.nodes)}`).join(', ')}.`;
  put(pen.canvas, 'ariaLabel', `Rounds until all nodes know. ${curves.map(inWords).join(' ')}`);
}
