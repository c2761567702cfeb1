// SPDX-License-Identifier: MIT
//
// Draws on one canvas, in CSS pixels and with the colours of style.css. A point is [x, y]. The pen remembers where it has drawn packets,
// so that a click can find them.
import {isSamePacket} from './run.js';
import {name} from './words.js';

export const TAU = 2 * Math.PI;
export const $ = (id) => document.getElementById(id);
export const clamp = (x, least = 0, most = 1) => Math.max(least, Math.min(most, x));
export const mix = (a, b, k) => [a[0] + (b[0] - a[0]) * k, a[1] + (b[1] - a[1]) * k];
export const polar = (centre, r, angle) => [centre[0] + r * Math.sin(angle), centre[1] - r * Math.cos(angle)];
export const distance = (a, b) => Math.hypot(a[0] - b[0], a[1] - b[1]);
export const range = (n) => [...Array(n).keys()];
export const reducedMotion = matchMedia('(prefers-reduced-motion: reduce)');

const bearing = (a, b) => Math.atan2(b[0] - a[0], a[1] - b[1]);

function distanceToLine(p, a, b) {
  const along = ((p[0] - a[0]) * (b[0] - a[0]) + (p[1] - a[1]) * (b[1] - a[1])) / (distance(a, b) ** 2 || 1);
  return distance(p, mix(a, b, clamp(along)));
}

let colours = {};
export function forgetColours() {
  colours = {};
}
const colourOf = (word) => colours[word] ??= getComputedStyle(document.documentElement).getPropertyValue(`--${word}`);

// Changes the document only if something is new, since most frames change nothing there.
export function put(element, property, value) {
  if (element[property] !== value) element[property] = value;
}

const pens = new Map();

export class Pen {
  static marked; // the packet that the user is reading

  static of(canvas) {
    if (!pens.has(canvas)) pens.set(canvas, new Pen(canvas));
    return pens.get(canvas);
  }

  // The pen of an empty canvas.
  static begin(id) {
    const pen = Pen.of($(id)), {canvas, g} = pen, scale = Math.min(2, devicePixelRatio);
    Object.assign(pen, {width: canvas.clientWidth, height: canvas.clientHeight, flights: []});
    put(canvas, 'width', Math.round(pen.width * scale));
    put(canvas, 'height', Math.round(pen.height * scale));
    g.setTransform(scale, 0, 0, scale, 0, 0);
    g.clearRect(0, 0, pen.width, pen.height);
    Object.assign(g, {lineCap: 'round', lineJoin: 'round', textBaseline: 'middle'});
    return pen;
  }

  constructor(canvas) {
    Object.assign(this, {canvas, g: canvas.getContext('2d'), flights: []});
  }

  // Fills and strokes the current path.
  paint(fill, stroke, width = 1.5) {
    if (fill) {
      this.g.fillStyle = colourOf(fill);
      this.g.fill();
    }
    if (stroke) {
      Object.assign(this.g, {strokeStyle: colourOf(stroke), lineWidth: width});
      this.g.stroke();
    }
  }

  faded(alpha, draw) {
    const before = this.g.globalAlpha;
    this.g.globalAlpha *= clamp(alpha);
    draw();
    this.g.globalAlpha = before;
  }

  text(words, [x, y], {size = 13, colour = 'ink', align = 'center', weight = 400, most} = {}) {
    Object.assign(this.g, {font: `${weight} ${size}px system-ui, sans-serif`, fillStyle: colourOf(colour), textAlign: align});
    this.g.fillText(words, x, y, most);
  }

  dot(point, r, fill, stroke, width) {
    this.g.beginPath();
    this.g.arc(...point, Math.max(0, r), 0, TAU);
    this.paint(fill, stroke, width);
  }

  line(points, colour, width, dash = []) {
    this.g.setLineDash(dash);
    this.g.beginPath();
    for (const point of points) this.g.lineTo(...point);
    this.paint(null, colour, width);
    this.g.setLineDash([]);
  }

  // A box around this centre.
  box([x, y], width, height, fill, stroke, radius = 6) {
    this.g.beginPath();
    this.g.roundRect(x - width / 2, y - height / 2, width, height, Math.max(0, radius));
    this.paint(fill, stroke);
  }

  arrow(from, to, colour, width = 2, dash = []) {
    const angle = bearing(from, to), size = 4 + 2 * width;
    this.line([from, polar(to, -size / 2, angle)], colour, width, dash);
    this.g.beginPath();
    for (const point of [to, polar(to, -size, angle - 0.45), polar(to, -size, angle + 0.45)]) this.g.lineTo(...point);
    this.paint(colour);
  }

