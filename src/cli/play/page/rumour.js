// SPDX-License-Identifier: MIT
//
// Scene 1: three clusters spread the same write by push, pull and push-pull. A node waits on the rim until it hears, and then joins the
// tree of who told whom. The rings are rounds.
import {isOfTree} from './arrivals.js';
import {$, Pen, TAU, clamp, distance, polar, put, range, reducedMotion} from './pen.js';
import {countUntil, message, nodeOf, rangeOf, underWay} from './run.js';
import {count, name, number} from './words.js';

const MODES = [{mode: 'push', motto: 'informed nodes tell'}, {mode: 'pull', motto: 'everybody asks'}, {mode: 'push-pull', motto: 'both in one call'}];
const BEGIN = 5, WRITE_AT = 5.5, GLIDE = 0.35, NODE_REACH = 9;
export const places = {}; // of the nodes, as last drawn, by mode

const write = (node) => ({at: WRITE_AT, fault: 'write', nodes: rangeOf(node)});

// A teller stands amid those whom it has told, so that branches do not cross.
function anglesOf(run, heard) {
  const told = range(run.nodes).map(() => []), order = [];
  for (const {node} of run.keys) told[heard[node].by?.node]?.push(node);

  const visit = (node) => {
    told[node].filter((_, i) => i % 2 === 1).forEach(visit);
    order.push(node);
    told[node].filter((_, i) => i % 2 === 0).reverse().forEach(visit);
  };
  range(run.nodes).filter((node) => !heard[node]?.by).forEach(visit);

  const angles = [];
  order.forEach((node, i) => { angles[node] = i / run.nodes * TAU; });
  return angles;
}

// A copy of the update, a request for updates, or an answer. A push without a key only carries the root hash for anti-entropy.
const isOfRumour = (packet) => ['entry', 'store-pull', 'store-push-pull', 'store-ack', 'store-ack2'].some((type) => message(packet, type));

function readRace(run, i) {
  const copies = run.packets.filter((p) => message(p, 'entry')), arrived = copies.filter((p) => !p.isLost);
  const byArrival = new Map(arrived.map((p) => [`${p.to} ${p.arrives}`, p])), heard = [];
  for (const {node, t} of run.keys) heard[node] = {t, by: byArrival.get(`${node} ${t}`)};

  const doneAt = run.keys.length === run.nodes ? run.keys.at(-1).t : Infinity;
  return {
    ...MODES[i], run, heard, copies, doneAt,
    rounds: (doneAt - WRITE_AT) / run.round,
    angles: anglesOf(run, heard),
    calls: run.packets.filter((p) => message(p, 'store-pull') || message(p, 'store-push-pull')),
    messages: run.packets.filter((p) => p.t >= WRITE_AT && isOfRumour(p) && !isOfTree(p)),
    repairs: heard.filter(({by}) => by && isOfTree(by)).sort((a, b) => a.t - b.t),
    wasted: arrived.filter((p) => heard[p.to]?.by !== p && !isOfTree(p)).map((p) => ({t: p.arrives})).sort((a, b) => a.t - b.t),
  };
}

function helpOf(race, now) {
  const repairs = countUntil(race.repairs, now);
  return repairs > 0 ? ` (${repairs} by anti-entropy)` : '';
}

function standing(race, now) {
  const help = helpOf(race, now);
  if (now >= race.doneAt) return `converged in ${race.rounds.toFixed(1)} rounds${help}`;
  return `${countUntil(race.run.keys, now)} of ${race.run.nodes} know${help}`;
}

// Anti-entropy runs beside each mode, and may reach a node before gossip does.
function creditRepairs(races) {
  const helped = races.filter(({repairs}) => repairs.length > 0).map(({mode, repairs}) => `${count(repairs.length, 'node')} with ${mode}`);
  return helped.length > 0 ? ` Anti-entropy, and not gossip, reached ${new Intl.ListFormat('en-GB').format(helped)}.` : '';
}

function cost(race, until) {
  const wasted = countUntil(race.wasted, until);
  return `${count(countUntil(race.messages, until), 'message')}, ${number(wasted)} wasted ${wasted === 1 ? 'copy' : 'copies'}`;
}

function drawHead(pen, {mode, motto}) {
  const right = pen.width - 26, left = right - 64;
  pen.text(mode, [16, 24], {size: 20, colour: mode, align: 'left', weight: 700});
  pen.text(motto, [16, 46], {colour: 'dim', align: 'left'});

  pen.dot([left, 30], 9, mode);
  pen.dot([right, 30], 9, 'paper', 'dim');
  pen.arrow([left + 13, mode === 'push' ? 30 : 37], [right - 13, mode === 'push' ? 30 : 37], mode, 2.5);
  if (mode === 'pull') pen.arrow([right - 13, 24], [left + 13, 24], 'dim', 1.2, [3, 3]);
  if (mode === 'push-pull') pen.arrow([right - 13, 24], [left + 13, 24], mode, 2.5);
}

// A request is drawn only while its sender does not know.
const drawnOf = ({copies, calls, heard}) => [...copies, ...calls.filter((p) => !(heard[p.node]?.t <= p.arrives))];

