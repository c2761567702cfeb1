// SPDX-License-Identifier: MIT
//
// Scene 2: SWIM. Each node wears its opinion of the member in question, and four cards keep the steps that probes.js has found.
import {$, Pen, TAU, clamp, mix, placeButtons, polar, put, range} from './pen.js';
import {findProbes} from './probes.js';
import {endOf, nodeOf, rangeOf, underWay} from './run.js';
import {name, seconds} from './words.js';

const NODES = 8, BEGIN = 5, FREEZE_FOR = 4;
const RING_HALF_WIDTH = 200; // a lower ring becomes an oval, so that the opinions do not cover the nodes
const VIEWS = {alive: {colour: 'good', sign: '✓'}, suspect: {colour: 'warn', sign: '?'}, failed: {colour: 'bad', sign: '✕'}};
const UNKNOWN = {colour: 'dim', sign: '–'}; // a restarted node has not heard of the member yet
const CARDS = ['Ping', 'Indirect ping', 'Suspicion', 'Refutation or verdict'];

let linkEnd; // the first end of the link that the user is about to cut
let chosenAt; // the time of the probe that the user has chosen

const cut = (a, b) => ({fault: 'cut', nodes: rangeOf(Math.min(a, b)), others: rangeOf(Math.max(a, b))});
const tool = () => document.querySelector('[name=tool]:checked').value;

function harmOf(run, node, t) {
  return [...run.faults('switch_off', t), ...run.faults('freeze', t)].find((f) => nodeOf(f.nodes) === node);
}
const stateOf = (run, node, t) => ({switch_off: 'off', freeze: 'frozen'})[harmOf(run, node, t)?.fault];

function linesOfFault(fault) {
  const who = name(nodeOf(fault.nodes)), link = `The link between ${who} and ${name(nodeOf(fault.others))}`;
  const [begins, ends] = {
    switch_off: [`${who} is switched off.`, `${who} starts again.`],
    freeze: [`${who} freezes.`, `${who} runs again.`],
    cut: [`${link} is cut.`, `${link} works again.`],
  }[fault.fault];
  return [{t: fault.at, text: `${begins} The others notice only when a ping fails.`}, {t: endOf(fault), text: ends}];
}

// A member that was declared failed is back when the first node counts it as alive.
function linesOfReturns(run, probes) {
  return probes.filter((probe) => probe.verdict).flatMap(({who, verdict}) => {
    const back = run.views.find((v) => v.t > verdict.t && v.of === who && v.node !== who && v.view === 'alive' && run.view(v.node, who, v.t - 1e-6) === 'failed');
    if (!back) return [];
    return {t: back.t, text: verdict.isShared ? `${name(who)} is back, and the others take it in again.` : `${name(back.node)} learns that ${name(who)} is alive.`};
  });
}

// The user's choice, while it lasts.
const chosenProbeAt = ({probes}, now) => probes.find((probe) => probe.at === chosenAt && probe.at <= now && now <= probe.closedAt + 1);

// The probe that the cards show: the chosen one, or else the one with the latest step.
function probeAt(story, now) {
  const begun = story.probes.filter((probe) => probe.at <= now);
  const latest = (probe) => Math.max(...probe.steps.map((s) => s.from).filter((t) => t <= now));
  return chosenProbeAt(story, now) ?? begun.sort((a, b) => latest(a) - latest(b)).at(-1);
}

const lostAt = (run, p) => stateOf(run, p.to, p.t) === 'off' ? 0.93 : 0.45;

// Draws the nodes in a circle, above the packets that `drawPackets` draws. Returns their places.
function drawCircle(pen, run, who, t, {centre, radius, r, wider = 0}, drawPackets) {
  const place = (node, outside = 0) => {
    const [x, y] = polar([0, 0], 1, node / NODES * TAU);
    return [centre[0] + x * (radius + wider + outside), centre[1] + y * (radius + outside)];
  };
  const at = range(NODES).map((node) => place(node));
  for (const f of run.faults('cut', t)) {
    const ends = [at[nodeOf(f.nodes)], at[nodeOf(f.others)]];
    pen.faded(0.5, () => pen.line(ends, 'bad', 2, [2, 7]));
    pen.cross(mix(...ends, 0.5), r / 3.5, 'bad', 2.5);
  }
  drawPackets(at);

  at.forEach((point, node) => {
    const state = stateOf(run, node, t);
    pen.computer(point, r, node, state);
    if (who === undefined || node === who || state === 'off') return;

    const {colour, sign} = VIEWS[run.view(node, who, t)] ?? UNKNOWN;
    if (r < 13) pen.pill(sign, place(node, 19), colour, 9);
    else pen.pill(`${name(who)} ${sign}`, [point[0], point[1] + (point[1] > centre[1] + 1 ? r + 13 : -r - 13)], colour);
  });
  return at;
}

