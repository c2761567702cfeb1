// SPDX-License-Identifier: MIT
//
// The head of the page: whether the agent answers, and the incidents and problems of all members. The page itself decides nothing about the cluster.

import { read } from "./ask.js";
import { advice, age, at, link, make, moment, patch, prose, since, some, troubles } from "./draw.js";

const PATIENCE_MS = 4000; // one request that fails is no silence
const SEVERITIES = ["critical", "warning", "note"];
let answeredAt = 0;

function showLink(isLive) {
  patch(at("link"), [isLive ? "live" : "no answer"]);
  at("link").className = `badge ${isLive ? "good" : "bad"}`;
  at("silence").hidden = isLive;
  document.body.classList.toggle("is-stale", !isLive);
}

export function noteAnswer() {
  answeredAt = Date.now();
  showLink(true);
}

// A refusal is an answer, whereas other errors may come from a proxy.
export function noteSilence(error) {
  if (error.status === 403) throw error;
  if (Date.now() - answeredAt < PATIENCE_MS) return;
  showLink(false);
  document.title = "no answer · hearsay";
  at("tile-health").textContent = "unknown";
  at("silence").textContent = answeredAt === 0 ? "The agent does not answer."
    : `The agent has not answered since ${moment(answeredAt)} (${age(answeredAt, Date.now())}). The page shows what it said last, and keeps trying.`;
}

const silenceOf = (members) => `No list of problems from ${some(members.map((m) => `${m.name}${m.last_answer_ms ? ` since ${moment(m.last_answer_ms)}` : ""}`), members.length)}.`;

function lineOf(problem, members) {
  const target = problem.id.startsWith("service") ? { view: "services", health: "unhealthy", q: "" }
    : members.some((m) => m.name === problem.about) ? { member: problem.about } : null;
  const isEverywhere = problem.node_count >= members.filter((m) => m.status === "alive").length;
  const reporters = problem.nodes && !isEverywhere ? make("span", "", ...prose(`Reported by ${some(problem.nodes, problem.node_count)}. `)) : null;
  return make("li", "", make("span", `status ${problem.severity}`, problem.severity),
    make("span", "", make("strong", "", ...prose(problem.text)), " ", reporters, make("span", "dim remedy", ...advice(problem.remedy)), " ", target && link("Show", target, "link more")),
    since(problem.since_ms));
}

function lineOfIncident({ severity, text, proof, remedy, members: [member], since_ms }, members) {
  return make("li", "", make("span", `status ${severity}`, severity),
    make("span", "", make("strong", "", ...prose(text)), " ", ...prose(proof), " ", make("span", "dim remedy", ...advice(remedy)), " ", members.some((m) => m.name === member) ? link("Show", { member }, "link more") : null),
    since(since_ms));
}

// Later entries win.
function noteTroubles(incidents, problems, silent) {
  troubles.clear();
  for (const { name } of silent) troubles.set(name, { severity: "warning", cause: "no answer" });
  for (const { id, severity, nodes = [] } of problems.filter((one) => one.blocks_readiness)) {
    for (const name of nodes) troubles.set(name, { severity, cause: id });
  }
  for (const incident of incidents.filter((one) => !one.is_over).reverse()) {
    for (const name of incident.members) troubles.set(name, incident);
  }
}

// After all agents have restarted, a member that has stayed away is on no list of members. Only its incident names it.
const missingOf = (incidents) => incidents.filter((one) => one.cause === "member-missing")
  .flatMap(({ members, since_ms }) => members.map((name) => ({ name, status: "missing", since_ms })));

// Returns all problems, the agent's readiness, the number of problems that `hearsay status` counts, and the missing members.
export async function refreshProblems(members) {
  const answer = await read(`/v1/problems${document.hidden ? "" : "?all"}`); // a hidden tab does not ask the cluster, so it gets no summary
  const { problems, incidents = [], silent = [], omitted, problem_count: count = problems.length, summary, worth_a_look: isWorthALook } = answer;
  const [rest, unheard] = [problems, silent].map((list) => list.filter((one) => one.incident === undefined));
  const notes = [...(omitted > 0 ? [`${omitted} more problems are not shown.`] : []), ...(unheard.length > 0 ? [silenceOf(unheard)] : [])];
  const shown = [...incidents, ...rest].toSorted((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity));
  const worst = shown[0]?.severity === "critical" ? "critical" : count > 0 || isWorthALook ? "warning" : "none";
  noteTroubles(incidents, rest, unheard);
  patch(at("problem-count"), [isWorthALook ? "worth a look" : `${count || "no"} ${count === 1 ? "problem" : "problems"}`]);
  at("problem-count").className = `badge ${{ critical: "bad", warning: "warn", none: summary ? "good" : "" }[worst]}`;
  at("problems").hidden = shown.length + notes.length === 0 && !isWorthALook;
  at("problems").className = `notice ${worst}`;
  patch(at("problems"), [isWorthALook ? make("li", "summary", make("strong", "", ...prose(summary))) : null,
    ...shown.map((one) => (one.cause ? lineOfIncident(one, members) : lineOf(one, members))),
    ...notes.map((note) => make("li", "", make("span", "status none", "unknown"), make("span", "", ...prose(note))))]);
  return { problems, isReady: answer.ready, statements: count, missing: missingOf(incidents) };
}
