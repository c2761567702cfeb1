// SPDX-License-Identifier: MIT
//
// Words for nodes, numbers and packets.

export const name = (node) => `n${node + 1}`;
export const number = (n) => n.toLocaleString('en');
export const count = (n, thing) => `${number(n)} ${thing}${n === 1 ? '' : 's'}`;
export const seconds = (t) => `${t.toFixed(1)}\u00a0s`;

const MESSAGES = {
  'ping': () => 'a ping',
  'ack': () => 'an ack, the answer to a ping',
  'nack': () => 'a nack: the relay got no answer either',
  'indirect-ping': (m) => `a request to ping ${name(m.of)}`,
  'suspect': (m) => `the suspicion of ${name(m.of)}`,
  'dead': (m) => `the verdict that ${name(m.of)} has failed`,
  'alive': (m) => `the update that ${name(m.of)} is alive at incarnation ${m.incarnation}`,
  'push-pull': () => 'a member list',
  'user': () => 'a message about members or events',
  'store-push': () => 'a push',
  'store-pull': () => 'a pull, which asks for updates',
  'store-push-pull': () => 'a push-pull, which lists updates and asks for more',
  'store-ack': () => 'the answer to a call',
  'store-ack2': () => 'what the peer has asked for',
  'store-ask': () => 'a question of a Merkle comparison',
  'store-tell': () => 'an answer in a Merkle comparison',
  'entry': () => 'a key with its value',
  'children': (m) => `hashes from level ${m.depth + 1} of the tree`,
  'keys': (m) => `the fingerprints of ${count(m.count, 'key')}`,
};

export function explain(packet) {
  const route = `${name(packet.node)} → ${name(packet.to)}`, fate = packet.isLost ? ' It does not arrive.' : '';
  if (packet.bytes === 0) return `${route}: an attempt to connect over TCP.${fate}`;

  const contents = new Set(packet.messages.map((m) => MESSAGES[m.is]?.(m) ?? `a message of the type ${m.is}`));
  return `${route}, ${count(packet.bytes, 'byte')} over ${packet.via}: ${[...contents].join('; ')}.${fate}`;
}
