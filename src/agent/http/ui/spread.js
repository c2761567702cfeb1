// SPDX-License-Identifier: MIT
//
// How an event went through the cluster: the share of nodes over time, and from whom each heard it, on one scale of time. The agent asks the others when
// an event is chosen, so nothing is asked while nobody looks.

import { isFound, place } from "./address.js";
import { read } from "./ask.js";
import { age, at, clock, link, loaded, make, milliseconds, noteNoMatch, patch, prose, svg } from "./draw.js";
import { past } from "./history.js";

const CURVE = 170, BAND = 46, LEFT = 56, RIGHT = 60;
const WAYS = { ours: "sent here", rumour: "gossip", exchange: "state sync" };
const CROWD = 40; // so many dots have no names
const ROWS_MOST = 1000, FIRST_PAUSE_MS = 2000;
const FOLLOW_MS = 3000; // in a stream of events, each one that the page follows costs the cluster a query
// Why a member has not confirmed the event, by the agent's word for it.
const REASONS = { missing: "missing", failed: "failed, so not confirmed", silent: "no answer", restarted: "restarted since, cannot tell", joined: "joined later", unknown: "cannot tell" };
const AWAITED = ["missing", "failed", "silent"];
let width = 900, events = [], members = [], newest = null, drawn = {}, isAsking = false;
let trace = {}; // of one event: the answer or the error, and when to ask again

// ---- which event

// An event has a name, a Lamport time, the digest of its payload, and a time at which it was seen.
const addressOf = ({ name, ltime, digest = "" }) => ({ event: name, ltime: String(ltime), digest, seen: String(past.startedAt) });
const chosen = () => (place.event ? place : newest);
const keyOf = (address) => address && JSON.stringify([address.event, address.ltime, address.digest, address.seen]);
const isSame = (event, address) => event.name === address.event && String(event.ltime) === address.ltime && (!address.digest || event.digest === address.digest);
const traced = () => (trace.key === keyOf(chosen()) ? trace : {});

// The agent keeps no record of large events, so only the timeline has them.
const isLarge = (event) => event.event === "user" && !event.ltime;

// A notice, if what is shown could pass for a newer event. A reader who has chosen an event minds only those of its name.
function noteOnNewer() {
  const shown = chosen(), isRival = (event) => !place.event || event.name === place.event;
  const latest = events.find(isRival), large = past.events.findLast((event) => isLarge(event) && isRival(event));
  if (large && !(latest?.heard_ms > large.time_ms)) {
    return prose(`The newest event, ${large.name} at ${clock(large.time_ms)}, was a large one. Large events cannot be traced.${shown ? " This is an earlier event:" : ""}`);
  }
  return shown && latest && !isSame(latest, shown) ? [...prose(`A newer event has arrived: ${latest.name} at ${clock(latest.heard_ms)}. `), link("Show it", addressOf(latest), "link more")] : [];
}

// Lamport times may begin anew at a restart, so the agent may have found a later event that looks the same.
function isForgotten({ answer, error }) {
  const seen = Number(chosen()?.seen);
  return error?.status === 404 || (seen > 0 && seen < past.startedAt && answer?.began_ms >= past.startedAt);
}

function showEvents() {
  const found = events.map((event) => [event, event.how === "ours" ? "sent here" : `${event.from ?? "unknown"}${event.how === "exchange" ? " (state sync)" : ""}`])
    .filter(([event, from]) => isFound(`${event.name} ${event.ltime} ${from}`));
  patch(at("spread-events"), found.map(([event, from]) => {
    const button = link(event.name, addressOf(event)), isShown = String(isSame(event, chosen()) && !isForgotten(traced()));
    const row = make("tr", "", make("td", "name", button), make("td", "number", String(event.ltime)), make("td", "number", `${age(event.heard_ms)} ago`), make("td", "", from));
    button.setAttribute("aria-pressed", isShown);
    row.setAttribute("aria-selected", isShown);
    return row;
  }));
  noteNoMatch("spread-no-match", "event", found.length === 0);
  at("spread-none").hidden = events.length > 0 || place.event !== "" || past.events.some(isLarge);
  at("spread-list").hidden = events.length === 0;
}

// ---- who has it. The agent judges that, as it does for `hearsay spread`.

const absentOf = (answer, reasons = Object.keys(REASONS)) => reasons.flatMap((reason) => (answer.absent[reason] ?? []).map((name) => ({ name, reason })));
const isComplete = (answer) => answer.heard === answer.expected;

// ---- the picture

// Most hear within milliseconds, stragglers after seconds: both are to be seen.
const scale = (most) => (ms) => LEFT + (width - LEFT - RIGHT) * Math.log1p(ms) / Math.log1p(Math.max(most, 1));

function ticks(most, bottom) {
  const x = scale(most);
  return [1, 10, 100, 1000, 10000, 100000].filter((ms) => ms < most || ms === 1).flatMap((ms) => [
    svg("line", { x1: x(ms), x2: x(ms), y1: 8, y2: bottom, class: "grid" }),
    svg("text", { x: x(ms), y: bottom + 14, class: "ring-label", "text-anchor": "middle" }, ms < 1000 ? `${ms} ms` : `${ms / 1000} s`)]);
}

