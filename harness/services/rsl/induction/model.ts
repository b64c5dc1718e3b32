/**
 * # RSL's models for the search for counterexamples to induction
 *
 * The search looks for a state that satisfies all invariants, reachable or not, and a step from it that breaks one. The
 * models are so small that random values often fit together: two or three replicas, a window of two operations, and a
 * few ballots, clients and requests.
 */

import type { Protocol } from '../../../../protocol/framework/action.ts';
import { compareBallots } from '../../../../protocol/rsl/ballot.ts';
import {
  COMPATIBLE,
  DEFAULT,
  type MembershipOptions,
  type Parameters,
} from '../../../../protocol/rsl/configuration.ts';
import { encodeCommand, type MembershipCommand } from '../../../../protocol/rsl/membership.ts';
import type { Message, Request } from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import type { SystemRefinement } from '../../../../refinement/framework/systemRefinement.ts';
import { ghostOf, type RslGhost } from '../../../../refinement/rsl/ghost.ts';
import { rslRefinement } from '../../../../refinement/rsl/service.ts';
import type { Application } from '../../../../spec/apps/application.ts';
import { counter, INCREMENT } from '../../../../spec/apps/counter.ts';
import type { EndPoint, Packet } from '../../../../spec/framework/environment.ts';
import { equal } from '../../../../spec/framework/equal.ts';
import type { State } from '../../../../spec/replication/service.ts';
import { randomStep, stateAfter } from '../../../induction/event.ts';
import { type AnyInduction, anyInduction, type InductionModel } from '../../../induction/model.ts';
import {
  type InductionState,
  initialState,
  withHost,
  withPackets,
} from '../../../induction/systemState.ts';
import type { Random } from '../../../simulator/random.ts';

export type RslProtocol = Protocol<Replica, Message>;

export interface SmallConfig {
  readonly name: string;
  readonly application: Application;
  readonly replicas: readonly EndPoint[];
  readonly parameters: Parameters;
  /** Enables membership changes. */
  readonly members?: MembershipOptions;
  /** The membership commands of the administrator, which is client x. */
  readonly orders?: readonly [Request, Request];
}

export const CLIENTS: readonly [EndPoint, EndPoint] = ['x', 'y'];
export const STRANGER: EndPoint = 'mallory';

const SMALL = {
  maxLogLength: 2,
  maxBatchSize: 2,
  maxBatchDelay: 1,
  baselineViewTimeout: 20,
  heartbeatPeriod: 1,
  retryPeriod: 1,
  maxCatchUpBytes: 1_000,
} as const satisfies Partial<Parameters>;

/** Clocks read either zero or this time, at which every timer has expired. */
export const LATE = 1_000;
export const TIMES: readonly number[] = [0, LATE];

const requestOf = (client: EndPoint, seqno: number, request = INCREMENT): Request => ({
  client,
  seqno,
  request,
});

/** Commands that add c as a learner, and then replace a with c. */
const LEARN: MembershipCommand = { after: 0, voters: [0, 1], learners: [2], file: '' };
const REPLACE: MembershipCommand = { after: 1, voters: [1, 2], learners: [], file: '' };

const configOf = (name: string, replicas: string, parameters: Parameters): SmallConfig => ({
  name,
  application: counter,
  replicas: [...replicas],
  parameters,
});

/** Configurations in which counters stay below `maxInteger`, and others in which they reach it. */
export const SMALL_CONFIGS: readonly SmallConfig[] = [
  configOf('three replicas', 'abc', {
    ...DEFAULT,
    ...SMALL,
    maxInteger: 1_000,
    maxCachedReplies: 1,
  }),
  configOf('three replicas like the original', 'abc', {
    ...COMPATIBLE,
    ...SMALL,
    maxInteger: 1_000,
    maxCachedReplies: 1,
  }),
  configOf('two replicas that count to 2', 'ab', {
    ...DEFAULT,
    ...SMALL,
    maxBatchBytes: 15,
    maxInteger: 2,
    maxCachedReplies: 2,
    maxCachedBytes: 15,
  }),
  configOf('two replicas like the original that count to 2', 'ab', {
    ...COMPATIBLE,
    ...SMALL,
    maxInteger: 2,
    maxCachedReplies: 2,
  }),
];