const colourOf = ({mode}, teller) => teller && isOfTree(teller) ? 'ink' : mode;

function drawPackets(pen, race, at, size, now) {
  for (const p of underWay(race.calls, now, 0.05)) {
    if (!(race.heard[p.node]?.t <= now)) pen.faded(0.5, () => pen.flight(p, at, now, size, 'dim', 0.8, {dash: [3, 3]}));
  }
  for (const p of underWay(race.copies, now, 0.05)) {
    if (race.heard[p.to]?.by !== p) pen.faded(0.3, () => pen.flight(p, at, now, size, race.mode, 1));
    else if (now < p.arrives) pen.flight(p, at, now, size, colourOf(race, p), 2.5);
  }
}

function drawRace(race, lastRound, now) {
  const {mode, run, heard} = race, pen = Pen.begin(mode), knows = (node) => heard[node]?.t <= now;
  const centre = [pen.width / 2, pen.height / 2 + 2], rim = Math.min(pen.width / 2 - 14, pen.height / 2 - 56);
  const size = clamp(rim * 2.2 / run.nodes, 2.4, 5.5);
  const radius = (t) => (rim - 18) * Math.sqrt(clamp((t - WRITE_AT) / run.round / lastRound));
  const arrived = (node) => reducedMotion.matches ? 1 : 1 - (1 - clamp((now - heard[node].t) / GLIDE)) ** 3;
  const at = race.angles.map((angle, node) => polar(centre, knows(node) ? rim + (radius(heard[node].t) - rim) * arrived(node) : rim, angle));
  places[mode] = at;
  drawHead(pen, race);

  const front = Math.min(now, race.doneAt), round = Math.min(lastRound, Math.ceil((front - WRITE_AT) / run.round));
  const hasBegun = countUntil(run.keys, now) > 0;
  if (hasBegun) {
    pen.faded(0.1, () => pen.dot(centre, radius(front), mode));
    for (let k = 1; k <= lastRound; k++) pen.dot(centre, radius(WRITE_AT + k * run.round), null, k === round ? mode : 'faint', 1);
  }

  drawPackets(pen, race, at, size, now);
  heard.forEach(({by}, node) => {
    if (by && knows(node)) pen.line([at[by.node], at[node]], colourOf(race, by), size / 4.5);
  });
  const hasOutline = size > 4; // outlines of many small dots would take most of a frame's time
  at.forEach((point, node) => {
    if (knows(node)) pen.dot(point, node === run.keys[0].node ? 9 : size, colourOf(race, heard[node].by), hasOutline && 'paper', 1);
    else pen.dot(point, size, hasOutline ? 'paper' : 'grey', hasOutline && 'dim', 1);
  });

  if (hasBegun && round > 0 && now < race.doneAt) pen.pill(`round ${round}`, polar(centre, radius(WRITE_AT + round * run.round), 0), mode);
  pen.text(standing(race, now), [16, pen.height - 38], {size: 15, colour: mode, align: 'left', weight: 700, most: pen.width - 32});
  pen.text(cost(race, front), [16, pen.height - 17], {align: 'left', most: pen.width - 32});
  put(pen.canvas, 'ariaLabel', `${mode}: ${standing(race, now)}; ${cost(race, front)}`);
}

function drawChart({races, lastRound}, now) {
  const pen = Pen.begin('chart'), {nodes, round} = races[0].run, top = 34, bottom = pen.height - 28;
  const x = (t) => 78 + (pen.width - 98) * clamp((t - WRITE_AT) / round / lastRound), y = (n) => bottom - (bottom - top) * n / nodes;

  for (let k = 0; k <= lastRound; k += Math.ceil(lastRound * 32 / pen.width)) {
    const at = x(WRITE_AT + k * round);
    pen.line([[at, top], [at, bottom]], 'faint', 1);
    pen.text(k, [at, bottom + 15], {size: 12, colour: 'dim'});
  }
  for (const [words, at] of [['all know', top], ['nobody', bottom - 3], ['round', bottom + 15]]) {
    pen.text(words, [66, at], {size: 12, colour: 'dim', align: 'right'});
  }

  races.forEach(({mode}, i) => {
    pen.dot([83 + 68 * i, 15], 5, mode);
    pen.text(mode, [93 + 68 * i, 15], {colour: mode, align: 'left', weight: 700});
  });

  for (const {mode, run, doneAt} of races) {
    const points = run.keys.slice(0, countUntil(run.keys, now)).flatMap(({t}, n) => [[x(t), y(n)], [x(t), y(n + 1)]]);
    if (points.length === 0) continue;
    points.push([x(Math.min(now, doneAt)), points.at(-1)[1]]);
    pen.line(points, mode, 2.5);
    pen.dot(points.at(-1), 5, mode);
  }
}

function choose(select, value) {
  if (![...select.options].some((option) => option.value === `${value}`)) select.add(new Option(value));
  select.value = value;
}

// Each choice changes one setting. The other controls may still show a run that is being replaced.
function restart(player, {origin, options, ...changes}) {
  player.restart((scenario) => {
    const [before] = scenario.faults, writer = origin ?? (before ? nodeOf(before.nodes) : 0), {nodes} = {...scenario, ...changes};
    return {...scenario, ...changes, options: {...scenario.options, ...options}, faults: [write(writer % nodes)]};
  }, rumour);
}

