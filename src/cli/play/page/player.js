// SPDX-License-Identifier: MIT
//
// Holds the scenario, its runs and the time. The picture is a function of the runs and the time, so pausing and rewinding only set the
// time. An action edits the scenario, and the simulator films it again. A refused action changes nothing.
// The controls of a scene stay in view until the next scene is ready, so their actions name the scene that they belong to.
//
// A scene with a film has:
//   begin, span, longest   when it begins, how much is filmed at once, and when it ends at the latest
//   example, background    its scenario, and the faults that Clear keeps
//   kinds, accepts         which loaded scenarios it can show
//   variants               the runs that it needs for a scenario
//   read                   the story of these runs: lines of text, moments to step to, the packets that it draws, those to slow down for, and its end
//   summary, draw          the story at one time, as sentences and as a picture
//   showSettings, connect  its own controls
//   actionAt               what a click at a point of a canvas would do, if the scene has such actions
import {reducedMotion} from './pen.js';
import {Run, countUntil, endOf, ending, inMilliseconds} from './run.js';
import {count} from './words.js';

const NETWORK = {warm: true, latency: 0.07, jitter: 0.02}; // so slow that people can see packets
const FAULTS_MOST = 64;
const SLOW = 0.12, FAST = 4, QUIET_SPAN = 2, STILL_SPAN = 1.5;

export class Player {
  now = 0;
  isPaused = false;
  jobs = 0; // that wait for the simulator
  #queue = Promise.resolve();
  #stillFor = 0;
  #hasNewSettings = false;
  #kept = new Map(); // by scene, what the user has left there

  // view has draw(), and tell(text, {isError, offer}) for notices.
  constructor(view) {
    this.view = view;
  }

  get end() {
    return Math.min(this.story.end, this.scenario.duration);
  }

  get canGoOn() {
    return this.story.end > this.scenario.duration && this.scenario.duration < this.scene.longest;
  }

  get isOver() {
    return this.now >= this.end && !this.canGoOn;
  }

  draw() {
    this.view.draw();
  }

