/** Toy consensus of the Ivy and mypyvy suites: each host votes once, and a candidate with a majority decides a value. */
import { defineSystem } from '../../../../models/defineSystem.ts';

interface State {
  readonly hasVoted: boolean;
  readonly votes: ReadonlySet<string>;
  readonly decided: string | undefined;
}

export const toyConsensus = defineSystem({
  name: 'toy consensus',
  hosts: 3,
  settings: {
    wrong: {
      none: 'the right rules',
      half: 'half of the votes suffice, which is wrong only for an even number of hosts',
      'seven-votes': 'seven votes always suffice, which is wrong only from 14 hosts on',
    },
  },
  onlyIfAsked: ['wrong'],
  messages: { request: {}, vote: {} },
  initial: (): State => ({ hasVoted: false, votes: new Set(), decided: undefined }),
  actions: {
    stand: { after: 100, do: ({ hosts, send }) => send(hosts, { type: 'request' }) },
    decide({ hosts, settings: { wrong }, state: { votes, decided }, choose, update }) {
      const isEnough =
        2 * votes.size > hosts.length
        || (wrong === 'half' && 2 * votes.size === hosts.length)
        || (wrong === 'seven-votes' && votes.size >= 7);
      if (isEnough && decided === undefined) update({ decided: choose(['blue', 'red']) });
    },
  },
  on: {
    request({ state, from, send, update }) {
      if (state.hasVoted) return;
      update({ hasVoted: true });
      send(from, { type: 'vote' });
    },
    vote: ({ state, from, update }) => update({ votes: new Set(state.votes).add(from) }),
  },
  invariants: {
    'all decisions agree': ({ hosts }) =>
      hosts.every(({ state: a }) =>
        hosts.every(
          ({ state: b }) =>
            a.decided === undefined || b.decided === undefined || a.decided === b.decided,
        ),
      ),
  },
});