/** A configuration with membership changes. */
export const MEMBERSHIP_CONFIG: SmallConfig = {
  ...configOf('two replicas, and one that joins', 'abc', {
    ...DEFAULT,
    ...SMALL,
    maxLogLength: 1,
    maxInteger: 1_000,
    maxCachedReplies: 2,
  }),
  members: { founders: 2, administrators: [CLIENTS[0]] },
  orders: [
    requestOf(CLIENTS[0], 1, encodeCommand(LEARN)),
    requestOf(CLIENTS[0], 2, encodeCommand(REPLACE)),
  ],
};

/** Requests of two clients. Two different requests share a client and a sequence number. */
export const REQUESTS = [
  requestOf(CLIENTS[0], 1),
  requestOf(CLIENTS[1], 1),
  requestOf(CLIENTS[0], 2),
  requestOf(CLIENTS[0], 1, ''),
] as const;

export type RslInductionModel = InductionModel<Replica, Message, RslGhost, State>;
type RslSystemState = InductionState<Replica, Message>;
export type RslRefinement = SystemRefinement<Replica, Message, RslGhost, State>;

/** The probability of a client request before each step. */
const REQUEST_RATE = 0.1;

/** Builds the model of a configuration. `change` can replace its protocol or invariants. */
export function rslModel(
  config: SmallConfig,
  change: (refinement: RslRefinement) => RslRefinement = (refinement) => refinement,
): RslInductionModel {
  const { name, application, replicas, parameters, members } = config;
  const refinement = change(rslRefinement(application, replicas, parameters, members));
  const { protocol } = refinement;
  const request = (random: Random): Packet<Message> => {
    const { client, seqno, request } = random.pick(config.orders ?? REQUESTS);
    return { src: client, dst: random.pick(replicas), msg: { type: 'request', seqno, request } };
  };
  return {
    name,
    refinement,
    ghostOf: (sent) => ghostOf(sent, { application, replicas, parameters, members }),
    times: TIMES,
    others: [...CLIENTS, STRANGER],
    request: (_, random) => (random.happens(REQUEST_RATE) ? request(random) : undefined),
    start(random) {
      const requests = Array.from({ length: 6 }, () => request(random));
      const from = withPackets(initialState(protocol), requests);
      const generate = () => runSeveralBallots(protocol, from, random);
      // Half of the starts retry, a limited number of times, until a leader has conflicting votes to choose from.
      let s = generate();
      for (
        let tries = random.pick([0, 40]);
        tries > 0 && !s.hosts.some(hasConflictingVotes);
        tries--
      ) {
        s = generate();
      }
      return s;
    },
  };
}

/** True if a leader's promises report votes for different values of its next operation. */
function hasConflictingVotes({
  proposer: { phase, received1bs, nextOperation },
}: Replica): boolean {
  const [first, ...others] = [...received1bs.values()].flatMap(({ votes }) =>
    votes.has(nextOperation) ? [votes.get(nextOperation)?.batch] : [],
  );
  return phase === 2 && others.some((other) => !equal(other, first));
}

const BALLOT_ACTIONS =
  'receiveRequest startPhase1 promise collectPromise startPhase2 proposeVoted proposeBatch fillGap vote'.split(
    ' ',
  );
const LEARNING_ACTIONS =
  'learn learnAccepted announceChosen onChosen decide execute takeCheckpoint'.split(' ');

/**
 * Runs several ballots without elections, each with a random subset of the replicas. A leader may then receive votes
 * for different values, and must propose the value of the highest ballot.
 */
function runSeveralBallots(
  { actions, ...protocol }: RslProtocol,
  from: RslSystemState,
  random: Random,
): RslSystemState {
  const names = random.happens(0.5) ? BALLOT_ACTIONS : [...BALLOT_ACTIONS, ...LEARNING_ACTIONS];
  const restricted = { ...protocol, actions: actions.filter(({ name }) => names.includes(name)) };
  const views = Array.from({ length: 4 }, () => ({
    seqno: 1 + random.below(2),
    proposer: random.below(from.hosts.length),
  })).toSorted(compareBallots);
  let s = from;
  for (const view of views) {
    const leader = s.hosts[view.proposer] as Replica;
    s = withHost(s, view.proposer, { ...leader, election: { ...leader.election, view } });
    const active = [...s.hosts.keys()].filter(
      (index) => index === view.proposer || random.happens(0.6),
    );
    for (let left = 10 + random.below(40); left > 0; left--) {
      const step = randomStep(restricted, s, LATE, random, active);
      if (step !== undefined) s = stateAfter(s, step);
    }
  }
  return s;
}

export const induction: AnyInduction = anyInduction(
  [...SMALL_CONFIGS, MEMBERSHIP_CONFIG].map((config) => rslModel(config)),
);
