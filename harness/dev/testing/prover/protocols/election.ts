/** The election of the manual: a host votes at most once in a term, and a candidate needs a majority. */
import { defineSystem } from '../../../../models/defineSystem.ts';

export const election = defineSystem({
  name: 'election',
  hosts: 3,
  settings: {
    wrong: {
      none: 'the right rules',
      'three-votes': 'three votes always suffice, which is wrong only from 6 hosts on',
    },
  },
  onlyIfAsked: ['wrong'],
  messages: { request: { term: 'number' }, vote: { term: 'number' } },
  initial: () => ({ stood: 0, voted: 0, won: 0 }),
  actions: {
    stand: {
      after: 100,
      do({ state, hosts, send, update }) {
        update({ stood: state.stood + 1 });
        send(hosts, { type: 'request', term: state.stood + 1 });
      },
    },
    win({ state, hosts, settings, quorum, update }) {
      const majority = Math.floor(hosts.length / 2) + 1;
      const size = settings.wrong === 'three-votes' ? Math.min(3, majority) : majority;
      quorum(size, { type: 'vote', term: state.stood });
      update({ won: state.stood });
    },
  },
  on: {
    request({ state, message: { term }, from, send, update }) {
      if (term <= state.voted) return;
      update({ voted: term });
      send(from, { type: 'vote', term });
    },
  },
  collects: ['vote'],
  invariants: {
    'a term has at most one winner': ({ hosts }) =>
      hosts.every((a) =>
        hosts.every((b) => a === b || a.state.won === 0 || a.state.won !== b.state.won),
      ),
  },
});
