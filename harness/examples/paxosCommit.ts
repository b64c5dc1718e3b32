/**
 * Paxos Commit (Gray and Lamport, "Consensus on Transaction Commit", 2006): two-phase commit that does not block when
 * its coordinator fails. Each resource manager has an *instance* of Paxos, which chooses whether it has prepared. The
 * transaction commits if all have.
 *
 * A manager proposes its own vote in ballot 0. If it is slow, the leader tries ballot 1 on its behalf. The leader has no
 * state but the messages that it collects, as in the TLA+ specification, for which TLC counts 1,321,761 states.
 *
 *     npx ironfleet explore harness/examples/paxosCommit.ts --hosts 6
 *     npx ironfleet explore harness/examples/paxosCommit.ts --wrong always-abort
 */
import { defineSystem } from 'ironfleet/harness';

type Vote = 'prepared' | 'aborted';

const VOTES = ['prepared', 'aborted'] as const;
const BALLOTS = [0, 1];

/** An acceptor's initial state for an instance: it has voted in no ballot. */
const NOT_VOTED = { promised: 0, votedIn: -1, vote: 'aborted' as Vote };

const majority = ({ length }: readonly string[]) => Math.floor(length / 2) + 1;

export default defineSystem({
  name: 'paxos commit',
  about: 'a transaction commits at all resource managers or at none',
  hosts: { manager: [2, 1, 3], acceptor: 3, leader: 1 },

  settings: {
    wrong: {
      none: 'the right rules',
      'always-abort': 'the leader proposes to abort, whatever acceptors have voted for',
      'late-vote': 'an acceptor votes in a ballot below the one that it has promised',
    },
  },
  onlyIfAsked: ['wrong'],

  messages: {
    phase1a: { of: 'string', ballot: 'number' },
    phase1b: { of: 'string', ballot: 'number', votedIn: 'number', vote: VOTES },
    phase2a: { of: 'string', ballot: 'number', vote: VOTES },
    phase2b: { of: 'string', ballot: 'number', vote: VOTES },
    decision: { outcome: ['committed', 'aborted'] },
  },

  roles: (role) => ({
    manager: role({
      initial: () => ({ phase: 'working' as 'working' | Vote | 'committed' }),
      actions: {
        vote({ state, me, roles, choose, send, update }) {
          if (state.phase !== 'working') return;
          const vote = choose(VOTES);
          update({ phase: vote });
          send(roles.acceptor, { type: 'phase2a', of: me, ballot: 0, vote });
        },
      },
      on: { decision: ({ message, update }) => update({ phase: message.outcome }) },
    }),

    acceptor: role({
      initial: ({ roles }) => ({ instances: new Map(roles.manager.map((of) => [of, NOT_VOTED])) }),
      on: {
        phase1a({ state: { instances }, message: { of, ballot }, from, send, update }) {
          const { promised, votedIn, vote } = instances.get(of) ?? NOT_VOTED;
          if (ballot <= promised) return;
          update({ instances: new Map(instances).set(of, { promised: ballot, votedIn, vote }) });
          send(from, { type: 'phase1b', of, ballot, votedIn, vote });
        },
        phase2a({ state, settings, message: { of, ballot, vote }, roles, send, update }) {
          const { promised } = state.instances.get(of) ?? NOT_VOTED;
          if (ballot < promised && settings.wrong !== 'late-vote') return;
          const voted = { promised: Math.max(promised, ballot), votedIn: ballot, vote };
          update({ instances: new Map(state.instances).set(of, voted) });
          send(roles.leader, { type: 'phase2b', of, ballot, vote });
        },
      },
    }),

    leader: role({
      initial: () => ({ proposed: new Set<string>() }),
      collects: ['phase1b', 'phase2b'],
      actions: {
        takeOver: {
          after: 50,
          do: ({ roles, choose, send }) =>
            send(roles.acceptor, { type: 'phase1a', of: choose(roles.manager), ballot: 1 }),
        },
        // The latest vote in a majority may have been chosen. If there is none, it is safe to abort.
        propose({ state: { proposed }, settings, roles, choose, quorum, send, update }) {
          const of = choose(roles.manager);
          if (proposed.has(of)) return;
          const promises = quorum(majority(roles.acceptor), { type: 'phase1b', of, ballot: 1 });
          const voted = promises.find(({ message }) => message.votedIn >= 0)?.message.vote;
          const vote = settings.wrong === 'always-abort' ? 'aborted' : (voted ?? 'aborted');
          update({ proposed: new Set(proposed).add(of) });
          send(roles.acceptor, { type: 'phase2a', of, ballot: 1, vote });
        },
        // One instance that has chosen `aborted` decides; `prepared` must be chosen in all.
        decide: {
          after: 10,
          do({ roles, choose, quorum, send }) {
            const vote = choose(VOTES);
            for (const of of vote === 'aborted' ? [choose(roles.manager)] : roles.manager) {
              const filter = { type: 'phase2b', of, ballot: choose(BALLOTS), vote } as const;
              if (quorum(majority(roles.acceptor), filter).length === 0) return;
            }
            const outcome = vote === 'prepared' ? 'committed' : 'aborted';
            send(roles.manager, { type: 'decision', outcome });
          },
        },
      },
    }),
  }),

  spec: {
    view: ({ roles }) => roles.manager.map(({ state }) => state.phase),
    next: {
      'a manager that has committed or aborted stays so': (before, after) =>
        before.every(
          (phase, i) => phase === 'working' || phase === 'prepared' || after[i] === phase,
        ),
      'a manager commits only if all have prepared, and none aborts': (_, after) =>
        !after.includes('committed')
        || after.every((phase) => phase === 'prepared' || phase === 'committed'),
    },
    show: (phases) => phases.join(', '),
  },
  sometimes: {
    'the transaction commits': ({ roles: { manager } }) =>
      manager.every(({ state }) => state.phase === 'committed'),
  },
});