  // Jobs run one after the other, and the time stands still meanwhile. Until the last one is done, the controls show what the user has chosen.
  later(job) {
    this.jobs++;
    this.draw();
    this.#queue = this.#queue.then(job).catch((error) => this.fail(error, () => this.later(job))).finally(() => {
      if (--this.jobs === 0 && this.#hasNewSettings) {
        this.#hasNewSettings = false;
        if (this.story) this.scene.showSettings(this.scenario);
      }
      this.draw();
    });
  }

  // A run that is still being made would undo the action, so it waits for its turn.
  whenFree(action) {
    if (this.jobs === 0) action();
    else this.later(() => this.story && action());
  }

  fail(error, retry) {
    this.isPaused = true;
    this.#hasNewSettings = true;
    this.view.tell(error.message, {isError: true, offer: error.isSilence && {words: 'Try again', run: retry}});
    if (error.name !== 'Error') reportError(error); // no refusal, but a fault of this page
  }

  // A run that continues an earlier one keeps its records and its sentences before `from`.
  async #film(scene, scenario, from = scene.begin, earlier = {}) {
    const runs = await Promise.all(scene.variants(scenario).map((variant, i) => Run.film(variant.scenario, from, earlier.runs?.[i])));
    const story = scene.read(runs), isFilmed = (t) => t >= scene.begin && t <= scenario.duration;
    const told = earlier.story?.lines.filter(({t}) => t < from) ?? [];
    story.lines = [...told, ...story.lines.filter(({t}) => t >= from && isFilmed(t))].sort((a, b) => a.t - b.t);
    story.moments = story.moments.filter(isFilmed).sort((a, b) => a - b).map((t) => ({t}));
    return {scenario, runs, story};
  }

  // With reduced motion, a scene opens with its result and stands still.
  async #filmAnew(scene, scenario) {
    const work = await this.#film(scene, scenario), isPaused = reducedMotion.matches;
    return {...work, isPaused, now: isPaused ? work.story.moments.at(-1)?.t ?? scene.begin : scene.begin};
  }

  #workIn(scene) {
    return scene === this.scene ? this : this.#kept.get(scene);
  }

  #show(scene, work) {
    this.#keep();
    Object.assign(this, {scene, ...work});
    this.#hasNewSettings = true;
    this.view.tell('');
  }

  #keep() {
    const {scene, scenario, runs, story, now, isPaused} = this;
    if (story) this.#kept.set(scene, {scenario, runs, story, now, isPaused});
  }

  // What outlasts a reload of a scene, or undefined. The simulator can make the rest again.
  workOf(scene) {
    this.#keep();
    const {scenario, now, isPaused} = this.#kept.get(scene) ?? {};
    return scenario && {scenario, now, isPaused};
  }

  restoreWork(scene, work) {
    this.#kept.set(scene, work);
  }

  async open(scene, scenario) {
    this.#show(scene, await this.#filmAnew(scene, scenario));
  }

  openExample(scene) {
    return this.open(scene, {...NETWORK, duration: scene.begin + scene.span, ...scene.example});
  }

  // Shows a scene as the user has left it.
  async resume(scene) {
    if (scene === this.scene) return;
    const work = this.#kept.get(scene);
    if (!work) return this.openExample(scene);

    this.#show(scene, work.story ? work : {...work, ...await this.#film(scene, work.scenario)});
  }

  // Such a scene has only summary, draw and connect. Without a story, the time stands still.
  showWithoutFilm(scene) {
    this.#show(scene, {story: undefined});
  }

  // The new run does not inherit the time by which playing has lengthened the old one.
  // Without an owner, it restarts the scene that is shown when its turn comes.
  restart(edit, owner) {
    this.later(async () => {
      const scene = owner ?? this.scene, work = this.#workIn(scene);
      if (!work.story) return;

      const scenario = edit(work.scenario);
      const changes = scenario.faults.flatMap((f) => [f.at, endOf(f)]).filter((t) => t <= scenario.duration);
      const needed = Math.floor(Math.max(scene.begin, ...changes)) + scene.span;
      const duration = Math.max(scene.begin + scene.span, Math.min(scenario.duration, needed));

      Object.assign(work, await this.#filmAnew(scene, {...scenario, duration}));
      this.#hasNewSettings = true;
      this.view.tell('');
    });
  }

  // edit(faults, at) returns the new faults. An action in the past drops those that have not begun yet, and says so.
  act(scene, edit) {
    this.later(async () => {
      const work = this.#workIn(scene), {scenario, runs, story, now, isPaused} = work, at = inMilliseconds(now + 0.002);
      if (at >= scene.longest) throw new Error('This run has reached its end. Rewind it, or press Clear.');

      const faults = edit(scenario.faults.filter((f) => f.at < at), at);
      if (faults.length > FAULTS_MOST) throw new Error(`A run has at most ${FAULTS_MOST} faults and writes. Rewind it, or press Clear.`);

      const duration = Math.min(scene.longest, Math.ceil(at + scene.span));
      Object.assign(work, await this.#film(scene, {...scenario, faults, duration}, Math.min(at - 0.001, scenario.duration), {runs, story}));
      work.now = at + 1e-4; // just behind it, however the end of a fault is rounded

      const dropped = scenario.faults.filter((f) => f.at >= at).length;
      const undo = () => this.later(() => this.#show(scene, {scenario, runs, story, now, isPaused}));
      if (dropped === 0) this.view.tell('');
      else this.view.tell(`The run goes another way from here, without its ${count(dropped, 'later action')}.`, {offer: {words: 'Undo', run: undo}});
    });
  }

  // Ends the fault if it is going on, and else begins it.
  toggle(scene, fault) {
    this.act(scene, (faults, at) => {
      const going = faults.find((f) => f.fault === fault.fault && f.nodes === fault.nodes && f.others === fault.others && at < endOf(f));
      return going ? ending(faults, going, at) : [...faults, {at, ...fault}];
    });
  }

  async #filmMore() {
    const {scene, scenario, runs, story} = this, duration = Math.min(scene.longest, scenario.duration + scene.span);
    if (this.canGoOn) Object.assign(this, await this.#film(scene, {...scenario, duration}, scenario.duration, {runs, story}));
  }

  #moveTo(t) {
    this.now = Math.max(this.scene.begin, Math.min(this.end, t));
    if (this.isOver) this.isPaused = true;
    if (this.now >= this.scene.longest) this.view.tell(`A run of this scene ends after ${this.scene.longest - this.scene.begin} s.`);
    this.draw();
  }

  seek(t) {
    this.isPaused = true;
    this.view.tell('');
    this.#moveTo(t);
  }

  #nextMoment() {
    return this.story.moments[countUntil(this.story.moments, this.now)]?.t;
  }

  stepForward() {
    this.later(async () => {
      if (!this.story) return;
      if (this.now >= this.end) await this.#filmMore();
      this.seek(this.#nextMoment() ?? this.now + 1);
    });
  }

  stepBack() {
    this.seek(this.story.moments[countUntil(this.story.moments, this.now - 1e-7) - 1]?.t ?? this.scene.begin);
  }

  // The button changes at once, and the choice also holds for a run that is still being made.
  togglePause() {
    const isPaused = this.isPaused = !this.isPaused;
    this.whenFree(() => {
      if (!isPaused && this.isOver) this.now = this.scene.begin;
      this.isPaused = isPaused;
      this.view.tell('');
      this.draw();
    });
  }

  // Time slows down while a packet of the story is under way, and hurries while the next moment is far.
  #pace() {
    if (this.story.focus.some((p) => p.t - 0.02 <= this.now && this.now < p.arrives + 0.03)) return SLOW;
    const last = this.story.moments[countUntil(this.story.moments, this.now) - 1]?.t ?? this.scene.begin;
    return this.#nextMoment() > this.now + QUIET_SPAN && last < this.now - QUIET_SPAN ? FAST : 1;
  }

  // Lets so many seconds of the user's time pass. With reduced motion, it shows one still picture after the other.
  advance(seconds) {
    if (this.isPaused || this.jobs > 0 || !this.story) return;

    if (this.now >= this.end && this.canGoOn) {
      this.later(() => this.#filmMore());
    } else if (!reducedMotion.matches) {
      this.#moveTo(this.now + seconds * this.#pace());
    } else if ((this.#stillFor += seconds) >= STILL_SPAN) {
      this.#stillFor = 0;
      this.#moveTo(this.#nextMoment() ?? this.now + STILL_SPAN);
    }
  }
}
