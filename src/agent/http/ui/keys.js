// SPDX-License-Identifier: MIT
//
// The keys of the store, a page at a time, and the value of the one that is chosen. Both may be any bytes: what is no text is shown as hexadecimal.

import { place } from "./address.js";
import { read, unless } from "./ask.js";
import { age, at, bytes, link, make, moment, patch, prose } from "./draw.js";

const PAGE = 100, SHOWN = 65536, SERVICES = "_service/";
let search = "", pages = 1, listed = "", entries = [], hasHidden = false, opened = { key: "", version: "" };

const decode = (base64) => Uint8Array.from(atob(base64), (c) => c.charCodeAt(0));
const bytesOf = (entry) => (entry.key === undefined ? decode(entry.key_base64) : new TextEncoder().encode(entry.key));
const inPath = (data) => Array.from(data, (byte) => `%${byte.toString(16).padStart(2, "0")}`).join("");
// A key in the address: percent-encoded, except for common characters.
const nameOf = (entry) => inPath(bytesOf(entry)).replace(/%[2-7]./g, (code) => /[\w./-]/.exec(decodeURIComponent(code))?.[0] ?? code);
const writerOf = (entry) => entry.writer ?? "a former member";

function readable(data) {
  const shown = data.slice(0, SHOWN);
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(shown, { stream: data.length > SHOWN }); // only a cut may end inside a character
  return /[\ufffd\0-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f]|^\ufeff/.test(text) ? Array.from(shown, (byte) => byte.toString(16).padStart(2, "0")).join(" ") : text;
}

function rowOf(entry) {
  const row = make("tr", "", make("td", "name", link(readable(bytesOf(entry)), { key: nameOf(entry) })), make("td", "number", bytes(entry.size)),
    make("td", "written dim", `${age(entry.written_ms)} ago by `, make("bdi", "", writerOf(entry))),
    entry.ttl_s === undefined ? make("td") : make("td", "number ttl", age(Date.now(), entry.read_ms + entry.ttl_s * 1000)));
  row.setAttribute("aria-selected", String(nameOf(entry) === place.key));
  return row;
}

// Entries of services would bury the other keys, so they are listed only for those who ask for them.
const isHidden = (entry) => entry.key?.startsWith(SERVICES) && !place.prefix && !place.q.includes("_serv");

// The agent searches a limited number of keys for each request, and says where to go on.
async function list() {
  const wanted = search, found = [], path = `/v1/kv/?key=${encodeURIComponent(place.prefix)}&keys&partial&limit=${PAGE}&match=${encodeURIComponent(place.q)}`;
  let answer = { more: true }, skips = false;
  for (let after = ""; found.length < pages * PAGE && wanted === searchOf();) {
    answer = await read(path + after);
    found.push(...answer.entries.filter((entry) => !isHidden(entry)).map((entry) => ({ ...entry, read_ms: Date.now() })));
    skips ||= answer.entries.some(isHidden);
    if (!answer.more) break;
    const next = answer.next ? atob(answer.next) : String.fromCharCode(...bytesOf(answer.entries.at(-1)));
    after = `&after_base64=${encodeURIComponent(btoa(isHidden({ key: next }) && next < `${SERVICES}\xff` ? `${SERVICES}\xff` : next))}`;
  }
  [entries, hasHidden] = [found, skips];
  at("keys-more").hidden = !answer.more;
  at("keys-none").hidden = entries.length > 0;
  at("keys-warning").textContent = answer.warning ?? "";
}

// The results of an earlier search must not pass for those of this one.
function showFailure(error) {
  if (!error.status) throw error; // the head of the page says that the agent is silent
  entries = [];
  at("keys-more").hidden = at("keys-none").hidden = true;
  at("keys-warning").textContent = `The search failed: ${error.message}.`;
}

async function open(key) {
  if (key === opened.key && entries.some((entry) => nameOf(entry) === key && entry.version === opened.version)) return;
  const entry = key ? await read(`/v1/kv/?key=${key.replace(/[^\w./%-]/gu, encodeURIComponent)}&format=json`).catch(unless(404)) : null;
  at("value").hidden = entry === null;
  patch(at("value-title"), [entry ? readable(bytesOf(entry)) : key || "Value"]);
  patch(at("value"), [entry ? readable(decode(entry.value)) : ""]);
  patch(at("value-note"), prose(!key ? "Choose a key to see its value." : !entry ? "This key does not exist. It may have been deleted or have expired."
    : `Written by ${writerOf(entry)} at ${moment(entry.written_ms)}.${entry.size > SHOWN ? ` These are the first ${bytes(SHOWN)} of ${bytes(entry.size)}.` : ""}`));
  if (key && key !== opened.key) at("value-box").scrollIntoView({ block: "nearest" });
  opened = { key, version: entry?.version ?? "" };
}

const searchOf = () => JSON.stringify([place.prefix, place.q]);

// Nothing is read again while the number of the store's newest change stays.
export async function refreshKeys({ change, entries: count }) {
  if (search !== searchOf()) [search, pages, listed] = [searchOf(), 1, ""];
  const now = `${change} ${pages}`, isStale = now !== listed || at("keys-warning").textContent !== "";
  if (isStale) await list().catch(showFailure);
  patch(at("keys"), entries.map(rowOf));
  at("keys-hidden").textContent = hasHidden ? `The store's ${count} entries include those of services. The prefix ${SERVICES} lists them.` : "";
  if (isStale || opened.key !== place.key) await open(place.key);
  listed = now;
}

export function wantMoreKeys() {
  pages++;
}
