// SPDX-License-Identifier: MIT
//
// What `hearsay why` concludes about a member. The agent asks the whole cluster for that, so the page asks when a member's status has
// changed and once more when all have heard of it, one question at a time.

import { read } from "./ask.js";
import { agentTime, troubles } from "./draw.js";

const MOST = 200, SETTLED_MS = 15000;
const known = new Map();
let queue = Promise.resolve();

// The diagnosis, or "" until it has arrived. Whoever draws it looks again soon anyway.
export function diagnosisOf(member) {
  const first = `${member.status} ${member.incarnation} ${troubles.get(member.name)?.cause} ${member.name}`, key = agentTime() - member.since_ms < SETTLED_MS ? first : `settled ${first}`;
  if (!known.has(key) && !document.hidden) {
    if (known.size >= MOST) known.delete(known.keys().next().value);
    known.set(key, "");
    queue = queue.then(() => read(`/v1/why/${encodeURIComponent(member.name)}?ask`, 60000))
      .then((answer) => known.set(key, answer.diagnosis ?? ""), () => setTimeout(() => known.delete(key), 10000));
  }
  return known.get(key) || known.get(first) || "";
}