function curve(s, x) {
  const all = Math.max(s.expected, 1), y = (count) => 12 + (CURVE - 12) * (1 - count / all);
  let line = `M${LEFT},${y(0)}`;
  for (const [i, node] of s.nodes.entries()) line += `H${x(node.after_ms).toFixed(1)}V${y(i + 1).toFixed(1)}`;
  line += `H${width - RIGHT}`;
  const marks = [["half", s.half_ms], ["all", isComplete(s) ? s.all_ms : null]].filter(([, ms]) => ms !== null).map(([word, ms]) => {
    const up = y(s.nodes.filter((node) => node.after_ms <= ms).length);
    return svg("g", {}, svg("circle", { cx: x(ms), cy: up, r: 4, class: "dot mark" }),
      svg("text", { x: Math.min(x(ms) + 8, width - 84), y: up + 14, class: "label strong" }, `${word} ${ms.toFixed(1)} ms`));
  });
  return [...[0, 50, 100].flatMap((share) => [svg("line", { x1: LEFT, x2: width - RIGHT, y1: y(all * share / 100), y2: y(all * share / 100), class: "grid" }),
    svg("text", { x: LEFT - 12, y: y(all * share / 100) + 4, class: "ring-label", "text-anchor": "end" }, `${share} %`)]),
  svg("path", { d: `${line}V${CURVE}H${LEFT}Z`, class: "area" }), svg("path", { d: line, class: "curve" }), ...marks];
}

// Each node at its time, in the band of its hops; those who cannot be led back to the sender stand below all others.
function places(s, x) {
  const last = s.hops + 1, seen = new Map();
  return new Map(s.nodes.map((node) => {
    const band = node.hops ?? last, count = seen.get(band) ?? 0;
    seen.set(band, count + 1);
    return [node.name, { node, x: x(node.after_ms), y: CURVE + 44 + band * BAND + BAND / 2 + (s.nodes.length > CROWD ? (count * 0.618 % 1 - 0.5) * 36 : ((count * 7 + 2) % 5 - 2) * 7) }];
  }));
}

function curveOf(a, b) {
  const [middle, up, down] = [(a.x + b.x) / 2, a.y, b.y].map((n) => n.toFixed(1));
  return `M${a.x.toFixed(1)},${up}C${middle},${up} ${middle},${down} ${b.x.toFixed(1)},${down}`;
}

function tree(s, x) {
  const spots = places(s, x), bands = s.hops + 1 + s.nodes.some((node) => node.hops === null);
  const labels = Array.from({ length: bands }, (_, i) => svg("text", { x: LEFT - 12, y: CURVE + 48 + i * BAND + BAND / 2, class: "ring-label", "text-anchor": "end" },
    i > s.hops ? "?" : i === 0 ? "sender" : `${i} ${i === 1 ? "hop" : "hops"}`));
  const ways = [...spots.values()].flatMap((to) => {
    const from = spots.get(to.node.from);
    return from && to.node.how !== "ours" ? [svg("path", { d: curveOf(from, to), class: `way ${to.node.how}${s.nodes.length > 100 ? " faint" : ""}` })] : [];
  });
  const isCrowded = spots.size > CROWD;
  const dots = [...spots.values()].flatMap((spot) => {
    const dot = svg("circle", { cx: spot.x.toFixed(1), cy: spot.y.toFixed(1), r: isCrowded ? 3 : 6, class: `dot ${isCrowded ? "small " : ""}${spot.node.how === "ours" ? "alive" : spot.node.how === "exchange" ? "suspect" : "mark"}`, "data-node": spot.node.name },
      svg("title", {}, `${spot.node.name}: after ${milliseconds(spot.node.after_ms)}, ${spot.node.how === "ours" ? "sent here" : `from ${spot.node.from ?? "an unknown node"}`}`));
    dot.dataset.go = JSON.stringify({ member: spot.node.name });
    return isCrowded ? [dot] : [dot, svg("text", { x: spot.x + 9, y: spot.y + 4, class: "label" }, spot.node.name.length > 12 ? `${spot.node.name.slice(0, 11)}…` : spot.node.name)];
  });
  return { parts: [...labels, ...ways, ...dots], height: CURVE + 44 + bands * BAND };
}

function showPicture(s) {
  const most = s.nodes.reduce((most, node) => Math.max(most, node.after_ms), 0), x = scale(most);
  const { parts, height } = tree(s, x), picture = at("spread-picture");
  picture.setAttribute("viewBox", `0 0 ${width} ${height}`);
  picture.setAttribute("aria-label", at("spread-word").textContent);
  picture.replaceChildren(...ticks(most, CURVE), ...curve(s, x), ...parts);
}

// ---- in words

