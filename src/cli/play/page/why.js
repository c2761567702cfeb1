// SPDX-License-Identifier: MIT
//
// Scene 4: what gossip costs in a large cluster, beside a coordinator and all-to-all. It has no film. Its figures are measurements with the
// model of `hearsay sim spread`, which arrive one by one. The picture is a function of the controls and of the measurements so far.
import {drawGrowth} from './growth.js';
import {$, put} from './pen.js';
import {fetchMeasurement} from './simulator.js';
import {count, number, seconds} from './words.js';

const MODES = ['push', 'pull', 'push-pull'];
const SIZES = [10, 30, 100, 300, 1000, 3000, 10000, 30000, 100000];
const CONTROLS = ['mode', 'fanout', 'interval', 'nodes'];
const RETRY_MS = 2000;

const rounds = (result) => result.rounds.mean.toFixed(1);
const messagesInAll = (result) => Math.round(result.messages_per_node * result.nodes);
const busiest = (result) => Math.round(result.busiest_node.messages);

// The textbooks' claims, each with the settings under which it holds.
const PRESETS = {
  'thirteen-rounds': {
    settings: {mode: 'push-pull', fanout: 1, interval: 1, nodes: 10000},
    verdict: (push, pull, both) => `“About 13 rounds for 10,000 nodes” holds for push-pull with a fan-out of 1. It needs ${rounds(both)} rounds ` +
      `on average, and at most ${both.rounds.p99} in 99 of 100 trials. Pull needs ${rounds(pull)} rounds, and push ${rounds(push)}.`,
  },
  'seven-seconds': {
    settings: {mode: 'pull', fanout: 3, interval: 1, nodes: 1000},
    verdict: (push, pull, both) => `“About 7 s for 1,000 nodes with a fan-out of 3” holds for pull with one round a second. It needs ` +
      `${seconds(pull.rounds.mean)} on average. Push needs ${seconds(push.rounds.mean)}, and push-pull only ${seconds(both.rounds.mean)}.`,
  },
};

let retry; // the timer that asks a silent simulator again
const measurements = new Map();
const keyOf = ({mode, nodes, fanout}) => `${mode} ${nodes} ${fanout}`;
const resultOf = (setting) => measurements.get(keyOf(setting));
const isMissing = (setting) => !resultOf(setting);

function readControls() {
  const value = (control) => $(`why-${control}`).value;
  return {mode: value('mode'), fanout: +value('fanout'), interval: +value('interval'), nodes: +value('nodes')};
}

const sizesOf = ({nodes}) => SIZES.filter((size) => size <= nodes);
const rivalsOf = ({mode, fanout, nodes}) => [{mode, nodes, fanout}, {mode: 'central', nodes, fanout: 1}, {mode: 'all-to-all', nodes, fanout: 1}];
const presetOf = (chosen) => Object.values(PRESETS).find(({settings}) => CONTROLS.every((control) => settings[control] === chosen[control]));

// In the order of measuring, so that the plot grows from left to right.
function neededFor(chosen) {
  const points = sizesOf(chosen).flatMap((nodes) => MODES.map((mode) => ({mode, nodes, fanout: chosen.fanout})));
  return [...points, ...rivalsOf(chosen).slice(1)];
}

// Each turn reads the controls again, so a new choice waits for one measurement at most.
async function measure(player) {
  const next = () => player.scene === why && neededFor(readControls()).find(isMissing);
  if (why.isBusy) return player.draw();
  clearTimeout(retry);

  why.isBusy = true;
  try {
    for (let setting = next(); setting; setting = next()) {
      player.draw();
      measurements.set(keyOf(setting), await fetchMeasurement(setting));
      if (retry && player.scene === why) player.view.tell('');
      retry = undefined;
    }
  } catch (error) {
    if (player.scene === why) player.fail(error, () => measure(player));
    if (error.isSilence) retry = setTimeout(measure, RETRY_MS, player);
  }
  why.isBusy = false;
  player.draw();
}

function summary(chosen) {
  const {mode, fanout, interval, nodes} = chosen;
  if (neededFor(chosen).some(isMissing)) {
    return `One of ${number(nodes)} nodes has an update. In each round, a node calls ${count(fanout, 'random peer')}. How long until all know it?`;
  }

  const preset = presetOf(chosen);
  if (preset) return preset.verdict(...MODES.map((each) => resultOf({...chosen, mode: each})));

  const [gossip, central] = rivalsOf(chosen).map(resultOf);
  return `With ${mode}, all ${number(nodes)} nodes know an update after ${rounds(gossip)} rounds, or ${seconds(gossip.rounds.mean * interval)}. ` +
    `The busiest node handles ${count(busiest(gossip), 'message')}. A central coordinator would handle ${number(busiest(central))}, ` +
    'and everything would stop if it failed.';
}

// Fills the three rows of a comparison. The bars have a linear scale.
function compare(id, results, valueOf, inWords) {
  const most = Math.max(...results.filter(Boolean).map(valueOf));
  $(id).querySelectorAll('dd').forEach((row, i) => {
    put(row, 'textContent', results[i] ? inWords(valueOf(results[i])) : '…');
    row.style.setProperty('--share', results[i] ? valueOf(results[i]) / most : 0);
  });
}

function drawComparisons(chosen) {
  const results = rivalsOf(chosen).map(resultOf);
  $('rivals').style.setProperty('--gossip', `var(--${chosen.mode})`);
  compare('busiest', results, busiest, number);
  compare('in-all', results, messagesInAll, number);
  compare('rounds', results, (result) => +rounds(result), number);
}

function drawProgress(chosen) {
  const needed = neededFor(chosen), missing = needed.filter(isMissing);
  put($('measuring'), 'hidden', !why.isBusy || missing.length === 0);
  Object.assign($('progress'), {max: needed.length, value: needed.length - missing.length});
  if (missing.length > 0) put($('measuring-what'), 'textContent', `Measuring ${number(missing[0].nodes)} nodes`);
}

export const why = {
  isBusy: false,

  open(player) {
    player.showWithoutFilm(why);
    measure(player); // beside the player's jobs, so that another scene need not wait for it
  },

  summary: () => summary(readControls()),

  draw() {
    const chosen = readControls(), {mode, fanout, nodes} = chosen, sizes = sizesOf(chosen);
    const curves = MODES.map((each) => ({mode: each, points: sizes.map((size) => resultOf({mode: each, nodes: size, fanout})).filter(Boolean)}));
    drawGrowth({...chosen, sizes, curves});
    drawComparisons(chosen);
    drawProgress(chosen);

    for (const [id, preset] of Object.entries(PRESETS)) put($(id), 'ariaPressed', `${preset === presetOf(chosen)}`);
    put($('why-command'), 'textContent', `hearsay sim spread --nodes ${nodes} --fanout ${fanout} --mode ${mode},central,all-to-all`);
  },

  connect(player) {
    for (const control of CONTROLS) $(`why-${control}`).onchange = () => why.open(player);

    for (const [id, {settings}] of Object.entries(PRESETS)) {
      $(id).onclick = () => {
        for (const control of CONTROLS) $(`why-${control}`).value = settings[control];
        why.open(player);
      };
    }
  },
};
