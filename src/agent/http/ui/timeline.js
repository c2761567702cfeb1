// SPDX-License-Identifier: MIT
//
// What happened, newest first, each with its cause. history.js has the events.

import { isFound, place } from "./address.js";
import { diagnosisOf } from "./diagnosis.js";
import { advice, at, chips, endpoint, inWords, keepFocus, line, link, make, noteNoMatch, patch, prose, statusOf, tagsOf, withDates } from "./draw.js";
import { past } from "./history.js";

const SHOWN = 500, DIAGNOSED = 3;
const KINDS = { members: /^member-/, failures: /suspect|alive|failed|critical|^problem-|conflict|isolat/, services: /^service-/, events: /^(user|query|large)/ };
const lines = new WeakMap(); // by event
let drawn = {}, diagnosed = new Set();

// Payloads come as base64 and may be anything.
function payloadOf(event) {
  const data = Uint8Array.from(atob(event.payload), (c) => c.charCodeAt(0));
  const text = new TextDecoder().decode(data.slice(0, 300), { stream: data.length > 300 }).replace(/\p{Cc}/gu, " ");
  return !text || text.includes("\ufffd") ? `${event.payload_bytes ?? data.length} bytes` : `“${text}${data.length > 300 ? "…" : ""}”`;
}

function evidenceOf(event, said) {
  const parts = [said];
  if (event.from) parts.push(`${event.event === "query" ? "asked" : "sent"} by ${event.from}`);
  if (event.payload || event.payload_bytes) parts.push(payloadOf(event));
  if (event.other) parts.push(`also at ${event.other.addr}:${event.other.port}`);
  if (event.observer) parts.push(`as ${event.observer} saw it`);
  return parts.filter((part) => part).join(" · ");
}

// The title's parts, and the evidence.
function wordsOf(event) {
  const [head, said] = inWords(event), verb = (text) => make("span", "verb", ...prose(text)), memberOf = (name) => link(name, { member: name });
  if (event.service) {
    const { name, node, id = name } = event.service, instance = id.toLowerCase() === name.toLowerCase() ? null : make("bdi", "dim", ` (${id})`);
    return [[link(name, { view: "services", service: name.toLowerCase(), health: "", state: "", q: "" }), instance, make("span", "dim", " on "), memberOf(node), verb(` ${head}`)], said];
  }
  if (event.problem) return [[verb(event.event === "problem-begin" ? "problem" : "problem is over")], event.text];
  if (event.member?.name) return [[memberOf(event.member.name), verb(` ${head}`)], said];
  if (!event.name) return [[verb(head || event.event)], said];
  const canOpen = event.event === "user" && event.ltime > 0;
  const target = { view: "spread", event: event.name, ltime: event.ltime, digest: event.digest ?? "", seen: event.time_ms };
  return [[verb(`${event.event === "user" ? "event" : event.event} `), canOpen ? link(event.name, target) : make("bdi", "", event.name)], ""];
}

function lineOf(event) {
  if (!lines.has(event)) {
    const [title, said] = wordsOf(event), element = line(event.time_ms, title, event.event === "problem-begin" ? event.problem.severity : statusOf(event), evidenceOf(event, said));
    element.dataset.event = event.event;
    lines.set(event, element);
  }
  return lines.get(event);
}

// A search finds a member's events as it finds the member.
const isEventFound = (event) => isFound(`${lineOf(event).textContent} ${endpoint(event.member ?? {})}`, tagsOf(event.member ?? {}));

// Lines that stay are not touched, so they keep the focus and a screen reader says only the new ones.
function arrange(list, elements) {
  const wanted = new Set(elements), focused = list.contains(document.activeElement) ? document.activeElement : null;
  for (const one of [...list.children]) if (!wanted.has(one)) one.remove();
  elements.forEach((one, i) => { if (list.children[i] !== one) list.insertBefore(one, list.children[i] ?? null); });
  keepFocus(focused, list);
}

export function showTimeline() {
  const { events } = past;
  if (drawn.events === events && drawn.q === place.q && drawn.kind === place.kind) return;
  drawn = { events, q: place.q, kind: place.kind };

  const kind = Object.hasOwn(KINDS, place.kind) ? KINDS[place.kind] : /./, ofKind = events.filter((event) => kind.test(event.event));
  const shown = place.q ? ofKind.filter(isEventFound) : ofKind;
  chips(at("kinds"), "kind", Object.keys(KINDS));
  arrange(at("timeline-lines"), withDates(shown.slice(-SHOWN).reverse().map(lineOf)));
  at("quiet").textContent = ofKind.length > 0 ? "" : events.length > 0 ? "No such events." : "No events yet.";
  noteNoMatch("timeline-no-match", "event", ofKind.length > 0 && shown.length === 0);
}

// Below the newest failures that last. A diagnosis speaks of the present, so it goes when its member is back.
export function showDiagnoses(members) {
  const before = diagnosed;
  diagnosed = new Set();
  for (const m of members.filter((one) => one.status === "failed").toSorted((a, b) => b.since_ms - a.since_ms).slice(0, DIAGNOSED)) {
    const event = past.events.findLast((one) => one.member?.name === m.name && /^member-(failed|join|alive)$/.test(one.event));
    if (event?.event !== "member-failed") continue;

    const box = lineOf(event).querySelector(".diagnosis") ?? lineOf(event).appendChild(make("div", "diagnosis"));
    patch(box, advice(diagnosisOf(m)));
    diagnosed.add(box);
  }
  for (const box of before) if (!diagnosed.has(box)) box.remove();
}
