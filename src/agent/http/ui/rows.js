// SPDX-License-Identifier: MIT
//
// The keyboard in long lists, which have the attribute data-rows. Each is one stop for Tab, and the arrows move within it.

import { focusRow } from "./draw.js";

const lastUsed = new WeakMap();
let isTabbing = false;

const controlsOf = (list) => [...list.querySelectorAll("button")].filter((one) => one.checkVisibility());

// Goes to where the reader has been, or else to the chosen row.
export function enter(list) {
  const last = lastUsed.get(list);
  (last?.isConnected ? last : list.querySelector("[aria-selected=true] button") ?? controlsOf(list)[0])?.focus();
}

function onKey(event) {
  const list = event.target.closest("[data-rows]"), controls = list ? controlsOf(list) : [], index = controls.indexOf(event.target);
  if (index >= 0) lastUsed.set(list, event.target);

  if (event.key === "Tab") {
    if (index >= 0) controls.at(event.shiftKey ? 0 : -1).focus({ preventScroll: true }); // the browser goes on from there
    isTabbing = true;
    setTimeout(() => { isTabbing = false; });
    return;
  }

  const next = { ArrowDown: index + 1, ArrowUp: index - 1, Home: 0, End: controls.length - 1 }[event.key];
  if (index < 0 || next === undefined || event.ctrlKey || event.metaKey || event.altKey) return;
  if (controls[next]) focusRow(controls[next]);
  event.preventDefault();
}

function onFocus({ target, relatedTarget }) {
  const list = target.closest("[data-rows]");
  if (isTabbing && list && !list.contains(relatedTarget)) enter(list);
}

export function startRows() {
  document.addEventListener("keydown", onKey);
  document.addEventListener("focusin", onFocus);
}
