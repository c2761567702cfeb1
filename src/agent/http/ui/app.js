// SPDX-License-Identifier: MIT
//
// The agent's page: what this node knows of its cluster, as it happens. It only reads.

import { VIEWS, bind, go, place, startAddress } from "./address.js";
import { needingRight, read, repeat } from "./ask.js";
import { refreshDetail, showDetail } from "./detail.js";
import { agentTime, at, bytes, chips, endpoint, facts, loaded, make, patch, setAgentTime, short, sparkline, statusOf, troubles } from "./draw.js";
import { noteMembers, noteProblems, refreshEarlier, refreshRecent } from "./history.js";
import { forgetOutdatedKeys, refreshKeys, saveValue, showKeys, wantMoreKeys } from "./keys.js";
import { showMap, showWord, startMap } from "./map.js";
import { isMemberFound, moveFocus, showMembers } from "./members.js";
import { noteAnswer, noteSilence, refreshProblems } from "./problems.js";
import { enter, startRows } from "./rows.js";
import { refreshServices, showServices } from "./services.js";
import { refreshSpread, showSpread } from "./spread.js";
import { inShort, isApart, showStore } from "./store.js";
import { showDiagnoses, showTimeline } from "./timeline.js";
import { startToken } from "./token.js";

const STATUSES = ["failed", "missing", "suspect", "leaving", "alive", "left"];
const state = { members: [], missing: [], problems: null, isReady: false, statements: 0, store: null }; // an agent lists at least itself, so no members means no answer yet
const FEW = 16; // so many members leave room for the map below them
const HISTORY = 90;
const history = { in: [], out: [], rumours: [], repairs: [] };

// ---- what is read again and again; a call reads it now

const refreshEvents = needingRight("timeline", "the timeline", async () => onEvents(await refreshRecent()));
const refreshSpreads = needingRight("spread", "events", refreshSpread);
const update = {
  status: repeat(refreshStatus, 2000),
  members: repeat(refreshMembers, 10000),
  events: repeat(refreshEvents, 1000),
  earlier: repeat(async () => await refreshEarlier(state.members) && show(), 500),
  problems: repeat(refreshTroubles, 2000),
  detail: repeat(() => refreshDetail(state.members), 2000),
  services: repeat(refreshServices, 3000),
  keys: repeat(async () => state.store && (place.view === "store" ? refreshKeys : forgetOutdatedKeys)(state.store.store), 2000),
  spread: repeat(refreshSpreads, 3000),
};

// ---- members

function showCounts(all) {
  const counts = new Map();
  for (const m of all) counts.set(m.status, (counts.get(m.status) ?? 0) + 1);
  const kinds = STATUSES.map((status) => [status, counts.get(status) ?? 0]);
  at("tile-alive").textContent = short(counts.get("alive") ?? 0);
  at("tile-all").textContent = `alive of ${all.length}`;
  at("tile-bar").replaceChildren(...kinds.toReversed().filter(([, count]) => count > 0).map(([status, count]) => {
    const part = make("span", status);
    part.style.flexGrow = count;
    part.title = `${count} ${status}`;
    return part;
  }));
}

function show() {
  showStage();
  showTimeline();
  showSpread(state.members);
  if (state.members.length === 0) return;
  const all = [...state.members, ...state.missing.filter(({ name }) => !state.members.some((m) => m.name === name))];
  const found = all.filter(isMemberFound);
  const shown = found.filter((m) => !place.status || m.status === place.status);
  chips(at("counts"), "status", STATUSES, found.map((m) => m.status));
  at("alone").hidden = all.length !== 1;
  at("alone-how").textContent = `hearsay agent --join ${state.members.length === 1 ? endpoint(state.members[0]) : ""}`;
  showCounts(all);
  showMembers(shown, all, place.member);
  showMap(shown.filter((m) => m.status !== "missing"), place.member);
  showDetail(all);
  showDiagnoses(state.members);
  update.detail();
}

async function refreshMembers() {
  state.members = await read(`/v1/members${document.hidden ? "" : "?health=ask"}`);
  for (const m of state.members.filter((one) => one.status === "failed" || one.status === "left")) [m.map_ms, m.rtt_ms] = [m.rtt_ms, undefined]; // nothing measures it any more, but the map keeps its place
  noteMembers(state.members);
  loaded("members");
  loaded("map");
  show();
}

const choose = (member) => go({ member });

// ---- events

function onEvents(events) {
  const has = (pattern) => events.some((event) => pattern.test(event.event));
  for (const event of events.slice(-20)) {
    if (event.cause?.accuser && agentTime() - event.time_ms < 5000) showWord(event.cause.accuser, event.member?.name, statusOf(event));
  }
  if (has(/^member-|^start$/)) update.members();
  if (has(/^start$|^user$/)) update.spread();
  if (has(/^service-/)) update.services();
  if (has(/^problem-/)) update.problems();
  if (state.members.length > 0) loaded("timeline");
  showTimeline();
  showDiagnoses(state.members);
}

