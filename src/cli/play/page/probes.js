// SPDX-License-Identifier: MIT
//
// Finds the story of each unanswered ping in a film. It matches packets by their sequence numbers, and takes every opinion from the nodes'
// own events. A story has up to four steps: ping, relays, and then either an answer, or suspicion and refutation or verdict.
import {range} from './pen.js';
import {between, message, nodeOf} from './run.js';
import {count, name, seconds} from './words.js';

const PROBE_SPAN = 10; // the packets of one probe lie within so many seconds
const NEWS_SPAN = 3; // and so do the changes of opinion that belong together

const styled = (packets, colour, label) => packets.map((p) => ({...p, colour, label}));
const carries = (packet, type, sequence) => packet.messages.some((m) => m.is === type && m.sequence === sequence);

function step(title, text, packets, times = packets.flatMap((p) => [p.t, p.arrives])) {
  return {title, text, packets, from: Math.min(...times), until: Math.max(...times)};
}

const newsOf = (run, type, who, from, until) => between(run.packets, from, until)
  .filter((p) => !p.isLost && p.messages.some((m) => m.is === type && m.of === who));

// The nodes to which gossip carries an opinion from the node that has it first, together with these.
function audienceOf(run, first, type, others = []) {
  const audience = new Set([first.node, ...others]);
  for (const p of newsOf(run, type, first.of, first.t - 1e-9, first.t + NEWS_SPAN)) if (audience.has(p.node)) audience.add(p.to);
  return audience;
}

// The spread of one opinion: each node's change to it, and the packet that has told the node.
function newsStep(run, first, type, audience, {title, text, colour, label}) {
  const views = between(run.views, first.t - 1e-9, first.t + NEWS_SPAN).filter((v) => v.of === first.of && v.view === first.view && audience.has(v.node));
  const changes = views.filter((v) => v === views.find((other) => other.node === v.node));
  const tells = newsOf(run, type, first.of, first.t - 1, first.t + NEWS_SPAN).sort((a, b) => a.arrives - b.arrives);
  const told = changes.flatMap((v) => tells.findLast((p) => p.to === v.node && p.arrives <= v.t) ?? []);
  return step(title, text, styled(told, colour, label), [...changes.map((v) => v.t), ...told.map((p) => p.t)]);
}

const runningAt = (run, t) => range(run.nodes).filter((node) => !run.faults('switch_off', t).some((f) => nodeOf(f.nodes) === node));
const isFilmedToTheEnd = (run, news) => news.t + NEWS_SPAN <= run.scenario.duration;

// The nodes to which working links lead from the node that has an opinion first.
function reachOf(run, {node, t}) {
  const isCut = (...pair) => run.faults('cut', t).some((f) => pair.includes(nodeOf(f.nodes)) && pair.includes(nodeOf(f.others)));
  const reach = new Set([node]), running = runningAt(run, t);
  for (const from of reach) for (const to of running) if (!isCut(from, to)) reach.add(to);
  return reach;
}

// The nodes that share this verdict, unless they are most of those that run. Otherwise undefined.
// If the film ends too soon to tell, the verdict convinces those in its reach that suspect the member already.
function minorityOf(run, verdict) {
  const {t, of} = verdict, reach = reachOf(run, verdict), running = runningAt(run, t);
  const isConvinced = (node) => isFilmedToTheEnd(run, verdict) ?
    between(run.views, t, t + NEWS_SPAN).some((v) => v.node === node && v.of === of && v.view === 'failed') : run.view(node, of, t) === 'suspect';

  const believers = running.filter((node) => run.view(node, of, t) === 'failed' || (reach.has(node) && isConvinced(node)));
  return believers.length <= running.length / 2 ? believers : undefined;
}

