// SPDX-License-Identifier: MIT
//
// Finds the story of each unanswered ping in a film. It matches packets by their sequence numbers, and takes every opinion from the nodes'
// own events. A story has up to four steps: ping, relays, and then either an answer, or suspicion and refutation or verdict.
import {between, message} from './run.js';
import {count, name, seconds} from './words.js';

const PROBE_SPAN = 10; // the packets of one probe lie within so many seconds
const NEWS_SPAN = 3; // and so do the changes of opinion that belong together

const styled = (packets, colour, label) => packets.map((p) => ({...p, colour, label}));
const carries = (packet, type, sequence) => packet.messages.some((m) => m.is === type && m.sequence === sequence);

function step(title, text, packets, times = packets.flatMap((p) => [p.t, p.arrives])) {
  return {title, text, packets, from: Math.min(...times), until: Math.max(...times)};
}

// The spread of one opinion: each node's change to it, and the packet that has told the node.
function newsStep(run, first, type, {title, text, colour, label}) {
  const views = between(run.views, first.t - 1e-9, first.t + NEWS_SPAN).filter((v) => v.of === first.of && v.view === first.view);
  const changes = views.filter((v) => v === views.find((other) => other.node === v.node));
  const tells = between(run.packets, first.t - 1, first.t + NEWS_SPAN)
    .filter((p) => !p.isLost && p.messages.some((m) => m.is === type && m.of === first.of)).sort((a, b) => a.arrives - b.arrives);
  const told = changes.flatMap((v) => tells.find((p) => p.to === v.node && p.arrives <= v.t) ?? []);
  return step(title, text, styled(told, colour, label), [...changes.map((v) => v.t), ...told.map((p) => p.t)]);
}

function followSuspicion(run, probe, suspicion) {
  const who = name(probe.who), before = `${name(probe.prober)} got no answer from ${who}, not even through relays, and suspected it.`;
  probe.isSuspected = true;
  probe.steps.push(newsStep(run, suspicion, 'suspect', {
    title: 'The suspicion spreads', text: `${name(suspicion.node)} suspects ${who}, and gossip spreads that. ${who} has a few seconds to object.`,
    colour: 'warn', label: `${who} gone?`,
  }));

  // What a restarted node forgets and learns again ends no suspicion.
  const isFromRestart = (v) => v.view === 'unknown' || run.view(v.node, v.of, v.t - 1e-7) === 'unknown';
  const ending = run.views.find((v) => v.t > suspicion.t && v.of === probe.who && v.view !== 'suspect' && !isFromRestart(v));
  if (!ending) {
    probe.closedAt = Infinity;
    return;
  }

  const waited = seconds(ending.t - suspicion.t);
  if (ending.view === 'failed') {
    probe.outcome = 'failed';
    probe.steps.push(newsStep(run, ending, 'dead', {
      title: `Verdict: ${who} has failed`, text: `${before} No objection came within ${waited}, so the verdict is that ${who} has failed.`,
      colour: 'bad', label: `${who} failed`,
    }));
  } else {
    probe.outcome = 'refuted';
    probe.steps.push(newsStep(run, ending, 'alive', {
      title: `${who} refutes: it lives`, text: `${before} After ${waited}, ${who} refuted the suspicion, so it stays a member.`,
      colour: 'good', label: `${who} lives`,
    }));
  }
  probe.closedAt = probe.steps.at(-1).until;
}

function follow(run, ping, request) {
  const {node: prober, to: who} = ping, after = between(run.packets, ping.t, ping.t + PROBE_SPAN);
  const requests = after.filter((p) => p.node === prober && carries(p, 'indirect-ping', request.sequence));
  const relayed = requests.flatMap((r) => after.filter((p) => p.node === r.to && p.t === r.arrives && p.to === who && message(p, 'ping')));
  const answers = (type) => after.filter((p) => p.to === prober && carries(p, type, request.sequence));

  const probe = {prober, who, at: ping.t, outcome: 'no answer', closedAt: requests.at(-1).arrives, nacks: styled(answers('nack'), 'dim', 'no answer')};
  probe.steps = [
    step(`${name(prober)} pings ${name(who)}: silence`, `${name(prober)} pings ${name(who)}, and no ack comes.`, styled([ping], 'ping', 'ping')),
    step(`It asks ${count(requests.length, 'relay')} to try`, `${name(prober)} asks ${count(requests.length, 'other node')} to ping ${name(who)}. That is the indirect ping.`,
      [...styled(requests, 'relay', `try ${name(who)}`), ...styled(relayed, 'ping', 'ping')]),
  ];

  const ack = answers('ack').find((p) => !p.isLost);
  const suspicion = between(run.views, requests[0].t, ping.t + PROBE_SPAN).find((v) => v.of === who && v.view === 'suspect');
  if (suspicion && !(ack?.arrives < suspicion.t)) {
    followSuspicion(run, probe, suspicion);
  } else if (ack) {
    const toRelays = relayed.flatMap((r) => after.filter((p) => p.node === who && p.to === r.node && carries(p, 'ack', message(r, 'ping').sequence)));
    const how = ack.node === who ? 'late' : 'through relays';
    probe.outcome = `answered ${how}`;
    probe.steps.push(step(`${name(who)} answers ${how}`, `${name(who)} did not answer the ping of ${name(prober)} in time, but it answered ${how}. So nobody suspects it.`,
      styled([...toRelays, ...answers('ack')], 'good', 'ack')));
    probe.closedAt = probe.steps.at(-1).until;
  }
  return probe;
}

// A bad link fails each ping in the same way, so it has one story until the next fault begins.
function repeats(run, probe, earlier) {
  const isSamePair = [probe.prober, probe.who].every((node) => node === earlier.prober || node === earlier.who);
  const isAfterFault = run.scenario.faults.some((f) => f.at > earlier.at && f.at <= probe.at);
  return isSamePair && !isAfterFault && !probe.isSuspected && !earlier.isSuspected;
}

export function findProbes(run) {
  const probes = [];
  for (const packet of run.packets) {
    const request = message(packet, 'indirect-ping');
    // A ping that leaves together with its requests has not gone unanswered.
    const ping = request && between(run.packets, packet.t - PROBE_SPAN, packet.t - 1e-9)
      .find((p) => p.node === packet.node && p.to === request.of && carries(p, 'ping', request.sequence));
    if (!ping || probes.some((earlier) => earlier.who === ping.to && ping.t < earlier.closedAt)) continue;

    const probe = follow(run, ping, request);
    if (!probes.some((earlier) => repeats(run, probe, earlier))) probes.push(probe);
  }
  return probes.sort((a, b) => a.at - b.at);
}