const SETTINGS = {
  fanout: ({value}) => ({options: {store_fanout: +value}}),
  eager: ({checked}) => ({options: {store_eager: +checked}}),
  nodes: ({value}) => ({nodes: +value}),
  loss: ({value}) => ({loss: +value}),
  origin: ({value}) => ({origin: +value}),
};

export const rumour = {
  begin: BEGIN,
  span: 15,
  longest: 60,
  kinds: ['write'],
  example: {nodes: 64, seed: 15, loss: 0, options: {store: 1, store_mode: 3, store_fanout: 1, store_eager: 0}, faults: [write(0)]},
  background: [],

  accepts: ({faults}) => faults.length <= 1 && faults.every((f) => f.at === WRITE_AT && f.rate === undefined),
  // The runs of the scene, by the flag with which `sim cluster` replays each.
  variants: (scenario) => MODES.map((_, i) => ({flag: `--set store_mode=${i + 1}`, scenario: {...scenario, options: {...scenario.options, store_mode: i + 1}}})),

  read(runs) {
    const races = runs.map(readRace), {round, scenario, keys} = runs[0], origin = keys[0]?.node;
    const doneAt = Math.max(...races.map((race) => race.doneAt));
    const lastRound = Math.max(1, Math.ceil((Math.min(doneAt, scenario.duration) - WRITE_AT) / round));
    if (origin === undefined) return {races, lastRound, lines: [], moments: [], packets: [], focus: [], end: BEGIN + 3};

    const ticks = range(lastRound + 1).map((k) => WRITE_AT + k * round).filter((t) => t < doneAt);
    const lines = [
      {t: WRITE_AT, text: `${name(origin)} writes a key.`},
      ...ticks.slice(1).map((t, k) => ({t, text: `After round ${k + 1}: ${races.map((r) => `${r.mode} ${countUntil(r.run.keys, t)}${helpOf(r, t)}`).join(', ')}.`})),
      ...races.map((race) => ({t: race.doneAt, text: `With ${race.mode}, ${standing(race, race.doneAt)}.`})),
    ];
    const focus = lastRound <= 2 ? [{t: WRITE_AT, arrives: doneAt}] : [];
    const packets = races.flatMap(drawnOf).sort((a, b) => a.t - b.t);
    return {races, lastRound, origin, lines, moments: lines.map((line) => line.t), packets, focus, end: doneAt + 1};
  },

  summary({races, origin}, now) {
    const {nodes, scenario} = races[0].run;
    if (origin === undefined) return 'Nobody has an update. Click a node to start a rumour.';

    const done = races.filter((race) => race.doneAt <= now).sort((a, b) => a.doneAt - b.doneAt);
    if (done.length < races.length) {
      return `${name(origin)} writes a key in three clusters of ${nodes} nodes. In each round, a node calls ` +
        `${count(scenario.options.store_fanout ?? 3, 'random peer')}. Which mode converges first?`;
    }

    const [first, second, third] = done, rounds = (race) => race.rounds.toFixed(1);
    const [push, pull, both] = races.map((race) => number(countUntil(race.messages, race.doneAt)));
    const lesson = scenario.options.store_eager === 0 ?
      `Push sent ${push} messages, pull ${pull} and push-pull ${both}. Push wastes copies, and pull has to keep asking.` :
      'Eager copies do not wait for a round, so the mode hardly matters.';
    const loss = scenario.loss > 0 ? `, although ${number(scenario.loss * 100)}\u00a0% of the packets were lost` : '';
    return `All ${nodes} nodes knew after ${rounds(first)} rounds with ${first.mode}, ${rounds(second)} with ${second.mode} and ` +
      `${rounds(third)} with ${third.mode}${loss}.${creditRepairs(races)} ${lesson} Chance plays a part in each run, so press Again to compare.`;
  },

  draw(story, now) {
    for (const race of story.races) drawRace(race, story.lastRound, now);
    drawChart(story, now);
  },

  showSettings({nodes, loss, options, faults}) {
    choose($('nodes'), nodes);
    choose($('loss'), loss ?? 0);
    choose($('fanout'), options.store_fanout ?? 3);
    $('eager').checked = options.store_eager !== 0;
    if ($('origin').length !== nodes) $('origin').replaceChildren(...range(nodes).map((node) => new Option(name(node), node)));
    $('origin').value = faults.length > 0 ? nodeOf(faults[0].nodes) : '';
  },

  actionAt(canvas, point) {
    const gaps = places[canvas.id]?.map((place) => distance(place, point)) ?? [], gap = Math.min(...gaps), node = gaps.indexOf(gap);
    return gap <= NODE_REACH ? {gap, words: `Start the rumour at ${name(node)}`, run: (player) => restart(player, {origin: node})} : undefined;
  },

  connect(player) {
    for (const [id, settingOf] of Object.entries(SETTINGS)) $(id).onchange = () => restart(player, settingOf($(id)));
  },
};
