// SPDX-License-Identifier: MIT
//
// Asking the agent, with its token when it wants one. Its answers are beside the page, wherever a proxy has put both. The page polls and holds no
// connection open, because a browser has only six for all tabs of one agent.

import { at, loaded, make, patch } from "./draw.js";
import { askForToken, headersOf, token } from "./token.js";

async function ask(path, patience) {
  for (;;) {
    const shown = token(), answer = await fetch(`..${path}`, { headers: headersOf(shown), cache: "no-store", signal: AbortSignal.timeout(patience) });
    if (answer.status !== 401) return answer;
    if (shown === token()) await askForToken();
  }
}

export async function read(path, patience = 15000) {
  const answer = await ask(path, patience);
  if (!answer.ok) throw Object.assign(new Error((await answer.json().catch(() => null))?.error ?? `HTTP status ${answer.status}`), { status: answer.status, path });
  return answer.json();
}

// For catch: this status is an answer, namely null.
export const unless = (status) => (error) => {
  if (error.status !== status) throw error;
  return null;
};

// Why the reader may not see this, and what to do. Without a token the agent goes by the local user, and its reason has the remedy.
export const refusalOf = (what, error) => [make("strong", "", `${token() ? "This token" : "Your user"} may not read ${what}.`), make("span", "dim", `${error.message}.`),
  ...(token() ? [make("button", "chip sign-out", "Change the token")] : [])];

// The rights of a scoped token, or else null. The page goes by them, because the agent logs each request that it refuses.
export const readRights = async () => (await read("/v1/token").catch(unless(404)))?.allow ?? null;

// Wraps the work of a section that shows events. After a refusal it asks again only with another token.
export function needingRight(name, what, work) {
  let refused, allowed;
  async function attempt() {
    if (allowed !== token() && await readRights()) return new Error("Events need http_read_token or http_token");
    allowed = token();
    await work();
    return null;
  }

  return async () => {
    if (refused === token()) return;
    const error = await attempt().catch((one) => (one.status === 403 ? one : Promise.reject(one)));
    refused = error ? token() : undefined;
    if (error) loaded(name);
    at(`${name}-section`).classList.toggle("is-refused", error !== null);
    patch(at(`${name}-refusal`), error ? refusalOf(what, error) : []);
  };
}

// Lists the requests that the agent refuses, until they succeed again. An agent that does not answer at all has its own notice.
const failures = new Map();
function noteOutcome(work, error) {
  if (error) console.warn(error);
  if (error?.status) failures.set(work, `Cannot read ${error.path.split("?")[0]}: ${error.message}.`);
  else failures.delete(work);
  at("failures").textContent = [...failures.values()].join(" ");
  at("failures").hidden = failures.size === 0;
}

// Does the work every ms, less often in a hidden tab, and never twice at a time. Returns a function that does it now.
export function repeat(work, ms) {
  let timer = setTimeout(run), isRunning = false, isWanted = false;
  async function run() {
    isWanted = isRunning;
    if (isRunning) return;
    isRunning = true;
    clearTimeout(timer);
    await work().then(() => noteOutcome(work), (error) => noteOutcome(work, error));
    isRunning = false;
    timer = setTimeout(run, isWanted ? 0 : document.hidden ? 4 * ms : ms);
  }
  document.addEventListener("visibilitychange", () => document.hidden || run());
  return run;
}
