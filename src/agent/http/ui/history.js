// SPDX-License-Identifier: MIT
//
// One history from three sources: what the page saw before the agent last restarted, what another member saw until the agent started, and what the
// agent has seen since. Where they meet, they repeat some events and leave others open. Bounded: the oldest events go.

import { read } from "./ask.js";
import { agentTime, statusOf } from "./draw.js";
import { readServices, reasonOf } from "./services.js";

const KEPT = 2000, LASTING_MOST = 500, MEETING_MS = 1000, GOSSIP_MS = 5000;
let former = [], earlier = [], recent = [], last = "", heardAt = 0, formerUntil = 0, earlierDue = 0, hasElder = false;
let self = null, problems = null; // null until the agent has told them
let metAt = 0, joinedAt = Infinity, eldestSince = Infinity, changes = new Map(), knownFrom = Infinity;

// The events are in order of time. Each change makes a new list.
export const past = { events: [], startedAt: 0 };

// ---- joining the sources

const isChange = (event) => /^member-(join|alive|suspect|failed|learned|leave)$/.test(event.event);
const problemOf = ({ id, about }) => `problem ${id} ${about}`;

// What the event is about, if a second source may tell the same.
function subjectOf(event) {
  if (event.event === "user") return JSON.stringify([event.name, event.ltime, event.payload]);
  if (event.service) return JSON.stringify([event.service.node, event.service.id]);
  if (event.problem) return problemOf(event.problem);
  return isChange(event) ? `member ${event.member.name}` : null;
}

function isRepeat(event, before) {
  if (before === undefined || before.source === event.source) return false;
  if (event.event === "member-join" && event.time_ms - before.time_ms > GOSSIP_MS) return false; // it has restarted unseen
  if (isChange(event)) return statusOf(before) === statusOf(event) && (event.event === "member-learned" || before.cause?.incarnation === event.cause?.incarnation);
  return before.event === event.event && (!before.life || !event.life || (before.life === event.life && before.number === event.number));
}

// An agent that starts hears of all members as if they had just joined. It may need a while to reach the first of them.
function isAtArrival(ms) {
  const start = past.startedAt || self.since_ms; // a reader may lack the right to the timeline
  return ms >= start && ms - Math.max(metAt, start) < MEETING_MS;
}

const isJoinOfOther = (event, observer) => event.event === "member-join" && event.member.name !== observer;

// Nobody records the end of some troubles: their reporter is gone, or it tells only what happened until this agent started.
function endOf({ event, problem, service, text, observer }) {
  const time_ms = past.startedAt;
  if (event === "service-failed" && service.node === self.name) return { event: "service-back", time_ms, service, text: "is back: its node runs again" };
  if (event !== "problem-begin" || problems === null || problems.includes(problemOf(problem))) return [];
  return !observer || problem.about === self.name || problem.id.startsWith("service") ? { event: "problem-end", time_ms, problem, text } : [];
}

// The last change of each member in these events, as far back as they have no gap. The members that an observer met first may be much older.
function noteChanges(events) {
  knownFrom = (events.findLast((event) => /^lost$|^member-.*-burst$/.test(event.event)) ?? events[0])?.time_ms ?? Infinity;
  const joins = Map.groupBy(events.filter((event) => isJoinOfOther(event, event.observer)), (event) => event.observer);
  const isBound = (event) => isJoinOfOther(event, event.observer) && event.time_ms - joins.get(event.observer)[0].time_ms < MEETING_MS;
  changes = new Map(events.filter((event) => isChange(event) && event.time_ms >= knownFrom).map((event) => [event.member.name, { ...event, isBound: isBound(event) }]));
}

function join() {
  if (self === null || past.startedAt === 0) return;
  const events = [], latest = new Map();
  joinedAt = recent.find((event) => isJoinOfOther(event, self.name))?.time_ms ?? Infinity;
  metAt = hasElder && joinedAt < Infinity ? joinedAt : 0;

  function add(event) {
    const subject = subjectOf(event), before = latest.get(subject);
    const isMeeting = event.event === "member-join" && isAtArrival(event.time_ms) && (!before || statusOf(before) === "alive");
    if (!isMeeting && !isRepeat(event, before)) events.push(event);
    if (subject !== null) latest.set(subject, event);
  }

  [...former, ...earlier].forEach(add);
  noteChanges(events);

  const continued = new Set(recent.map(subjectOf));
  const ends = [...latest].filter(([subject]) => !continued.has(subject)).flatMap(([, event]) => endOf(event));
  [...recent, ...ends].toSorted((a, b) => a.time_ms - b.time_ms).forEach(add);
  past.events = events;
}

