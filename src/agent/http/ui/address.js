// SPDX-License-Identifier: MIT
//
// What the reader looks at is in the address and nowhere else, so Back, reload and bookmarks work: #VIEW/MEMBER?q=eu&sort=-name. Controls change
// the address, and the views draw what it says.

export const VIEWS = ["members", "map", "timeline", "store", "services", "spread"];
const FIELDS = ["q", "status", "sort", "kind", "prefix", "key", "health", "service", "state", "event", "ltime", "digest", "seen"];

export const place = {};
let onMove = () => {};

function decoded(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text; // typed with a bare %
  }
}

function readAddress() {
  const [, view, member, query] = /^#?([^/?]*)\/?([^?]*)\??(.*)$/.exec(location.hash), fields = new URLSearchParams(query);
  place.view = VIEWS.includes(view) ? view : "members";
  place.member = decoded(member);
  for (const field of FIELDS) place[field] = fields.get(field) ?? "";
  onMove();
}

function addressOf(to) {
  const query = String(new URLSearchParams(FIELDS.filter((field) => to[field]).map((field) => [field, to[field]])));
  return `#${to.view}${to.member ? `/${encodeURIComponent(to.member)}` : ""}${query ? `?${query}` : ""}`;
}

// A search belongs to the view in which it was typed.
export function go(changes, isReplacing = false) {
  const staysInView = (changes.view ?? place.view) === place.view, address = addressOf({ ...place, q: staysInView ? place.q : "", ...changes });
  if (address === addressOf(place)) return;
  history[isReplacing ? "replaceState" : "pushState"](null, "", address);
  readAddress();
}

// Upper case makes "ß" equal to "ss". The dot is what remains of the Turkish "İ".
const folded = (text) => text.normalize().toLowerCase().replaceAll("i\u0307", "i").toUpperCase();

// Does the item contain every term of the search? A term such as role=web must be a whole tag, as in `hearsay members --tag`.
export function isFound(text, tags = []) {
  if (!place.q) return true;
  const q = folded(place.q), plain = folded(text), labels = tags.map(folded);
  const isInTag = (term, tag) => (/.=./.test(term) ? tag.split(/\s/)[0] === term && q.includes(tag) : tag.includes(term));
  return q.split(/\s+/).every((term) => plain.includes(term) || labels.some((tag) => isInTag(term, tag)));
}

// A text box for a field. What is typed in one go is one step of the history.
export function bind(box, field) {
  box.addEventListener("input", () => go({ [field]: box.value }, Boolean(place[field] && box.value)));
}

// An element with data-go changes the address when it is clicked; see link in draw.js.
export function startAddress(moved) {
  onMove = moved;
  window.addEventListener("hashchange", readAddress);
  document.addEventListener("click", (event) => {
    const control = event.target.closest("[data-go]");
    if (control) go(JSON.parse(control.dataset.go));
  });
  readAddress();
}