function drawRing({run, shown}, probe, now) {
  const pen = Pen.begin('ring'), half = Math.min(pen.width, pen.height) / 2, r = clamp(half / 10, 20, 28), labels = [];
  const radius = half - r - 30, wider = clamp(Math.min(RING_HALF_WIDTH, pen.width / 2) - half, 0, radius);
  const circle = {centre: [pen.width / 2, pen.height / 2], radius, wider, r};

  const at = drawCircle(pen, run, probe?.who, now, circle, (places) => {
    const fly = (p, colour, width) => pen.flight(p, places, now, r + 3, colour, width, {lostAt: lostAt(run, p)});
    pen.faded(0.6, () => underWay(run.packets, now, 0.1).forEach((p) => fly(p, 'grey', 1.2)));
    for (const p of underWay(shown, now, 0.3)) {
      const place = fly(p, p.colour, 3);
      if (p.isLost || now < p.arrives + 0.02) labels.push([p.label, place, p.colour]);
    }
  });
  pen.pills(labels);

  placeButtons($('ring-nodes'), at, r, (node) => `${name(node)}, ${stateOf(run, node, now) ?? 'running'}`);
  [...$('ring-nodes').children].forEach((button, node) => put(button, 'ariaPressed', node === linkEnd ? 'true' : null));
}

function drawCard(run, probe, k, now) {
  const pen = Pen.begin(`card-${k}`), button = pen.canvas.parentElement, step = probe?.steps[k], hasBegun = step?.from <= now;
  const isSpared = probe && !step && now >= probe.closedAt;
  const title = hasBegun ? step.title : CARDS[k];
  put(button, 'disabled', !hasBegun);
  put(button, 'ariaLabel', title);
  put(button, 'ariaCurrent', `${hasBegun && !(probe.steps[k + 1]?.from <= now)}`);

  pen.dot([18, 18], 10, hasBegun ? 'ink' : 'grey');
  pen.text(k + 1, [18, 19], {size: 12, colour: 'paper', weight: 700});
  pen.text(title, [34, 19], {size: pen.width < 220 ? 11 : 14, colour: hasBegun ? 'ink' : 'dim', align: 'left', weight: 600, most: pen.width - 40});
  if (isSpared) pen.text(probe.isAnswered ? 'not needed' : 'did not happen', [pen.width / 2, pen.height / 2 + 10], {colour: 'dim'});
  if (!hasBegun) return;

  const radius = Math.min(pen.width / 2, pen.height / 2 - 14) - 31, wider = clamp(pen.width / 2 - radius - 40, 0, radius);
  const circle = {centre: [pen.width / 2, pen.height / 2 + 14], radius, wider, r: 8};
  drawCircle(pen, run, probe.who, Math.min(now, step.until), circle, (at) => {
    for (const p of step.packets.filter(({t}) => t <= now)) pen.flight(p, at, now, 10, p.colour, 1.6, {lostAt: lostAt(run, p)});
  });
  pen.text(`+${seconds(step.from - probe.at)}`, [pen.width - 8, pen.height - 12], {size: 11, colour: 'dim', align: 'right'});
}

function drawOpinions(run, probe, now) {
  const pen = Pen.begin('opinions');
  pen.text(`Opinions${probe ? ` of ${name(probe.who)}` : ''}`, [12, 15], {align: 'left', weight: 600});
  Object.entries(VIEWS).forEach(([view, {colour}], k) => {
    pen.dot([pen.width - 190 + [0, 56, 132][k], 15], 5, colour);
    pen.text(view, [pen.width - 181 + [0, 56, 132][k], 15], {size: 12, colour: 'dim', align: 'left'});
  });
  if (!probe) return;

  const {who, at: since} = probe, span = Math.max(8, now - since), height = (pen.height - 46) / (NODES - 1);
  const x = (t) => 36 + (pen.width - 56) * (t - since) / span;
  range(NODES).filter((node) => node !== who).forEach((node, row) => {
    const y = 28 + (row + 0.5) * height, changes = run.views.filter((v) => v.node === node && v.of === who && v.t > since && v.t <= now);
    pen.text(name(node), [30, y], {size: 10, colour: 'dim', align: 'right'});
    for (const {t, view} of [{t: since, view: run.view(node, who, since)}, ...changes]) {
      pen.box([(x(t) + x(now)) / 2, y], x(now) - x(t), height - 3, (VIEWS[view] ?? UNKNOWN).colour, null, 0);
    }
    for (const f of run.scenario.faults.filter((f) => f.fault === 'switch_off' && nodeOf(f.nodes) === node)) {
      const [from, until] = [f.at, endOf(f)].map((t) => x(clamp(t, since, now)));
      pen.box([(from + until) / 2, y], until - from, height - 2, 'faint', null, 0);
    }
  });
  for (let s = 0; s <= span; s += Math.ceil(span / 8)) pen.text(`${s} s`, [x(since + s), pen.height - 9], {size: 10, colour: 'dim'});
}