// Green means that this is the newest event, and that all who were members then are known to have it.
const colourOf = (s, isNewest) => (!isComplete(s) ? "suspect" : isNewest && absentOf(s).every(({ reason }) => reason === "joined") ? "alive" : "");

// The absent members come first.
function showNodes(s) {
  const rows = [...absentOf(s).map(({ name, reason }) => [name, "–", "–", "–", REASONS[reason]]),
    ...s.nodes.map((node) => [node.name, milliseconds(node.after_ms), String(node.hops ?? "?"), node.from ?? "–", WAYS[node.how] ?? node.how])];
  const found = rows.filter(([name, , , from, how]) => isFound(`${s.name} ${name} ${from} ${how}`));
  patch(at("spread-nodes"), found.slice(0, ROWS_MOST).map(([name, after, hops, from, how]) => make("tr", "", make("td", "name", link(name, { member: name })),
    make("td", "number", after), make("td", "number", hops), make("td", "", from), make("td", "", how))));
  noteNoMatch("spread-nodes-no-match", "member", found.length === 0);
}

function showAnswer(s, isNewest) {
  const room = at("spread-picture").clientWidth || width;
  if (drawn.answer === s && drawn.q === place.q && drawn.room === room && drawn.isNewest === isNewest) return;
  drawn = { answer: s, q: place.q, room, isNewest };
  width = room;

  patch(at("spread-word"), prose(`${s.name}: ${s.summary}`));
  at("spread-word").className = `verdict ${colourOf(s, isNewest)}`;
  at("spread-note").textContent = `${s.origin === null ? "The sender has not confirmed it, so times count from its first known arrival" : `Sent by ${s.origin}`} at ${clock(s.began_ms)}. `
    + `Each node reported how long ago it received the event, so clocks do not matter${s.moved_ms > 0 ? `. Some times were adjusted by up to ${milliseconds(s.moved_ms)} to fit the order.` : "."}`;
  showPicture(s);
  showNodes(s);
}

export function showSpread(all) {
  members = all;
  if (place.view !== "spread") return;
  showEvents();

  const now = traced(), canJudge = past.startedAt > 0 || !Number(chosen()?.seen);
  const isShown = now.answer !== undefined && canJudge && !isForgotten(now);
  patch(at("spread-warning"), prose(isForgotten(now)
    ? `This agent has forgotten the event ${chosen().event} with Lamport time ${chosen().ltime}. It remembers only recent events, and none from before its start. Another agent may still trace it.`
    : now.error ? `Cannot trace this event: ${now.error.message}.` : ""));
  const newer = noteOnNewer();
  patch(at("spread-newer"), newer);
  at("spread-detail").hidden = !isShown;
  if (isShown) showAnswer(now.answer, newer.length === 0);
}

// ---- asking

// Some hear late and some answers are lost, so the page asks again, ever more rarely. When such a member's status changes, it asks at once.
// One that has failed cannot answer until it returns.
function isDue() {
  if (trace.key !== keyOf(chosen())) trace = { key: keyOf(chosen()), awaited: new Set(), pause: FIRST_PAUSE_MS };
  if (!trace.answer || trace.error) return true;

  const statuses = new Map(members.map((m) => [m.name, m.status]));
  const awaited = absentOf(trace.answer, AWAITED).filter(({ name, reason }) => reason !== "failed" || statuses.get(name) !== "failed").map(({ name }) => `${statuses.get(name)} ${name}`);
  if (awaited.some((one) => !trace.awaited.has(one))) trace.pause = FIRST_PAUSE_MS;
  trace.awaited = new Set(awaited);
  return awaited.length > 0 && Date.now() >= trace.answeredAt + trace.pause;
}

async function ask() {
  const own = trace, { event, ltime, digest } = chosen();
  isAsking = true;
  at("spread-asking").hidden = false;
  try {
    const path = /^\.\.?$/.test(event) ? "" : encodeURIComponent(event); // a browser would resolve dots
    const answer = await read(`/v1/spread/${path}?${new URLSearchParams({ name: event, ltime: ltime || 0, digest: digest || 0 })}`, 60000);
    own.shownAt ??= Date.now();
    Object.assign(own, { answer, error: null, answeredAt: Date.now(), pause: own.pause * 2 });
  } catch (error) {
    own.error = error.status ? error : new Error("the agent does not answer");
  }
  isAsking = false;
  at("spread-asking").hidden = true;

  showSpread(members);
  if (own.key !== keyOf(chosen()) && chosen() && isDue()) await ask(); // another was chosen meanwhile
}

// The list is read in every view, so that it is not outdated once the agent falls silent.
export async function refreshSpread() {
  events = await read("/v1/spread/");
  const isListed = events.some((event) => keyOf(addressOf(event)) === keyOf(newest));
  const isFresh = !place.event && (isAsking || Date.now() - traced().shownAt < FOLLOW_MS);
  if (!isListed || !isFresh) newest = events[0] && addressOf(events[0]);
  loaded("spread");
  showSpread(members);
  if (place.view === "spread" && chosen() && !isAsking && isDue()) ask();
}
