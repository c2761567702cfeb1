// SPDX-License-Identifier: MIT
//
// What happened, newest first, each with its cause. What happened before this agent started comes from another member, and from the times at which
// present failures began. Bounded: the oldest lines go.

import { isFound, place } from "./address.js";
import { read } from "./ask.js";
import { diagnosisOf } from "./diagnosis.js";
import { advice, agentTime, at, chips, endpoint, inWords, line, link, loaded, make, patch, prose, statusOf, tagsOf, withDates } from "./draw.js";
import { readServices, reasonOf } from "./services.js";

const KEPT = 2000, SHOWN = 500, DIAGNOSED = 3;
const KINDS = { members: /^member-/, failures: /suspect|alive|failed|critical|^problem-|conflict|isolat/, services: /^service-/, events: /^(user|query|large)/ };
// Lists of { event, element, words }, oldest first: what the page saw before the agent last restarted, what others saw until it started, and the rest.
let former = [], earlier = [], recent = [];
let last = "", startedAt = 0, heardAt = 0, formerUntil = 0, earlierDue = 0, drawn = "";
const everything = () => [...former, ...earlier, ...recent];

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
    const { name, node } = event.service;
    return [[link(name, { view: "services", service: name, health: "", state: "", q: "" }), make("span", "dim", " on "), memberOf(node), verb(` ${head}`)], said];
  }
  if (event.problem) return [[verb(event.event === "problem-begin" ? "problem" : "problem is over")], event.text];
  if (event.member?.name) return [[memberOf(event.member.name), verb(` ${head}`)], said];
  if (!event.name) return [[verb(head || event.event)], said];
  const canOpen = event.event === "user" && event.ltime > 0;
  return [[verb(`${event.event === "user" ? "event" : event.event} `), canOpen ? link(event.name, { view: "spread", event: event.name, ltime: event.ltime }) : make("bdi", "", event.name)], ""];
}

function itemOf(event) {
  const [title, said] = wordsOf(event), element = line(event.time_ms, title, event.event === "problem-begin" ? event.problem.severity : statusOf(event.event), evidenceOf(event, said));
  element.dataset.event = event.event;
  const member = event.member?.addr ? `${endpoint(event.member)} ${tagsOf(event.member).join(" ")}` : ""; // so that a search finds it as it finds the member
  return { event: { event: event.event, name: event.member?.name }, element, words: `${element.textContent} ${member}` };
}

// Lines that stay are not touched, so they keep the focus and a screen reader says only the new ones.
function arrange(list, lines) {
  const wanted = new Set(lines);
  for (const one of [...list.children]) if (!wanted.has(one)) one.remove();
  lines.forEach((one, i) => { if (list.children[i] !== one) list.insertBefore(one, list.children[i] ?? null); });
}

export function showTimeline() {
  const now = JSON.stringify([last, earlierDue, earlier.length, place.q, place.kind]);
  if (drawn === now) return;
  drawn = now;
  const all = everything(), kind = Object.hasOwn(KINDS, place.kind) ? KINDS[place.kind] : /./;
  const shown = all.filter((one) => kind.test(one.event.event) && isFound(one.words));
  chips(at("kinds"), "kind", Object.keys(KINDS));
  arrange(at("timeline-lines"), withDates(shown.slice(-SHOWN).reverse().map((one) => one.element)));
  at("quiet").hidden = shown.length > 0;
  at("quiet").textContent = all.length > 0 ? "No such events." : "No events yet.";
}

// Below the newest failures that last.
export function showDiagnoses(members) {
  for (const m of members.filter((one) => one.status === "failed").toSorted((a, b) => b.since_ms - a.since_ms).slice(0, DIAGNOSED)) {
    const element = everything().findLast(({ event }) => event.event === "member-failed" && event.name === m.name)?.element;
    if (element) patch(element.querySelector(".diagnosis") ?? element.appendChild(make("div", "diagnosis")), advice(diagnosisOf(m)));
  }
}

// An agent that starts hears of all members as if they had just joined.
const isFirstMeeting = (event) => event.event === "member-join" && event.time_ms - startedAt < 1000;

// Returns the events that are new.
export async function refreshTimeline() {
  const answer = await read(`/v1/timeline?since=${last}`);
  const news = answer.events.filter((event) => event.event !== "query" || !event.name.startsWith("hearsay-")); // not what `hearsay why` and this page ask
  if (answer.lost > 0) news.unshift({ event: "lost", time_ms: answer.events[0].time_ms, text: `${answer.lost} events are no longer remembered` });
  if (startedAt !== answer.started_ms) {
    news.unshift({ event: "start", time_ms: answer.started_ms, text: "this agent started" });
    [former, earlier, recent] = [everything().slice(-KEPT), [], []];
    [startedAt, formerUntil, earlierDue] = [answer.started_ms, heardAt, 0];
  }
  heardAt = agentTime();
  last = answer.last;
  loaded("timeline");
  recent = [...recent, ...news.filter((event) => !isFirstMeeting(event)).map(itemOf)].slice(-KEPT);
  showTimeline();
  return news;
}

// Failures that last, as the events with which they began.
async function lastingFailures(members) {
  const instances = (await readServices("?unhealthy") ?? []).filter((one) => one.node_status !== "failed").slice(0, SHOWN);
  return [...members.filter((m) => m.status === "failed").map((member) => ({ event: "member-failed", time_ms: member.since_ms, member, text: "failed" })),
    ...instances.map((service) => ({ event: `service-${service.state}`, time_ms: service.since_ms, service,
      text: `is ${service.state === "maintenance" ? "in " : ""}${service.state}: ${reasonOf(service)}` }))];
}

export async function refreshEarlier(members) {
  if (startedAt === 0 || members.length === 0 || Date.now() < earlierDue) return;
  const answer = await read("/v1/timeline/earlier"), keyOf = (e) => `${e.event} ${e.member?.name} ${e.service?.name} ${e.service?.node}`;
  const told = new Set(answer.events.map(keyOf)), lasting = (await lastingFailures(members)).filter((event) => !told.has(keyOf(event)));
  earlier = [...answer.events, ...lasting]
    .filter((event) => event.time_ms > formerUntil && event.time_ms < startedAt).toSorted((a, b) => a.time_ms - b.time_ms).map(itemOf);
  earlierDue = answer.complete ? Infinity : Date.now() + (answer.asking ? 0 : 10000);
  showTimeline();
}
