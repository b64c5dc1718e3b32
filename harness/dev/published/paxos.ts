/**
 * Paxos (Lamport, "The Part-Time Parliament", 1998).
 * For `PaxosHowToWinATuringAward/MCPaxosTiny` of the TLA+ Examples, TLC counts 3,921 states.
 */
import { defineSystem } from 'ironfleet/harness';

const BALLOTS = [0, 1];

export default defineSystem({
  name: 'paxos',
  hosts: { leader: 1, acceptor: 3 },
  settings: {
    wrong: { none: 'the correct protocol', 'own-value': 'the leader ignores earlier votes' },
  },
  onlyIfAsked: ['wrong'],
  messages: {
    prepare: { ballot: 'number' },
    promise: { ballot: 'number', last: { optional: 'string' } },
    propose: { ballot: 'number', value: 'string' },
  },
  roles: (role) => ({
    leader: role({
      initial: () => ({ used: new Set<number>() }),
      collects: ['promise'],
      actions: {
        begin: {
          after: 50,
          do: ({ roles, choose, send }) =>
            send(roles.acceptor, { type: 'prepare', ballot: choose(BALLOTS) }),
        },
        pick({ state: { used }, settings, roles, choose, quorum, send, update }) {
          const ballot = choose(BALLOTS);
          if (used.has(ballot)) return;
          // With only two ballots, any earlier vote belongs to the first.
          const last = quorum(2, { type: 'promise', ballot }).find((p) => p.message.last);
          const value = (settings.wrong === 'none' && last?.message.last) || choose(['x', 'y']);
          update({ used: new Set(used).add(ballot) });
          send(roles.acceptor, { type: 'propose', ballot, value });
        },
      },
    }),
    // An acceptor's `votes` represent its 2b messages.
    acceptor: role({
      initial: () => ({ promised: -1, votes: new Map<number, string>() }),
      on: {
        prepare({ state, message: { ballot }, from, send, update }) {
          if (ballot <= state.promised) return;
          update({ promised: ballot });
          send(from, { type: 'promise', ballot, last: state.votes.get(ballot - 1) });
        },
        propose({ state: { promised, votes }, message: { ballot, value }, update }) {
          if (ballot < promised) return;
          update({ promised: ballot, votes: new Map(votes).set(ballot, value) });
        },
      },
    }),
  }),
  invariants: {
    'at most one value is chosen': ({ roles: { acceptor } }) =>
      !['x', 'y'].every((value) =>
        BALLOTS.some((b) => acceptor.filter((a) => a.state.votes.get(b) === value).length >= 2),
      ),
  },
});
