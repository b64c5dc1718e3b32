/**
 * # What servers of a replicated service record
 *
 * Of replicas of the counter and the key-value stores, and of any other service whose class and
 * application are given.
 */
import { z } from 'zod';
import { CounterService } from '../../../impl/apps/counter.ts';
import { KeyValueService } from '../../../impl/apps/keyValue.ts';
import { StoreService } from '../../../impl/apps/store.ts';
import type { ServiceParameters } from '../../../impl/rsl/parameters.ts';
import { serviceTypeOf } from '../../../impl/rsl/server.ts';
import type { ReplicaSummary } from '../../../impl/rsl/summary.ts';
import type { LocalAction, Protocol } from '../../../protocol/framework/action.ts';
import { passOn, startEpoch, suspect } from '../../../protocol/rsl/election.ts';
import type { Message } from '../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import { ignore } from '../../../protocol/rsl/rsl.ts';
import type { OpenStep } from '../../../refinement/framework/hostStep.ts';
import { limitedTo, type Replicated } from '../../../refinement/rsl/host.ts';
import { summaryRefinement } from '../../../refinement/rsl/summary.ts';
import { counter } from '../../../spec/apps/counter.ts';
import { keyValue } from '../../../spec/apps/keyValue.ts';
import { store } from '../../../spec/apps/store.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { rslServiceParameters } from '../../evidence/trace/parameters.ts';
import { type TracedService, tracedService } from '../../evidence/trace/service.ts';

const count = z.int().min(0);
const time = z.number();
const ballot = z.tuple([count, count]).readonly();

const state = z
  .strictObject({
    nextHeartbeat: time,
    retryTime: time,
    retryView: ballot,
    retryOperation: count,
    retryTries: count,
    phase: z.literal([0, 1, 2]),
    queue: count,
    ballot,
    nextOperation: count,
    promises: count,
    requested: count,
    batchDeadline: time.optional(),
    proposed: count,
    view: ballot,
    suspectors: z.array(count).readonly(),
    epochEnd: time,
    epochLength: time,
    waiting: count,
    waitingLonger: count,
    promised: ballot,
    votes: count,
    checkpoints: z.array(count).readonly(),
    truncationPoint: count,
    seen: ballot,
    tallies: count,
    complete: count,
    reflected: ballot,
    replies: count,
    decided: z.boolean(),
    // Servers of earlier releases have no reads.
    reads: count.default(0),
    rounds: count.default(0),
    confirmations: count.default(0),
    checkpoint: count.optional(),
    configurations: z.array(count).readonly().optional(),
  })
  .transform(
    ({ batchDeadline, checkpoint, configurations, ...others }): ReplicaSummary => ({
      ...others,
      ...(configurations !== undefined && { configurations }),
      ...(batchDeadline !== undefined && { batchDeadline }),
      ...(checkpoint !== undefined && { checkpoint }),
    }),
  );

/** The traces of servers of a replicated service. */
export const replicaTrace = (replicated: Replicated): TracedService =>
  tracedService(
    { state, parameters: rslServiceParameters },
    (replicas, { maxStateBytes, ...given }: ServiceParameters, members) => {
      const limited = limitedTo(maxStateBytes, replicated);
      const newcomers = replicas.slice(members?.founders ?? replicas.length);
      const refinement = ofAnyRelease(
        summaryRefinement(limited, replicas, given, members),
        newcomers,
      );
      return members === undefined ? refinement : amongAll(replicas.length, refinement);
    },
    'name',
    ({ executed }) => `${executed.length} executed`,
  );

/** Where servers do not know yet how many others will join, and so record fewer checkpoints. */
const amongAll = <Refined extends Pick<ReturnType<typeof summaryRefinement>, 'compare'>>(
  count: number,
  refinement: Refined,
): Refined => ({
  ...refinement,
  compare: (summary, r) => {
    const { checkpoints } = summary;
    if (checkpoints.length >= count) return refinement.compare(summary, r);
    const all = Array.from({ length: count }, (_, place) => checkpoints[place] ?? 0);
    return refinement.compare({ ...summary, checkpoints: all }, r);
  },
});

/** By the types of the services. */
export const REPLICA_TRACES: Readonly<Record<string, TracedService>> = {
  [serviceTypeOf(CounterService)]: replicaTrace({
    service: CounterService,
    application: counter,
  }),
  [serviceTypeOf(KeyValueService)]: replicaTrace({
    service: KeyValueService,
    application: keyValue,
  }),
  [serviceTypeOf(StoreService)]: replicaTrace({
    service: StoreService,
    application: store,
  }),
};

type Refinement = ReturnType<typeof summaryRefinement>;

/** The replica that requests are passed on to. */
interface PassedTo {
  readonly to: readonly EndPoint[];
}

const END_OF_EPOCH: ReadonlySet<string> = new Set([startEpoch.name, suspect.name]);

/**
 * The same refinement, for replicas of any release. At the end of an epoch earlier ones pass requests
 * that wait on to the leader only, or to no replica, and they may ignore one that is passed on to them.
 * The network may lose such a message, so that does no harm. So in a trace a replica chooses to which
 * others it passes requests on, and whether it takes them.
 *
 * Acceptors of the protocol know all replicas from the start. A server learns of `newcomers` from its log, so one that
 * lags ignores their `1a` and `2a`, which is as harmless.
 */
export const ofAnyRelease = (
  refinement: Refinement,
  newcomers: readonly EndPoint[] = [],
): Refinement => ({
  ...refinement,
  protocol: withChoices(refinement.protocol, newcomers),
  choiceOf: (step) =>
    END_OF_EPOCH.has(step.action) ? passedTo(step) : refinement.choiceOf?.(step),
});

const passedTo = ({ sends }: Pick<OpenStep<unknown, Replica, Message>, 'sends'>): PassedTo => ({
  to: [...new Set(sends.map(({ dst }) => dst))],
});

const withChoices = (
  protocol: Protocol<Replica, Message>,
  newcomers: readonly EndPoint[],
): Protocol<Replica, Message> => ({
  ...protocol,
  actions: protocol.actions.map((action) => {
    if (action === ignore) return mayIgnore(newcomers);
    return action.takes === 'nothing' && END_OF_EPOCH.has(action.name) ? choosing(action) : action;
  }),
});

/** Whether earlier releases may ignore a message, or do not know it. */
const isIgnorable = (msg: Message): boolean =>
  msg.type === 'passedRequest'
  || msg.type === 'confirm'
  || (msg.type === 'request' && msg.isRead === true);

const mayIgnore = (newcomers: readonly EndPoint[]): typeof ignore => ({
  ...ignore,
  guard(r, input) {
    const { src, msg } = input.packet;
    const mayBeUnknown = (msg.type === '1a' || msg.type === '2a') && newcomers.includes(src);
    return mayBeUnknown || isIgnorable(msg) ? undefined : ignore.guard(r, input);
  },
});

const choosing = (action: LocalAction<Replica, Message>): LocalAction<Replica, Message> => ({
  ...action,
  choices: () => [{ to: [] } satisfies PassedTo],
  step: (r, input) => {
    const { to } = input.choice as PassedTo;
    return { state: action.step(r, input).state, sends: passOn(r, to) };
  },
});
