// SPDX-License-Identifier: MIT
//
// What `hearsay why` concludes about a member. The agent asks the whole cluster for that, so the page asks when a member's status has
// changed and once more when all have heard of it, one question at a time.

import { read } from "./ask.js";
import { agentTime, troubles } from "./draw.js";

const MOST = 200, SETTLED_MS = 15000;
const known = new Map();
let queue = Promise.resolve();

// In the units of span_words in incident_words.c.
const UNIT_S = { s: 1, min: 60, h: 3600 };
const spanOf = (s) => s < 120 ? `${s} s` : s < 7200 ? `${Math.floor(s / 60)} min` : `${Math.floor(s / 3600)} h`;

// The ages in a diagnosis grow while the page keeps it.
function aged({ text, at }) {
  const passed = Math.max(0, Math.round((agentTime() - at) / 1000));
  return text.replace(/(down again for )?(\d+) (s|min|h)\b( ago)?/g,
    (whole, before = "", count, unit, after = "") => before || after ? before + spanOf(count * UNIT_S[unit] + passed) + after : whole);
}

// The diagnosis, or "" until it has arrived. Whoever draws it looks again soon anyway.
export function diagnosisOf(member) {
  const first = `${member.status} ${member.incarnation} ${troubles.get(member.name)?.cause} ${member.name}`, key = agentTime() - member.since_ms < SETTLED_MS ? first : `settled ${first}`;
  if (!known.has(key) && !document.hidden) {
    if (known.size >= MOST) known.delete(known.keys().next().value);
    known.set(key, null);
    queue = queue.then(() => read(`/v1/why/${encodeURIComponent(member.name)}?ask`, 60000))
      .then((answer) => known.set(key, answer.diagnosis && { text: answer.diagnosis, at: agentTime() }), () => setTimeout(() => known.delete(key), 10000));
  }
  const kept = known.get(key) || known.get(first);
  return kept ? aged(kept) : "";
}
