/**
 * The alternating bit (Bartlett, Scantlebury and Wilkinson, "A Note on Reliable Full-Duplex Transmission", 1969).
 * For `SpecifyingSystems/TLC/MCAlternatingBit` of the TLA+ Examples, TLC counts 240 states.
 */
import { defineSystem } from 'ironfleet/harness';

const BITS = [0, 1];
const VALUES = ['x', 'y'] as const;

export default defineSystem({
  name: 'alternating bit',
  hosts: { sender: 1, receiver: 1 },
  settings: {
    wrong: { none: 'the correct protocol', 'any-order': 'a message may overtake another' },
  },
  onlyIfAsked: ['wrong'],
  network: ({ settings }) => (settings.wrong === 'any-order' ? 'reliable' : 'in order'),
  messages: { data: { bit: 'number', value: VALUES }, ack: { bit: 'number' } },
  roles: (role) => ({
    sender: role({
      initial({ choose }) {
        const bit = choose(BITS);
        return { bit, acked: bit, value: choose(VALUES) };
      },
      actions: {
        transmit: {
          after: 100,
          do({ state, roles, choose, send, update }) {
            const { bit, value } =
              state.acked === state.bit ? { bit: 1 - state.bit, value: choose(VALUES) } : state;
            update({ bit, value });
            send(roles.receiver, { type: 'data', bit, value });
          },
        },
      },
      on: { ack: ({ message, update }) => update({ acked: message.bit }) },
    }),
    receiver: role({
      initial: ({ choose }) => ({ bit: choose(BITS), value: choose(VALUES) }),
      actions: {
        confirm: {
          after: 100,
          do: ({ state: { bit }, roles, send }) => send(roles.sender, { type: 'ack', bit }),
        },
      },
      on: { data: ({ message: { bit, value }, update }) => update({ bit, value }) },
    }),
  }),
  initially: ({ hosts }) => new Set(hosts.map(({ state }) => state.bit)).size === 1,
  invariants: {
    'the receiver has the bit that is acknowledged': ({ roles: { sender, receiver } }) =>
      sender.every(({ state }) => state.acked !== state.bit || receiver[0].state.bit === state.bit),
  },
  exploreWhile: ({ hosts }, packets) =>
    hosts.every(({ name }) => packets.filter(({ src }) => src === name).length <= 2),
});
