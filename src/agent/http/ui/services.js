// SPDX-License-Identifier: MIT
//
// The services of all nodes, those in trouble first, with where, since when and why. The instances of the chosen service open below its row.

import { isFound, place } from "./address.js";
import { read, unless } from "./ask.js";
import { at, chips, endpoint, link, loaded, make, milliseconds, noteNoMatch, patch, prose, since } from "./draw.js";

const HEALTHS = ["unhealthy", "warning", "healthy"], STATES = ["failed", "critical", "maintenance", "warning", "passing"];
const NAMES_MOST = 1000, INSTANCES_MOST = 200, TROUBLES_MOST = 3, WARNED_MOST = 20;
let all = [], troubles = new Map(), opened = { name: "", instances: [] };
let troublesIndex = null;
let catalog = { index: null, byName: new Map() }; // all instances, which only a search needs

// Counts, filters and colours all come from these.
const healthOf = (service) => (service.healthy < service.instances ? "unhealthy" : service.warning > 0 ? "warning" : "healthy");
const isDown = (service) => service.healthy === 0;
const colourOf = (service) => (healthOf(service) === "unhealthy" && !isDown(service) ? "degraded" : healthOf(service));
const stateOf = (instance) => (instance.node_status === "failed" ? "failed" : instance.state);

const wordOf = (state) => (state === "failed" ? "node failed" : state);
const badgeOf = (one) => make("span", `status ${stateOf(one)}`, wordOf(stateOf(one)));
const rest = (count, most) => (count > most ? make("div", "dim", `and ${count - most} more`) : null);
const worstFirst = (instances) => instances.toSorted((a, b) => STATES.indexOf(stateOf(a)) - STATES.indexOf(stateOf(b)));
export const reasonOf = (one) => (stateOf(one) === "failed" ? "" : [one.check && `check ${one.check}`, one.output].filter(Boolean).join(": "));
const otherReasonsOf = (one) => (stateOf(one) === "failed" ? [] : one.also_failing ?? []).map(({ check, state }) => `check ${check} is ${state === "warning" ? "in warning" : state}`);
const causeOf = (one, reason = reasonOf(one)) => prose([reason.trimEnd(), ...otherReasonsOf(one)].filter(Boolean).join(" · "));

// The names of services ignore case: the list has them in lower case, and each instance as it was registered.
const nameOf = (one) => one.name.toLowerCase();
const idOf = (one) => (one.id.toLowerCase() === nameOf(one) ? null : make("bdi", "", one.id));

const hasWeights = (one) => one.weights.passing !== 1 || one.weights.warning !== 1;
const labelsOf = (one) => [...one.tags, ...Object.entries(one.meta).map(([key, value]) => `${key}=${value}`)];
const tagsOf = (one) => make("span", "", ...labelsOf(one).map((tag) => make("span", "tag", tag)));
const endpointOf = (one) => endpoint({ addr: one.address, port: one.port });

// "healthy" must not find "unhealthy", so the words of the chips count only as whole terms, and for the whole service.
const healthsSought = () => place.q.toLowerCase().split(/\s+/).filter((term) => HEALTHS.includes(term));
const isHealthFound = (service) => healthsSought().every((term) => term === healthOf(service) || (term === "warning" && service.warning > 0));
const isTextFound = (text, tags) => isFound([text, ...healthsSought()].join(" "), tags);

const isInstanceFound = (one) => isTextFound([one.name, one.id, one.node, endpointOf(one), wordOf(stateOf(one)), one.standby ? "standby" : "", reasonOf(one), ...otherReasonsOf(one)].join(" "), labelsOf(one));
const isNameFound = (service) => isTextFound(service.name);
const instancesFound = (service) => (catalog.byName.get(service.name) ?? []).filter(isInstanceFound);

// Beside instances with weights, a weight of 1 is worth showing too.
function instanceOf(one, title, showsWeight = hasWeights(one)) {
  return make("div", "instance", badgeOf(one), make("strong", "", title), idOf(one), since(one.since_ms),
    make("span", "dim", endpointOf(one)), one.rtt_ms && stateOf(one) !== "failed" ? make("span", "number", milliseconds(one.rtt_ms)) : null,
    showsWeight ? make("span", "weight", `weight ${one.weight}`) : null, one.standby ? make("span", "standby", one.offered ? "standby, in use" : "standby") : null,
    tagsOf(one), make("div", "cause", ...causeOf(one)));
}

function troubleOf(one) {
  return make("div", "trouble", badgeOf(one), " on ", make("bdi", "", one.node), " ", idOf(one), " ", since(one.since_ms), " ", make("span", "dim", ...causeOf(one, reasonOf(one).split("\n")[0])));
}

// Shows why a search has found a service whose name does not match.
function matchOf(one) {
  return make("div", "trouble", badgeOf(one), " on ", make("bdi", "", one.node), " ", idOf(one), " ", make("span", "dim", endpointOf(one)), " ", tagsOf(one), " ", make("span", "dim", ...causeOf(one)));
}

function nameRow(service) {
  const isOpen = service.name === place.service, isByName = isNameFound(service);
  const found = isOpen && opened.name === service.name ? [] : isByName ? troubles.get(service.name) ?? [] : worstFirst(instancesFound(service));
  const button = link(service.name, { service: isOpen ? "" : service.name, state: "" });
  button.setAttribute("aria-expanded", String(isOpen));
  const row = make("tr", "", make("td", "name", button), make("td", "", make("span", `status ${colourOf(service)}`, `${service.healthy} of ${service.instances}`)),
    make("td", "troubles", ...found.slice(0, TROUBLES_MOST).map(isByName ? troubleOf : matchOf), rest(found.length, TROUBLES_MOST),
      service.warning > 0 && !found.some((one) => one.state === "warning") ? make("span", "status warning", `${service.warning} with a warning`) : null));
  row.setAttribute("aria-selected", String(isOpen));
  return row;
}

