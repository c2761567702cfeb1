// SPDX-License-Identifier: MIT
//
// How an event went through the cluster: the share of nodes over time, and from whom each heard it, on one scale of time. The agent asks the others when
// an event is chosen, so nothing is asked while nobody looks.

import { go, isFound, place } from "./address.js";
import { read } from "./ask.js";
import { age, at, clock, loaded, make, milliseconds, svg } from "./draw.js";

const CURVE = 170, BAND = 46, LEFT = 56, RIGHT = 60;
const WAYS = { ours: "sent here", rumour: "gossip", exchange: "state sync" };
const TRIES = 3, CROWD = 40; // so many dots have no names
let width = 900, chosen = null, shown = null, drawn = null, tries = 0, isAsking = false, events = [];

const keyOf = (event) => `${event.name} ${event.ltime}`;
const choose = (member) => go({ member });

// ---- which event

function showEvents() {
  const focused = document.activeElement?.dataset?.event;
  const rows = events.filter((event) => isFound(event.name)).map((event) => {
    const button = make("button", "link", event.name), isShown = chosen && keyOf(chosen) === keyOf(event);
    button.type = "button";
    button.dataset.event = keyOf(event);
    button.setAttribute("aria-pressed", String(Boolean(isShown)));
    button.addEventListener("click", () => go({ event: event.name, ltime: event.ltime }));
    const row = make("tr", "", make("td", "name", button), make("td", "number", String(event.ltime)), make("td", "number", `${age(event.heard_ms)} ago`),
      make("td", "", event.how === "ours" ? "sent here" : `${event.from ?? "unknown"}${event.how === "exchange" ? " (state sync)" : ""}`));
    row.setAttribute("aria-selected", String(Boolean(isShown)));
    return row;
  });
  at("spread-events").replaceChildren(...rows);
  at("spread-none").hidden = events.length > 0;
  at("spread-on").hidden = events.length === 0;
  if (focused !== undefined) at("spread-events").querySelector(`[data-event="${CSS.escape(focused)}"]`)?.focus();
}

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
  const all = Math.max(s.answered, s.heard, 1), y = (count) => 12 + (CURVE - 12) * (1 - count / all);
  let line = `M${LEFT},${y(0)}`;
  for (const [i, node] of s.nodes.entries()) line += `H${x(node.after_ms).toFixed(1)}V${y(i + 1).toFixed(1)}`;
  line += `H${width - RIGHT}`;
  const marks = [["half", s.half_ms], ["all", s.all_ms]].filter(([, ms]) => ms !== null).map(([word, ms]) => {
    const up = y(word === "half" ? all / 2 : all);
    return svg("g", {}, svg("circle", { cx: x(ms), cy: up, r: 4, class: "dot mark" }),
      svg("text", { x: Math.min(x(ms) + 8, width - 84), y: up + 14, class: "label strong" }, `${word} ${milliseconds(ms)}`));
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
    dot.addEventListener("click", () => choose(spot.node.name));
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

function words(s) {
  const silent = s.members - s.answered, parts = [`${s.name}: ${s.heard} of ${s.answered} nodes that answered have received it`];
  const doubt = s.all_ms !== null && s.all_ms <= s.moved_ms ? ` The times may be wrong by ${milliseconds(s.moved_ms)}.` : "";
  if (s.half_ms !== null) parts.push(`half after ${milliseconds(s.half_ms)}`);
  if (s.all_ms !== null) parts.push(`all after ${milliseconds(s.all_ms)}`);
  const proviso = s.nodes.some((node) => node.hops === null) ? " where the route is known" : "";
  if (s.hops > 0) parts.push(`over at most ${s.hops} ${s.hops === 1 ? "hop" : "hops"}${proviso}`);
  return `${parts.join(", ")}.${doubt}${silent > 0 ? ` ${silent} of ${s.members} did not answer.` : ""}`;
}

function showSpread() {
  const s = shown;
  at("spread-detail").hidden = s === null;
  const room = at("spread-picture").clientWidth || width;
  if (s === null || (drawn?.s === s && drawn.wanted === place.q && drawn.room === room)) return;
  drawn = { s, wanted: place.q, room };
  width = room;
  at("spread-word").textContent = words(s);
  at("spread-word").className = `verdict ${s.heard === s.members ? "alive" : "suspect"}`;
  at("spread-note").textContent = `${s.origin === null ? "The sender is unknown, so times count from the first node that received it" : `Sent by ${s.origin}`} at ${clock(s.began_ms)}. `
    + `Each node reported how long ago it received the event, so clocks do not matter${s.moved_ms > 0 ? `. Some times were adjusted by up to ${milliseconds(s.moved_ms)} to fit the order.` : "."}`;
  showPicture(s);
  at("spread-nodes").replaceChildren(...s.nodes.filter((node) => isFound(node.name)).slice(0, 1000).map((node) => {
    const button = make("button", "link", node.name);
    button.type = "button";
    button.addEventListener("click", () => choose(node.name));
    return make("tr", "", make("td", "name", button), make("td", "number", milliseconds(node.after_ms)),
      make("td", "number", node.hops === null ? "?" : String(node.hops)), make("td", "", node.from ?? "–"), make("td", "", WAYS[node.how] ?? node.how));
  }));
}

// ---- asking

async function pick(event) {
  tries = chosen && keyOf(chosen) === keyOf(event) ? tries : 0;
  chosen = event;
  showEvents();
  if (isAsking) return;
  isAsking = true;
  tries++;
  at("spread-asking").hidden = false;
  at("spread-warning").hidden = true;
  try {
    const answer = await read(`/v1/spread/${encodeURIComponent(event.name)}?ltime=${event.ltime}`, 60000);
    if (keyOf(chosen) === keyOf(event)) {
      shown = answer;
      showSpread();
    }
  } catch (error) {
    at("spread-warning").textContent = `Cannot trace this event: ${error.message}.`;
    at("spread-warning").hidden = false;
  } finally {
    isAsking = false;
    at("spread-asking").hidden = true;
  }
  if (keyOf(chosen) !== keyOf(event)) await pick(chosen); // another was chosen meanwhile
}

export async function refreshSpread() {
  events = await read("/v1/spread/");
  loaded("spread");
  const asked = place.event ? { name: place.event, ltime: Number(place.ltime) } : null;
  if (asked && (chosen === null || keyOf(chosen) !== keyOf(asked))) [chosen, shown, tries] = [asked, null, 0];
  showEvents();
  showSpread();
  if (events.length === 0) return;
  const isThere = chosen !== null && events.some((event) => keyOf(event) === keyOf(chosen));
  const isKnown = isThere && shown !== null && keyOf(shown) === keyOf(chosen) && (shown.heard === shown.members || tries >= TRIES);
  if (!isKnown) pick(isThere ? chosen : events[0]); // some hear late, some answers are lost: asked again, but not for ever
}
