// SPDX-License-Identifier: MIT
//
// The keys of the store, a page at a time, and the value of the one that is chosen. Both may be any bytes: what is no text is shown as hexadecimal,
// and labelled so.

import { place } from "./address.js";
import { read, readRights, refusalOf, unless } from "./ask.js";
import { age, at, bytes, keepFocus, link, make, moment, noteNoMatch, patch, prose } from "./draw.js";
import { token } from "./token.js";

const PAGE = 100, SHOWN = 65536;
const INTERNAL = { "_service/": "services", "_counter/": "counters", "_gauge/": "gauges" }; // by the prefix of their entries
const MARKS = { "utf-8": [0xef, 0xbb, 0xbf], "utf-16le": [0xff, 0xfe], "utf-16be": [0xfe, 0xff] };
// Each has what was asked, and the store's newest change at that time; then the answer or the error.
let listed = {}, opened = {}, pages = 1, shownKey = "";
let scopes = null; // the prefixes that a scoped token may read

const decode = (base64) => Uint8Array.from(atob(base64), (c) => c.charCodeAt(0));
const bytesOf = (entry) => (entry.key === undefined ? decode(entry.key_base64) : new TextEncoder().encode(entry.key));
const inPath = (data) => Array.from(data, (byte) => `%${byte.toString(16).padStart(2, "0")}`).join("");
// A key in the address: percent-encoded, except for common characters.
const nameOf = (entry) => inPath(bytesOf(entry)).replace(/%[2-7]./g, (code) => /[\w./-]/.exec(decodeURIComponent(code))?.[0] ?? code);
const keyInQuery = () => place.key.replace(/[^\w./%-]/gu, encodeURIComponent);
const asBytes = (encoded) => encoded.replace(/%([\da-f]{2})/gi, (_, code) => String.fromCharCode(parseInt(code, 16)));
const chosenKey = () => readable(Uint8Array.from(asBytes(keyInQuery()), (c) => c.charCodeAt(0))).text;
const isStale = () => document.body.classList.contains("is-stale");
const writerOf = (entry) => entry.writer ?? "a former member";

// The text, and its form unless that is plain UTF-8.
function readable(data) {
  const shown = data.slice(0, SHOWN), marked = Object.keys(MARKS).find((name) => MARKS[name].every((byte, i) => data[i] === byte));
  try {
    const text = new TextDecoder(marked, { fatal: true }).decode(shown, { stream: data.length > SHOWN }); // only a cut may end inside a character
    if (!/[\0-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f]/.test(text)) return { text, form: marked && `${marked.toUpperCase()} with a byte-order mark` };
  } catch {
    // it is not in that encoding
  }
  return { text: Array.from(shown, (byte) => byte.toString(16).padStart(2, "0")).join(" "), form: "hexadecimal" };
}

const labelOf = (form) => (form ? make("span", "tag", form) : null);

function rowOf(entry) {
  const { text, form } = readable(bytesOf(entry));
  const row = make("tr", "", make("td", "name", link(text, { key: nameOf(entry) }), labelOf(form)), make("td", "number", bytes(entry.size)),
    make("td", "written dim", `${age(entry.written_ms)} ago by `, make("bdi", "", writerOf(entry))),
    entry.ttl_s === undefined ? make("td") : make("td", "number ttl", age(Date.now(), entry.read_ms + entry.ttl_s * 1000)));
  row.setAttribute("aria-selected", String(nameOf(entry) === place.key));
  return row;
}

// ---- rights. As the agent does, they let a directory be listed without its slash.

const mayList = () => scopes?.some((scope) => place.prefix.startsWith(scope) || (place.prefix && scope === `${place.prefix}/`)) ?? true;
const mayOpen = () => scopes?.some((scope) => asBytes(keyInQuery()).startsWith(asBytes(encodeURIComponent(scope)))) ?? true;

function scopesInWords() {
  const choices = make("span", "chips", ...scopes.map((prefix) => link(prefix, { prefix, key: "" }, "chip")));
  return [make("strong", "", scopes.length === 0 ? "This token may not read keys." : "This token may read only some keys. Enter a prefix, or choose one:"),
    choices, make("button", "chip sign-out", "Change the token")];
}

// ---- drawing. An answer to an earlier search or key never passes for the one that is awaited.

const searchOf = () => JSON.stringify([place.prefix, place.q, token(), scopes]);
const choiceOf = () => JSON.stringify([place.key, token(), scopes]);

function showList(count) {
  const { entries = [], more, hidden = [], warning, error, asked } = listed.asked === searchOf() ? listed : {}, focused = document.activeElement;
  const isEmpty = asked !== undefined && !error && entries.length === 0;
  patch(at("keys"), entries.map(rowOf));
  at("keys-more").hidden = !more;
  keepFocus(focused, at("keys"));

  patch(at("keys-refusal"), !mayList() ? scopesInWords() : error?.status === 403 ? refusalOf("keys", error) : []);
  at("keys-warning").textContent = error && error.status !== 403 ? `The search failed: ${error.message}.` : warning ?? "";
  at("keys-none").textContent = !mayList() ? "" : asked === undefined ? (isStale() ? "The agent does not answer, so the keys are unknown." : "Reading the keys …")
    : !isEmpty || place.q.trim() ? "" : place.prefix ? "No key has this prefix." : hidden.length > 0 ? "No keys of your own yet." : "No keys yet.";
  noteNoMatch("keys-no-match", place.prefix ? `key with the prefix “${place.prefix}”` : "key", isEmpty);
  const kinds = new Intl.ListFormat("en-GB").format(hidden.map((prefix) => INTERNAL[prefix])), prefixes = new Intl.ListFormat("en-GB", { type: "disjunction" }).format(hidden);
  at("keys-hidden").textContent = hidden.length > 0 ? `The store's ${count} entries include those of ${kinds}. The prefix ${prefixes} lists them.` : "";
}

