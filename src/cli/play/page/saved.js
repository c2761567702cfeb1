// SPDX-License-Identifier: MIT
//
// A saved run is a scenario for `hearsay sim cluster`. Its object "play" names the scene, and the digest of each run by its flags.

const BYTES_MOST = 65536;

// Returns the file, and a sentence that says how to replay it.
export function save(sceneName, {scene, scenario, runs}) {
  const fileName = `hearsay-${sceneName}.json`, command = `hearsay sim cluster --scenario ${fileName}`;
  const replays = scene.variants(scenario).map(({flag = ''}, i) => ({flags: flag, digest: runs[i].digest}));
  const text = JSON.stringify({...scenario, play: {scene: sceneName, replays}}, null, 1);
  const {flags, digest} = replays.at(-1);
  return {fileName, text: `${text}\n`, notice: `Saved. \`${`${command} ${flags}`.trim()}\` replays this run with the digest ${digest}.`};
}

export async function readFile(file) {
  if (file.size > BYTES_MOST) throw new Error(`${file.name} is larger than 64 KiB, so it is no saved run.`);
  try {
    return JSON.parse(await file.text());
  } catch {
    throw new Error(`${file.name} is not JSON. Choose a file that this page has saved.`);
  }
}

// The scenes draw faults of single nodes, apart from the split and a steady stream of writes.
function canShow(scene, fault) {
  const isOneNode = (nodes) => /^(\d+)-\1$/.test(nodes), isOfMany = fault?.fault === 'partition' || fault?.rate !== undefined;
  const hasOneOther = fault?.others === undefined || isOneNode(fault.others);
  return scene.kinds.includes(fault?.fault) && typeof fault.at === 'number' && (isOfMany || isOneNode(fault.nodes)) && hasOneOther;
}

// Returns the scene, the scenario and the digests of a saved run. The simulator checks the rest.
export function unpack(saved, scenes) {
  if (!Object.hasOwn(scenes, saved?.play?.scene)) {
    throw new Error('This file names no scene, so this page has not saved it. `hearsay sim cluster --scenario FILE` runs any scenario.');
  }

  const {play, ...scenario} = saved, scene = scenes[play.scene];
  const isWhole = Array.isArray(scenario.faults) && scenario.options instanceof Object && scenario.duration > scene.begin;
  if (!isWhole || !scenario.faults.every((fault) => canShow(scene, fault)) || !scene.accepts(scenario)) {
    throw new Error(`The scene "${play.scene}" cannot show the nodes or faults of this file. \`hearsay sim cluster --scenario FILE\` runs it.`);
  }
  return {scene, scenario: {seed: 1, ...scenario}, digests: Array.isArray(play.replays) ? play.replays.map((replay) => replay?.digest) : []};
}
