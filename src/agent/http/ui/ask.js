// SPDX-License-Identifier: MIT
//
// Asking the agent, with its token when it wants one. Its answers are beside the page, wherever a proxy has put both. The page polls and holds no
// connection open, because a browser has only six for all tabs of one agent.

import { at } from "./draw.js";

let asking = null;
function askForToken(wasWrong) {
  asking ??= new Promise((resolve) => {
    if (wasWrong) at("token-word").textContent = "Wrong token. Enter the one that the agent was started with (--http-token).";
    at("token").value = "";
    at("ask").showModal();
    at("ask").addEventListener("close", () => {
      sessionStorage.setItem("token", at("token").value);
      asking = null;
      resolve();
    }, { once: true });
  });
  return asking;
}

// Headers take bytes, so a letter beyond Latin-1 goes as the bytes of its UTF-8.
const bytesOf = (text) => String.fromCharCode(...new TextEncoder().encode(text));

async function ask(path, patience) {
  for (;;) {
    const token = sessionStorage.getItem("token");
    const headers = token ? { Authorization: `Bearer ${bytesOf(token)}` } : {};
    const answer = await fetch(`..${path}`, { headers, cache: "no-store", signal: AbortSignal.timeout(patience) });
    if (answer.status !== 401) return answer;
    if (token === sessionStorage.getItem("token")) await askForToken(Boolean(token));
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