function noteOn({ asked, entry, error }) {
  if (!place.key) return "Choose a key to see its value.";
  if (!mayOpen()) return `Cannot read the value: this token lacks the right 'read:${chosenKey()}'.`;
  if (asked === undefined) return isStale() ? "The agent does not answer, so the value is unknown." : "Reading the value …";
  if (error) return `Cannot read the value: ${error.message}.`;
  if (!entry) return "This key does not exist. It may have been deleted or have expired.";
  return `Written by ${writerOf(entry)} at ${moment(entry.written_ms)}.${entry.size > SHOWN ? ` These are the first ${bytes(SHOWN)} of ${bytes(entry.size)}.` : ""}`;
}

function showValue() {
  const known = opened.asked === choiceOf() ? opened : {};
  at("value-box").hidden = !place.key && at("keys-refusal").hasChildNodes();
  patch(at("value-title"), [chosenKey() || "Value"]);
  patch(at("value-form"), [labelOf(known.value?.form)]);
  patch(at("value"), [known.value?.text ?? ""]);
  at("value").hidden = !known.value;
  at("value-save").hidden = !known.value;
  patch(at("value-note"), prose(noteOn(known)));

  const now = `${place.key} ${known.asked}`; // the value needs more room than the note before it
  if (place.key && now !== shownKey) {
    at("value").scrollTop = 0;
    at("value-box").scrollIntoView({ block: "nearest" });
  }
  shownKey = now;
}

// The page shows only the start of a long value, and no value byte for byte.
export function saveValue() {
  const href = URL.createObjectURL(new Blob([decode(opened.entry.value)], { type: "application/octet-stream" }));
  Object.assign(make("a"), { href, download: opened.entry.key?.split("/").at(-1) || "value" }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60000);
}

export function showKeys(store) {
  showList(store.entries);
  showValue();
}

// ---- asking

// Such entries would bury the user's keys, so they are listed only for those who ask for them. Returns the prefix that hides the key.
const hiderOf = (key) => Object.keys(INTERNAL).find((prefix) => key?.startsWith(prefix) && !place.prefix && !place.q.includes(prefix.slice(0, 5)));

// The agent searches a limited number of keys for each request, and says where to go on.
async function list() {
  const wanted = searchOf(), entries = [], path = `/v1/kv/?key=${encodeURIComponent(place.prefix)}&keys&partial&limit=${PAGE}&match=${encodeURIComponent(place.q)}`;
  const hiders = new Set();
  let answer = { more: true };
  for (let after = ""; entries.length < pages * PAGE && wanted === searchOf();) {
    answer = await read(path + after);
    entries.push(...answer.entries.filter((entry) => !hiderOf(entry.key)).map((entry) => ({ ...entry, read_ms: Date.now() })));
    for (const { key } of answer.entries) hiders.add(hiderOf(key));
    if (!answer.more) break;
    const next = answer.next ? atob(answer.next) : String.fromCharCode(...bytesOf(answer.entries.at(-1)));
    const end = hiderOf(next) ? `${hiderOf(next)}\xff` : "";
    after = `&after_base64=${encodeURIComponent(btoa(next < end ? end : next))}`;
  }
  const hidden = Object.keys(INTERNAL).filter((prefix) => hiders.has(prefix));
  return wanted === searchOf() ? { entries, hidden, more: answer.more, warning: answer.warning } : { asked: undefined };
}

async function open() {
  const entry = await read(`/v1/kv/?key=${keyInQuery()}&format=json`).catch(unless(404));
  return { entry, value: entry && readable(decode(entry.value)) };
}

// Nothing is read again while the store's newest change stays, and a refusal stands for as long as the question does.
async function renew(known, asked, change, work) {
  const isSettled = known.error ? known.error.status === 403 : known.change === change && !known.warning;
  if (known.asked === asked && isSettled) return known;
  return { asked, change, ...await work().catch((error) => (error.status ? { error } : Promise.reject(error))) }; // the head of the page reports silence
}

export async function refreshKeys(store) {
  scopes = (await readRights())?.flatMap((right) => /^(?:read|write):(.*)/s.exec(right)?.[1] ?? []).filter((scope, i, all) => all.indexOf(scope) === i) ?? null;
  if (listed.asked !== searchOf()) pages = 1;
  if (mayList()) listed = await renew(listed, searchOf(), `${store.change} ${pages}`, list);

  const isUnchanged = opened.asked === choiceOf() && mayList() && listed.entries?.some((one) => nameOf(one) === place.key && one.version === opened.entry?.version);
  if (place.key && mayOpen() && !isUnchanged) opened = await renew(opened, choiceOf(), store.change, open);
  showKeys(store);
}

// Nothing is read while another view is open. Should the agent fall silent then, older keys must not pass for its last state.
export function forgetOutdatedKeys(store) {
  if (listed.change !== `${store.change} ${pages}`) [listed, opened] = [{}, {}];
}

export function wantMoreKeys() {
  pages++;
}
