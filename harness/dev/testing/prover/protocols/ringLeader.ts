/** Leader election in a ring (Chang and Roberts), as in the Ivy suite. Hosts have distinct ids, in any order. */
import { defineSystem } from '../../../../models/defineSystem.ts';

export const ringLeader = defineSystem({
  name: 'ring leader',
  hosts: 3,
  settings: {
    wrong: { none: 'the right rules', 'forwards-all': 'a host also forwards lower ids' },
  },
  onlyIfAsked: ['wrong'],
  messages: { elect: { id: 'number' } },
  initial: ({ hosts, choose }) => ({ id: choose(hosts.map((_, index) => index)), leads: false }),
  initially: ({ hosts }) =>
    hosts.every((a) => hosts.every((b) => a.state.id !== b.state.id || a.name === b.name)),
  actions: {
    stand: {
      after: 100,
      do: ({ state, next, send }) => send(next, { type: 'elect', id: state.id }),
    },
  },
  on: {
    elect({ state, settings, message: { id }, next, send, update }) {
      if (id === state.id) update({ leads: true });
      else if (id > state.id || settings.wrong === 'forwards-all')
        send(next, { type: 'elect', id });
    },
  },
  invariants: {
    'at most one host leads': ({ hosts }) =>
      hosts.every((a) => hosts.every((b) => !a.state.leads || !b.state.leads || a.name === b.name)),
  },
});
