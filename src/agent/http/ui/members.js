// SPDX-License-Identifier: MIT
//
// The table of members. A row is made anew only when what it shows has changed, so that a thousand of them cost little.

import { isFound, place } from "./address.js";
import { age, at, endpoint, focusRow, healthOf, keepFocus, link, make, milliseconds, noteNoMatch, patch, tagsOf, troubles } from "./draw.js";
import { sinceOf } from "./history.js";

const ORDER = ["failed", "missing", "suspect", "leaving", "alive", "left", "none"];
const ROWS_MOST = 1000; // a browser needs seconds to lay out ten times as many
const SEVERITIES = ["critical", "warning", "note"];

// The worst first: causes by severity and name, then scores, then members that have not said how they are, then the healthy ones.
function healthOrder(m) {
  const trouble = troubles.get(m.name), score = m.status === "alive" ? m.health?.score : undefined;
  return trouble ? `0 ${SEVERITIES.indexOf(trouble.severity)} ${trouble.cause}` : score > 0 ? `1 ${1000 - score}` : score === undefined ? "2" : "3";
}

const columns = [
  ["name", "Name", (m) => m.name],
  ["status", "Status", (m) => ORDER.indexOf(m.status)],
  ["health", "Health", healthOrder],
  ["rtt_ms", "RTT (est.)", (m) => m.rtt_ms ?? (m.self ? -1 : Infinity)],
  ["addr", "Address", endpoint],
  ["since_ms", "Since", (m) => -sinceOf(m).ms],
  ["tags", "Tags", (m) => tagsOf(m).join()],
];
const natural = new Intl.Collator(undefined, { numeric: true });
const rows = new Map();
let sort = "status", isDescending = false;

function compare(a, b) {
  const value = columns.find(([key]) => key === sort)[2];
  const [x, y] = [value(a), value(b)];
  const order = typeof x === "string" ? natural.compare(x, y) : x - y;
  return (isDescending ? -order : order) || natural.compare(a.name, b.name);
}

export const isMemberFound = (m) => !place.q || isFound([m.name, m.self ? "this node" : "", m.status, healthOf(m).textContent, endpoint(m)].join(" "), tagsOf(m));

function ageOf(m) {
  const { ms, isBound } = sinceOf(m);
  return `${isBound ? "≥ " : ""}${age(ms)}`;
}

// A few lines, however many there are; the member's story has them all.
function tagCell(tags) {
  const cell = make("td", "tags", make("div", "", ...tags.map((tag) => make("span", "tag", tag))));
  cell.title = tags.join("\n");
  return cell;
}

function cells(m) {
  return [
    make("td", "name", make("span", "", m.name), m.self ? make("span", "tag own", "this node") : null),
    make("td", "", make("span", `status ${m.status}`, m.status)),
    make("td", "health", healthOf(m)),
    make("td", "number rtt", milliseconds(m.self ? undefined : m.rtt_ms) || "–"),
    make("td", "number address", endpoint(m)),
    make("td", "number since", ageOf(m)),
    tagCell(tagsOf(m)),
  ];
}

function rowOf(m, selected) {
  const shown = JSON.stringify([m.status, healthOrder(m), m.health?.pauses, m.rtt_ms?.toPrecision(2), m.addr, m.port, ageOf(m), m.tags]);
  let row = rows.get(m.name);
  if (!row) {
    row = { line: make("tr"), shown: "" };
    row.line.tabIndex = -1;
    row.line.dataset.name = m.name;
    rows.set(m.name, row);
  }
  if (row.shown !== shown) {
    row.line.replaceChildren(...cells(m));
    row.shown = shown;
  }
  row.line.setAttribute("aria-selected", String(m.name === selected));
  return row.line;
}

export function showMembers(shown, all, selected) {
  showColumns();
  const lines = shown.toSorted(compare).slice(0, ROWS_MOST).map((m) => rowOf(m, selected));
  const body = at("member-rows"), focused = document.activeElement;
  if (body.children.length !== lines.length || lines.some((one, i) => body.children[i] !== one)) {
    body.replaceChildren(...lines);
    if (focused?.matches?.("tr[data-name]") && focused.isConnected) focused.focus({ preventScroll: true });
    keepFocus(focused, body);
  }
  for (const [name, row] of rows) {
    if (!row.line.isConnected) rows.delete(name);
  }
  if (lines.length > 0 && !lines.some((one) => one.tabIndex === 0)) lines[0].tabIndex = 0;
  at("none").hidden = shown.length > 0 || place.q !== "";
  noteNoMatch("members-no-match", "member", shown.length === 0);
  at("members-cut").hidden = shown.length <= ROWS_MOST;
  at("members-title").textContent = shown.length === all.length ? `Members (${shown.length})` : `Members (${shown.length} of ${all.length})`;
  document.body.dataset.members = all.length;
}

// One row is in the order of Tab; the arrows move it.
export function moveFocus(step) {
  const now = document.activeElement?.closest?.("tr[data-name]");
  const lines = at("member-rows").children;
  const next = now ? lines[Math.max(0, Math.min(lines.length - 1, [...lines].indexOf(now) + step))] : lines[0];
  if (next) {
    for (const one of lines) one.tabIndex = -1;
    next.tabIndex = 0;
    focusRow(next);
  }
}

// The address has the column, with "-" before it for a descending order.
function showColumns() {
  isDescending = place.sort.startsWith("-");
  sort = columns.find(([key]) => key === place.sort.replace("-", ""))?.[0] ?? "status";
  patch(at("columns"), columns.map(([key, title]) => {
    const button = link(title, { sort: sort === key && !isDescending ? `-${key}` : key }, "");
    const cell = make("th", `column-${key}`, button);
    cell.scope = "col";
    cell.setAttribute("aria-sort", sort !== key ? "none" : isDescending ? "descending" : "ascending");
    return cell;
  }));
}
