// SPDX-License-Identifier: MIT
//
// The shared store as this node has it, and what it knows of the other holders: do our roots agree, what did repairs move.

import { isFound } from "./address.js";
import { age, at, bytes, clock, facts, link, loaded, make, noteNoMatch, patch, short, troubles } from "./draw.js";

const FRESH_S = 60;
const BEHIND = /^(disk-|store-|partition|frozen|host-silent|process-gone|wrong-)/; // a replica in such trouble misses writes
const isBehind = (name) => BEHIND.test(troubles.get(name)?.cause ?? "");

// The other side of a partition may have replicas with which this node has never compared.
export const isApart = () => [...troubles.values()].some((one) => one.cause === "partition");

// Epochs are seconds since 1970; a root is of an epoch some seconds old by nature.
export function agreement(peer, store) {
  const behind = store.root_epoch - peer.equal_epoch;
  if (isBehind(peer.name)) return ["suspect", troubles.get(peer.name).cause];
  if (peer.hasFailed) return ["suspect", "failed"];
  if (peer.up && isBehind(store.name)) return ["suspect", "this node is behind"];
  if (peer.up && peer.equal_epoch > 0 && peer.said?.root_epoch > peer.equal_epoch) return ["", "differed at the last comparison"];
  return !peer.up ? ["left", "offline"] : peer.equal_epoch === 0 ? ["", "not compared yet"]
    : behind <= FRESH_S ? ["alive", `equal ${age(peer.equal_epoch * 1000)} ago`] : ["suspect", `last equal ${age(peer.equal_epoch * 1000)} ago`];
}

// After all agents have restarted, a member that has stayed away is on no list of members.
const downOf = (failed = []) => new Set([...failed, ...[...troubles.keys()].filter((name) => troubles.get(name).cause === "member-missing")]);

export function inShort(store, peers, failed) {
  const down = downOf(failed), others = peers.filter((p) => !down.has(p.name) && (p.up || isBehind(p.name)));
  const found = [...others.map((p) => agreement(p, store)[0]), ...[...down].map(() => "suspect")], equal = found.filter((one) => one === "alive").length;
  return { up: found.length, equal, status: isApart() || found.includes("suspect") ? "suspect" : equal === found.length ? "alive" : "" }; // "": some are not compared yet
}

// The agent no longer lists a failed replica among its peers, but the verdict counts it.
function withFailed(peers, failed) {
  const all = new Map(peers.map((p) => [p.name, p]));
  for (const name of downOf(failed)) all.set(name, { ...all.get(name), name, hasFailed: true });
  return [...all.values()];
}

const repairsOf = (p) => p.repairs === undefined ? ["–", "–", "–"]
  : [String(p.repairs), `${short(p.entries_in)} / ${short(p.entries_out)}`, `${bytes(p.bytes_in)} / ${bytes(p.bytes_out)}`];

export function showStore({ store, peers, failed_peers }) {
  loaded("store");
  at("store-off").hidden = store !== null;
  at("store-on").hidden = store === null;
  if (store === null) return;
  const { up, equal, status } = inShort(store, peers, failed_peers);
  const word = up === 0 ? "No other member has the store." : equal < up ? `${equal} of ${up} other replicas have the same entries.`
    : up === 1 ? "The other replica has the same entries." : up === 2 ? "Both other replicas have the same entries." : `All ${up} other replicas have the same entries.`;
  at("store-word").textContent = isApart() ? `${word} Replicas beyond the partition miss new writes.` : word;
  at("store-word").className = `verdict ${status}`;
  facts(at("store-facts"), {
    entries: short(store.entries), size: bytes(store.bytes), tombstones: store.tombstones, memory: bytes(store.memory_bytes),
    root: make("code", "", store.root.replace(/(.{8})(?=.)/g, "$1 ")),
    "root at": `${clock(store.root_epoch * 1000)} (epoch ${store.root_epoch}, ${store.root_entries} entries)`,
    "changes since": store.unsettled, "waiting for the disk": store.pending, "kept": store.durable ? "on disk" : "in memory",
    spreading: `${store.mode}, fanout ${store.fanout}, every ${store.interval_ms} ms${store.eager_copies ? ", and eager copies at once" : ""}`,
    "clock": store.clock_astray ? "too far from the other members': writes are refused" : up === 0 ? "" : `${Math.abs(store.clock_ahead_ms)} ms ${store.clock_ahead_ms > 0 ? "behind" : "ahead of"} the other members`,
  });
  const all = withFailed(peers, failed_peers), shown = all.filter((p) => isFound(`${p.name} ${agreement(p, store)[1]}`));
  noteNoMatch("peers-no-match", "replica", all.length > 0 && shown.length === 0);
  const order = ["suspect", "", "alive", "left"], rank = (p) => order.indexOf(agreement(p, store)[0]);
  at("agreement").classList.toggle("many", shown.length > 200);
  patch(at("agreement"), shown.map((p) => {
    const [status, text] = agreement(p, store), cell = link("", { member: p.name }, `cell ${status}`);
    cell.tabIndex = -1; /* the table below says the same */
    cell.title = `${p.name}: ${text}`;
    cell.setAttribute("aria-label", cell.title);
    return cell;
  }));
  patch(at("peers"), shown.toSorted((a, b) => rank(a) - rank(b)).slice(0, 1000).map((p) => {
    const [status, text] = agreement(p, store);
    return make("tr", "", make("td", "name", link(p.name, { member: p.name })), make("td", "", make("span", `status ${status || "none"}`, text)),
      ...repairsOf(p).map((figure) => make("td", "number", figure)));
  }));
}
