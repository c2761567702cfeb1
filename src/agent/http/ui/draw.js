// SPDX-License-Identifier: MIT
//
// Words and shapes that all parts of the page use. Whatever strangers wrote (names, tags, payloads) becomes text, never markup.

import { place } from "./address.js";

export const at = (id) => document.getElementById(id);

// Characters that would turn the text behind them around are shown as a mark.
const tame = (child) => (typeof child === "string" ? child.replace(/[\u202a-\u202e\u2066-\u2069]/g, "\ufffd") : child);

export function make(tag, className, ...children) {
  const element = document.createElement(tag);
  if (className) element.className = className;
  element.append(...children.filter((child) => child !== null && child !== undefined).map(tame));
  return element;
}

// The section has its first answer.
export function loaded(name) {
  at(`${name}-section`).removeAttribute("aria-busy");
  at(`${name}-section`).querySelector(".loading")?.remove();
}

// Cut by the style when it is long; the pointer shows the whole.
export function titled(tag, className, text) {
  const element = make(tag, className, text);
  element.title = text;
  return element;
}

// A sentence in which right-to-left names do not pull the punctuation and numbers behind them to their side.
const RIGHT_TO_LEFT = /([\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc](?:[\p{L}\p{M}\p{N}_-]|[,.:]? (?=[\u0590-\u08ff]))*)/u;
export const prose = (text) => text.split(RIGHT_TO_LEFT).map((part, i) => (i % 2 ? make("bdi", "", part) : part)).filter(Boolean);
// The same for the agent's advice, which has `commands`.
export const advice = (text) => text.split(/`([^`]*)`/).flatMap((part, i) => (i % 2 ? make("code", "", part) : prose(part)));

// A button that changes these fields of the address.
export function link(text, changes, className = "link") {
  const button = className === "link" ? titled("button", className, text) : make("button", className, text);
  button.type = "button";
  button.dataset.go = JSON.stringify(changes);
  return button;
}

function morph(box, fresh) {
  const old = [...box.childNodes], nodes = [...fresh.childNodes];
  for (const one of old.slice(nodes.length)) one.remove();
  nodes.forEach((node, i) => {
    if (!old[i]) box.append(node);
    else if (!old[i].cloneNode().isEqualNode(node.cloneNode())) old[i].replaceWith(node);
    else if (!old[i].isEqualNode(node)) morph(old[i], node);
  });
}

// If the element has had the focus and is gone or hidden, the section around the box gets it.
export function keepFocus(element, box) {
  const isLost = document.activeElement === document.body || document.activeElement === element;
  if (element && element !== document.body && isLost && !element.checkVisibility()) box.closest("section")?.focus({ preventScroll: true });
}

// The browser takes a row below a sticky heading for visible, but it heeds the row's scroll margin when it is told to scroll.
export function focusRow(element) {
  element.focus({ preventScroll: true });
  element.scrollIntoView({ block: "nearest" });
}

// A redrawn button may have another count in its text, or lead elsewhere now.
function successorOf(button, box) {
  const all = [...box.querySelectorAll("button")], hasText = (one) => one.textContent === button.textContent, hasGoal = (one) => one.dataset.go === button.dataset.go;
  return all.find((one) => hasText(one) && hasGoal(one)) ?? all.find(hasText) ?? all.find(hasGoal);
}

// As replaceChildren, but it changes only what differs, so selected text and the focus stay. The children must have no listeners.
export function patch(box, children) {
  const focused = box !== document.activeElement && box.contains(document.activeElement) ? document.activeElement : null;
  morph(box, make("div", "", ...children));
  if (focused && !focused.isConnected) successorOf(focused, box)?.focus({ preventScroll: true });
  keepFocus(focused, box);
}

// Says so if the search has emptied a list.
export function noteNoMatch(id, what, isEmpty) {
  patch(at(id), isEmpty && place.q.trim() ? [`No ${what} matches “`, make("bdi", "", place.q), "”. ", link("Clear the search", { q: "" }, "link more")] : []);
}

export const some = (names, count = names.length, most = 3) => `${names.slice(0, most).join(", ")}${count > most ? ` and ${count - most} more` : ""}`;

// Buttons that narrow a list by a field of the address; a key is also the class. values has the key of each item, if items are to be counted.
export function chips(box, field, keys, values, wordOf = (key) => key) {
  const countOf = (key) => values?.filter((one) => !key || one === key).length;
  patch(box, ["", ...keys].filter((key) => !key || countOf(key) !== 0 || key === place[field]).map((key) => {
    const button = link(`${wordOf(key) || "all"}${values ? ` ${countOf(key)}` : ""}`, { [field]: key }, `chip ${key}`);
    button.setAttribute("aria-pressed", String(key === place[field]));
    return button;
  }));
}

export function svg(tag, attributes = {}, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
}

export const facts = (list, pairs) => patch(list, Object.entries(pairs).filter(([, value]) => value !== undefined && value !== "")
  .flatMap(([key, value]) => [make("dt", "", key), make("dd", "", value instanceof Node ? value : String(value))]));

// Ages count by the agent's clock, since the browser's may be wrong.
let skew = 0;
export const setAgentTime = (ms) => { skew = ms - Date.now(); };
export const agentTime = () => Date.now() + skew;

export function age(ms, now = agentTime()) {
  const s = Math.max(0, Math.round((now - ms) / 1000));
  if (s < 120) return `${s} s`;
  if (s < 7200) return `${Math.round(s / 60)} min`;
  return s < 172800 ? `${Math.round(s / 3600)} h` : `${Math.round(s / 86400)} d`;
}

export function bytes(n) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  let i = 0;
  for (; n >= 1024 && i + 1 < units.length; i++) n /= 1024;
  return `${n < 10 && i > 0 ? n.toFixed(1) : Math.round(n)} ${units[i]}`;
}

export const short = (n) => (n >= 10000 ? `${(n / 1000).toFixed(n >= 100000 ? 0 : 1)}k` : n >= 10 || Number.isInteger(n) ? String(Math.round(n)) : n.toFixed(1));
export const milliseconds = (ms) => (ms === undefined ? "" : ms < 0.005 ? "0 ms" : ms < 1 ? `${ms.toFixed(2)} ms` : ms < 10 ? `${ms.toFixed(1)} ms` : `${Math.round(ms)} ms`);
export const brief = (ms) => `${Number(ms.toPrecision(2))} ms`; /* of round numbers */
export const endpoint = (m) => (!m.addr ? "" : m.addr.includes(":") ? `[${m.addr}]:${m.port}` : `${m.addr}:${m.port}`);
// What the member says of itself, as long as it is known.
// The worst open incident or problem of each member, by name. problems.js fills it in.
export const troubles = new Map();
export const healthOf = (m) => {
  const h = m.health, trouble = troubles.get(m.name);
  if (trouble) return make("span", `status ${trouble.severity}`, trouble.cause);
  if (!h || m.status !== "alive") return make("span", "dim", "–");
  const one = make("span", `status ${h.score === 0 ? "alive" : "suspect"}`, h.score === 0 ? "ok" : `score ${h.score}`);
  one.title = `${h.pauses} pauses (${Math.round(h.paused_ms / 1000)} s), ${h.probes_failed} probes failed, ${h.waiting} rumours waiting, reported ${age(0, h.age_ms)} ago`;
  return one;
};
export const tagsOf = (m) => Object.entries(m.tags ?? {}).map(([key, value]) => `${key}=${value}`);

// A line for each list of numbers, all on one scale.
export function sparkline(box, lists) {
  const [width, height] = [120, 28];
  const top = Math.max(1e-9, ...lists.flat());
  const count = Math.max(2, ...lists.map((list) => list.length));
  const points = (list) => list.map((value, i) => `${((i + count - list.length) * width / (count - 1)).toFixed(1)},${(height - 2 - value / top * (height - 4)).toFixed(1)}`);
  box.setAttribute("viewBox", `0 0 ${width} ${height}`);
  box.setAttribute("preserveAspectRatio", "none");
  box.replaceChildren(...lists.flatMap((list, i) => (list.length < 2 ? [] : [
    ...(i === 0 ? [svg("polygon", { points: `${width - (list.length - 1) * width / (count - 1)},${height} ${points(list).join(" ")} ${width},${height}`, class: "area" })] : []),
    svg("polyline", { points: points(list).join(" "), class: `line${i}` })])));
}

const STATUSES = { "member-join": "alive", "member-alive": "alive", "member-suspect": "suspect", "member-failed": "failed", "member-learned": "failed",
  "member-leave": "left", "member-reap": "left", "member-update": "mark", "member-restart": "mark", user: "mark", query: "mark", conflict: "failed", "foreign-cluster": "failed", "problem-end": "alive",
  "service-passing": "alive", "service-back": "mark", "service-warning": "suspect", "service-critical": "failed", "service-failed": "failed", "service-maintenance": "left", "service-removed": "left" };
export const statusOf = ({ event, cause }) => (event === "member-learned" && cause?.reason === "goodbye" ? "left" : STATUSES[event] ?? "");

// What the agent says of an event: the first words, and the evidence behind the colon.
export function inWords(event) {
  const text = event.text ?? "", end = text.indexOf(": ");
  return end < 0 ? [text, ""] : [text.slice(0, end), text.slice(end + 2)];
}

// As in logs, whatever the browser's language: 2026-03-01 14:05:09.
const MOMENT = new Intl.DateTimeFormat("sv", { dateStyle: "short", timeStyle: "medium" });
export const moment = (ms) => MOMENT.format(ms);
export const clock = (ms) => moment(ms).slice(11);
const day = (ms) => moment(ms).slice(0, 10);
export const since = (ms) => make("span", "number", `since ${day(ms) === day(agentTime()) ? clock(ms) : moment(ms)} (${age(ms)})`);

export function line(ms, title, status, cause) {
  const time = make("time", "", clock(ms));
  time.dateTime = new Date(ms).toISOString();
  time.title = moment(ms);
  return make("li", status, make("div", "what", make("span", "title", ...title), time), cause ? make("div", "cause", ...advice(cause)) : null);
}

// These lines, with the date above the first of each day.
export function withDates(lines) {
  const dateOf = (one) => one?.querySelector("time").title.slice(0, 10);
  return lines.flatMap((one, i) => (dateOf(one) === dateOf(lines[i - 1]) ? [one] : [make("li", "date", dateOf(one)), one]));
}