// ---- this node

let before = null;
function remember(s) {
  const rate = (key) => (before && s.unix_ms > before.unix_ms ? Math.max(0, (s.counters[key] - before.counters[key]) * 1000 / (s.unix_ms - before.unix_ms)) : 0);
  const rates = { in: rate("packets_in"), out: rate("packets_out"), bytes_in: rate("bytes_in"), bytes_out: rate("bytes_out"),
    rumours: Object.values(s.queues).reduce((a, b) => a + b, 0), repairs: rate("repair_bytes_in") + rate("repair_bytes_out") };
  for (const key of before ? Object.keys(history) : []) {
    history[key].push(rates[key]);
    if (history[key].length > HISTORY) history[key].shift();
  }
  before = s;
  return rates;
}

async function refreshTroubles() {
  const causes = () => JSON.stringify([[...troubles].map(([name, one]) => [name, one.cause]), state.missing.map((m) => m.name)]), known = causes();
  Object.assign(state, await refreshProblems(state.members));
  noteProblems(state.problems);
  showHealth();
  if (causes() !== known) show();
}

// Needs both the status and the problems.
function showHealth() {
  if (before === null || state.problems === null || document.body.classList.contains("is-stale")) return;
  const fault = [!state.isReady && "not ready", troubles.get(before.name)?.cause, before.health_score > 0 && `score ${before.health_score}`].find(Boolean);
  at("tile-health").textContent = fault ?? (isApart() ? "ready" : "healthy");
  at("tile-health").className = `value ${fault ? "suspect" : ""}${fault || isApart() ? "" : "alive"}`;
  if (state.store) refreshStore(state.store);
}

async function refreshStatus() {
  const s = await read("/v1/status", 5000).catch(noteSilence);
  if (!s) return showStoreView();
  noteAnswer();
  if (before && JSON.stringify(before.members) !== JSON.stringify(s.members)) update.members(); // not every reader has the timeline
  setAgentTime(s.unix_ms);
  state.store = s.store && await read("/v1/store", 5000); // first all that is asked, then all that is drawn, at once
  const rates = remember(s);
  patch(at("node"), [s.name]);
  document.title = `${state.statements > 0 ? `(${state.statements}) ` : ""}${s.name} · hearsay`;
  at("badges").replaceChildren(make("span", "badge", `hearsay ${s.version}`),
    make("span", `badge ${s.encrypted ? "good" : "warn"}`, s.encrypted ? "encrypted" : "not encrypted"), s.leaving ? make("span", "badge warn", "leaving") : "");
  showHealth();
  at("tile-probes").textContent = `${s.counters.probes_failed} of ${short(s.counters.probes)} probes failed`;
  const isMeasured = history.in.length > 0; // a rate needs two readings
  patch(at("tile-packets"), isMeasured ? [short(rates.in), make("small", "", " in "), short(rates.out), make("small", "", " out")] : ["–"]);
  at("tile-bytes").textContent = isMeasured ? `${bytes(rates.bytes_in)}/s in, ${bytes(rates.bytes_out)}/s out` : "";
  at("tile-rumours").textContent = short(rates.rumours);
  at("tile-queues").textContent = `${s.counters.events_in} ${s.counters.events_in === 1 ? "event" : "events"} received`;
  sparkline(at("spark-packets"), [history.in, history.out]);
  sparkline(at("spark-rumours"), [history.rumours]);
  const list = (pairs) => pairs.filter(([, value]) => value > 0).map(([key, value]) => `${key.replace("drop_", "").replaceAll("_", " ")} ${value}`).join(", ");
  const drops = Object.entries(s.counters).filter(([key]) => key.startsWith("drop_") && !key.endsWith("_duplicate")); // gossip repeats itself, that is no loss
  facts(at("traffic"), {
    suspicions: s.counters.suspicions, "refuted suspicions": s.counters.refutations, conflicts: s.counters.conflicts, pauses: s.counters.pauses,
    "TCP exchanges under way": s.streams, "rumours waiting": list(Object.entries(s.queues)) || "none", dropped: list(drops) || "nothing",
  });
  loaded("node");
  refreshStore(s);
}

function refreshStore(s) {
  at("tile-store-box").classList.toggle("off", s.store === null);
  if (s.store === null) {
    at("tile-store").textContent = "off";
    at("tile-root").textContent = "start with --store";
    showStore({ store: null, peers: [] });
    return;
  }
  const { up, equal, status } = inShort(state.store.store, state.store.peers, state.store.failed_peers);
  at("tile-store").textContent = up === 0 ? "alone" : `${equal + 1} of ${up + 1}`; // this node is a replica too
  at("tile-store").className = `value ${status}`;
  at("tile-root").textContent = `${up === 0 ? "" : "replicas agree on "}${short(s.store.entries)} ${s.store.entries === 1 ? "entry" : "entries"}`;
  showStoreView();
  update.keys();
}