  cross([x, y], r, colour, width) {
    for (const side of [r, -r]) this.line([[x - r, y - side], [x + r, y + side]], colour, width);
  }

  #placeOfPill(words, [x, y], size = 12) {
    this.g.font = `600 ${size}px system-ui, sans-serif`;
    const width = this.g.measureText(words).width + size;
    return {x: clamp(x, width / 2 + 2, this.width - width / 2 - 2), y, width, height: size + 8};
  }

  pill(words, point, colour, size = 12) {
    const {x, y, width, height} = this.#placeOfPill(words, point, size);
    this.box([x, y], width, height, colour, 'paper', 10);
    this.text(words, [x, y + 0.5], {size, weight: 600, colour: colour === 'warn' ? 'on-warn' : 'paper'});
  }

  // Each label is [words, point, colour]. One that would cover another moves to the nearest free row, unless both say the same.
  pills(labels) {
    const taken = [], covers = (a, b) => Math.abs(a.x - b.x) < (a.width + b.width) / 2 && Math.abs(a.y - b.y) < a.height;
    for (const [words, point, colour] of labels) {
      const wanted = this.#placeOfPill(words, point);
      if (taken.some((other) => other.words === words && covers(wanted, other))) continue;

      const place = {...wanted, words};
      for (let k = 1; taken.some((other) => covers(place, other)); k++) place.y = wanted.y + (-1) ** k * Math.ceil(k / 2) * (wanted.height + 1);
      taken.push(place);
      this.pill(words, [place.x, place.y], colour);
    }
  }

  // state is undefined, 'off' or 'frozen'.
  computer(point, r, node, state) {
    const fill = {off: 'ink', frozen: 'ice'}[state] ?? 'paper', colour = state === 'off' ? 'paper' : 'ink';
    this.dot(point, r, fill, 'dim', Math.max(1.2, r / 16));
    if (r < 13) {
      this.text(node + 1, [point[0], point[1] + 0.5], {size: 10, colour});
      return;
    }
    this.text(name(node), [point[0], point[1] - (state ? r / 4 : 0)], {size: Math.max(11, r * 0.55), colour, weight: 600});
    if (state) this.text(state, [point[0], point[1] + r * 0.38], {size: Math.max(9, r * 0.42), colour});
  }

  // A packet between nodes of radius r. It keeps to the right, so that question and answer do not cover each other. A lost one ends in a
  // cross after this share of its way. Returns a place for its label.
  flight(packet, places, t, r, colour, width, {dash, lostAt = 0.9} = {}) {
    const angle = bearing(places[packet.node], places[packet.to]);
    const beside = (node, ahead) => polar(polar(places[node], ahead, angle), r / 5, angle + TAU / 4);
    const from = beside(packet.node, r), done = clamp((t - packet.t) / (packet.arrives - packet.t));
    const hasEnded = packet.isLost && done >= lostAt, tip = mix(from, beside(packet.to, -r), hasEnded ? lostAt : done);

    if (isSamePacket(packet, Pen.marked)) this.#mark(from, tip);
    if (hasEnded) {
      this.line([from, tip], colour, width, dash);
      this.cross(tip, 2 + width, 'bad', Math.max(1, width));
    } else if (done > 0) {
      this.arrow(from, tip, colour, width, dash);
    }
    this.flights.push({packet, from, tip});
    return mix(from, tip, 0.55);
  }

  // A mark shows fully, also on a faded packet.
  #mark(from, tip) {
    this.g.save();
    this.g.globalAlpha = 1;
    this.line([from, tip], 'warn', 9);
    this.dot(tip, 11, null, 'ink', 2);
    this.g.restore();
  }

  packetAt(point, reach) {
    const gap = (flight) => distanceToLine(point, flight.from, flight.tip);
    return this.flights.filter((flight) => gap(flight) < reach).sort((a, b) => gap(a) - gap(b))[0]?.packet;
  }
}

// Lays a button over each node, for mouse, finger, keyboard and screen reader.
export function placeButtons(holder, places, r, labelOf) {
  while (holder.children.length < places.length) {
    holder.appendChild(document.createElement('button')).dataset.node = holder.children.length - 1;
  }
  places.forEach(([x, y], node) => {
    const button = holder.children[node], size = `${Math.round(Math.max(40, 2 * r))}px`;
    Object.assign(button.style, {left: `${Math.round(x)}px`, top: `${Math.round(y)}px`, width: size, height: size});
    put(button, 'ariaLabel', labelOf(node));
  });
}
