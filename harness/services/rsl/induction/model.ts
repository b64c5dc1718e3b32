/**
 * # The replicated service, to be searched for counterexamples to induction
 */

import type { Protocol } from '../../../../protocol/framework/action.ts';
import { compareBallots } from '../../../../protocol/rsl/ballot.ts';
import {
  COMPATIBLE,
  DEFAULT,
  type Members,
  type Parameters,
} from '../../../../protocol/rsl/configuration.ts';
import { type Order, writeOrder } from '../../../../protocol/rsl/membership.ts';
import type { Message, Request } from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import type { SystemRefinement } from '../../../../refinement/framework/systemRefinement.ts';
import { type Ghost, ghostOf } from '../../../../refinement/rsl/ghost.ts';
import { rslRefinement } from '../../../../refinement/rsl/service.ts';
import type { Application } from '../../../../spec/apps/application.ts';
import { counter, INCREMENT } from '../../../../spec/apps/counter.ts';
import type { EndPoint, Packet } from '../../../../spec/framework/environment.ts';
import { equal } from '../../../../spec/framework/equal.ts';
import type { State } from '../../../../spec/replication/service.ts';
import { someAct, stateAfter } from '../../../search/induction/event.ts';
import { type AnyInduction, anyInduction, type Model } from '../../../search/induction/model.ts';
import {
  initialState,
  type SystemState,
  withHost,
  withPackets,
} from '../../../search/induction/systemState.ts';
import type { Random } from '../../../simulation/random.ts';

// Small instances of the replicated service. An instance so small that chance brings its parts together: two or three
// replicas, a window of two operations, a few ballots, clients and requests. And the domains of everything that a
// replica may have in its state and say on the network there.

export type RslProtocol = Protocol<Replica, Message>;

export interface SmallConfig {
  readonly name: string;
  readonly application: Application;
  readonly replicas: readonly EndPoint[];
  readonly parameters: Parameters;
  /** How members may change, where they may. */
  readonly members?: Members;
  /** What the administrator orders then, who is client x. */
  readonly orders?: readonly [Request, Request];
}

/** Who asks. */
export const CLIENTS: readonly [EndPoint, EndPoint] = ['x', 'y'];
export const STRANGER: EndPoint = 'mallory';

const SMALL = {
  maxLogLength: 2,
  maxBatchSize: 2,
  maxBatchDelay: 1,
  baselineViewTimeout: 20,
  heartbeatPeriod: 1,
  retryPeriod: 1,
} as const satisfies Partial<Parameters>;

/** What clocks may read: the beginning of time, and so late that everything is due. */
export const LATE = 1_000;
export const TIMES: readonly number[] = [0, LATE];

const ask = (client: EndPoint, seqno: number, request = INCREMENT): Request => ({
  client,
  seqno,
  request,
});

/** Has c learn, and then take the place of a. */
const LEARN: Order = { after: 0, voters: [0, 1], learners: [2], file: '' };
const REPLACE: Order = { after: 1, voters: [1, 2], learners: [], file: '' };

const configOf = (name: string, replicas: string, parameters: Parameters): SmallConfig => ({
  name,
  application: counter,
  replicas: [...replicas],
  parameters,
});

/** Sizes in which counters stay within their bounds, and sizes in which they meet them. */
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

/** One whose members change. */
export const CHANGING: SmallConfig = {
  ...configOf('two replicas, and one that joins', 'abc', {
    ...DEFAULT,
    ...SMALL,
    maxLogLength: 1,
    maxInteger: 1_000,
    maxCachedReplies: 2,
  }),
  members: { founders: 2, administrators: [CLIENTS[0]] },
  orders: [ask(CLIENTS[0], 1, writeOrder(LEARN)), ask(CLIENTS[0], 2, writeOrder(REPLACE))],
};

/** Requests of two clients; of one number there are two. */
export const REQUESTS = [
  ask(CLIENTS[0], 1),
  ask(CLIENTS[1], 1),
  ask(CLIENTS[0], 2),
  ask(CLIENTS[0], 1, ''),
] as const;

export type RslModel = Model<Replica, Message, Ghost, State>;
type RslSystemState = SystemState<Replica, Message>;
export type RslRefinement = SystemRefinement<Replica, Message, Ghost, State>;

/** How likely a client's request is before each step of a behaviour. */
const ASKING = 0.1;

/** A small service with its invariants, or with other invariants and another protocol. */
export function rslModel(
  config: SmallConfig,
  change: (refinement: RslRefinement) => RslRefinement = (same) => same,
): RslModel {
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
    request: (_, random) => (random.happens(ASKING) ? request(random) : undefined),
    start(random) {
      const asked = Array.from({ length: 6 }, () => request(random));
      const from = withPackets(initialState(protocol), asked);
      const draw = () => severalBallots(protocol, from, random);
      let s = draw();
      for (let tries = random.pick([0, 40]); tries > 0 && !s.hosts.some(mustChoose); tries--) {
        s = draw();
      }
      return s;
    },
  };
}

/** Whether a leader was told of votes for different values of its next operation. */
function mustChoose({ proposer: { phase, received1bs, nextOperation } }: Replica): boolean {
  const [first, ...others] = [...received1bs.values()].flatMap(({ votes }) =>
    votes.has(nextOperation) ? [votes.get(nextOperation)?.batch] : [],
  );
  return phase === 2 && others.some((other) => !equal(other, first));
}

/** What replicas do in a ballot, and what comes of it. */
const IN_BALLOTS =
  'receiveRequest startPhase1 promise collectPromise startPhase2 proposeVoted proposeBatch fillGap vote'.split(
    ' ',
  );
const AFTERWARDS = 'learn learnAccepted tellChosen hearChosen decide execute takeCheckpoint'.split(
  ' ',
);

/**
 * Some ballots, in each of which only some replicas take part; and no elections in between. So a leader may be
 * told of votes for different values, of which it must propose that of the highest ballot.
 */
function severalBallots(
  { actions, ...protocol }: RslProtocol,
  from: RslSystemState,
  random: Random,
): RslSystemState {
  const names = random.happens(0.5) ? IN_BALLOTS : [...IN_BALLOTS, ...AFTERWARDS];
  const some = { ...protocol, actions: actions.filter(({ name }) => names.includes(name)) };
  const views = Array.from({ length: 4 }, () => ({
    seqno: 1 + random.below(2),
    proposer: random.below(from.hosts.length),
  })).toSorted(compareBallots);
  let s = from;
  for (const view of views) {
    const leader = s.hosts[view.proposer] as Replica;
    s = withHost(s, view.proposer, { ...leader, election: { ...leader.election, view } });
    const awake = [...s.hosts.keys()].filter(
      (place) => place === view.proposer || random.happens(0.6),
    );
    for (let left = 10 + random.below(40); left > 0; left--) {
      const act = someAct(some, s, LATE, random, awake);
      if (act !== undefined) s = stateAfter(s, act);
    }
  }
  return s;
}

export const induction: AnyInduction = anyInduction(
  [...SMALL_CONFIGS, CHANGING].map((config) => rslModel(config)),
);