function instancesRow(instances) {
  const filters = make("div", "chips"), shown = worstFirst(instances).filter((one) => !place.state || stateOf(one) === place.state);
  if (instances.length > 1 || place.state) chips(filters, "state", STATES, instances.map(stateOf), wordOf);
  const showsWeights = instances.some(hasWeights);
  const cell = make("td", "", filters, ...shown.slice(0, INSTANCES_MOST).map((one) => instanceOf(one, link(one.node, { member: one.node }), showsWeights)), rest(shown.length, INSTANCES_MOST));
  cell.colSpan = 3;
  cell.id = "instances";
  const row = make("tr", "opened", cell);
  row.hidden = instances.length === 0;
  return row;
}

export function showServices() {
  at("services-off").hidden = all !== null;
  at("services-on").hidden = all === null;
  if (all === null || place.view !== "services") return;
  const found = all.filter((one) => isHealthFound(one) && (isNameFound(one) || instancesFound(one).length > 0));
  chips(at("service-health"), "health", HEALTHS, found.map(healthOf));
  const wanted = found.filter((one) => !place.health || healthOf(one) === place.health).toSorted((a, b) => HEALTHS.indexOf(healthOf(a)) - HEALTHS.indexOf(healthOf(b)) || isDown(b) - isDown(a));
  const shown = wanted.filter((one, i) => i < NAMES_MOST || one.name === place.service), open = shown.findIndex((one) => one.name === place.service);
  patch(at("service-names"), shown.map(nameRow).toSpliced(open + 1, 0, instancesRow(open >= 0 && opened.name === place.service ? opened.instances.filter(isInstanceFound) : [])));
  at("services-none").hidden = all.length > 0;
  at("services-note").textContent = wanted.length > shown.length ? `${wanted.length - shown.length} more. Search to find them.`
    : found.length > 0 && shown.length === 0 ? `No service is ${place.health === "warning" ? "in warning" : place.health}.` : "";
  noteNoMatch("services-no-match", "service", all.length > 0 && found.length === 0 && catalog.index !== null);
}

// The tile counts the services of the worst kind, and leads to them.
function showTile() {
  const health = HEALTHS.find((one) => all?.some((service) => healthOf(service) === one)), worst = (all ?? []).filter((one) => healthOf(one) === health).toSorted((a, b) => isDown(b) - isDown(a));
  const count = worst.reduce((sum, one) => sum + one.instances, 0), isWell = !health || health === "healthy";
  at("tile-services").textContent = all === null ? "off" : health ? `${worst.length} ${health}` : "none";
  at("tile-services").className = `value ${health ? colourOf(worst[0]) : ""}`;
  at("tile-services-box").classList.toggle("off", all === null);
  at("tile-services-box").dataset.go = JSON.stringify({ view: "services", health: isWell ? "" : health, q: "" });
  at("tile-unwell").textContent = all === null ? "start with --store" : isWell ? `${count} instance${count === 1 ? "" : "s"}` : worst.slice(0, 20).map((one) => one.name).join(", ");
}

// null where there is no store.
export const readServices = async (rest) => (await read(`/v1/services${rest}`).catch(unless(501)))?.services ?? null;

// An instance with a warning counts as healthy, so each such service needs a request of its own.
async function readTroubles(services) {
  const lists = await Promise.all(services.filter((one) => one.warning > 0).slice(0, WARNED_MOST).map((one) => readServices(`/${one.name}`)));
  const warned = lists.flat().filter((one) => one.healthy && one.state === "warning");
  const unhealthy = services.some((one) => one.healthy < one.instances) ? await readServices("?unhealthy") : [];
  return Map.groupBy(worstFirst([...unhealthy, ...warned]), nameOf);
}

// The agent may fall silent at any time, and the page must then show one state. So the reasons are renewed with the counts in every view,
// and nothing is kept until all has arrived.
async function readAll(name, q) {
  const { services = null, index } = await read("/v1/services").catch(unless(501)) ?? {};
  if (services === null) {
    all = null;
    return;
  }

  const newTroubles = index === troublesIndex ? troubles : await readTroubles(services);
  const instances = services.some((one) => one.name === name) ? await readServices(`/${name}`) : [];
  if (catalog.index !== index) catalog = q ? { index, byName: Map.groupBy(await readServices("?instances"), nameOf) } : { index: null, byName: new Map() };
  [all, troubles, troublesIndex, opened] = [services, newTroubles, index, { name, instances }];
}

export async function refreshServices() {
  const name = place.service, isFresh = name !== opened.name;
  await readAll(name, place.view === "services" && place.q);
  showTile();
  loaded("services");
  showServices();
  if (isFresh && name) at("instances")?.scrollIntoView({ block: "nearest" });
}

export async function servicesOf(member) {
  const instances = worstFirst(await readServices(`?node=${encodeURIComponent(member)}`) ?? []);
  const linkOf = (one) => link(one.name, { view: "services", service: nameOf(one), member: "", health: "", state: "", q: "" });
  return [...instances.slice(0, INSTANCES_MOST).map((one) => instanceOf(one, linkOf(one))), rest(instances.length, INSTANCES_MOST)].filter(Boolean);
}