function listProbes({probes}, current, now) {
  const begun = probes.filter((probe) => probe.at <= now), list = $('probes'), hasGrown = list.children.length < begun.length;
  while (list.children.length > begun.length) list.lastChild.remove();
  begun.forEach((probe, i) => {
    const button = list.children[i] ?? list.appendChild(document.createElement('button'));
    const isOver = probe.steps.at(-1).from <= now && probe.closedAt < Infinity;
    put(button, 'textContent', `${name(probe.who)}${isOver ? ` ${probe.outcome}` : ' …'}`);
    put(button, 'ariaPressed', `${probe === current}`);
  });
  if (hasGrown) list.scrollLeft = list.scrollWidth;
}

function hint() {
  if (linkEnd !== undefined) return `Now click the other end of the link from ${name(linkEnd)}, or press Escape.`;
  return tool() === 'cut' ? 'Click both ends of the link.' : 'Drag between two nodes to cut their link.';
}

export const failure = {
  begin: BEGIN,
  span: 35,
  longest: 300,
  kinds: ['switch_off', 'freeze', 'cut'],
  example: {
    nodes: NODES, seed: 2, options: {store: 0},
    faults: [{at: 6, fault: 'switch_off', nodes: '3-3'}, {at: 16, fault: 'freeze', nodes: '6-6', for: FREEZE_FOR}, {at: 24, ...cut(0, 4)}],
  },
  background: [],

  accepts: ({nodes, faults}) => nodes === NODES && faults.every((f) => (f.fault === 'cut') === (f.others !== undefined)),
  variants: (scenario) => [{scenario}],

  read([run]) {
    const probes = findProbes(run), steps = probes.flatMap((probe) => probe.steps);
    const shown = [...steps.flatMap((s) => s.packets), ...probes.flatMap((probe) => probe.nacks)].sort((a, b) => a.t - b.t);
    const others = [...run.scenario.faults.flatMap(linesOfFault), ...linesOfReturns(run, probes)];
    const lines = [...others, ...steps.map((s) => ({t: s.from, text: s.text}))];
    const moments = [...others.map((line) => line.t), ...steps.map((s) => s.until), ...shown.map((p) => p.arrives)];
    return {run, probes, shown, others, lines, moments, packets: run.packets, focus: shown, end: Infinity};
  },

  summary(story, now) {
    const step = chosenProbeAt(story, now)?.steps.findLast((s) => s.from <= now);
    if (step && !story.others.some((line) => step.from < line.t && line.t <= now)) return step.text;
    return story.lines.findLast((line) => line.t <= now)?.text ?? 'Each node pings one other node every second, and all of them answer.';
  },

  draw(story, now) {
    const probe = probeAt(story, now);
    drawRing(story, probe, now);
    range(CARDS.length).forEach((k) => drawCard(story.run, probe, k, now));
    drawOpinions(story.run, probe, now);
    listProbes(story, probe, now);
    put($('failure-hint'), 'textContent', hint());
  },

  showSettings() {
    linkEnd = chosenAt = undefined;
  },

  connect(player) {
    const nodeUnder = (element) => element?.closest('#ring-nodes button') ? +element.dataset.node : undefined;
    const setLinkEnd = (node) => {
      linkEnd = node;
      player.draw();
    };

    $('ring-nodes').onclick = (event) => {
      const node = nodeUnder(event.target);
      if (node === undefined) return;

      if (tool() === 'cut') {
        if (linkEnd !== undefined && linkEnd !== node) player.toggle(failure, cut(linkEnd, node));
        setLinkEnd(linkEnd === undefined ? node : undefined);
        return;
      }
      const fault = harmOf(player.story.run, node, player.now)?.fault ?? tool();
      player.toggle(failure, {fault, nodes: rangeOf(node), ...(fault === 'freeze' && {for: FREEZE_FOR})});
    };

    let pressed;
    document.addEventListener('pointerdown', (event) => { pressed = nodeUnder(event.target); });
    document.addEventListener('pointerup', (event) => {
      const released = nodeUnder(document.elementFromPoint(event.clientX, event.clientY));
      if (pressed !== undefined && released !== undefined && released !== pressed) player.toggle(failure, cut(pressed, released));
    });

    document.addEventListener('keydown', ({key}) => key === 'Escape' && linkEnd !== undefined && setLinkEnd(undefined));
    for (const radio of document.getElementsByName('tool')) radio.onchange = () => setLinkEnd(undefined);

    const show = (probe, t) => {
      chosenAt = probe.at;
      player.seek(t);
    };
    $('probes').onclick = ({target}) => {
      const probe = player.story.probes[[...$('probes').children].indexOf(target)];
      if (probe) show(probe, probe.steps.at(-1).until);
    };
    document.querySelectorAll('.card').forEach((card, k) => {
      card.onclick = () => {
        const probe = probeAt(player.story, player.now);
        show(probe, probe.steps[k].until);
      };
    });
  },
};
