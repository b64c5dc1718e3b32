/** The lock server of the Verdi, Ivy and mypyvy suites. The first host is the server. Each message arrives once. */
import { defineSystem } from '../../../../models/defineSystem.ts';

export const lockServer = defineSystem({
  name: 'lock server',
  hosts: 3,
  network: 'reliable',
  settings: {
    wrong: { none: 'the right rules', 'keeps-lock': 'a client keeps the lock that it returns' },
  },
  onlyIfAsked: ['wrong'],
  messages: { lock: {}, grant: {}, unlock: {} },
  initial: ({ me, hosts }) => ({ isFree: me === hosts[0], waits: false, holds: false }),
  actions: {
    ask({ hosts, state, send, update }) {
      if (state.waits || state.holds) return;
      update({ waits: true });
      send(hosts[0], { type: 'lock' });
    },
    release({ hosts, state, settings, send, update }) {
      if (!state.holds) return;
      update({ holds: settings.wrong === 'keeps-lock' });
      send(hosts[0], { type: 'unlock' });
    },
  },
  on: {
    lock({ state, from, send, update, defer }) {
      if (!state.isFree) return defer();
      update({ isFree: false });
      send(from, { type: 'grant' });
    },
    grant: ({ update }) => update({ waits: false, holds: true }),
    unlock: ({ update }) => update({ isFree: true }),
  },
  invariants: {
    'at most one client holds the lock': ({ hosts }) =>
      hosts.every((a) => hosts.every((b) => !a.state.holds || !b.state.holds || a.name === b.name)),
  },
  exploreWhile: (_, packets) => packets.length < 5,
});