// Since when the member has its status. The agent itself knows nothing from before it met the others, so the time may only be a bound.
export function sinceOf(member) {
  if (member.status === "missing") return { ms: member.since_ms, isBound: true };
  if (member.self || self === null) return { ms: member.since_ms, isBound: false };
  const isFromMeeting = member.status === "alive" && member.since_ms - Math.min(eldestSince, joinedAt) < MEETING_MS;
  if (!isFromMeeting && !isAtArrival(member.since_ms)) return { ms: member.since_ms, isBound: false };
  if (!hasElder) return { ms: member.since_ms, isBound: true };

  const change = changes.get(member.name), hasNoGap = member.since_ms - past.startedAt < GOSSIP_MS;
  if (change && statusOf(change) === member.status) return { ms: change.time_ms, isBound: change.isBound };
  return { ms: !change && member.status === "alive" && hasNoGap ? Math.min(knownFrom, member.since_ms) : member.since_ms, isBound: true };
}

export function noteMembers(members) {
  self = members.find((m) => m.self);
  eldestSince = members.reduce((eldest, m) => (m.self || m.status !== "alive" ? eldest : Math.min(eldest, m.since_ms)), Infinity);
  join();
}

export function noteProblems(all) {
  const before = problems?.join();
  problems = all.map(problemOf);
  if (problems.join() !== before) join();
}

// ---- asking

function withSource(event) {
  const isOwnStart = event.event === "member-join" && event.cause?.reason === "self" && !event.observer;
  return { ...event, source: event.observer ?? past.startedAt, ...(isOwnStart && { text: `is back: ${event.text}` }) };
}

// Returns the events that are new.
export async function refreshRecent() {
  const answer = await read(`/v1/timeline?since=${last}`);
  const news = answer.events.filter((event) => event.event !== "query" || !event.name.startsWith("hearsay-")); // not what `hearsay why` and this page ask
  if (answer.lost > 0) news.unshift({ event: "lost", time_ms: answer.events[0].time_ms, text: `${answer.lost} events are no longer remembered` });
  if (past.startedAt !== answer.started_ms) {
    news.unshift({ event: "start", time_ms: answer.started_ms, text: "this agent started" });
    [former, earlier, recent] = [past.events.slice(-KEPT), [], []];
    [past.startedAt, formerUntil, earlierDue, hasElder] = [answer.started_ms, heardAt, 0, false];
  }
  [heardAt, last] = [agentTime(), answer.last];

  recent = [...recent, ...news.map(withSource)].slice(-KEPT);
  if (news.length > 0) join();
  return news;
}

// Failures that last, as the events with which they began.
async function lastingFailures(members) {
  const instances = (await readServices("?unhealthy") ?? []).filter((one) => one.node_status !== "failed").slice(0, LASTING_MOST);
  return [...members.filter((m) => m.status === "failed").map((member) => ({ event: "member-failed", time_ms: member.since_ms, member, text: "failed" })),
    ...instances.map((service) => ({ event: `service-${service.state}`, time_ms: service.since_ms, service,
      text: `is ${service.state === "maintenance" ? "in " : ""}${service.state}: ${reasonOf(service)}` }))];
}

// Returns whether it has asked.
export async function refreshEarlier(members) {
  const { startedAt } = past;
  if (startedAt === 0 || members.length === 0 || Date.now() < earlierDue) return false;
  const answer = await read("/v1/timeline/earlier"), keyOf = (e) => `${e.event} ${e.member?.name} ${e.service?.name} ${e.service?.node}`;
  const told = new Set(answer.events.map(keyOf)), lasting = (await lastingFailures(members)).filter((event) => !told.has(keyOf(event)));
  if (startedAt !== past.startedAt) return false;

  earlier = [...answer.events, ...lasting]
    .filter((event) => event.time_ms > formerUntil && event.time_ms < startedAt).toSorted((a, b) => a.time_ms - b.time_ms).map(withSource);
  hasElder = answer.events.length > 0;
  earlierDue = answer.complete ? Infinity : Date.now() + (answer.asking ? 0 : members.length > 1 ? 10000 : 2000); // a lone agent may be about to join
  join();
  return true;
}
