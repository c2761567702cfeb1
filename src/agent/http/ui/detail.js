// SPDX-License-Identifier: MIT
//
// The chosen member: its facts, the diagnosis, its services, and what this node has recorded about it.

import { place } from "./address.js";
import { read, unless } from "./ask.js";
import { diagnosisOf } from "./diagnosis.js";
import { advice, at, endpoint, facts, healthOf, inWords, line, make, milliseconds, moment, patch, prose, statusOf, tagsOf, troubles, withDates } from "./draw.js";
import { sinceOf } from "./history.js";
import { servicesOf } from "./services.js";

let shown = "", opener = null;

// The keyboard follows into the detail, and back to where it was.
function open(name) {
  const hasFocus = at("detail").contains(document.activeElement);
  shown = name;
  at("detail").hidden = !name;
  at("why-none").hidden = true;
  document.body.classList.toggle("has-detail", Boolean(name));
  patch(at("detail-title"), [make("bdi", "", name)]);
  for (const id of ["diagnosis", "member-services", "why"]) at(id).replaceChildren();
  if (!hasFocus) opener = document.activeElement;
  (name ? at("detail") : opener?.checkVisibility() ? opener : at(`${place.view}-section`)).focus({ preventScroll: true });
}

export function showDetail(members) {
  if (shown !== place.member) open(place.member);
  const m = members.find((one) => one.name === shown), since = m && sinceOf(m);
  if (m?.status === "missing") patch(at("diagnosis"), advice(troubles.get(m.name)?.remedy ?? ""));
  facts(at("facts"), !m ? { status: "not a member" } : {
    status: make("span", `status ${m.status}`, m.status), since: `${moment(since.ms)}${since.isBound ? " or earlier" : ""}`,
    "estimated round trip": m.self ? "this node" : milliseconds(m.rtt_ms), health: healthOf(m),
    address: endpoint(m), incarnation: m.incarnation, software: m.hearsay ? "hearsay" : m.status === "alive" ? "not known to be hearsay" : "",
    tags: make("span", "", ...tagsOf(m).map((tag) => make("span", "tag", tag))),
  });
}

export async function refreshDetail(members) {
  const m = members.find((one) => one.name === shown);
  if (!m) return;
  const [why, services] = await Promise.all([read(`/v1/why/${encodeURIComponent(m.name)}`).catch(unless(404)), servicesOf(m.name)]);
  if (shown !== m.name) return;
  const records = why?.records.reverse() ?? [], hadTrouble = m.status !== "alive" || troubles.has(m.name) || records.some((r) => /suspect|failed/.test(r.event));
  patch(at("diagnosis"), hadTrouble ? advice(diagnosisOf(m) || "Asking the other members …") : []);
  patch(at("member-services"), services);
  at("why-none").hidden = records.length > 0;
  patch(at("why"), withDates(records.map((r) => {
    const [head, said] = inWords(r);
    return line(r.at_ms, prose(head), statusOf(r), said);
  })));
}