function verdictStep(run, probe, ending, before) {
  const who = name(probe.who), minority = minorityOf(run, ending)?.map(name), audience = audienceOf(run, ending, 'dead', probe.audience);
  const only = minority && `${new Intl.ListFormat('en-GB').format(minority)} ${minority.length === 1 ? 'believes' : 'believe'}`;
  Object.assign(probe, {outcome: minority ? `failed, says ${name(ending.node)}` : 'failed', verdict: {...ending, isShared: !minority}});

  return newsStep(run, ending, 'dead', audience, {
    title: minority ? `Only ${only} it has failed` : `Verdict: ${who} has failed`,
    text: `${before}, so ${minority ? `${name(ending.node)} gives ${who} up. Only ${only} that ${who} has failed.` : `the verdict is that ${who} has failed.`}`,
    colour: 'bad', label: `${who} failed`,
  });
}

function followSuspicion(run, probe, suspicion) {
  const who = name(probe.who), prober = name(probe.prober), hasRelays = probe.steps[1].packets.length > 0;
  const before = `${prober} got no answer from ${who}${hasRelays ? ', not even through relays,' : ''} and suspected it.`;
  probe.audience = audienceOf(run, suspicion, 'suspect');
  const isUnheard = (isFilmedToTheEnd(run, suspicion) ? probe.audience : reachOf(run, suspicion)).size === 1;
  probe.steps.push(newsStep(run, suspicion, 'suspect', probe.audience, {
    title: isUnheard ? 'The suspicion reaches nobody' : 'The suspicion spreads',
    text: isUnheard ? `${prober} suspects ${who}, but its gossip reaches nobody. So this is only the opinion of ${prober}.` :
      `${prober} suspects ${who}, and gossip spreads that. ${who} has a few seconds to object.`,
    colour: 'warn', label: `${who} gone?`,
  }));

  // What a restarted node forgets and learns again ends no suspicion.
  const isEnding = (v) => v.view !== 'suspect' && v.view !== 'unknown' && run.view(v.node, v.of, v.t - 1e-7) === 'suspect';
  const ending = run.views.find((v) => v.t > suspicion.t && v.of === probe.who && probe.audience.has(v.node) && isEnding(v));
  if (!ending) {
    probe.closedAt = Infinity;
    return;
  }

  const waited = seconds(ending.t - suspicion.t);
  if (ending.view === 'failed') {
    probe.steps.push(verdictStep(run, probe, ending, `${before} No objection came within ${waited}`));
  } else {
    probe.outcome = 'refuted';
    probe.steps.push(newsStep(run, ending, 'alive', audienceOf(run, ending, 'alive', probe.audience), {
      title: `${who} refutes: it lives`, text: `${before} After ${waited}, ${who} refuted the suspicion, so it stays a member.`,
      colour: 'good', label: `${who} lives`,
    }));
  }
  probe.closedAt = probe.steps.at(-1).until;
}

// The first two steps, and the third if an ack comes before `until`.
function follow(run, ping, until = Infinity) {
  const {node: prober, to: who} = ping, {sequence} = message(ping, 'ping'), after = between(run.packets, ping.t - 1e-9, ping.t + PROBE_SPAN);
  const requests = after.filter((p) => p.node === prober && p.t < until && carries(p, 'indirect-ping', sequence));
  const relayed = requests.flatMap((r) => after.filter((p) => p.node === r.to && p.t === r.arrives && p.to === who && message(p, 'ping')));
  const answers = (type) => after.filter((p) => p.to === prober && carries(p, type, sequence));

  const probe = {prober, who, at: ping.t, outcome: 'no answer', closedAt: (requests.at(-1) ?? ping).arrives, nacks: styled(answers('nack'), 'dim', 'no answer')};
  probe.steps = [
    step(`${name(prober)} pings ${name(who)}: silence`, `${name(prober)} pings ${name(who)}, and no ack comes.`, styled([ping], 'ping', 'ping')),
    requests.length === 0 ? step('It asks no relay', `${name(prober)} asks no other node to ping ${name(who)} this time.`, [], [Math.min(ping.arrives, until)]) :
      step(`It asks ${count(requests.length, 'relay')} to try`, `${name(prober)} asks ${count(requests.length, 'other node')} to ping ${name(who)}. That is the indirect ping.`,
        [...styled(requests, 'relay', `try ${name(who)}`), ...styled(relayed, 'ping', 'ping')]),
  ];

  const ack = answers('ack').find((p) => !p.isLost && p.arrives < until);
  if (ack) {
    const toRelays = relayed.flatMap((r) => after.filter((p) => p.node === who && p.to === r.node && carries(p, 'ack', message(r, 'ping').sequence)));
    const how = ack.node === who ? 'late' : 'through relays';
    Object.assign(probe, {outcome: `answered ${how}`, isAnswered: true});
    probe.steps.push(step(`${name(who)} answers ${how}`, `${name(who)} did not answer the ping of ${name(prober)} in time, but it answered ${how}. So nobody suspects it.`,
      styled([...toRelays, ...answers('ack').filter((p) => !p.isLost)], 'good', 'ack')));
    probe.closedAt = probe.steps.at(-1).until;
  }
  return probe;
}

