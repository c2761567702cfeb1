// SPDX-License-Identifier: MIT
//
// Keeps the user's work in the browser's tab, so that it outlasts a reload: the run of each scene, and the controls that no run has.

const CONTROLS = '#speed, #why select, [name=tool]';

const controls = () => [...document.querySelectorAll(CONTROLS)];
const propertyOf = (control) => control.type === 'radio' ? 'checked' : 'value';

// A browser may forbid the storage. The page then works without it.
function withStorage(use) {
  try {
    return use(sessionStorage);
  } catch {
    return undefined;
  }
}

// Restores what this tab has kept, and keeps it again whenever the page is left. `opening` is the run of `--scenario`, or null.
// Returns whether the tab has shown the page before, and whether it has shown this opening.
export function continueVisit(player, scenes, version, opening) {
  const key = `hearsay-play ${version}`, earlier = withStorage((storage) => JSON.parse(storage.getItem(key)));
  for (const [name, work] of Object.entries(earlier?.works ?? {})) player.restoreWork(scenes[name], work);
  earlier?.values.forEach((value, i) => { controls()[i][propertyOf(controls()[i])] = value; });

  const keep = () => {
    const works = Object.fromEntries(Object.entries(scenes).map(([name, scene]) => [name, player.workOf(scene)]));
    const values = controls().map((control) => control[propertyOf(control)]);
    withStorage((storage) => storage.setItem(key, JSON.stringify({works, values, opening})));
  };
  addEventListener('pagehide', keep);
  document.addEventListener('visibilitychange', keep); // a phone may discard a hidden tab without another event

  const hasItsRun = Boolean(earlier?.works[opening?.play?.scene]);
  return {isReturn: Boolean(earlier), knowsOpening: hasItsRun && JSON.stringify(earlier.opening) === JSON.stringify(opening)};
}
