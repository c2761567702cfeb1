// SPDX-License-Identifier: MIT
//
// Lets the user read a packet: with a click, with a tap, or by going from one packet to the next.
import {Pen} from './pen.js';
import {countUntil, isSamePacket} from './run.js';
import {explain} from './words.js';

const MOUSE_REACH = 10, FINGER_REACH = 24, ON_NODE = 4; // in pixels

const canvases = [...document.querySelectorAll(':not(.card) > canvas')];

function read(player, packet, t) {
  player.seek(t);
  player.view.tell(explain(packet));
  Pen.marked = packet;
  player.draw();
}

// A finger often misses the packet that it was meant for. So a tap only offers the action, which would discard the run.
function onClick(player, canvas, point, isTap) {
  const packet = Pen.of(canvas).packetAt(point, isTap ? FINGER_REACH : MOUSE_REACH), action = player.scene.actionAt?.(canvas, point);
  if (action && !isTap && (!packet || action.gap <= ON_NODE)) action.run(player);
  else if (packet) read(player, packet, player.now);
  else if (action) player.view.tell('', {offer: {words: action.words, run: () => action.run(player)}});
}

// The first is the one that the scene is telling of, or else any that is under way, or else the next to leave.
function neighbour({story, now}, packets, step) {
  const marked = packets.findIndex((p) => isSamePacket(p, Pen.marked));
  if (marked >= 0) return packets[marked + step];

  const isUnderWay = (p) => p.t <= now && now <= p.arrives, told = story.focus.find(isUnderWay);
  return packets.find((p) => told ? isSamePacket(p, told) : isUnderWay(p)) ?? packets[countUntil(packets, now) - (step < 0)] ?? packets.at(-1);
}

// Goes to the next packet (step 1) or to the one before (step -1), and to a time at which it can be seen.
export function stepToPacket(player, step) {
  const {story, now, end} = player, packets = story.packets.filter((p) => p.arrives <= end), packet = neighbour(player, packets, step);
  if (!packet) {
    player.view.tell(`This run has no ${step < 0 ? 'earlier' : 'further'} packet.`);
    return;
  }

  const halfway = (packet.t + packet.arrives) / 2;
  read(player, packet, halfway <= now && now <= packet.arrives ? now : halfway);
  canvases.find((canvas) => Pen.of(canvas).flights.some((flight) => isSamePacket(flight.packet, packet)))?.scrollIntoView({block: 'nearest'});
}

export function connectPackets(player) {
  let isTap = false; // Safari calls every click one of the mouse
  document.addEventListener('pointerdown', ({pointerType}) => { isTap = pointerType === 'touch'; });
  for (const canvas of canvases) canvas.onclick = ({offsetX, offsetY}) => player.story && onClick(player, canvas, [offsetX, offsetY], isTap);
}
