/**
 * # Mutants of definitions
 *
 * Bugs that cannot be expressed as a mutation of one action: in definitions that all roles share, in the abstraction
 * (another invariant must catch these, although the protocol is correct), and in the simulated network.
 */

import { MUTATIONS } from '../../../services/rsl/mistakes.ts';
import { mutantsOfBothLevels } from '../bothLevels.ts';
import { patch, type ServiceMutant } from '../mutant.ts';
import { IGNORES_SILENCE } from './impl/availability.ts';
import { ELECTION, PROPOSER as RUNNING } from './impl/sourcePaths.ts';

const MEMBERSHIP = 'protocol/rsl/membership.ts';
const FOLD = 'refinement/rsl/history.ts';

const members = { compatible: false, settings: { members: true } };

export const protocol: readonly ServiceMutant[] = [
  {
    name: 'configuration: a quorum is one too small',
    caughtBy: 'B3',
    clauses: ['R1'],
    patches: [
      patch(
        'protocol/rsl/configuration.ts',
        'Math.floor(replicas / 2) + 1',
        'Math.floor(replicas / 2)',
      ),
    ],
  },
  {
    name: 'compares ballots by their numbers alone',
    caughtBy: 'B3',
    clauses: ['R28', 'R8', 'R9', 'R13'],
    patches: [
      patch(
        'protocol/rsl/ballot.ts',
        'a.seqno - b.seqno || a.proposer - b.proposer;',
        'a.seqno - b.seqno;',
      ),
    ],
  },
  {
    name: 'members: a leader proposes an operation whose voters are unknown',
    caughtBy: 'B3',
    clauses: ['R5', 'R15', 'R35'],
    options: {
      compatible: false,
      settings: { ...members.settings, viewTimeout: 5, heartbeat: 20, window: 2 },
    },
    patches: [
      patch(
        MEMBERSHIP,
        'operation < operationsComplete + constants.parameters.maxLogLength',
        'true',
      ),
    ],
  },
  {
    name: 'members: a replica becomes a voter without being a learner',
    caughtBy: 'B3',
    clauses: ['R22'],
    options: { compatible: false, settings: { ...members.settings, window: 1, clients: 1 } },
    patches: [
      patch(
        MEMBERSHIP,
        'voters.every((index) => last.voters.includes(index) || last.learners.includes(index))',
        'true',
      ),
    ],
  },
  {
    name: 'members: a command for an outdated configuration is accepted',
    caughtBy: 'B3',
    clauses: ['R22'],
    options: members,
    patches: [patch(MEMBERSHIP, '  if (command.after !== last.number) return OUTDATED;\n', '')],
  },
  {
    name: 'abstraction: a request that is settled takes effect again',
    caughtBy: 'B3',
    clauses: ['the specification allows the step'],
    patches: [patch(FOLD, 'last.seqno >= seqno', 'last.seqno < 0')],
  },
  {
    name: 'abstraction: the client that was served first is forgotten',
    caughtBy: 'B3',
    clauses: ['R22'],
    patches: [patch(FOLD, '  latest.delete(client);\n', '')],
  },
  {
    name: 'abstraction: one fewer than a majority choose',
    caughtBy: 'B3',
    clauses: ['R1'],
    patches: [
      patch(
        'refinement/rsl/ghost.ts',
        'Math.floor(replicas.length / 2) + 1',
        'Math.floor(replicas.length / 2)',
      ),
    ],
  },
  {
    name: 'abstraction: votes count whatever their ballots',
    caughtBy: 'B3',
    clauses: ['R4', 'R7', 'R12', 'R23', 'R24'],
    patches: [
      patch(
        'refinement/rsl/operation.ts',
        'compareBallots(tally.ballot, ballot) === 0 && sameBatch(tally.batch, batch),\n  );',
        'sameBatch(tally.batch, batch),\n  );',
      ),
    ],
  },
  {
    name: 'broadcasts under the name of the first replica',
    caughtBy: 'B4',
    clauses: ['a host sends under its own name'],
    patches: [
      patch(
        'protocol/rsl/messages.ts',
        'replicas.map((dst) => send(constants, dst, msg))',
        'replicas.map((dst) => ({ src: constants.replicas[0], dst, msg }))',
      ),
    ],
  },
  {
    name: 'network: packets reach other recipients',
    caughtBy: 'B4',
    clauses: ['a packet is received by its destination'],
    patches: [
      patch(
        'harness/simulator/faults/network.ts',
        'return this.#indexOf.get(dst);',
        `const place = this.#indexOf.get(dst);
    return place === undefined ? undefined : (place + 1) % this.#indexOf.size;`,
      ),
    ],
  },
];

const startsPhase2At = (expression: string) => [
  patch(RUNNING, 'Math.max(logTruncationPoint, from)', expression),
];

/** The failure detector would mask the bug. */
const ONLY_THE_LEADER = [
  IGNORES_SILENCE,
  patch(
    ELECTION,
    'const oldest = earlierCount > 0 ? pending.slice(0, 1) : [];',
    'const oldest = [];',
  ),
];

/** Protocol mutations that are applied to the implementation too. */
export const bothLevels = mutantsOfBothLevels(MUTATIONS, {
  'a new leader begins where it has executed': startsPhase2At('r.executor.operationsComplete'),
  'a new leader that is behind begins where it has executed': startsPhase2At(
    'Math.min(logTruncationPoint, r.executor.operationsComplete)',
  ),
  'tells only the leader of a request that waits too long': ONLY_THE_LEADER,
  'members: ignores the replicas that joined while it was away': [
    // `ignore` evaluates the original guards.
    patch(MEMBERSHIP, 'return index >= 0 && !isRemoved(r, index);', 'return acceptsFrom(r, id);'),
    patch('impl/rsl/receiving.ts', 'membership.admitForCatchUp(', 'membership.sources.get('),
  ],
});