function showStoreView() {
  if (place.view !== "store" || !state.store) return;
  showStore(state.store);
  showKeys(state.store.store);
  sparkline(at("spark-repairs"), [history.repairs]);
}

// ---- views, keyboard and mouse

function showStage() {
  const hasBoth = place.view === "members" && state.members.length <= FEW && state.members.filter((m) => m.coordinate).length > 1;
  document.body.classList.toggle("has-both", hasBoth);
  for (const one of VIEWS.filter((view) => view !== "timeline")) at(`${one}-section`).hidden = one !== place.view && !(one === "map" && hasBoth);
}

function showView() {
  document.body.dataset.view = place.view;
  for (const one of VIEWS) {
    at(`tab-${one}`).setAttribute("aria-selected", String(one === place.view));
    at(`tab-${one}`).tabIndex = one === place.view ? 0 : -1;
  }
  at(place.view === "timeline" ? "stage" : "side").append(at("timeline-section"), ...(place.view === "timeline" ? [] : [at("node-section")]));
}

const focusView = () => at(`${place.view}-section`).focus({ preventScroll: true });

// The address has changed.
function onMove() {
  const focused = document.activeElement, isNewView = document.body.dataset.view !== place.view;
  if (isNewView) showView();
  at("search").value = place.q;
  document.body.classList.toggle("is-searching", place.q !== "");
  at("key-prefix").value = place.prefix;
  show();
  showServices();
  showStoreView();
  if (focused !== document.body && (document.activeElement === document.body || !document.activeElement.checkVisibility())) focusView();
  ({ store: update.keys, services: update.services, spread: update.spread })[place.view]?.();
}

const look = (view) => go({ view });

function jumpTo(view) {
  look(view);
  focusView();
}

// A row does what its button does, wherever it is clicked.
function onRowClick(event) {
  if (event.target.closest("button, a, input") || String(getSelection())) return;
  event.target.closest("tbody tr:not(.opened)")?.querySelector("button.link")?.click();
}

function onKey(event) {
  const isTyping = document.activeElement?.matches("input") || document.querySelector("dialog[open]") !== null;
  const onRow = document.activeElement?.closest?.("tr[data-name]"), list = at(`${place.view}-section`).querySelector("[data-rows]");
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.key === "Escape" && document.querySelector("dialog[open]") === null) {
    if (isTyping && !place.q) document.activeElement.blur();
    go(place.member && !(isTyping && place.q) ? { member: "" } : { q: "" });
  } else if (event.key === "Enter" && onRow) choose(onRow.dataset.name);
  else if ((event.key === "ArrowDown" || event.key === "ArrowUp") && (onRow || document.activeElement === at("search")) && place.view === "members") {
    moveFocus(event.key === "ArrowDown" ? 1 : -1);
  } else if ((event.key === "Home" || event.key === "End") && onRow) moveFocus(event.key === "End" ? Infinity : -Infinity);
  else if (event.key === "ArrowDown" && document.activeElement.matches("#search, #key-prefix") && list) enter(list);
  else if (isTyping) return;
  else if (event.key === "/") at("search").focus();
  else if (event.key === "?") at("help").showModal();
  else if (VIEWS[Number(event.key) - 1]) jumpTo(VIEWS[Number(event.key) - 1]);
  else return;
  if (event.key !== "Escape") event.preventDefault();
}

function start() {
  for (const section of document.querySelectorAll("[aria-busy]")) section.append(make("p", "empty loading", "Loading …"));
  for (const [i, one] of VIEWS.entries()) {
    at(`tab-${one}`).addEventListener("click", () => look(one));
    at(`tab-${one}`).addEventListener("keydown", (event) => {
      const next = VIEWS[i + ({ ArrowRight: 1, ArrowLeft: -1 })[event.key]];
      if (next) { look(next); at(`tab-${next}`).focus(); }
    });
  }
  bind(at("search"), "q");
  bind(at("key-prefix"), "prefix");
  at("member-rows").addEventListener("click", (event) => choose(event.target.closest("tr")?.dataset.name ?? ""));
  at("detail-close").addEventListener("click", () => choose(""));
  at("help-open").addEventListener("click", () => at("help").showModal());
  at("tile-store-box").addEventListener("click", () => look("store"));
  at("keys-more").addEventListener("click", () => { wantMoreKeys(); update.keys(); });
  at("value-save").addEventListener("click", saveValue);
  document.addEventListener("click", onRowClick);
  document.addEventListener("keydown", onKey);
  startToken();
  startRows();
  startMap(choose);
  startAddress(onMove);
}

start();
