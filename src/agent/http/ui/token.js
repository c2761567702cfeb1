// SPDX-License-Identifier: MIT
//
// The token: the dialog that asks for it, and signing out. The tab keeps it until it is closed.

import { at } from "./draw.js";

export const token = () => sessionStorage.getItem("token");
let asking = null;

// Headers take bytes, so a letter beyond Latin-1 goes as the bytes of its UTF-8.
export const headersOf = (secret) => (secret ? { Authorization: `Bearer ${String.fromCharCode(...new TextEncoder().encode(secret))}` } : {});

function showError(text) {
  at("token-error").textContent = text;
  at("token").setAttribute("aria-invalid", String(text !== ""));
  at("token").select();
}

// The dialog stays open until the agent has accepted a token. Each attempt has its own message, so that a second mistake is seen too.
async function runDialog() {
  showError(token() ? "The agent no longer accepts your token." : "");
  at("ask").onclose = () => at("ask").showModal();
  at("ask").showModal();

  for (let mistakes = 0; ;) {
    await new Promise((resolve) => { at("token-form").onsubmit = resolve; });
    const secret = at("token").value.trim();
    const answer = await fetch("../v1/status", { headers: headersOf(secret), cache: "no-store", signal: AbortSignal.timeout(5000) }).catch(() => null);
    if (answer?.ok) {
      sessionStorage.setItem("token", secret);
      break;
    }
    mistakes += answer?.status === 401;
    showError(answer?.status !== 401 ? "The agent does not answer. Try again." : `Wrong token${mistakes > 1 ? ` (attempt ${mistakes})` : ""}.`);
  }

  at("token").value = "";
  at("ask").onclose = null;
  at("ask").close();
  at("sign-out").hidden = false;
}

export function askForToken() {
  asking ??= runDialog().finally(() => { asking = null; });
  return asking;
}

// The reload also removes all that the token has shown.
function signOut() {
  sessionStorage.removeItem("token");
  location.reload();
}

export function startToken() {
  at("sign-out").hidden = !token();
  at("token-form").addEventListener("submit", (event) => event.preventDefault());
  at("ask").addEventListener("cancel", (event) => event.preventDefault());
  document.addEventListener("click", (event) => event.target.closest(".sign-out") && signOut());
}