// The probe after which a node has come to suspect a member by itself, or undefined if another node has told it.
function probeBehind(run, {t, node, of}) {
  const before = between(run.packets, t - PROBE_SPAN, t - 1e-9);
  const arrivesAt = (time) => before.filter((p) => p.to === node && !p.isLost && p.arrives === time);
  if (arrivesAt(t).some((p) => p.messages.some((m) => m.of === of && (m.is === 'suspect' || m.is === 'dead')))) return undefined;

  const pings = before.filter((p) => p.node === node && p.to === of && message(p, 'ping') && !arrivesAt(p.t).some((r) => message(r, 'indirect-ping')));
  const unanswered = pings.map((ping) => follow(run, ping, t)).filter((probe) => !probe.isAnswered);
  return unanswered.findLast((probe) => probe.steps[1].packets.length > 0) ?? unanswered.find((probe) => probe.at > t - NEWS_SPAN) ?? unanswered.at(-1);
}

// Several nodes often probe a member at once. The story belongs to the one that suspects it first, unless they cannot hear each other.
function findSuspicions(run) {
  const probes = [];
  for (const view of run.views.filter((v) => v.view === 'suspect')) {
    const isHeardBy = (audience) => audience.has(view.node) || [...audienceOf(run, view, 'suspect')].some((node) => audience.has(node));
    const isKnown = probes.some(({who, audience, closedAt}) => who === view.of && view.t <= closedAt && isHeardBy(audience));
    const probe = !isKnown && probeBehind(run, view);
    if (!probe) continue;

    followSuspicion(run, probe, view);
    probes.push(probe);
  }
  return probes;
}

// A bad link fails each ping in the same way, so it has one story until the next fault begins.
function repeats(run, probe, earlier) {
  const isSamePair = [probe.prober, probe.who].every((node) => node === earlier.prober || node === earlier.who);
  const isAfterFault = run.scenario.faults.some((f) => f.at > earlier.at && f.at <= probe.at);
  return isSamePair && !isAfterFault && !earlier.audience;
}

export function findProbes(run) {
  const probes = findSuspicions(run);
  for (const packet of run.packets) {
    const request = message(packet, 'indirect-ping');
    // A ping that leaves together with its requests has not gone unanswered.
    const ping = request && between(run.packets, packet.t - PROBE_SPAN, packet.t - 1e-9)
      .find((p) => p.node === packet.node && p.to === request.of && carries(p, 'ping', request.sequence));
    if (!ping || run.view(ping.node, ping.to, packet.t) !== 'alive') continue;

    // A probe that gets no answer shortly before another node's suspicion is part of that story.
    const probe = follow(run, ping), until = probe.isAnswered ? probe.closedAt : probe.closedAt + PROBE_SPAN;
    const overlaps = (other) => other.who === probe.who && other.at <= until && probe.at < other.closedAt;
    if (!probes.some((other) => overlaps(other) || repeats(run, probe, other))) probes.push(probe);
  }

  // An answer may already be under way when the step before it begins.
  for (const {steps} of probes) steps.slice(1).forEach((next, i) => { next.from = Math.max(next.from, steps[i].from); });
  return probes.sort((a, b) => a.at - b.at);
}
